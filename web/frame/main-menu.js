// The main menu, at the foot of the sidebar.

import { slots } from "../slots.js";
import { mayInvite } from "../state/member-rights.js";
import { t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { showMenu } from "../ui/menu.js";
import { logOut } from "./log-out.js";
import { pagesIn, PLACES } from "./settings-navigation.js";

/** @param {import("../app.js").App} app @param {HTMLElement} opener */
export function showMainMenu(app, opener) {
  const { store, notice } = app;
  const settings = (/** @type {"own" | "team"} */ place, /** @type {string} */ icon) => {
    const first = pagesIn(store, place)[0]?.name;
    return first && { label: PLACES[place], icon, href: `#//${first}`, id: `to-${place}-settings` };
  };
  const leave = () => {
    notice("");
    logOut(app).catch((problem) => notice(errorText(problem)));
  };
  showMenu(opener, [
    store.other && store.state === "live" && { heading: t("Connected to {server}", { server: /** @type {any} */ (store.connection.node).host }) },
    !store.account && { label: t("Log in"), icon: "user", href: "#//account" },
    ...slots.mainMenu.all().flat(),
    settings("own", "user"),
    settings("team", "gear"),
    // Not last: on a phone that row lies over the opener, where a double tap would hit it.
    store.account && { label: t("Log out"), icon: "leave", run: leave },
    "-",
    !store.barred && mayInvite(store) && { label: t("Invite people"), icon: "plus", id: "to-invite", run: app.invite },
  ]);
}
