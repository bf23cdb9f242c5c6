// Every dialog has a cross at its top, and no "Cancel" or "Done" below; only a question has both of its answers.
// Escape, Back and a click beside the dialog do what the cross does.

import { t } from "../text/i18n.js";
import { iconButton } from "../ui/controls.js";
import { html } from "../ui/render.js";

/** It comes last, so that a dialog starts at its first field. @param {HTMLDialogElement} dialog */
export const closeButton = (dialog) =>
  html`<span class="corner">${iconButton({ id: null, sign: "close", label: t("Close"), run: () => dialog.close() })}</span>`;

/**
 * A stray click must not discard what was typed into a form, nor a secret that is shown only once.
 * @param {HTMLDialogElement} dialog @param {() => void} close
 */
export function closeOnClickBeside(dialog, close) {
  let [isPressedBeside, isEdited] = [false, false];
  dialog.addEventListener("input", ({ target }) => (isEdited ||= /** @type {Element} */ (target).closest("form") !== null));
  dialog.addEventListener("close", () => (isEdited = false));
  dialog.addEventListener("pointerdown", ({ clientX: x, clientY: y }) => {
    const { left, right, top, bottom } = dialog.getBoundingClientRect();
    isPressedBeside = x < left || x > right || y < top || y > bottom;
  });
  dialog.addEventListener("click", ({ target }) => {
    if (isPressedBeside && target === dialog && !isEdited && !dialog.querySelector("[data-secret]")) close();
  });
}

/**
 * Closes the open dialogs when a login ends: they would cover the login form, and show the account's rooms.
 * One with a secret that is shown only once stays.
 * @param {import("../state/store.js").Store} store
 */
export function closeDialogsWithLogin(store) {
  let wasLoggedIn = false;
  store.on("account", () => {
    const hasEnded = wasLoggedIn && !store.account;
    wasLoggedIn = Boolean(store.account);
    if (hasEnded) for (const dialog of document.querySelectorAll("dialog")) if (!dialog.querySelector("[data-secret]")) dialog.close();
  });
}
