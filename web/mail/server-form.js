// The form with the team's mail server, and how it is used.

import { t, tc } from "../text/i18n.js";
import { filledField } from "../ui/mail-parts.js";
import { html } from "../ui/render.js";
import { serverOf, urlOf, USUAL_PORTS } from "./server-url.js";

/** @typedef {import("../protocol.js").TeamMail} TeamMail */
/** @typedef {import("../ui/form.js").Form} Form */

const HOST = { name: "host", label: t("Mail server"), hint: t("Your provider's SMTP server, such as {example}.", { example: "smtp.example.org" }), codes: /^url_/ };
const SECURITY = { name: "scheme", label: t("Encryption"), hint: "", codes: null };
const SCHEMES = { smtp: /* untranslated */ "STARTTLS", smtps: /* untranslated */ "TLS" };
const PORT = { name: "port", label: /* Translators: Of a server. */ t("Port"), type: "number", min: 1, max: 65535 };
const USER = { name: "login", label: t("User name"), hint: t("Leave it empty if the server needs no login."), optional: true };
// Otherwise browsers fill in the chat's password.
const PASSWORD = { name: "secret", label: t("Password"), type: "password", autocomplete: "new-password", optional: true, codes: /^password_/ };
const SENDER = { name: "sender", label: t("Sender's address"), hint: t("The mail server must allow it. Mails show the team's name with it."), mode: "email", codes: /^(from|email)_/ };
const ADDRESS = { name: "address", label: t("Address of this chat"), hint: t("Links in mails begin with it."), mode: "url", codes: /^address_/ };
const RATE = { name: "rate", label: t("Mails per minute, at most"), hint: t("Stay below your provider's limit. Further mails wait."), type: "number", min: 1, max: 6000, codes: /^per_minute_/ };

const addressOf = (/** @type {TeamMail} */ { Address }) => Address || new URL("./", document.baseURI).href.replace(/\/$/, "");

/** Keeps the port and the encryption in step. @param {{ target: HTMLInputElement }} event */
function pairPort({ target }) {
  const { scheme, port } = /** @type {any} */ (target.form).elements;
  const usual = Object.keys(USUAL_PORTS).find((each) => USUAL_PORTS[each] === port.value);
  if (usual && target === port) scheme.value = usual;
  else if (usual) port.value = USUAL_PORTS[scheme.value];
}

/** @param {Form} form @param {TeamMail} mail @param {(change: NonNullable<Parameters<import("../app.js").Chat["setMailSettings"]>[0]>) => Promise<boolean>} save @param {unknown} moreButtons */
export function serverForm(form, mail, save, moreButtons) {
  const server = serverOf(mail.URL);
  const submit = (/** @type {Record<string, string>} */ { scheme, login, host, port, secret, sender, address, rate, on, withoutTexts }) => {
    const url = urlOf({ scheme, user: login, host, port });
    if (!url) return form.reject({ host: t("Enter only the server's name, such as {example}.", { example: "smtp.example.org" }) });
    if (secret && !login.trim()) return form.reject({ login: t("A password needs a user name.") });
    return save({
      url, password: secret || undefined, sender: sender.trim(), on: Boolean(on), texts: !withoutTexts, perMinute: Number(rate),
      // An address that nobody has chosen follows the servers' own options.
      address: address.trim() === addressOf(mail) ? undefined : address.trim(),
    });
  };
  const passwordHint = server.user && !mail.NeedsPassword ? t("It is stored. Enter it only if it, the server or the user changes.") : t("It is never shown again, and no backup has it.");
  return form.view(submit, html`
    ${filledField(form, HOST, server.host)}
    <div class="mail-pair" @input=${pairPort}>
      ${form.labelled(SECURITY, (/** @type {any} */ { id }) => html`<select id=${id} name="scheme">
        ${Object.entries(SCHEMES).map(([value, text]) => html`<option value=${value} ?selected=${value === server.scheme}>${text}</option>`)}
      </select>`)}
      ${filledField(form, PORT, server.port)}
    </div>
    ${filledField(form, USER, server.user)}
    ${filledField(form, { ...PASSWORD, hint: passwordHint }, "")}
    ${filledField(form, SENDER, mail.From)}
    ${filledField(form, ADDRESS, addressOf(mail))}
    ${filledField(form, RATE, mail.PerMinute)}
    <label class="form-check"><input name="withoutTexts" type="checkbox" ?checked=${!mail.Texts} />${t("Leave the texts of messages out, and name only their writers and rooms")}</label>
    <label class="form-check"><input name="on" type="checkbox" ?checked=${mail.On || !mail.URL} />${tc("switch", "Send mail")}</label>
    <div class="buttons">${form.submitButton(t("Save"))}${moreButtons}</div>
    ${form.status()}
  `);
}
