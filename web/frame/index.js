// Everything around the room or page that is shown: sidebar, header, their dialogs, notifications and focus.

import { MENTIONS } from "../state/finder.js";
import { mountFocus } from "./focus.js";
import { mountHeader } from "./header.js";
import { mountLazyDialogs } from "./lazy-dialogs.js";
import { mountShell } from "./shell.js";
import { mountSidebar } from "./sidebar.js";
import { Switcher } from "./switcher.js";
import { mountTyping } from "./typing.js";

export function mountFrame(app) {
  mountLazyDialogs(app);
  const switcher = new Switcher(app);
  app.showSwitcher = (query) => switcher.show(query);
  app.showMentions = () => switcher.show(`${MENTIONS} `);
  mountTyping(app);
  mountShell(app);
  mountHeader(app);
  mountSidebar(app);
  mountFocus(app);
}
