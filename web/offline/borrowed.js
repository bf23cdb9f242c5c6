// The choice that this browser keeps nothing beyond its open tabs, not even the login. It belongs to the browser, and
// outlasts a logout. state/storage.js then stores in the tab.

import { isBorrowed, names, read, storedAs, write, writerOf } from "../state/storage.js";
import { browserTabs } from "../state/tab.js";
import { t } from "../text/i18n.js";
import { html } from "../ui/render.js";

/** @typedef {import("../app.js").App} App */

export const BORROWED = "borrowed";
const COOKIE = "raft-chat-borrowed"; // makes the server send login cookies that end with the browser
const TAB = storedAs(BORROWED); // the name to which all tabs answer, and the key that marks a tab through a reload
const RETRY_MS = 2000;

/** Returns the checkbox. @param {Pick<App, "store" | "chat">} app */
export function borrowedSwitch({ store, chat }) {
  const choose = (/** @type {{ target: HTMLInputElement }} */ { target }) => {
    write(BORROWED, target.checked || null);
    // Writing moves a value. What other accounts have left may be that of the device's owner.
    for (const name of names("")) if ([0, store.account?.ID].includes(writerOf(name, read(name, null)))) write(name, read(name, null));
    // The other place that has this checkbox must follow too.
    store.changed("team");
    // This replaces the login's cookie. If it fails, the next visit still ends the login.
    if (store.account) chat.request("me/renew", {}, { method: "POST" }).catch(() => {});
  };
  return html`<label class="form-check">
    <input type="checkbox" name="borrowed" .checked=${isBorrowed()} @change=${choose} />${t("This is not my device: forget me when its tabs close")}</label>`;
}

/** Whether this tab was reloaded, as opposed to opened. Without storage, a browser cannot be marked as borrowed. */
const isMarked = () => sessionStorage.getItem(TAB) !== null;

/** Ends the login of the cookie, and loads the page again, because its first requests were made with that. */
async function endLogin() {
  const answer = await fetch("logout", { method: "POST" }).catch(() => null);
  if (!answer || answer.status >= 500) return void setTimeout(endLogin, RETRY_MS);
  for (const name of ["login", "owner"]) write(name, 0);
  location.reload();
}

/** @param {App} app */
function followChoice({ store }) {
  let isAnswering = false;
  const follow = () => {
    // It must also come with the return from a login provider, so it is not `Strict`.
    if (isBorrowed()) document.cookie = `${COOKIE}=1;max-age=30000000;samesite=lax`;
    else if (document.cookie.includes(COOKIE)) document.cookie = `${COOKIE}=;max-age=0`;
    if (isAnswering || !isBorrowed()) return;
    isAnswering = true;
    browserTabs(TAB);
    sessionStorage.setItem(TAB, "");
  };
  follow();
  store.on("team", follow);
  addEventListener("storage", ({ key }) => key === storedAs(BORROWED) && follow());
  addEventListener("beforeunload", (event) => isBorrowed() && store.outbox.size && event.preventDefault());
}

/** Calls `start`, unless this is a borrowed browser whose last tab was closed without a logout. @param {App} app @param {() => void} start */
export function startUnlessLeft(app, start) {
  const begin = () => {
    followChoice(app);
    start();
  };
  if (!isBorrowed() || !read("login", 0) || isMarked()) begin();
  else browserTabs(`${TAB}?`).isOpen(TAB).then((isOpen) => (isOpen ? begin() : endLogin()));
}
