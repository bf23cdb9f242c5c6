// Invites by mail: the field for addresses in the dialogs that invite, the requests, and the dialog with the outcome.

import { Dialog } from "../dialogs/dialog.js";
import { readAddresses } from "../text/address-lists.js";
import { language, listText, sentences, t, tn } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { delayView } from "../ui/mail-parts.js";
import { html } from "../ui/render.js";

/** @typedef {import("../app.js").App} App */
/** @typedef {import("../ui/form.js").Form} Form */
/** @typedef {{ sent: string[], unsent: Map<string, string[]>, isDelayed: boolean }} Outcome `unsent` has the addresses by reason. */

const PER_REQUEST = 100;
const FIELD = {
  name: "mail",
  label: t("E-mail addresses"),
  hint: t("Each gets an invite for one person. Leave this empty for a link that you pass on yourself."),
  codes: /^(email_|too_many_mails)/,
};

/** The field for addresses. It is there only while the chat sends mail. */
export class AddressField {
  #store;
  #text = "";

  /** @param {App["store"]} store */
  constructor(store) {
    this.#store = store;
  }

  get isFilled() {
    return Boolean(this.#text.trim());
  }

  /** Call it before its dialog opens. */
  reset(text = "") {
    this.#text = this.#store.team.Mail ? text : "";
  }

  /** Returns the errors for `Form.reject`, or null. */
  check() {
    const { addresses, unreadable } = readAddresses(this.#text);
    if (!unreadable.length) return this.isFilled && !addresses.length ? { mail: t("This e-mail address is not valid.") } : null;
    return { mail: t("Correct or remove what is not an e-mail address: {entries}", { entries: listText(unreadable.slice(0, 5).map((entry) => entry.slice(0, 80))) }) };
  }

  /** @param {Form} form */
  view(form) {
    const follow = (/** @type {any} */ { target }) => {
      this.#text = target.value;
      form.reject({ ...form.errors, mail: "" });
    };
    // If mail is turned off meanwhile, the request says so.
    return (this.#store.team.Mail || this.isFilled) && form.labelled(FIELD, (/** @type {any} */ { id, invalid, noteID }) => html`
      <textarea id=${id} name="mail" rows="3" dir="ltr" inputmode="email" autocapitalize="none" spellcheck="false" .value=${this.#text}
        aria-invalid=${invalid} aria-describedby=${noteID} @input=${follow}></textarea>`);
  }

  /**
   * Mails the invites, and resolves to the function that shows the outcome. Throws Problem if all fail for one reason.
   * @param {App} app @param {Parameters<App["chat"]["mailInvites"]>[1]} options
   */
  async send(app, options) {
    const inviter = app.store.account?.ID;
    const outcome = await mailAll(app.chat, readAddresses(this.#text).addresses, options);
    return () => inviter === app.store.account?.ID && showOutcome(app, outcome);
  }
}

/** @param {Pick<App["chat"], "mailInvites">} chat @param {string[]} addresses @param {Parameters<App["chat"]["mailInvites"]>[1]} options */
export async function mailAll(chat, addresses, options) {
  /** @type {Outcome} */
  const outcome = { sent: [], unsent: new Map(), isDelayed: false };
  const refuse = (/** @type {string} */ address, /** @type {any} */ problem) => {
    const reason = errorText(problem);
    if (!outcome.unsent.get(reason)?.push(address)) outcome.unsent.set(reason, [address]);
  };
  let failure;
  for (let start = 0; start < addresses.length; start += PER_REQUEST) {
    const batch = addresses.slice(start, start + PER_REQUEST);
    try {
      const { Invites, Unsent, IsDelayed } = await chat.mailInvites(batch, { ...options, language });
      outcome.sent.push(...Invites.map(({ Mail = "" }) => Mail));
      outcome.isDelayed = IsDelayed;
      for (const { Mail, Code, Detail, Values } of Unsent) refuse(Mail, { code: Code, message: Detail, values: Values });
    } catch (/** @type {any} */ problem) {
      failure ??= problem;
      // Any other failure would meet the remaining requests too.
      const isOfBatch = ["too_many_mails", "email_invalid", "email_taken"].includes(problem.code);
      for (const address of isOfBatch ? batch : addresses.slice(start)) refuse(address, problem);
      if (!isOfBatch) break;
    }
  }
  if (failure && !outcome.sent.length && outcome.unsent.size === 1) throw failure;
  return outcome;
}

/** @type {Dialog | undefined} */
let dialog;
/** @type {Outcome} */
let shown;

const addressesView = (/** @type {string[]} */ addresses) => html`<p class="invited" dir="ltr" tabindex="0">${addresses.join(", ")}</p>`;

const outcomeView = () => html`
  ${dialog?.heading(tn("{count} invite is on its way", "{count} invites are on their way", shown.sent.length))}
  <div class="form">
    ${shown.sent.length > 0 && addressesView(shown.sent)}
    <p class="help" id="invites-mailed-about" ?hidden=${!shown.sent.length}>${t("You get a direct message about each address that is refused.")}</p>
    ${delayView(shown.isDelayed)}
    ${[...shown.unsent].map(([reason, addresses]) => html`
      <div class="status-line bad" role="alert">${sentences(t("These got no invite."), reason)}${addressesView(addresses)}</div>`)}
    <div class="buttons trailing"><button class="yes" id="invites-mailed-done" type="button" @click=${() => dialog?.close()}>${t("Got it")}</button></div>
  </div>`;

/** @param {App} app @param {Outcome} outcome */
function showOutcome({ store }, outcome) {
  shown = outcome;
  if (!dialog) store.on("account", () => store.account || dialog?.close());
  dialog ??= new Dialog({ name: "invites-mailed", aboutID: "invites-mailed-about", view: outcomeView });
  dialog.show("#invites-mailed-done");
  store.changed("invites");
}
