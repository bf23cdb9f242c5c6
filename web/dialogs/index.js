// Adds the dialogs to the document, and returns the functions that open them.

import { Confirm } from "./confirm.js";
import { mountJoined } from "./joined.js";
import { mountSettings } from "./lazy-settings.js";
import { Members } from "./members.js";

export function mountDialogs(app) {
  const confirm = new Confirm();
  const ask = (question, options) => confirm.ask(question, options);
  const members = new Members({ ...app, ask });
  const showMembers = () => members.show(app.store.room);
  return { ask, showSettings: mountSettings(app, members), showMembers, showJoined: mountJoined(app) };
}
