// The ways to the code that reads a picture's pixels and location, which is no part of the first load.

import { loader, preload } from "../ui/on-demand.js";

const POSTED = /* untranslated */ ".file-picture img, .file-sign img, img.file-sign, .viewer-stage img, .described";

/** Gives transparent pictures a ground, and returns what prepares an upload's smaller pictures. @param {import("../app.js").App} app */
export function lazyPictures(app) {
  const [loadGround, loadPreviews] = [loader(() => import("./ground.js")), loader(() => import("./thumbnail.js"))];
  preload(app, loadGround);
  preload(app, loadPreviews);
  preload(app, loader(() => import("./location.js")));
  document.addEventListener("load", ({ target }) => {
    if (target instanceof HTMLImageElement && target.matches(POSTED)) loadGround().then((loaded) => loaded?.setGround(target));
  }, true);
  // Each resolves to undefined while that code cannot be loaded.
  return {
    examine: async (/** @type {Blob} */ blob) => (await loadPreviews())?.examine(blob),
    shrink: async (/** @type {Blob} */ preview) => (await loadPreviews())?.thumbnailOf(preview),
  };
}
