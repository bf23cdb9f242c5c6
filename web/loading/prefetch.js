// Requests the first screen's data while the main script loads and starts. state/prefetched.js uses the answer.

// A browser without `toSorted` gets the notice of too-old.js instead.
if ("toSorted" in Array.prototype) {
  const prefix = `raft-chat${location.pathname.replace(/[^/]*$/, "").replace(/^\/$/, "")}.`; // as in state/storage.js
  const query = new URLSearchParams();
  try {
    // Read the room from the address as route.js does. A wrong guess costs only time.
    const [room, id] = location.hash.replace(/^#\/?/, "").split("/");
    const name = history.state?.titled?.[1] ?? decodeURIComponent(room);
    if (room || !id) query.set("room", name || JSON.parse(localStorage.getItem(`${prefix}room`) ?? '"general"'));
    if (/^\d{1,16}$/.test(id)) query.set("around", id);
  } catch {
    // Storage is blocked, or the address is malformed.
  }
  /** @type {import("../state/prefetched.js").Prefetch} */
  const prefetch = {
    answers: fetch(`me/start?${query}`)
      .then((response) => (response.ok ? response.json() : null))
      .catch(() => null),
    sentAt: Date.now(),
    isVoid: false,
  };
  // Another tab has logged in or out.
  addEventListener("storage", ({ key }) => (prefetch.isVoid ||= key === `${prefix}login`));
  Object.assign(self, { raftchatPrefetch: prefetch });
}
