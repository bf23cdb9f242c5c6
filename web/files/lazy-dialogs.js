// The ways into the picture viewer and the dialog for alternative texts, which are no part of the first load.

import { onDemand } from "../ui/on-demand.js";

/** @param {import("../app.js").App} app */
export function lazyDialogs(app) {
  const useViewer = onDemand(app, async () => new (await import("./viewer.js")).Viewer(app), { preloads: true });
  const useDescribe = onDemand(app, async () => (await import("./describe.js")).mountDescribe(), { preloads: true });
  return {
    // Its message may have been deleted while the viewer was loaded.
    showPicture: (/** @type {HTMLElement} */ link) => useViewer((viewer) => link.isConnected && viewer.show(link)),
    /** @param {object} file @param {string} thumbnail @param {(text?: string) => void} save */
    describe: (file, thumbnail, save) => useDescribe((describe) => describe(file, thumbnail, save)),
  };
}
