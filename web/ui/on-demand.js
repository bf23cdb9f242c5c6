// Loads code when it is first needed, or ahead of that: only the page's own node has it, and that node may fail.

import { errorsLoaded } from "../text/other-errors.js";
import { holdSending } from "./hold-sending.js";
import { notLoadedText } from "./not-loaded.js";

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
  // A view may open with an error, such as that of an expired invite.
  return () => (loading ??= load().finally(() => errorsLoaded).catch(failed));
}

/**
 * Returns `use(run)`, which calls `run` with what `load` gives, or tells the user that it could not be loaded.
 * `run` is dropped if the room, the page or the user changes meanwhile, or Escape is pressed.
 * @template T @param {Pick<App, "store" | "chat" | "notice">} app @param {() => Promise<T>} load
 * @param {{ preloads?: boolean }} options `preloads`: for what must open at once, and during a failover.
 */
export function onDemand(app, load, { preloads = false } = {}) {
  const [{ store }, loadOnce] = [app, loader(load)];
  if (preloads) preload(app, loadOnce);
  return async (/** @type {(loaded: T) => unknown} */ run) => {
    const { owner, room, shown } = store;
    let isCancelled = false;
    const cancel = (/** @type {KeyboardEvent} */ { key }) => (isCancelled ||= key === "Escape");
    addEventListener("keydown", cancel, true);
    const loaded = await holdSending(app, loadOnce());
    removeEventListener("keydown", cancel, true);
    if (isCancelled) return;
    if (!loaded) app.notice(notLoadedText());
    else if (owner === store.owner && room === store.room && shown === store.shown) await run(loaded);
  };
}

/**
 * Calls `load` once the page is used or knows other nodes, and again after each connection and login.
 * @param {Pick<App, "store" | "chat">} app @param {() => unknown} load
 */
export function preload({ store, chat }, load) {
  let isUsed = false;
  const look = () => (isUsed || chat.nodes.length > 1) && store.connection.name === "open" && load();
  atFirstUse(() => {
    isUsed = true;
    look();
  });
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
