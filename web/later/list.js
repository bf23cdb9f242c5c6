// The dialog that lists the account's scheduled messages and reminders, to change or delete them.

import { Dialog } from "../dialogs/dialog.js";
import { askWhen, NOW } from "../dialogs/when.js";
import { shownName } from "../files/kinds.js";
import { roomIcon } from "../frame/parts.js";
import { roomOf, titleOf } from "../frame/rooms.js";
import { coalesced } from "../state/coalesce.js";
import { postRefusal } from "../state/room-settings.js";
import { excerpt } from "../text/excerpt.js";
import { byName } from "../text/names.js";
import { whenText } from "../text/when-text.js";
import { errorText } from "../text/words.js";
import { rowMenu } from "../ui/controls.js";
import { copyText } from "../ui/copy.js";
import { permalink, soon } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { icon } from "../ui/icons.js";
import { html, keyed } from "../ui/render.js";

const SHOWN_MAX = 200;

/** @typedef {import("../protocol.js").Scheduled} Item */

/** @type {import("../app.js").App} */
let app;
/** @type {Item[] | null} */
let items = null;
/** @type {(() => void)[]} */
let cleanups = [];
const form = new Form("scheduled", () => dialog.draw());

const load = coalesced(async () => {
  const reader = app.store.account?.ID;
  try {
    const found = await app.chat.scheduled();
    if (reader === app.store.account?.ID) items = found.sort((a, b) => Number(!a.Error) - Number(!b.Error) || Date.parse(a.At) - Date.parse(b.At));
  } catch (problem) {
    form.setStatus(errorText(problem), true);
  }
  dialog.draw();
});

/** @param {() => Promise<unknown>} call @param {string} done */
const act = (call, done) => form.run(call, done).then(load);

/** Its room or its thread is gone, so it can only go to a room that its writer chooses anew. @param {Item} item */
const hasLostPlace = ({ Error: code = "" }) => /^(room_not_found|room_became_public|message_not_found)$/.test(code);

/** @param {Item} item */
function edit(item) {
  const { ID: id, At, Kind, Message, Files, SavedID, RoomName = "" } = item;
  const [before, chosen] = [new Date(At), hasLostPlace(item) ? "" : RoomName];
  const save = async (/** @type {Date} */ at, /** @type {string} */ text, /** @type {string} */ room) => {
    const moved = room && room !== chosen ? room : undefined;
    const change = { id, at: at === NOW ? null : at === before ? undefined : at, text: SavedID ? undefined : text, room: moved };
    await app.chat.changeScheduled(change).catch((problem) => {
      if (!/^scheduled_(due|not_found)$/.test(problem.code)) throw problem;
      throw new Error("Your change came too late: it was sent or deleted meanwhile.", { cause: problem });
    });
    load();
  };
  const { store } = app;
  const names = [...store.rooms.keys()].filter((name) => roomOf(store, name).joined && !postRefusal(store, name, false));
  /** @type {[string, string][]} */
  const titles = [...new Set([...names, chosen])].filter(Boolean).map((name) => [name, titleOf(store, name)]);
  const rooms = Kind === "message" ? { chosen, titles: titles.sort((a, b) => byName(a[1], b[1])) } : undefined;
  const text = SavedID ? undefined : { label: Kind === "message" ? "Message" : "Note", value: Message, isOptional: Boolean(Files) };
  const offersNow = Boolean(item.Error);
  const at = offersNow && before <= new Date() ? undefined : before;
  askWhen(app, { title: `Change the ${Kind}`, yes: "Save", at, offersNow, text, rooms, save });
}

/** @param {Item} item */
async function remove({ ID, Kind, Message }) {
  const explain = `${Message && `“${excerpt({ Message }, 200)}” `}This cannot be undone.`;
  if (Kind === "message" && !(await app.ask("Delete this scheduled message?", { explain, yes: "Delete", danger: true }))) return;
  act(() => app.chat.deleteScheduled(ID), "Deleted.");
}

/** @param {Item} item */
function actions(item) {
  const copy = async () => form.setStatus((await copyText(item.Message, document.getElementById("scheduled-dialog"))) ? "Copied." : "Could not copy.");
  const sendNow = () => act(() => app.chat.changeScheduled({ id: item.ID, at: null }), "It is being sent.");
  return [
    { label: "Change", icon: "edit", run: () => edit(item) },
    item.Kind === "message" && !hasLostPlace(item) && { label: "Send now", icon: "send", run: sendNow },
    item.Message && { label: "Copy text", icon: "copy", run: copy },
    { label: "Delete", icon: "trash", danger: true, run: () => remove(item) },
  ];
}

/** @param {Item} item */
function row(item) {
  const { store } = app;
  const { At, Kind, Message, RoomName = "", SavedID, ReplyTo, Files = [], ErrorDetail } = item;
  const [room, when] = [titleOf(store, RoomName), whenText(new Date(At))];
  const saved = SavedID && html`<a href=${permalink(RoomName, SavedID)} @click=${() => dialog.close()}>A message in <bdi>${room}</bdi></a>`;
  return html`<li><div>
    <strong>${Kind === "message" ? html`${roomIcon(store, roomOf(store, RoomName))}${ReplyTo && "Reply in "}<bdi>${room}</bdi>` : html`${icon("clock")}Reminder`}
      <time datetime=${At}>${when}</time></strong>
    <p dir="auto">${saved || excerpt({ Message }, 200)}</p>
    ${Files.length > 0 && html`<small>${Files.map(shownName).join(", ")}</small>`}
    ${ErrorDetail && html`<small><span class="form-error">Not sent. ${ErrorDetail}</span></small>`}
  </div>${rowMenu(`the ${Kind} of ${when}`, form.busy, () => actions(item))}</li>`;
}

const view = () => html`
  ${dialog.heading("Scheduled")}
  <p class="help" id="scheduled-about">Only you see this list. The clock in the writing field schedules a message.
    For a reminder, use a message's menu or type /remind.</p>
  <ul class="entries sessions scheduled">${keyed(items?.slice(0, SHOWN_MAX) ?? [], (/** @type {Item} */ { ID }) => ID, row)}</ul>
  <p class="help">${items ? !items.length && "Nothing is scheduled." : !form.bad && "Loading…"}
    ${items && items.length > SHOWN_MAX && `These are the next ${SHOWN_MAX} of ${items.length.toLocaleString()}.`}</p>
  ${form.status()}`;

/** @type {Dialog} */
const dialog = new Dialog({ name: "scheduled", aboutID: "scheduled-about", view, closed: () => cleanups.forEach((cleanup) => cleanup()) });

/** @param {import("../app.js").App} given */
export function showList(given) {
  if (dialog.open) return;
  [app, items] = [given, null];
  cleanups = [app.store.on("scheduled", load), app.chat.on("hello", load), app.store.on("presence", soon(() => dialog.draw()))];
  // The next person at this browser must not see it.
  cleanups.push(app.store.on("owner", () => dialog.close()));
  form.reset();
  dialog.show();
  load();
}
