// Builds the dialogs that reading and writing do not need. lazy-dialogs.js loads this file.

import { RoomHooks } from "../dialogs/hooks.js";
import { mountJoined } from "../dialogs/joined.js";
import { Members } from "../dialogs/members.js";
import { RoomSettings } from "../dialogs/settings.js";
import { errorText } from "../text/words.js";
import { holdSending } from "../ui/hold-sending.js";
import { mountBrowse } from "./browse.js";
import { mountCreate } from "./create.js";
import { DirectDialog, openDirect } from "./direct.js";
import { mountInvite } from "./invite.js";
import { mountJump, mountTitle, mountTopic } from "./room-forms.js";

/** Returns the functions that open them. @param {import("../app.js").App} app */
export function buildDialogs(app) {
  const [direct, members] = [new DirectDialog(app), new Members(app)];
  const settings = new RoomSettings({ ...app, members, hooks: new RoomHooks(app) });
  return {
    browseRooms: mountBrowse(app),
    createRoom: mountCreate(app),
    editTitle: mountTitle(app),
    editTopic: mountTopic(app),
    invite: mountInvite(app),
    jumpToDate: mountJump(app),
    manageMembers: (/** @type {string} */ room) => members.show(room, true),
    newDirect: () => direct.show(),
    openDirect: (/** @type {string[]} */ users) =>
      holdSending(app, openDirect(app, users)).catch((problem) => app.notice(errorText(problem))),
    showJoined: mountJoined(app),
    showMembers: () => members.show(app.store.room),
    showSettings: () => settings.show(app.store.room),
  };
}
