// The dialog in which an administrator renames an account.

import { FormDialog } from "../dialogs/form-dialog.js";
import { people } from "../state/people.js";
import { isolated, sentences, t, tn } from "../text/i18n.js";
import { cleanName } from "../text/names.js";
import { errorText } from "../text/words.js";
import { NAME } from "../ui/form.js";
import { html } from "../ui/render.js";
import { snackbar } from "../ui/snackbar.js";

/** @type {FormDialog | undefined} */
let dialog;
/** @type {{ user: string, displayName: string, sent: Promise<unknown> | null, resolve: (isRenamed: boolean | Promise<boolean>) => void }} */
let asked;

/** Messages show the display name if there is one, so it changes in the same step. @param {import("../app.js").App} app @param {string} user @param {string} displayName */
async function rename({ chat, notice }, user, displayName) {
  const before = asked;
  await chat.renameUser(before.user, user);
  if (displayName === cleanName(before.displayName)) return;
  await chat.setProfile({ user, displayName }).catch((/** @type {Error} */ problem) => notice(errorText(problem)));
}

/** @param {import("../app.js").App} app */
function newDialog(app) {
  const made = new FormDialog({
    name: "rename-user",
    title: () => t("Rename {user}", { user: isolated(asked.user) }),
    yes: t("Rename"),
    fields: (/** @type {import("../ui/form.js").Form} */ form) => html`
      ${form.field({ ...NAME, label: t("New name") })}
      ${Boolean(asked.displayName) && form.field({ name: "shown", label: t("Display name"), optional: true, maxlength: 80 })}
      <p class="help">${sentences(
        t("Their messages and the mentions of them will show the new name, and they will be told."),
        t("Logins, rooms and tokens stay. Nobody else can take the old name."),
      )}</p>`,
    check: /** @type {any} */ ((/** @type {{ user: string }} */ { user }) =>
      [asked.user, ""].includes(cleanName(user)) && { user: t("Enter a new name.") }),
    send: (/** @type {{ user: string, shown?: string }} */ { user, shown = "" }) => (asked.sent = rename(app, cleanName(user), cleanName(shown))),
    done: (/** @type {{ user: string }} */ { user }) => snackbar(t("The account is now called {user}.", { user: isolated(cleanName(user)) })),
    failed: (/** @type {any} */ problem) => app.notice(errorText(problem)),
  });
  // A request that is under way goes on after the dialog is closed.
  const answer = () => made.dialog.open || asked.resolve(asked.sent?.then(() => true, () => false) ?? false);
  document.getElementById("rename-user-dialog")?.addEventListener("close", answer);
  return made;
}

/**
 * Asks for the account's new name. Resolves to whether it was renamed.
 * @param {import("../app.js").App} app @param {string} user @returns {Promise<boolean>}
 */
export function renamePerson(app, user) {
  return new Promise((resolve) => {
    asked = { user, displayName: people.get(user)?.DisplayName ?? "", sent: null, resolve };
    (dialog ??= newDialog(app)).show();
    if (asked.displayName) Object.assign(app.find("rename-user-shown"), { value: asked.displayName });
  });
}

/** What a list of accounts says of one whose messages are still being amended. @param {{ Amended: number }} progress */
export const renamingText = ({ Amended }) => tn("Renaming: {count} message done…", "Renaming: {count} messages done…", Amended);
