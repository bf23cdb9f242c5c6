// Mails their personal links to the people who cannot log in yet, as after an import.

import { language, listText, sentences, t, tn } from "../text/i18n.js";
import { html } from "../ui/render.js";

/** @typedef {import("../app.js").App} App */
/** @typedef {import("../ui/form.js").Form} Form */

const namesView = (/** @type {string} */ title, /** @type {string[]} */ users) =>
  users.length > 0 && html`<div><b>${title}</b><p class="help mail-names" tabindex="0">${listText(users)}</p></div>`;

const withoutAddressText = (/** @type {string[]} */ users) => users.length > 0 && tn(
  "{count} account has no address. Under Users, add one or create a reset link.",
  "{count} accounts have no address. Under Users, add one or create a reset link.",
  users.length,
);

/** Shows who would get a mail, and sends after a question. @param {App} app @param {Form} form */
async function mailLinks({ chat, ask }, form) {
  /** @type {import("../protocol.js").MailedLinks} */
  let links = { Users: [], WithoutAddress: [] };
  if (!(await form.run(async () => (links = await chat.mailLinks({ dryRun: true }))))) return;
  const { Users, WithoutAddress } = links;
  if (!Users.length) {
    const rest = WithoutAddress.length > 0 && sentences(withoutAddressText(WithoutAddress), listText(WithoutAddress));
    return form.setStatus(rest || t("Everybody can log in, or has been mailed a link that is still valid."));
  }
  const question = tn("Mail a link to {count} person?", "Mail a link to {count} people?", Users.length);
  const explain = t("Each link opens its account without a password, and goes to the address in the profile.");
  const more = html`${namesView(t("They get a mail:"), Users)}${namesView(t("They have no address, and get none:"), WithoutAddress)}`;
  if (!(await ask(question, { explain, more, yes: t("Send") }))) return undefined;
  if (!(await form.run(async () => (links = await chat.mailLinks({ language }))))) return undefined;
  const sent = tn("{count} mail is on its way.", "{count} mails are on their way.", links.Users.length);
  return form.setStatus(sentences(sent, t("You get a direct message about each address that is refused."), withoutAddressText(links.WithoutAddress)));
}

/** @param {App} app @param {Form} form @param {number} waiting How many would get a mail. @param {() => unknown} done */
export const personalLinksView = (app, form, waiting, done) => html`<section>
  <div class="section-head">
    <div>
      <h2>${t("Personal links")}</h2>
      <p class="help">${sentences(
        t("After an import, people need a link to get into their accounts."),
        waiting > 0 && tn("{count} person with an address has none yet.", "{count} people with an address have none yet.", waiting),
      )}</p>
    </div>
    <button class=${waiting ? "yes" : ""} id="mail-links" type="button" aria-disabled=${form.busy}
      @click=${() => mailLinks(app, form).then(done)}>${t("Mail everybody their link")}</button>
  </div>
  ${form.status()}
</section>`;
