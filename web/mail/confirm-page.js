// The page behind the link that confirms a mail address, #//confirm-mail/CODE. Only a click confirms.

import { logOut } from "../frame/log-out.js";
import { read, write } from "../state/storage.js";
import { logo } from "../team/brand.js";
import { t, tx } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

/** @typedef {import("../protocol.js").MyMail} MyMail */

const START = "#//confirm-mail/";
const code = () => location.hash.slice(START.length).replace(/\W.*/, "");
/** The server forgets a used code, so the browser keeps the last one, which opens nothing any more. */
const USED = "mail.confirmed";
const bold = (/** @type {string} */ name) => html`<b><bdi>${name}</bdi></b>`;

export class ConfirmMailPage {
  #app;
  #draw;
  #form;
  /** @type {MyMail | null} */
  #own = null;
  #isConfirmed = false;
  /** @type {{ code: string } | null} Why the link does not work. */
  #refusal = null;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#draw = draw;
    this.#form = new Form("confirm-mail", draw);
    app.store.on("team", draw);
    // Another link of this kind does not enter the page again.
    addEventListener("hashchange", () => location.hash.startsWith(START) && app.store.shown === "confirm-mail" && this.enter());
  }

  enter() {
    this.leave();
    return this.#run(async (isCurrent) => {
      const own = await this.#app.chat.myMail();
      if (!isCurrent()) return;
      this.#own = own;
      this.#isConfirmed = Boolean(own.Confirmed) && read(USED, "") === this.#link();
      // With no address waiting, this can only fail, and tells why.
      if (!own.Unconfirmed && !this.#isConfirmed) await this.#confirm(isCurrent);
    });
  }

  #link() {
    return `${this.#app.store.account?.ID} ${code()}`;
  }

  leave() {
    this.#own = this.#refusal = null;
    this.#isConfirmed = false;
    this.#form.reset();
  }

  /** @param {(isCurrent: () => boolean) => Promise<void>} call */
  async #run(call) {
    await this.#form.run(call);
    this.#draw();
    /** @type {HTMLElement | null} */ (document.querySelector("#confirm-mail-page .yes"))?.focus();
  }

  /** @param {() => boolean} isCurrent */
  async #confirm(isCurrent) {
    const [{ chat, store }, link] = [this.#app, this.#link()];
    try {
      const own = await chat.confirmMailAddress(code());
      write(USED, link);
      if (isCurrent()) [this.#own, this.#isConfirmed] = [own, true];
      store.changed("mail-address");
    } catch (/** @type {any} */ problem) {
      if (!/^(mail_link|code)_/.test(problem.code)) throw problem;
      if (isCurrent()) this.#refusal = problem;
    }
  }

  view() {
    const { store } = this.#app;
    if (store.shown !== "confirm-mail" || !store.account) return null;
    return html`<div class="entrance form">${logo(store)}${this.#content(bold(store.account.User))}${this.#form.status()}</div>`;
  }

  /** @param {object} user */
  #content(user) {
    const [own, form] = [this.#own, this.#form];
    const settings = html`<a class="button" href="#//notifications">${t("Notification settings")}</a>`;
    const onward = html`<a class="button yes" href="#/" aria-describedby="confirm-mail-about">${t("Back to the chat")}</a>`;
    if (own && this.#refusal) {
      return html`
        <h2>${t("This link does not work")}</h2>
        <p class="status-line bad" id="confirm-mail-about">${errorText(this.#refusal)}</p>
        <p class="help">${own.Confirmed
          ? tx("You are logged in as {user}, whose address {address} is confirmed.", { user, address: bold(own.Confirmed) })
          : tx("You are logged in as {user}.", { user })}</p>
        ${onward}${settings}
        ${this.#refusal.code === "mail_link_invalid" && html`
          <button id="confirm-mail-other" type="button" @click=${() => form.run(() => logOut(this.#app))}>${t("Log in to another account")}</button>`}`;
    }
    if (own && this.#isConfirmed) {
      return html`
        <h2>${t("Your address is confirmed")}</h2>
        <p class="help" id="confirm-mail-about">${own.Missed
          ? tx("Mentions and direct messages that stay unread are now mailed to {address}.", { address: bold(own.Confirmed) })
          : tx("Your confirmed address is {address}. Security alerts go there too.", { address: bold(own.Confirmed) })}</p>
        ${onward}${settings}`;
    }
    return html`
      <h2>${t("Confirm your address")}</h2>
      ${own?.Unconfirmed
        ? html`
          <p class="help" id="confirm-mail-about">${tx("The account {user} will get its mails at {address}.", { user, address: bold(own.Unconfirmed) })}</p>
          <button class="yes" id="confirm-mail-yes" type="button" aria-describedby="confirm-mail-about" aria-disabled=${form.busy}
            @click=${() => this.#run((isCurrent) => this.#confirm(isCurrent))}>${t("Confirm this address")}</button>`
        : form.bad && html`<button class="yes" type="button" @click=${() => this.enter()}>${t("Try again")}</button>`}`;
  }
}
