// The registration of the service worker, which pushes and the page's kept files share.

const WORKER = "web/service-worker.js";
const ACTIVATION_TIMEOUT_MS = 3000; // doubles with each attempt

// The page's CSP lets only a policy name a script. This one is private, and names one file.
const workerURL = (/** @type {string} */ version) => (version ? `${WORKER}?${Number(version)}` : WORKER);
const policy = /** @type {any} */ (globalThis).trustedTypes?.createPolicy("push", { createScriptURL: workerURL });
export const home = () => new URL("./", document.baseURI).href;

/** Not the one of another cluster at a shorter path of this origin. */
export async function ownRegistration() {
  const registration = await navigator.serviceWorker.getRegistration(home());
  return registration?.scope === home() ? registration : null;
}

/** Registers the worker, and waits until it is active. @param {string} version A new value makes the browser install it again. */
async function register(version) {
  const registration = await navigator.serviceWorker.register(policy?.createScriptURL(version) ?? workerURL(version), { scope: home() });
  // `navigator.serviceWorker.ready` could be that other cluster's.
  const coming = registration.installing ?? registration.waiting;
  while (coming?.state.startsWith("install")) {
    await new Promise((resolve) => coming.addEventListener("statechange", resolve, { once: true }));
  }
  return registration;
}

export async function activeRegistration() {
  const registration = await ownRegistration();
  return registration?.active ? registration : register("");
}

/** Installs the worker again, if there is one. Unlike unregistering, that keeps the subscription to pushes. */
export async function reinstallWorker() {
  if (!navigator.serviceWorker || !(await ownRegistration())) return;
  // Chromium asks the old worker to stop only once for each installation. If a request restarts it at that moment, the new
  // worker waits for up to five minutes.
  for (let timeoutMs = ACTIVATION_TIMEOUT_MS; ; timeoutMs *= 2) {
    const timeout = new Promise((resolve) => setTimeout(resolve, timeoutMs));
    if (await Promise.race([register(String(Date.now())), timeout])) return;
  }
}
