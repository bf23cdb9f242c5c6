// What a chat that sends mail offers unasked: confirming an address, and "Forgot your password?".

import { slots } from "../slots.js";
import { isBorrowed, read, write } from "../state/storage.js";
import { t } from "../text/i18n.js";
import { onDemand } from "../ui/on-demand.js";
import { html } from "../ui/render.js";

/** @typedef {import("../app.js").App} App */

/** @param {App} app */
export function mountOffers(app) {
  const { store } = app;
  const use = onDemand(app, () => import("./forgotten.js"));
  slots.forgottenPasswords.add(() => store.team.Mail && html`
    <button id="to-forgotten" type="button" aria-haspopup="dialog"
      @click=${() => use(({ askForLink }) => askForLink(app))}>${t("Forgot your password?")}</button>`);
  slots.sidebarOffers.add(mountAddressOffer(app), 60);
  store.changed("team");
}

/** Returns the view. Each account answers once in each browser. @param {App} app */
function mountAddressOffer({ store, chat, find }) {
  let askedFor = 0;
  let shownFor = 0;
  const answered = () => `mail.offered.${store.account.ID}`;
  const isOfUse = () => store.team.Mail && store.account && !isBorrowed() && !read(answered(), false);
  const consider = async () => {
    if (isOfUse() && store.connection.name === "open" && askedFor !== store.account.ID) {
      const [account, key] = [(askedFor = store.account.ID), answered()];
      const own = await chat.myMail().catch(() => null);
      if (own?.Confirmed) write(key, true);
      else if (own && !own.Unconfirmed) shownFor = account;
    }
    store.changed("sidebar");
  };
  const dismiss = () => {
    write(answered(), true);
    find("to-account").focus();
    store.changed("sidebar");
  };
  for (const topic of ["team", "account", "connection"]) store.on(topic, consider);
  store.on("mail-address", () => {
    shownFor = 0;
    store.changed("sidebar");
  });

  return () => shownFor === store.account?.ID && isOfUse() && html`
    <section class="offer" id="mail-offer" aria-labelledby="mail-offer-title">
      <h2 id="mail-offer-title">${t("Get a mail when you miss something")}</h2>
      <p>${t("Confirm your address to hear of unread mentions and direct messages.")}</p>
      <div class="buttons">
        <a class="button yes" href="#//notifications" @click=${dismiss}>${t("Set up")}</a>
        <button type="button" @click=${dismiss}>${t("Not now")}</button>
      </div>
    </section>`;
}
