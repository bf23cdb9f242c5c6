// The feature "two-step login": codes and passkeys at a login, the page that sets them up, and the team's rule.

import { slots } from "../slots.js";
import { secondFactor } from "./login.js";

/** @param {import("../app.js").App} app */
export function mountFactors(app) {
  slots.secondFactors.add(secondFactor(app.chat));
  slots.pages.add({
    name: "two-step", title: "Two-step login", icon: "check", place: "own", needsAccount: true,
    isForced: () => Boolean(app.store.account?.FactorRequired),
    load: async (draw) => new (await import("./page.js")).TwoStepPage(app, draw),
  }, 50);
  slots.pages.add({
    name: "login-rules", title: "Login rules", icon: "lock", place: "team", needsAccount: true,
    load: async (draw) => new (await import("./rule-page.js")).LoginRulesPage(app, draw),
  }, 30);
  slots.userActions.add(({ User: user, SecondFactor }) => (!SecondFactor || user === app.store.account?.User ? null : {
    yes: "Remove two-step login",
    question: `Remove the passkeys and the authenticator app of ${user}?`,
    explain: "For a lost device. Make sure that it is really they who ask: afterwards the password alone opens the account. " +
      "Their logins end.",
    danger: true,
    call: () => app.chat.removeFactors(user),
    done: `${user} logs in with the password alone.`,
  }), 20);
}
