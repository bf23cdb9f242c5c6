// The feature "help": the users' guide, which the node serves itself, and the keys.

import { slots } from "../slots.js";
import { t } from "../text/i18n.js";

/** @param {import("../app.js").App} app */
export function mountHelp(app) {
  slots.pages.add({
    name: "help", title: t("Help"), isLink: true,
    load: async (draw) => new (await import("./page.js")).HelpPage(app, draw),
  });
  slots.mainMenu.add(() => [{ label: t("Help"), icon: "help", id: "to-help", run: () => (location.hash = "#//help") }], 90);
}
