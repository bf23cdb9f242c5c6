// The feature "mail": the team's mail server, one's own address, a forgotten password, and mails that hooks post.

import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { LazyPage } from "../ui/lazy-page.js";
import { loader } from "../ui/on-demand.js";
import { mailView, notMailedNote } from "./incoming.js";

/** @param {import("../app.js").App} app */
export function mountMail(app) {
  const loadOffers = loader(async () => (await import("./offers.js")).mountOffers(app));
  const follow = () => app.store.team.Mail && loadOffers();
  app.store.on("team", follow);
  follow();
  slots.messageBodies.add(mailView);
  slots.composerParts.add(notMailedNote);
  app.store.on("thread-shown", (/** @type {import("../protocol.js").Message | undefined} */ first) => first?.Hook?.Mail && app.store.changed("composer"));
  slots.notificationSections.add((draw) => new LazyPage(async () => new (await import("./own-section.js")).OwnMail(app, draw), draw));
  slots.pages.add({
    name: "confirm-mail", title: t("Mail"), isLink: true, needsAccount: true, outlastsSignOn: true,
    load: async (draw) => new (await import("./confirm-page.js")).ConfirmMailPage(app, draw),
  });
  slots.pages.add({
    name: "mail", title: t("Mail"), place: "team", group: "deliveries",
    load: async (draw) => new (await import("./team-page.js")).MailPage(app, draw),
  }, 60);
}
