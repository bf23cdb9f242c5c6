// People type on while a dialog or a direct room opens. What they mean for it must not be posted to the room before.

const NOT_SENT = "Not sent, because what you chose had not opened yet. Your text is kept in Drafts.";

/**
 * Resolves as `opening` does. Until then, or until Escape or a click, Enter sends no message.
 * @template T @param {Pick<import("../app.js").App, "notice">} app @param {Promise<T>} opening
 */
export function holdEnter(app, opening) {
  const held = new AbortController();
  const options = { signal: held.signal, capture: true };
  const tell = () => app.notice(NOT_SENT);
  addEventListener("pointerdown", () => held.abort(), options);
  addEventListener("keydown", (event) => {
    if (event.key === "Escape") held.abort();
    if (event.key !== "Enter" || event.isComposing || !(event.target instanceof HTMLTextAreaElement)) return;
    event.preventDefault();
    event.stopPropagation();
    tell();
    // Opening the room clears the notice. After another key or a click, it has been seen.
    const seen = new AbortController();
    addEventListener("hashchange", tell, { once: true, signal: seen.signal });
    for (const use of ["keydown", "pointerdown"]) addEventListener(use, () => seen.abort(), { signal: seen.signal });
  }, options);
  return opening.finally(() => held.abort());
}
