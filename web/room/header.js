// What the open room adds to the header and to a room's menu: its topic, limits, pins and files.

import { goTo } from "../frame/parts.js";
import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { mayCurate } from "../state/room-settings.js";
import { html, memo } from "../ui/render.js";
import { filesButton } from "./files.js";
import { pinsButton } from "./pins.js";
import { retentionButton } from "./retention.js";
import { linkedText } from "./rich.js";

/** @param {import("../app.js").App} app */
export function addToHeader(app) {
  const { store } = app;
  const openFiles = (/** @type {string} */ room) => {
    goTo(store, room);
    app.beside.open("files");
  };
  slots.headerTags.add((room) => retentionButton(app, room));
  slots.headerNotes.add(({ topic }) => topic && memo([topic, mayCurate(store, store.room)], () => topicView(app, topic)), 10);
  slots.headerButtons.add(() => [pinsButton(app), filesButton(app)], 90);
  slots.roomActions.add((room) => [{ label: t("Files"), icon: "file", place: "header", run: () => openFiles(room) }], 20);
}

/** @param {import("../app.js").App} app @param {string} topic */
function topicView({ store, editTopic }, topic) {
  const linked = linkedText(topic);
  const mayEdit = mayCurate(store, store.room);
  // A button cannot hold links. The keyboard edits such a topic from the room's menu.
  const edit = (/** @type {{ target: Element }} */ { target }) => mayEdit && !target.closest("a") && editTopic(store.room);
  if (linked) return html`<span id="topic" dir="auto" title=${topic} @click=${edit}>${linked}</span>`;
  if (!mayEdit) return html`<span id="topic" dir="auto" title=${topic}>${topic}</span>`;
  return html`<button id="topic" type="button" dir="auto" title=${topic} aria-label=${t("Topic: {topic}", { topic })}
    aria-haspopup="dialog" @click=${() => editTopic(store.room)}>${topic}</button>`;
}
