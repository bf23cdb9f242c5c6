// Opens a dialog with a search field whose code is loaded on demand. People type at once, so a bare field stands in
// until the code is there, and hands over what it got.

import { t } from "../text/i18n.js";
import { holdSending } from "../ui/hold-sending.js";
import { isComposed } from "../ui/keys.js";
import { notLoadedText } from "../ui/not-loaded.js";
import { loader, preload } from "../ui/on-demand.js";
import { html, render } from "../ui/render.js";
import { closeOnClickBeside } from "./closing.js";

/**
 * Shows the field that stands in. `keys` gets the arrows since the last change of the text, and an Enter, which closes it.
 * @param {string} label
 */
function standIn(label) {
  /** @type {string[]} */
  const keys = [];
  const dialog = Object.assign(document.createElement("dialog"), { id: "type-ahead", className: "frame-dialog", ariaLabel: label });
  const onKey = (/** @type {KeyboardEvent} */ event) => {
    if (isComposed(event) || !["ArrowDown", "ArrowUp", "Enter"].includes(event.key)) return;
    event.preventDefault();
    keys.push(event.key);
    if (event.key === "Enter") dialog.close();
  };
  render(html`
    <input type="text" dir="auto" autocomplete="off" autocapitalize="none" aria-label=${label} placeholder=${label}
      @input=${() => keys.splice(0)} @keydown=${onKey} />
    <p class="note" role="status">${t("Loading…")}</p>`, dialog);
  closeOnClickBeside(dialog, () => dialog.close());
  dialog.addEventListener("close", () => dialog.remove());
  document.body.appendChild(dialog).showModal();
  return { dialog, keys, field: /** @type {HTMLInputElement} */ (dialog.firstElementChild) };
}

/**
 * Returns `use(open)`. It calls `open` with what `load` gives, which is preloaded. `open` returns the dialog's field.
 * @template T @param {Pick<import("../app.js").App, "store" | "chat" | "notice">} app
 * @param {string} label @param {() => Promise<T>} load
 */
export function typeAhead(app, label, load) {
  /** @type {T | undefined} */
  let loaded;
  let latest = 0;
  const { store } = app;
  const loadOnce = loader(async () => (loaded = await load()));
  preload(app, loadOnce);
  return async (/** @type {(loaded: T) => HTMLInputElement} */ open) => {
    const turn = (latest += 1);
    if (loaded) return void open(loaded);
    const { owner, room, shown } = store;
    const { dialog, keys, field } = standIn(label);
    await holdSending(app, loadOnce());
    // After an early Enter, the user may have gone elsewhere.
    const hasStayed = turn === latest && owner === store.owner && room === store.room && shown === store.shown;
    const isWanted = dialog.open || (keys.includes("Enter") && hasStayed);
    dialog.close();
    if (!isWanted || store.barred) return;
    if (!loaded) return app.notice(notLoadedText());
    const real = open(loaded);
    real.value += field.value;
    if (field.value) real.dispatchEvent(new Event("input"));
    for (const key of keys) real.dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true }));
  };
}
