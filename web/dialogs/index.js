// Adds the dialogs to the document, and returns the functions that open them.

import { Confirm } from "./confirm.js";

export function mountDialogs() {
  const confirm = new Confirm();
  const ask = (question, options) => confirm.ask(question, options);
  return { ask };
}
