// Copies text to the clipboard.

import { t } from "../text/i18n.js";

const FEEDBACK_MS = 1500;

// `navigator.clipboard` exists only on HTTPS and localhost. Elsewhere only a selection can be copied.
// Nothing outside an open dialog can be selected, so the field is placed next to `near`.
function copyBySelection(text, near) {
  const focused = document.activeElement;
  const field = Object.assign(document.createElement("textarea"), { className: "copied", readOnly: true, value: text });
  near.after(field);
  field.select();
  const done = document.execCommand("copy");
  field.remove();
  focused?.focus({ preventScroll: true });
  return done;
}

// Resolves to whether it worked.
export async function copyText(text, near) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return copyBySelection(text, near);
  }
}

// Shows the result as the button's label for a moment. The label must be fixed text.
export async function copy(text, button) {
  // The renderer owns the button's other nodes.
  const label = [...button.childNodes].find((node) => node instanceof Text && node.data.trim()) ?? button;
  button.dataset.name ??= label.textContent;
  label.textContent = (await copyText(text, button)) ? t("Copied") : t("Could not copy");
  setTimeout(() => (label.textContent = button.dataset.name), FEEDBACK_MS);
}
