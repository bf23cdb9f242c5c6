// "Move…": chooses another room or thread for a message, and shows how far its replies have got. Loaded when first used.

import { Dialog } from "../dialogs/dialog.js";
import { roomOptions } from "../frame/found.js";
import { goTo } from "../frame/parts.js";
import { roomOf, titleOf } from "../frame/rooms.js";
import { authorName } from "../state/people.js";
import { postRefusal } from "../state/room-settings.js";
import { excerpt } from "../text/excerpt.js";
import { sentences, t, tn } from "../text/i18n.js";
import { roomCalled } from "../text/room-addresses.js";
import { searchField } from "../ui/controls.js";
import { Form } from "../ui/form.js";
import { icon } from "../ui/icons.js";
import { html, keyed } from "../ui/render.js";
import { snackbar } from "../ui/snackbar.js";
import { ownPlace } from "./links.js";

const THREADS_MAX = 4;
const LOOK_MS = 300;

/** @typedef {import("../app.js").App} App */
/** @typedef {import("../protocol.js").Message} Message */
/** @typedef {{ key: string, view: unknown, toRoom: string, replyTo?: number, isLinked?: boolean }} Target */
/**
 * `newReaders`: how many more could read it at the chosen target, once the server has said that there are some.
 * @typedef {{ app: App, room: string, message: Message, query: string, chosen?: Target, newReaders?: number, left?: number }} Asked
 */

/** @type {Asked} */
let asked;
/** @type {(() => void)[]} */
let cleanups = [];

/** @returns {Target[]} */
function rooms() {
  const { app, room, message, query } = asked;
  const { store } = app;
  const isDirect = (/** @type {string} */ name) => Boolean(roomOf(store, name).direct);
  const others = isDirect(room) ? [] : roomOptions(app, query).filter(({ name }) => name !== room && !isDirect(name));
  const here = message.Thread && !query ? [{ name: room, view: html`${icon("up")}<span class="name">${t("This room, out of its thread")}</span>` }] : [];
  return [...here, ...others].filter(({ name }) => !postRefusal(store, name, false)).map(({ name, view }) => ({ key: `/${name}`, view, toRoom: name }));
}

/** The thread of a pasted link, or else the nearest ones in the room that fit the query. @returns {Target[]} */
function threads() {
  const { app, room, message, query } = asked;
  const target = (/** @type {string} */ toRoom, /** @type {number} */ replyTo, /** @type {unknown} */ label) =>
    ({ key: `${replyTo}`, view: html`${icon("thread")}<span class="name" dir="auto">${label}</span>`, toRoom, replyTo });
  const linked = query.includes("#/") && ownPlace(query.trim());
  if (linked && linked.id) {
    return [{ ...target(linked.room, linked.id, t("The linked message in {room}", { room: titleOf(app.store, linked.room) })), isLinked: true }];
  }
  /** @type {Message[]} */
  const shown = app.store.timeline.window.messages;
  const fits = (/** @type {Message} */ each) => `${authorName(each)} ${each.Message}`.toLowerCase().includes(query.trim().toLowerCase());
  const firsts = shown.filter((each) => each.User && !each.Thread && each.ID !== (message.Thread ?? message.ID) && fits(each));
  // An answer mostly belongs to a question just before it.
  return [...firsts.filter(({ ID }) => ID < message.ID).reverse(), ...firsts.filter(({ ID }) => ID > message.ID)]
    .slice(0, THREADS_MAX)
    .map((each) => target(room, each.ID, html`<b dir="auto">${authorName(each)}</b> ${excerpt(each, 80)}`));
}

