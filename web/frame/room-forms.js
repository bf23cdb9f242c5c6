// Small dialogs about a room: its topic, its title, and the date to jump to. Each `mount…` returns `open(room)`.

import { FormDialog } from "../dialogs/form-dialog.js";
import { t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { goTo } from "./parts.js";
import { roomOf } from "./rooms.js";

const TOPIC = {
  name: "text",
  label: t("What is this room about?"),
  hint: t("Everyone in the room sees it and can change it."),
  optional: true,
  codes: /^topic_/,
};

export function mountTopic({ store, chat, notice, find }) {
  let room = "";
  const dialog = new FormDialog({
    name: "topic-form",
    title: t("Topic"),
    yes: t("Save"),
    fields: (form) => form.field(TOPIC),
    send: ({ text }) => chat.setTopic(room, text.trim()),
    done: () => notice(""),
    failed: (problem) => notice(errorText(problem)),
  });
  store.on("account", () => store.account || dialog.discard());
  return (name) => {
    room = name;
    dialog.show();
    find("topic-form-text").value = roomOf(store, room).topic ?? "";
  };
}

const TITLE = {
  name: "text",
  label: t("What is this room called?"),
  hint: t("Its name and former titles go on working in links and programs. Leave this empty to show the name."),
  optional: true,
  maxlength: 80,
  codes: /title/,
};

export function mountTitle({ store, chat, notice, find }) {
  let room = "";
  const dialog = new FormDialog({
    name: "title-form",
    // Translators: a room's display name
    title: t("Title"),
    yes: t("Save"),
    fields: (form) => form.field(TITLE),
    send: ({ text }) => chat.setRoomSettings(room, { Title: text.trim() }),
    done: () => notice(""),
    failed: (problem) => notice(errorText(problem)),
  });
  store.on("account", () => store.account || dialog.discard());
  return (name) => {
    room = name;
    dialog.show();
    find("title-form-text").value = roomOf(store, room).title ?? "";
  };
}

export function mountJump({ store, chat, notice, find }) {
  let room = "";
  const dialog = new FormDialog({
    name: "jump",
    title: t("Jump to date"),
    // Translators: go to a date
    yes: t("Jump"),
    fields: (form) => form.field({ name: "day", label: t("Date"), type: "date", min: "1970-01-02", max: "9999-12-30" }),
    send: ({ day }) => chat.messageAt(room, new Date(`${day}T00:00`)), // with a time, it is local
    done: (_, id) => goTo(store, room, id ?? 0),
    failed: (problem) => notice(errorText(problem)),
  });
  return (name = store.room) => {
    room = name;
    dialog.show();
    find("jump-day").valueAsNumber = Date.now() - new Date().getTimezoneOffset() * 60_000;
  };
}
