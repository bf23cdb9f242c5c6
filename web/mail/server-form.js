// The form with the team's mail server, and how it is used.

import { t, tc } from "../text/i18n.js";
import { filledField } from "../ui/mail-parts.js";
import { html } from "../ui/render.js";
import { serverOf, urlOf, USUAL_PORTS } from "./server-url.js";

/** @typedef {import("../protocol.js").TeamMail} TeamMail */
/** @typedef {import("../ui/form.js").Form} Form */

const HOST = { name: "host", label: t("Mail server"), hint: t("Your provider's SMTP server, such as {example}.", { example: "smtp.example.org" }), codes: /^url_/ };
const SECURITY = { name: "scheme", label: t("Encryption"), hint: "", codes: null };
const SCHEMES = { smtp: /* untranslated */ "STARTTLS", smtps: /* untranslated */ "TLS", none: /* Translators: No encryption. */ t("None (own network)") };
const PORT = { name: "port", label: /* Translators: Of a server. */ t("Port"), type: "number", min: 1, max: 65535 };
const METHOD = { name: "way", label: t("Way to log in"), hint: "", codes: null };
const METHODS = { password: t("Password"), oauth: /* untranslated */ "Microsoft 365 (OAuth)" };
const TENANT = { name: "tenant", label: /* Translators: Microsoft's term. */ t("Directory (tenant) ID"), hint: t("From the app registration in Microsoft Entra."), optional: true };
const CLIENT = { name: "client", label: /* Translators: Microsoft's term. */ t("Application (client) ID"), optional: true };
const USER = { name: "login", label: t("User name"), optional: true };
// Otherwise browsers fill in the chat's password.
const PASSWORD = { name: "secret", type: "password", autocomplete: "new-password", optional: true, codes: /^password_/ };
const SENDER = { name: "sender", label: t("Sender's address"), hint: t("The mail server must allow it. Mails show the team's name with it."), mode: "email", codes: /^(from|email)_/ };
const ADDRESS = { name: "address", label: t("Address of this chat"), hint: t("Links in mails begin with it."), mode: "url", codes: /^address_/ };
const RATE = { name: "rate", label: t("Mails per minute, at most"), hint: t("Stay below your provider's limit. Further mails wait."), type: "number", min: 1, max: 6000, codes: /^per_minute_/ };

const addressOf = (/** @type {TeamMail} */ { Address }) => Address || new URL("./", document.baseURI).href.replace(/\/$/, "");

/** Keeps the port and the encryption in step. Port 25 alone never turns TLS off. @param {{ target: HTMLInputElement }} event */
function pairPort({ target }) {
  const { scheme, port } = /** @type {any} */ (target.form).elements;
  const usual = Object.keys(USUAL_PORTS).find((each) => USUAL_PORTS[each] === port.value);
  if (usual && target !== port) port.value = USUAL_PORTS[scheme.value];
  else if (usual && usual !== "none") scheme.value = usual;
}

/** @param {{ target: HTMLSelectElement }} event */
function suggestHost({ target }) {
  if (target.value === "oauth") /** @type {any} */ (target.form).elements.host.value ||= "smtp.office365.com";
}

/** The style sheet shows the text for the chosen way to log in. @param {string} password @param {string} oauth @returns {any} */
const byMethod = (password, oauth) => html`<span class="mail-password">${password}</span><span class="mail-oauth">${oauth}</span>`;

/** @param {Form} form @param {typeof SECURITY} field @param {Record<string, string>} texts @param {string} chosen */
const choice = (form, field, texts, chosen) => form.labelled(field, (/** @type {any} */ { id, invalid, noteID }) => html`
  <select id=${id} name=${field.name} aria-invalid=${invalid} aria-describedby=${noteID}>
    ${Object.entries(texts).map(([value, text]) => html`<option value=${value} ?selected=${value === chosen}>${text}</option>`)}
  </select>`);

/** @param {Form} form @param {TeamMail} mail @param {(change: NonNullable<Parameters<import("../app.js").Chat["setMailSettings"]>[0]>) => Promise<boolean>} save @param {unknown} moreButtons */
export function serverForm(form, mail, save, moreButtons) {
  const server = serverOf(mail.URL);
  const submit = (/** @type {Record<string, string>} */ { scheme, way, tenant, client, login, host, port, secret, sender, address, rate, on, withoutTexts }) => {
    const empty = Object.entries(way === "oauth" ? { tenant, client, login } : {}).filter(([, value]) => !value.trim());
    if (empty.length) return form.reject(Object.fromEntries(empty.map(([name]) => [name, t("Fill in this field.")])));
    const url = urlOf({ scheme, user: login, host, port, tenant: way === "oauth" ? tenant : "", client });
    if (!url) return form.reject({ host: t("Enter only the server's name, such as {example}.", { example: "smtp.example.org" }) });
    if (secret && !login.trim()) return form.reject({ login: t("A password needs a user name.") });
    return save({
      url, password: secret || undefined, sender: sender.trim(), on: Boolean(on), texts: !withoutTexts, perMinute: Number(rate),
      // An address that nobody has chosen follows the servers' own options.
      address: address.trim() === addressOf(mail) ? undefined : address.trim(),
    });
  };
  const hintIf = (/** @type {unknown} */ isStored) =>
    isStored && !mail.NeedsPassword ? t("It is stored. Enter it only if it, the server or the user changes.") : t("It is never shown again, and no backup has it.");
  const passwordHint = byMethod(hintIf(server.user && !server.tenant), hintIf(server.tenant));
  return form.view(submit, html`
    ${filledField(form, HOST, server.host)}
    <div class="mail-pair" @input=${pairPort}>
      ${choice(form, SECURITY, SCHEMES, server.scheme)}
      ${filledField(form, PORT, server.port)}
    </div>
    <div @input=${suggestHost}>${choice(form, METHOD, METHODS, server.tenant ? "oauth" : "password")}</div>
    <div class="mail-oauth">${filledField(form, TENANT, server.tenant)}</div>
    <div class="mail-oauth">${filledField(form, CLIENT, server.client)}</div>
    ${filledField(form, { ...USER, hint: byMethod(t("Leave it empty if the server needs no login."), t("The address of the mailbox that sends.")) }, server.user)}
    ${filledField(form, { ...PASSWORD, label: byMethod(t("Password"), t("Client secret")), hint: passwordHint }, "")}
    ${filledField(form, SENDER, mail.From)}
    ${filledField(form, ADDRESS, addressOf(mail))}
    ${filledField(form, { ...RATE, hint: byMethod(RATE.hint, t("Microsoft 365 allows 30. Further mails wait.")) }, mail.PerMinute)}
    <label class="form-check"><input name="withoutTexts" type="checkbox" ?checked=${!mail.Texts} />${t("Leave the texts of messages out, and name only their writers and rooms")}</label>
    <label class="form-check"><input name="on" type="checkbox" ?checked=${mail.On || !mail.URL} />${tc("switch", "Send mail")}</label>
    <div class="buttons">${form.submitButton(t("Save"))}${moreButtons}</div>
    ${form.status()}
  `);
}
