// Offers to renew a sign-on in another tab, so that this page goes on whatever the provider does.

import { whileUsed } from "../state/keep-alive.js";
import { locale, t } from "../text/i18n.js";
import { html, render } from "../ui/render.js";
import { Renewal } from "./renewal.js";

const WHEN = new Intl.DateTimeFormat(locale, { month: "long", day: "numeric", hour: "numeric", minute: "2-digit" });

/** @param {import("../app.js").App} app @param {import("./provider.js").SignOn} signOn @param {URL} base */
export function offerRenewal({ store }, signOn, base) {
  const parent = document.body.appendChild(document.createElement("div"));
  parent.setAttribute("aria-live", "polite");
  const link = `${base}login/oidc?${new URLSearchParams({ extend: "true", return: `${base}#//sign-on/renewed` })}`;
  const forLogin = () => new Renewal(() => signOn.own());
  let renewal = forLogin();
  const postpone = () => {
    renewal.postpone();
    draw();
  };
  const draw = () => render(renewal.endsAt > 0 && html`
    <section class="renewal buttons" id="renewal" aria-label=${t("Your login")}>
      <span>${/* Translators: {time} is a date with a time of day. */ t("Your login and your notifications here end on {time}.", { time: WHEN.format(renewal.endsAt) })}</span>
      <a class="button yes" href=${link} target="_blank" rel="noopener">${t("Stay logged in")}</a>
      <button type="button" @click=${postpone}>${t("Not now")}</button>
    </section>`, parent);
  store.on("account", () => {
    renewal = forLogin();
    draw();
  });
  whileUsed(store, () => store.account && renewal.tick().then(draw));
}
