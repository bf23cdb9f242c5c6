// Everything around the room or page that is shown: sidebar, header, their dialogs, notifications and focus.

import { noteVisits } from "../state/visited-rooms.js";
import { hasMouse } from "../ui/element.js";
import { atFirstUse, loader } from "../ui/on-demand.js";
import { mountFocus } from "./focus.js";
import { mountHeader } from "./header.js";
import { mountLazyDialogs } from "./lazy-dialogs.js";
import { mountLazySwitcher } from "./lazy-switcher.js";
import { mountShell } from "./shell.js";
import { mountSidebar } from "./sidebar.js";
import { mountTyping } from "./typing.js";

export function mountFrame(app) {
  mountLazyDialogs(app);
  mountLazySwitcher(app);
  mountTyping(app);
  app.setDrawer = mountShell(app);
  mountHeader(app);
  mountSidebar(app);
  mountFocus(app);
  noteVisits(app.store);

  const loadGestures = loader(async () => (await import("./gestures.js")).mountGestures(app));
  atFirstUse(loadGestures);
  // A finger gives no sign before its first swipe.
  if (!hasMouse()) app.store.on("connection", loadGestures);
}
