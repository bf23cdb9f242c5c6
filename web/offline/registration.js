// The registration of the service worker, which pushes and the page's kept files share.

const WORKER = "web/service-worker.js";

// The page's CSP lets only a policy name a script. This one is private, and names one file.
const policy = /** @type {any} */ (globalThis).trustedTypes?.createPolicy("push", { createScriptURL: () => WORKER });
export const home = () => new URL("./", document.baseURI).href;

/** Not the one of another cluster at a shorter path of this origin. */
export async function ownRegistration() {
  const registration = await navigator.serviceWorker.getRegistration(home());
  return registration?.scope === home() ? registration : null;
}

export async function activeRegistration() {
  const registration = await navigator.serviceWorker.register(policy?.createScriptURL("") ?? WORKER, { scope: home() });
  // `navigator.serviceWorker.ready` could be that other cluster's.
  const coming = registration.installing ?? registration.waiting;
  while (!registration.active && coming && coming.state !== "redundant") {
    await new Promise((resolve) => coming.addEventListener("statechange", resolve, { once: true }));
  }
  return registration;
}
