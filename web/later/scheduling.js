// Asks for the time of a scheduled message or a reminder, and saves it.

import { askWhen, NOW } from "../dialogs/when.js";
import { roomOf, titleOf } from "../frame/rooms.js";
import { randomKey } from "../raftchat-request.js";
import { postRefusal } from "../state/room-settings.js";
import { excerpt } from "../text/excerpt.js";
import { byName } from "../text/names.js";
import { parseReminder } from "../text/reminder.js";
import { whenText } from "../text/when-text.js";
import { hideSnackbar, snackbar } from "../ui/snackbar.js";

/** @typedef {import("../app.js").App} App */
/** @typedef {import("../protocol.js").Scheduled} Item */

/** @type {unknown} */
let unsubscribe;

/**
 * All attempts share one idempotency key while the outcome of one is unknown, so nothing is scheduled twice.
 * @param {{ key: string }} state @param {(key: string) => Promise<unknown>} attempt
 */
async function once(state, attempt) {
  try {
    await attempt(state.key);
  } catch (problem) {
    const { status, code } = /** @type {any} */ (problem);
    if (code === "key_reused") throw new Error("An earlier attempt got through. You can change it under Later › Scheduled.", { cause: problem });
    if (status < 500 && status) state.key = randomKey();
    throw problem;
  }
}

/** @param {App} app @param {string} text */
function confirm(app, text) {
  // The next person at this browser must not see it.
  unsubscribe ??= app.store.on("owner", hideSnackbar);
  app.store.changed("scheduled");
  snackbar(text, { label: "Show", run: () => app.store.changed("show-scheduled") });
}

/** @param {App} app @param {import("../slot-items.js").HandedPost} handed */
export function sendLater(app, { post, ...draft }) {
  const state = { key: randomKey() };
  const save = async (/** @type {Date} */ at) => {
    const files = draft.files();
    if (!files) throw new Error("Its files are not uploaded yet. Try again when they are.");
    await once(state, (key) => app.chat.schedule({ ...post, files, at, key }));
    draft.done();
    confirm(app, `It will be sent ${whenText(at)}.`);
  };
  askWhen(app, { title: "Send later", yes: "Schedule", about: post.text && `“${excerpt({ Message: post.text }, 120)}”`, save });
}

/** @param {App} app @param {string} typed What follows /remind. @param {() => void} [done] */
export function remindOfNote(app, typed, done) {
  const [state, { note, at: understood, isUnclear }] = [{ key: randomKey() }, parseReminder(typed)];
  const save = async (/** @type {Date} */ at, /** @type {string} */ text) => {
    await once(state, (key) => app.chat.remind({ text, at, key }));
    done?.();
    confirm(app, `You will be reminded ${whenText(at)}.`);
  };
  const about = `${isUnclear ? "Your words do not give one clear time ahead, so please choose it. " : ""}Only you get it, once.`;
  // After a time that was not understood, a second Enter must not choose another.
  const focus = note && (understood ? "button.yes" : isUnclear ? "input" : ".choices button");
  askWhen(app, { title: "Remind me", yes: "Remind me", about, text: { label: "Note", value: note }, at: understood, focus, save });
}

/** @param {App} app @param {string} room @param {Pick<import("../protocol.js").Message, "ID" | "Message">} message */
export function remindOfMessage(app, room, message) {
  const save = async (/** @type {Date} */ remindAt) => {
    await app.chat.save({ room, id: message.ID, remindAt });
    confirm(app, `Saved. You will be reminded ${whenText(remindAt)}.`);
  };
  askWhen(app, { title: "Remind me", yes: "Remind me", about: `“${excerpt(message, 120)}”`, save });
}

/** Its room or its thread is gone, so it can only go to a room that its writer chooses anew. @param {Item} item */
export const hasLostPlace = ({ Error: code = "" }) => /^(room_not_found|room_became_public|message_not_found)$/.test(code);

/** @param {App} app @param {Item} item */
export function changeItem(app, item) {
  const { ID: id, At, Kind, Message, Files, SavedID, RoomName = "" } = item;
  const [before, chosen] = [new Date(At), hasLostPlace(item) ? "" : RoomName];
  const save = async (/** @type {Date} */ at, /** @type {string} */ text, /** @type {string} */ room) => {
    const moved = room && room !== chosen ? room : undefined;
    const change = { id, at: at === NOW ? null : at === before ? undefined : at, text: SavedID ? undefined : text, room: moved };
    await app.chat.changeScheduled(change).catch((problem) => {
      if (!/^scheduled_(due|not_found)$/.test(problem.code)) throw problem;
      throw new Error("Your change came too late: it was sent or deleted meanwhile.", { cause: problem });
    });
    app.store.changed("scheduled");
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
