// The way to outsiders.js, which is needed only after a message was sent, and so is no part of the first load.

import { loader, preload } from "../ui/on-demand.js";

/** @typedef {import("./outsiders.js").Outsiders} Outsiders */

/**
 * @param {ConstructorParameters<typeof import("./outsiders.js").Outsiders>} given
 * @returns {Pick<Outsiders, "check" | "view">}
 */
export function lazyOutsiders(...given) {
  /** @type {Outsiders | undefined} */
  let outsiders;
  const load = loader(async () => (outsiders = new (await import("./outsiders.js")).Outsiders(...given)));
  return {
    check: async (room, text) => (await load())?.check(room, text),
    view: (room) => outsiders?.view(room) ?? null,
  };
}

/** Loads the code ahead, because the page's own node may have failed when it is needed. @param {import("../app.js").App} app */
export const preloadOutsiders = (app) => preload(app, loader(() => import("./outsiders.js")));
