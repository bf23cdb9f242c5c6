// The switches of the page: one entry for each boolean setting of the server's chat/settings/declared.py.
// The switch, and the sentence and label of its records in the audit log, follow from the entry.

import { t, tc, tx } from "./i18n.js";

/** @typedef {(names: { actor: string | object, of: object }) => unknown[]} Sentence `of` is the room. */
/**
 * @template {object} [Settings=any]
 * @typedef {object} Switch
 * @property {keyof Settings & string} name The setting's name in the API.
 * @property {string} title The heading of its section.
 * @property {string} label
 * @property {string} hint
 * @property {"administrators"} [changedBy] As `changed_by` of a room's setting, unless that is "owners".
 * @property {{ on: Sentence, off: Sentence }} [audit] Without these, the audit log names the switch by its label.
 */

/** @type {Switch<import("../protocol.js").TeamSettings>[]} On the page Team. */
export const TEAM_SWITCHES = [
  {
    name: /* untranslated */ "KeepOnDevices",
    title: t("Messages on devices"),
    label: t("Keep recent messages on people's devices, so that the chat opens at once and can be read without a network"),
    hint: t("If you turn this off, each device erases its messages when it next reaches the chat."),
    audit: {
      on: ({ actor }) => tx("{actor} allowed keeping messages on people's devices.", { actor }),
      off: ({ actor }) => tx("{actor} forbade keeping messages on people's devices.", { actor }),
    },
  },
  {
    name: /* untranslated */ "SearchInFiles",
    title: tc("noun", "Search"),
    label: t("Search the text inside files, such as PDFs, documents and spreadsheets"),
    hint: t("If you turn this off, the text that was read is erased, and the files stay. Turning it on reads them all again."),
  },
];

/** @type {Switch<import("../protocol.js").RoomSettings>[]} In the dialog of a room's settings. */
export const ROOM_SWITCHES = [
  {
    name: /* untranslated */ "Announcements",
    title: t("Who can post"),
    label: t("Announcements only"),
    hint: t("If this is on, only owners and administrators can post. Everyone can reply."),
    audit: {
      on: ({ actor, of }) => tx("{actor} asked to limit the room {room} to announcements.", { actor, room: of }),
      off: ({ actor, of }) => tx("{actor} asked to let everyone post in the room {room}.", { actor, room: of }),
    },
  },
  {
    name: /* untranslated */ "TaskPerThread",
    title: t("Tasks"),
    label: t("Open a task for each new thread"),
    hint: t("For questions and requests: each new message stays open until somebody marks it as done."),
  },
];

/** @type {Switch<import("../protocol.js").OwnSettings>[]} On the page Profile. */
export const PERSON_SWITCHES = [];
