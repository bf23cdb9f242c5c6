// Creates a reset link for an administrator, and shows it once.

import { Dialog } from "../dialogs/dialog.js";
import { localAdvice, LOOPBACK } from "../team/new-invite.js";
import { sentences, t, tx } from "../text/i18n.js";
import { copyField } from "../ui/controls.js";
import { momentText } from "../ui/element.js";
import { html } from "../ui/render.js";
import { foresee } from "./grants.js";

/** @type {Dialog | undefined} */
let dialog;
/** @type {import("../protocol.js").ResetLink & { user: string, notice: unknown, after: () => unknown } | null} */
let link = null;

function view() {
  if (!link) return null;
  const { hostname } = new URL(link.URL);
  return html`
    ${dialog?.heading(/* Translators: A noun: a link for resetting the password. */ tx("Reset link for {user}", { user: html`<bdi>${link.user}</bdi>` }))}
    <div class="form">
      <p class="help" id="reset-link-about">
        ${sentences(
          t("Send this link only to {user}: anyone who opens it can access the account.", { user: link.user }),
          t("It works once, until {time}, and replaces any earlier link.", { time: momentText(new Date(link.ExpiresAt)) }),
          t("Copy it now: it is shown only once."),
        )}
      </p>
      ${copyField("reset-link", /* Translators: A noun: a link for resetting the password. */ t("Reset link"), link.URL)}
      <p class="status-line" ?hidden=${!LOOPBACK.test(hostname)}>
        ${sentences(t("This link works only on this computer."), localAdvice(hostname))}
      </p>
      ${link.notice}
    </div>`;
}

/** Throws Problem. @param {import("../app.js").App} app @param {string} user */
export async function showResetLink(app, user) {
  const { store, chat } = app;
  const grants = await foresee(app, user, "reset", /* Translators: A list of tokens and links that will stop working follows. */ t("Using the link stops:"));
  link = { user, ...grants, ...(await chat.createResetLink(user, { address: new URL("./", document.baseURI).href })) };
  if (!dialog) {
    const closed = () => {
      if (store.account) link?.after();
      link = null;
    };
    dialog = new Dialog({ name: "reset-link", aboutID: "reset-link-about", view, closed });
    // The next person at this browser must not see the link.
    store.on("account", () => store.account || dialog?.close());
  }
  dialog.show("#reset-link-copy");
}
