// The feature "two-step login": codes and passkeys at a login, the page that sets them up, and the team's rule.

import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { secondFactor } from "./login.js";

/** @param {import("../app.js").App} app */
export function mountFactors(app) {
  slots.secondFactors.add(secondFactor(app.chat));
  slots.pages.add({
    name: "two-step", title: t("Two-step login"), icon: "check", place: "own", needsAccount: true,
    isForced: () => Boolean(app.store.account?.FactorRequired),
    load: async (draw) => new (await import("./page.js")).TwoStepPage(app, draw),
  }, 50);
  slots.pages.add({
    name: "login-rules", title: t("Login rules"), place: "team", group: "team", needsAccount: true,
    load: async (draw) => new (await import("./rule-page.js")).LoginRulesPage(app, draw),
  }, 14);
  slots.userActions.add(({ User: user, SecondFactor }) => (!SecondFactor || user === app.store.account?.User ? null : {
    yes: t("Remove two-step login"),
    question: t("Remove the passkeys and the authenticator app of {user}?", { user }),
    explain: t("Use this if a device is lost. Make sure the request really comes from this person: afterwards the password alone " +
      "opens the account. They will be logged out everywhere."),
    danger: true,
    call: () => app.chat.removeFactors(user),
    done: t("{user} logs in with the password alone.", { user }),
  }), 20);
}
