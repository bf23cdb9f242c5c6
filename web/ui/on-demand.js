// Loads code when it is first needed, or ahead of that: only the page's own node has it, and that node may fail.

/** @typedef {import("../app.js").App} App */

/**
 * Returns a function that loads once. It resolves to null after a failure, and its next call tries again.
 * @template T @param {() => Promise<T>} load
 */
export function loader(load) {
  /** @type {Promise<T | null> | null} */
  let loading = null;
  const failed = (/** @type {unknown} */ error) => {
    console.error(error);
    return (loading = null);
  };
  return () => (loading ??= load().catch(failed));
}

/**
 * Returns `use(run)`, which calls `run` with what `load` gives, or tells the user that it could not be loaded.
 * `run` is dropped if the room or the user changes meanwhile.
 * @template T @param {Pick<App, "store" | "chat" | "notice">} app @param {() => Promise<T>} load
 * @param {{ preloads?: boolean }} options `preloads`: for what must open at once, and during a failover.
 */
export function onDemand(app, load, { preloads = false } = {}) {
  const [{ store }, loadOnce] = [app, loader(load)];
  if (preloads) {
    atFirstUse(loadOnce);
    beforeFailover(app, loadOnce);
  }
  return async (/** @type {(loaded: T) => unknown} */ run) => {
    const { owner, room } = store;
    const loaded = await loadOnce();
    if (!loaded) app.notice("This could not be loaded. Reload the page to try again.");
    else if (owner === store.owner && room === store.room) await run(loaded);
  };
}

/** Calls `run` after each connection and login, if the tab knows other nodes. @param {Pick<App, "store" | "chat">} app @param {() => unknown} run */
export function beforeFailover({ store, chat }, run) {
  const look = () => chat.nodes.length > 1 && store.connection.name === "open" && run();
  for (const topic of ["connection", "account"]) store.on(topic, look);
  chat.on("frame", (frame) => "Nodes" in frame && look());
}

/** Calls `run` once, at the first sign of a person. @param {() => void} run */
export function atFirstUse(run) {
  const used = new AbortController();
  used.signal.addEventListener("abort", run);
  for (const use of ["keydown", "pointerdown", "pointermove", "wheel"]) {
    addEventListener(use, () => used.abort(), { signal: used.signal, capture: true, passive: true });
  }
}
