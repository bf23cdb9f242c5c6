// The feature "single sign-on": logging in at the team's provider, connecting an account to it, and renewing such a login.

import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { LazyPage } from "../ui/lazy-page.js";
import { notRenewedView } from "./not-renewed.js";
import { SignOn } from "./provider.js";

/** @param {import("../app.js").App} app @param {URL} base @param {{ Label: string, Only: boolean }} [settings] */
export function mountSignOn(app, base, settings) {
  const signOn = new SignOn(app, base, settings);
  slots.pages.add({
    name: "sign-on", title: t("Single sign-on"), isLink: true,
    load: async (draw) => new (await import("./outcome-page.js")).OutcomePage(app, draw, signOn),
  });
  if (!signOn.isOn) return;
  slots.loginProviders.add(signOn);
  slots.accountSections.add((host) => {
    const section = new LazyPage(async () => new (await import("./account-section.js")).AccountSection(signOn, host), host.draw);
    section.load(); // With its page, which is loaded ahead of a failover.
    return section;
  });
  app.store.on("account", () => app.store.account && (signOn.hasRefused = false));
  slots.userNotes.add(() => notRenewedView(signOn));
  slots.userActions.add(({ User: user }) => ({
    yes: t("Disconnect sign-on"),
    question: t("Disconnect {user} from single sign-on?", { user }),
    explain: t("This ends the logins that this person started with single sign-on. If they sign on again without a reset link, they get a new account."),
    danger: true,
    call: () => app.chat.unlinkUser(user),
    done: t("{user} is not connected to single sign-on.", { user }),
  }), 10);
  import("./renewal-offer.js").then(({ offerRenewal }) => offerRenewal(app, signOn, base), () => {});
}
