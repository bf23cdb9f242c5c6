// Adds the dialog for questions to the document, and returns the function that opens it.

import { Confirm } from "./confirm.js";

export function mountDialogs() {
  const confirm = new Confirm();
  const ask = (question, options) => confirm.ask(question, options);
  return { ask };
}
