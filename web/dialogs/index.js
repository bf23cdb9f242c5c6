// Adds the dialogs to the document, and returns the functions that open them.

import { Confirm } from "./confirm.js";
import { RoomHooks } from "./hooks.js";
import { mountJoined } from "./joined.js";
import { Members } from "./members.js";
import { RoomSettings } from "./settings.js";

export function mountDialogs(app) {
  const confirm = new Confirm();
  const ask = (question, options) => confirm.ask(question, options);
  const members = new Members({ ...app, ask });
  const hooks = new RoomHooks({ ...app, ask });
  const editTopic = (room) => app.editTopic(room); // the frame adds it later
  const editTitle = (room) => app.editTitle(room);
  const settings = new RoomSettings({ ...app, ask, members, hooks, editTopic, editTitle });
  const showMembers = () => members.show(app.store.room);
  return { ask, showSettings: () => settings.show(app.store.room), showMembers, showJoined: mountJoined(app) };
}
