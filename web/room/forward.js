// "Forward": chooses a room or a person, and puts the message into the draft there. It is loaded when it is first used.

import { Dialog } from "../dialogs/dialog.js";
import { personOption, roomOptions } from "../frame/found.js";
import { partnerOf, roomOf } from "../frame/rooms.js";
import { authorName, people } from "../state/people.js";
import { postRefusal } from "../state/room-settings.js";
import { asText } from "../text/escaping.js";
import { excerpt } from "../text/excerpt.js";
import { t } from "../text/i18n.js";
import { searchField } from "../ui/controls.js";
import { permalink, soon } from "../ui/element.js";
import { html, keyed } from "../ui/render.js";

const PEOPLE_MAX = 5;

/** @typedef {import("../app.js").App} App */
/** @typedef {{ key: string, view: unknown, run(): unknown, isReached(): boolean }} Option */

/** @type {{ app: App, room: string, message: any, query: string }} */
let asked;
/** @type {(() => void)[]} */
let cleanups = [];

/** A link shows its message only to those who may read it, and would name a private room. */
function forwardedText() {
  const { app, room, message } = asked;
  if (!roomOf(app.store, room).role) return `${new URL(permalink(room, message.ID), location.href).href} `;
  const lines = [`${asText(authorName(message))}:`, (!message.BuiltInCall && message.Message.trimEnd()) || asText(excerpt(message, Infinity))];
  return `${lines.join("\n").replace(/^/gm, "> ")}\n\n`;
}

/** @param {Option} option */
async function choose({ run, isReached }) {
  const [{ app }, text] = [asked, forwardedText()];
  dialog.close();
  await run();
  // A direct room that could not be opened has said so.
  if (isReached()) app.composer.appendToDraft(text);
}

/** @returns {Option[]} */
function options() {
  const { app, query } = asked;
  const { store } = app;
  const rooms = roomOptions(app, query)
    .map((option) => ({ ...option, name: option.key.replace("room ", "") }))
    .filter(({ name }) => !postRefusal(store, name, false))
    .map((option) => ({ ...option, isReached: () => store.room === option.name }));
  const isNew = (/** @type {string} */ user) => user !== store.name && !rooms.some(({ partner }) => partner === user);
  const users = query && store.mayDirect ? people.find(query, { limit: PEOPLE_MAX }).map(({ User }) => User) : [];
  const person = (/** @type {string} */ user) => ({ ...personOption(app, user), isReached: () => partnerOf(store, roomOf(store, store.room)) === user });
  return [...rooms, ...users.filter(isNew).map(person)];
}

function view() {
  const found = options();
  const search = (/** @type {string} */ text) => {
    asked.query = text;
    dialog.draw();
  };
  const row = (/** @type {Option} */ option) =>
    html`<li><button class="draft" type="button" @click=${() => choose(option)}><strong>${option.view}</strong></button></li>`;
  const how = roomOf(asked.app.store, asked.room).role ? t("This conversation is private. Its text is copied, without files.") : "";
  return html`
    ${dialog.heading(t("Forward"))}
    <p class="help" id="forward-about">“<bdi>${excerpt(asked.message, 80)}</bdi>” ${how} ${t("You can add a comment before you send it.")}</p>
    ${searchField("find-target", t("Find a room or person"), asked.query, search)}
    <ul class="drafts">${keyed(found, (/** @type {Option} */ { key }) => key, row)}</ul>
    <p class="help" role="status">${!found.length && t("Nothing found.")}</p>`;
}

/** @type {Dialog} */
const dialog = new Dialog({ name: "forward", aboutID: "forward-about", view, closed: () => cleanups.forEach((cleanup) => cleanup()) });

/** @param {App} app @param {string} room @param {object} message */
export function showForward(app, room, message) {
  asked = { app, room, message, query: "" };
  const { store } = app;
  const [reader, known] = [store.account?.ID, store.rooms.get(room)];
  const follow = () => (store.barred || store.account?.ID !== reader || store.rooms.get(room) !== known) && dialog.close();
  cleanups = ["account", "rooms"].map((topic) => store.on(topic, follow));
  cleanups.push(store.on("presence", soon(() => dialog.draw())));
  dialog.show("input");
}
