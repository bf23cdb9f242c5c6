// Offers notifications when their use is plain: the person has just written, or was just mentioned. Each account
// answers once in each browser.

import { isBorrowed, read, write } from "../state/storage.js";
import { t } from "../text/i18n.js";
import { html } from "../ui/render.js";
import { obstacle, OBSTACLES } from "./support.js";

/**
 * @param {import("../app.js").App} app @param {import("./device.js").Device} device @param {() => void} turnOn
 * @returns {() => unknown} The view.
 */
export function mountOffer({ store, chat, find }, device, turnOn) {
  let askedFor = 0;
  let shownFor = 0;
  const answered = () => `push.offered.${store.account.ID}`;
  const isOfUse = () => store.account && !isBorrowed() && !device.isOn && !read(answered(), false) && ["", "uninstalled"].includes(obstacle());
  const consider = async () => {
    if (!isOfUse() || askedFor === store.account.ID) return;
    const account = (askedFor = store.account.ID);
    const { On } = await chat.pushSettings().catch(() => ({ On: false }));
    if (On) shownFor = account;
    store.changed("push");
  };
  const dismiss = () => {
    write(answered(), true);
    find("to-account").focus();
    store.changed("push");
  };
  const accept = () => {
    dismiss();
    turnOn();
  };
  store.on("arrived", (/** @type {any} */ { own, mentioned }) => (own || mentioned) && consider());

  return () => shownFor === store.account?.ID && isOfUse() && html`
    <section class="offer" id="offer" aria-labelledby="offer-title">
      <h2 id="offer-title">${t("Notify me of replies and mentions")}</h2>
      <p>${obstacle() ? OBSTACLES.uninstalled : t("Even when this page is closed.")}</p>
      <div class="buttons">
        <button class="yes" type="button" ?hidden=${obstacle()} @click=${accept}>${t("Turn on")}</button>
        <button type="button" @click=${dismiss}>${obstacle() ? t("Got it") : t("Not now")}</button>
      </div>
    </section>`;
}
