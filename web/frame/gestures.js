// The sidebar's gestures. They are no part of the first load.

import { mountDragging } from "./dragging.js";
import { mountSwipe } from "./swipe.js";

/** @param {import("../app.js").App} app */
export function mountGestures(app) {
  mountDragging(app);
  mountSwipe(app);
}
