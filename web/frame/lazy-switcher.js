// The ways into the search dialog of switcher.js, which is no part of the first load.

import { typeAhead } from "../dialogs/type-ahead.js";
import { tc } from "../text/i18n.js";
import { letterOf } from "../ui/keys.js";

/** @param {import("../app.js").App} app */
export function mountLazySwitcher(app) {
  const use = typeAhead(app, tc("noun", "Search"), async () => new (await import("./switcher.js")).Switcher(app));
  app.showSwitcher = (query) => use((switcher) => switcher.show(query));
  app.showMentions = () => use((switcher) => switcher.showMentions());
  addEventListener("keydown", (event) => {
    if (letterOf(event) !== "k" || !(event.ctrlKey || event.metaKey) || event.shiftKey || event.altKey) return;
    event.preventDefault();
    const shown = document.querySelector("#switcher[open], #type-ahead[open]");
    if (shown instanceof HTMLDialogElement) shown.close();
    else if (!app.store.barred && !document.querySelector("dialog[open]")) app.showSwitcher();
  });
}
