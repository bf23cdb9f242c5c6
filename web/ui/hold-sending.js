// People type on while a dialog or a direct room opens. What they mean for it must not be posted to the room before.

import { slots } from "../slots.js";
import { t } from "../text/i18n.js";

const NOT_SENT = t("Not sent, because the room or dialog was still opening. Your text is kept under Later › Drafts.");

/** @typedef {Pick<import("../app.js").App, "notice">} App */

/** @type {Map<AbortController, App>} */
const holds = new Map();

slots.sendChecks.add(() => {
  const [app] = holds.values();
  if (!app) return false;
  const tell = () => app.notice(NOT_SENT);
  tell();
  // Opening the room clears the notice. After another key or a click, it has been seen.
  const seen = new AbortController();
  const options = { signal: seen.signal, capture: true };
  addEventListener("hashchange", tell, { once: true, signal: seen.signal });
  for (const use of ["keydown", "pointerdown"]) addEventListener(use, () => seen.abort(), options);
  return true;
});

/**
 * Resolves as `opening` does. Until then no message is sent, unless Escape or a click outside the composer comes first.
 * @template T @param {App} app @param {Promise<T>} opening
 */
export function holdSending(app, opening) {
  const hold = new AbortController();
  const options = { signal: hold.signal, capture: true };
  const release = () => holds.delete(hold) && hold.abort();
  holds.set(hold, app);
  addEventListener("pointerdown", ({ target }) => (target instanceof Element && target.closest(".composer")) || release(), options);
  addEventListener("keydown", ({ key }) => key === "Escape" && release(), options);
  return opening.finally(release);
}
