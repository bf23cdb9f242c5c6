// Reloads a page whose script or styles did not arrive: the network changed, or a load balancer asked a node of
// another version. What did arrive stays cached, so each attempt needs less. Loaded on its own, after the main script.

const DELAYS_MS = [200, 500, 1000, 3000, 10_000];
const notice = document.getElementById("not-loaded");
// The history entry outlives a reload, and works where storage is blocked.
const attempts = history.state?.loadAttempts ?? 0;

async function reload() {
  // Without a server, the browser's error page would replace the notice.
  const answer = await fetch("./", { method: "HEAD", cache: "no-store" }).catch(() => null);
  if (!answer?.ok) return void setTimeout(reload, DELAYS_MS.at(-1));
  history.replaceState({ ...history.state, loadAttempts: attempts + 1 }, "");
  location.reload();
}

if (getComputedStyle(notice).display === "none") {
  notice.remove();
  if (attempts) history.replaceState({ ...history.state, loadAttempts: 0 }, "");
} else if (!notice.matches(".too-old")) {
  notice.classList.add("certain");
  notice.querySelector("a").addEventListener("click", (event) => {
    event.preventDefault(); // the link would drop the room from the address
    location.reload();
  });
  addEventListener("online", reload);
  if (attempts < DELAYS_MS.length) setTimeout(reload, DELAYS_MS[attempts]);
}
