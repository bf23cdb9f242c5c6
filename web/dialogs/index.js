// Adds the dialogs to the document, and returns the functions that open them.

import { RoomApi } from "../api/room.js";
import { Confirm } from "./confirm.js";
import { RoomHooks } from "./hooks.js";
import { Members } from "./members.js";
import { RoomSettings } from "./settings.js";

export function mountDialogs(app) {
  const confirm = new Confirm();
  const ask = (question, options) => confirm.ask(question, options);
  const members = new Members({ ...app, ask });
  const hooks = new RoomHooks({ ...app, ask });
  const editTopic = (room) => app.editTopic(room); // the frame adds it later
  const settings = new RoomSettings({ ...app, ask, members, hooks, editTopic, rooms: new RoomApi(app.chat) });
  return { ask, showSettings: () => settings.show(app.store.room), showMembers: () => members.show(app.store.room) };
}
