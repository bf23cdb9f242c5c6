// What the page shows of people: their list, one's own profile and status, and the offers to complete them.

import { showPage } from "../frame/parts.js";
import { partnerOf } from "../frame/rooms.js";
import { slots } from "../slots.js";
import { people } from "../state/people.js";
import { t } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { onDemand } from "../ui/on-demand.js";
import { html } from "../ui/render.js";
import { followOwnRole } from "./own-role.js";
import { partnerView } from "./partner.js";
import { mountWelcome } from "./welcome.js";
import { mountZoneOffer } from "./zone-offer.js";

/** Once for each login and visit. @param {import("../app.js").App} app */
function askAboutSuspendedGrants(app) {
  let hasAsked = false;
  app.store.on("account", () => {
    const { account } = app.store;
    if (!account) hasAsked = false;
    if (hasAsked || !account?.SuspendedGrants || account.FactorRequired) return;
    hasAsked = true;
    if (location.hash.startsWith("#//reset/")) return; // That page asks by itself.
    // If this fails, the security alert says where to look.
    import("./grants.js").then(({ showGrants }) => showGrants(app)).catch(console.error);
  });
}

/** @param {import("../app.js").App} app */
function followRenames(app) {
  let known = people.renames;
  app.store.on("people", () => {
    if (known === people.renames) return;
    known = people.renames;
    import("./after-rename.js").then(({ followRename }) => followRename(app)).catch(console.error);
  });
}

/** @param {import("../app.js").App} app */
export function mountPeople(app) {
  const { store } = app;
  const useForm = onDemand(app, async () => (await import("./profile-form.js")).mountProfileForm(app), { preloads: true });
  const useStatus = onDemand(app, () => import("./status.js"));
  app.useCard = onDemand(app, () => import("./card.js"), { preloads: true });
  app.editProfile = () => useForm((show) => show());
  app.editStatus = () => useStatus(({ showStatus }) => showStatus(app));
  followOwnRole(app);
  followRenames(app);
  askAboutSuspendedGrants(app);

  slots.pages.add({
    name: "people", title: t("People"), preloads: true,
    load: async (draw) => new (await import("./page.js")).PeoplePage(app, draw),
  });
  slots.sidebarEntries.add(() => html`
    <button id="to-people" type="button" aria-current=${store.shown === "people" ? "page" : null}
      @click=${() => showPage(store, "people")}>${icon("users")}${t("People")}</button>`, 90);
  slots.sidebarOffers.add(mountZoneOffer(app));
  mountWelcome(app);
  slots.mainMenu.add(() => [store.account && { label: t("Set a status"), icon: "smile", id: "to-status", run: app.editStatus }]);
  slots.slashCommands.add({ name: "/status", icon: "smile", note: t("Set a status"), run: (text, done) => useStatus(({ runCommand }) => runCommand(app, text, done)) });
  slots.headerNotes.add((room) => partnerView(people.get(partnerOf(store, room))));
}
