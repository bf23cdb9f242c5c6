// The dialog that tells how others get in: the address of this page, and how accounts are made here.

import { closeButton } from "../dialogs/closing.js";
import { t } from "../text/i18n.js";
import { mayAdminister } from "./settings-navigation.js";
import { mayCreateInvite } from "../state/member-rights.js";
import { localAdvice, LOOPBACK, NewInvite } from "../team/new-invite.js";
import { copy } from "../ui/copy.js";
import { html, render } from "../ui/render.js";
import { addDialog } from "./parts.js";

const ACCOUNTS = {
  open: t("They choose a name and start writing. Nobody needs an account here."),
  optional: t("They can write as guests, or create an account under “Log in” to protect their name."),
  required: t("Everyone needs an account here. Ask an administrator for an invite link."),
};

// Returns the function that opens it. Those who may create an invite link get that dialog instead.
export function mountInvite(app) {
  const { store } = app;
  const newInvite = new NewInvite(app);
  const dialog = addDialog(store, "invite-dialog", t("Invite people"));
  const close = () => dialog.close();
  return (options) => {
    if (mayCreateInvite(store)) return newInvite.show(options);
    const { href, hostname } = new URL("./", document.baseURI);
    const makesAccounts = store.auth !== "open" && mayAdminister(store);
    const view = html`
      <h2>${t("Invite people")}</h2>
      <label class="caption" for="invite-address">${t("Send them this address")}</label>
      <div class="address">
        <input id="invite-address" type="text" dir="ltr" readonly .value=${href} @focus=${({ target }) => target.select()} />
        <button class="yes" type="button" autofocus @click=${(event) => copy(href, event.currentTarget)}>${t("Copy")}</button>
      </div>
      <p class="note" ?hidden=${!LOOPBACK.test(hostname)}>
        ${t("This address works only on this computer.")} ${localAdvice(hostname)}
      </p>
      <p>${ACCOUNTS[store.auth]}</p>
      ${makesAccounts && html`<div class="acts"><a class="button" href="#//users" @click=${close}>${t("Create accounts")}</a></div>`}
      ${closeButton(dialog)}
    `;
    render(view, dialog);
    dialog.showModal();
  };
}
