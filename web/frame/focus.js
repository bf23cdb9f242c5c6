// Moves the focus to the field for writing when the page changes or the focused element is gone. On touch screens it
// does so only while the keyboard is open already.

import { isRendered } from "../ui/element.js";

const FIELD = /* untranslated */ "input:not([type=checkbox], [type=radio]), textarea, select";

const canWrite = (element) => element.matches(FIELD) && !element.matches("input:read-only");

export function mountFocus({ store, find }) {
  const mouse = matchMedia("(pointer: fine)");
  let { shown } = store;

  const isLost = () => {
    const at = document.activeElement;
    return !at || at === document.body || at.matches(":disabled, input:read-only") || !isRendered(at);
  };
  const field = () => {
    if (store.shown === "account" && !store.account) {
      if (!store.mayCreateFirstAdmin && find("sign-on")) return find("sign-on");
      return find(store.mayCreateFirstAdmin ? "register" : "login").elements.user;
    }
    if (store.shown !== "room") return null;
    // The stored owner tells of a login before the node confirms it.
    return store.name || store.owner ? find("message") : find("user");
  };
  // The rest of the page cannot have the focus while a dialog is open.
  const moveFocus = (to = field()) => {
    if (document.querySelector("dialog[open]")) return;
    if (!to) find(`${store.shown}-page`).focus({ preventScroll: true });
    else if (mouse.matches || canWrite(document.activeElement)) to.focus();
  };
  const recover = () => isLost() && moveFocus();

  store.on("page", () => {
    if (shown !== store.shown) moveFocus();
    ({ shown } = store);
  });
  // Focusing forces a layout, so a switch of rooms leaves it until the room is painted, or the user goes on.
  let due = null; // { from, to }
  const catchUp = () => {
    const move = due;
    due = null;
    if (move && store.shown === "room" && (document.activeElement === move.from || isLost())) moveFocus(move.to);
  };
  for (const use of ["keydown", "pointerdown"]) addEventListener(use, catchUp, true);
  store.on("room", () => {
    if (!mouse.matches || store.shown !== "room") return moveFocus();
    due = { from: document.activeElement };
    requestAnimationFrame(() => setTimeout(catchUp));
  });
  store.on("chosen", () => {
    if (due) due.to = find("message");
    else if (store.shown === "room") moveFocus(find("message"));
  });
  store.on("account", () => {
    // Before the first account exists, the login form is of no use.
    const { user } = find("login").elements;
    if (store.mayCreateFirstAdmin && document.activeElement === user && !user.value) moveFocus();
    else recover();
  });
  // The browser first returns the focus to what opened the dialog.
  document.addEventListener("close", () => setTimeout(recover), true);
  // Text typed outside any field goes to the composer.
  addEventListener("keydown", (event) => {
    const isText = event.key?.length === 1 && event.key !== " " && !event.ctrlKey && !event.metaKey && !event.altKey;
    if (!isText || store.shown !== "room" || document.querySelector("dialog[open]")) return;
    if (!canWrite(document.activeElement)) find("message").focus();
  });
}