/** The target that the query names exactly. */
function named() {
  const [known, text] = [asked.app.store.rooms, asked.query.trim().replace(/^#/, "")];
  const room = roomCalled(known, text) ?? roomCalled(known, text.toLowerCase());
  return threads().find(({ isLinked }) => isLinked) ?? rooms().find(({ toRoom }) => toRoom === room);
}

/** @param {boolean} showToMore */
async function move(showToMore) {
  const mine = asked;
  const { app, room, message, chosen } = mine;
  if (!chosen) return form.setStatus(t("Choose a room or a thread."), true);
  /** @type {import("../protocol.js").MovedMessage | undefined} */
  let there;
  const isSent = await form.run(async () => {
    // A pasted link may be older than a move of its own message.
    const now = chosen.isLinked && chosen.replyTo ? await app.chat.moved(chosen.toRoom, chosen.replyTo).catch(() => null) : null;
    try {
      there = await app.chat.move(room, message.ID, { toRoom: now?.RoomName ?? chosen.toRoom, replyTo: now?.ID ?? chosen.replyTo, showToMore });
    } catch (problem) {
      const { code, values } = /** @type {any} */ (problem);
      if (code !== "move_shows_more") throw problem;
      if (mine.chosen === chosen) mine.newReaders = values.people;
    }
  });
  if (!isSent || !there) return dialog.draw();
  const { RoomName, ID } = there;
  for (mine.left = there.Left; mine.left && asked === mine && dialog.open; ) {
    dialog.draw();
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
    try {
      mine.left = (await app.chat.moved(room, message.ID)).Left;
    } catch (problem) {
      if (/** @type {any} */ (problem).passing || asked !== mine) continue;
      dialog.close();
      return snackbar(t("The message or its new room is gone. Some replies may have stayed here."));
    }
  }
  if (asked !== mine || !dialog.open) return;
  dialog.close();
  const text = RoomName === room ? t("Moved.") : t("Moved to {room}.", { room: `#${titleOf(app.store, RoomName)}` });
  snackbar(text, { label: /* Translators: a verb; shows the moved message */ t("Show"), run: () => goTo(app.store, RoomName, ID) });
}

/** @param {string} title @param {Target[]} targets */
function group(title, targets) {
  const choose = (/** @type {Target} */ chosen) => {
    Object.assign(asked, { chosen, newReaders: undefined });
    form.setStatus("");
  };
  const option = (/** @type {Target} */ target) => html`
    <label><input type="radio" name="target" .checked=${target.key === asked.chosen?.key} @change=${() => choose(target)} />${target.view}</label>`;
  return targets.length > 0 && html`<fieldset><legend>${title}</legend>${keyed(targets, (/** @type {Target} */ { key }) => key, option)}</fieldset>`;
}

/** @param {number} count */
const newReadersText = (count) => count
  ? tn("{count} person who cannot read this now will be able to.", "{count} people who cannot read this now will be able to.", count)
  : t("This is private now. In a public room, everybody who joins the team can read it.");

function choice() {
  const { query, newReaders } = asked;
  const [toRooms, toThreads] = [rooms(), threads()];
  // A whole thread mostly goes to another room, and a single message into a thread.
  const groups = [group(t("To a room"), toRooms), group(t("Into a thread"), toThreads)];
  const search = (/** @type {string} */ text) => {
    asked.query = text;
    Object.assign(asked, { chosen: named(), newReaders: undefined });
    form.setStatus("");
  };
  const label = t("Find a room or message, or paste a link");
  // It is no submit button, so that a second Enter does not answer the warning.
  const anyway = html`<button class="yes danger" type="button" aria-disabled=${form.busy} @click=${() => move(true)}>${t("Move anyway")}</button>`;
  return form.view(() => move(false), html`
    <div class="form-field">${searchField("find-move-target", label, query, search, t("Search"))}<small aria-hidden="true">${label}</small></div>
    <div class="scrolls" id="move-targets">
      ${asked.message.Replies ? groups : groups.reverse()}
      ${!toRooms.length && !toThreads.length && html`<p class="help">${t("Nothing found.")}</p>`}
    </div>
    ${newReaders !== undefined && html`<p class="status-line bad" id="move-warning" role="alert">${newReadersText(newReaders)}</p>`}
    ${form.status()}
    <div class="buttons trailing">${newReaders === undefined ? form.submitButton(/* Translators: a verb */ t("Move")) : anyway}</div>`);
}

/** @param {number} left */
function progress(left) {
  const all = Math.max(left, asked.message.Replies ?? 0);
  const text = tn("{count} reply is still on its way.", "{count} replies are still on their way.", left);
  return html`
    <progress id="move-progress" max=${all} value=${all - left} aria-label=${text}></progress>
    <p class="help">${sentences(text, t("You can close this. The move goes on."))}</p>`;
}

function view() {
  const { message, left } = asked;
  const { Replies = 0 } = message;
  const withReplies = Replies ? tn("{count} reply moves with it.", "{count} replies move with it.", Replies) : "";
  return html`
    ${dialog.heading(Replies ? t("Move thread") : t("Move message"))}
    <p id="move-quote">“<bdi>${excerpt(message, 80)}</bdi>”</p>
    <p class="help" id="move-about">${sentences(withReplies, t("Nobody is notified, and old links keep working."))}</p>
    ${left ? progress(left) : choice()}`;
}

/** @type {Dialog} */
const dialog = new Dialog({ name: "move", aboutID: "move-about", view, closed: () => cleanups.forEach((cleanup) => cleanup()) });
/** @type {Form} */
const form = new Form("move-form", () => dialog.draw());

/** @param {App} app @param {string} room @param {Message} message */
export function showMove(app, room, message) {
  asked = { app, room, message, query: "" };
  const { store } = app;
  const [reader, known] = [store.account?.ID, store.rooms.get(room)];
  const follow = () => (store.barred || store.account?.ID !== reader || store.rooms.get(room) !== known) && dialog.close();
  cleanups = ["account", "rooms"].map((topic) => store.on(topic, follow));
  form.reset();
  dialog.show("input");
}
