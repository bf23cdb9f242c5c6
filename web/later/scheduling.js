// Asks for the time of a scheduled message or a reminder, and saves it.

import { askWhen, NOW } from "../dialogs/when.js";
import { roomOf, titleOf } from "../frame/rooms.js";
import { randomKey } from "../raftchat-request.js";
import { postRefusal } from "../state/room-settings.js";
import { excerpt } from "../text/excerpt.js";
import { isolated, language, sentences, t, tc } from "../text/i18n.js";
import { byName } from "../text/names.js";
import { ENGLISH_EXAMPLES, parseReminder, splitRoom } from "../text/reminder.js";
import { roomCalled } from "../text/room-addresses.js";
import { roomTags } from "../text/room-names.js";
import { loadGrammar } from "../text/time-tables/index.js";
import { inMinutes, quickTimes } from "../text/times.js";
import { whenText } from "../text/when-text.js";
import { snackbar } from "../ui/snackbar.js";
import { chosenDialect, dialectNamed, forEditing } from "../writing/dialect.js";
import { RepeatFields } from "./repeat.js";
import { repeatText } from "./repeat-text.js";

/** @typedef {import("../app.js").App} App */
/** @typedef {import("../protocol.js").Scheduled} Item */

/** @type {import("../text/time-grammar.js").TimeGrammar | undefined} */
let grammar;

/** Loads the words for times in the page's language. Without them, /remind could take a part of a time for the whole. */
export async function loadTimeWords() {
  grammar = await loadGrammar(language);
}

/**
 * Runs an attempt with an idempotency key. The key stays while an outcome is unknown, so nothing is scheduled twice.
 * @template Answer @param {{ key: string }} state @param {(key: string) => Promise<Answer>} attempt
 */
async function once(state, attempt) {
  try {
    return await attempt(state.key);
  } catch (problem) {
    const { status, code } = /** @type {any} */ (problem);
    if (code === "key_reused") throw new Error(t("This was already scheduled by an earlier attempt. You can edit it under Later › Scheduled."), { cause: problem });
    if (status < 500 && status) state.key = randomKey();
    throw problem;
  }
}

/** Rethrows the refusal of a scheduled message. What is not found is not that message, but the one that it answers. @param {any} problem @returns {never} */
export function throwForReply(problem) {
  throw problem.code === "message_not_found" ? new Error(t("The message that it replies to is gone."), { cause: problem }) : problem;
}

/** @param {App} app @param {string} text */
function confirm(app, text) {
  app.store.changed("scheduled");
  snackbar(text, { label: t("Show"), run: () => app.store.changed("show-scheduled") });
}

/** Tells the writer if a node has scheduled the message without its stale preview. @param {App} app @param {number} id */
async function tellOfDroppedPreview({ chat, notice }, id) {
  const item = (await chat.scheduled().catch(() => [])).find(({ ID }) => ID === id);
  if (item && !item.LinkPreview) notice(t("Your message is scheduled, but its link preview could not be added."));
}

/** @param {App} app @param {import("../slot-items.js").HandedPost} handed */
export function sendLater(app, { post, ...draft }) {
  const state = { key: randomKey() };
  const save = async (/** @type {Date} */ at) => {
    const files = draft.files();
    if (!files) throw new Error(t("The files are still uploading. Try again when they are done."));
    // A scheduled message gets no card later, so a link that the composer has not fetched yet is fetched now.
    if (post.linkPreview?.includes("://")) post.linkPreview = (await app.chat.fetchLinkPreview(post.linkPreview).catch(() => null))?.Token;
    const { ID } = await once(state, (key) => app.chat.schedule({ ...post, files, at, key })).catch(throwForReply);
    draft.done();
    confirm(app, /* Translators: {time} is a weekday or date, with a time. */ t("Message scheduled for {time}.", { time: whenText(at) }));
    if (post.linkPreview) tellOfDroppedPreview(app, ID);
  };
  askWhen(app, { title: t("Send later"), yes: tc("verb", "Schedule"), about: post.text && t("“{text}”", { text: excerpt({ Message: post.text }, 120) }), save });
}

/** The joined rooms in which one may post, and `also`, with their titles. @param {App} app @param {string} also */
function roomChoices({ store }, also) {
  const names = [...store.rooms.keys()].filter((name) => roomOf(store, name).joined && !postRefusal(store, name, false));
  /** @type {[string, string][]} */
  const titles = [...new Set([...names, also])].filter(Boolean).map((name) => [name, titleOf(store, name)]);
  return titles.sort((a, b) => byName(a[1], b[1]));
}

/** @param {App} app @param {string} typed What follows /remind. @param {() => void} [done] */
export function remindOfNote(app, typed, done) {
  if (/^list$/i.test(typed.trim())) {
    done?.();
    return app.store.changed("show-scheduled");
  }
  const choices = roomChoices(app, app.store.room);
  const [tag] = roomTags(typed, app.store.rooms);
  const tagged = tag && choices.find(([name]) => name === roomCalled(app.store.rooms, tag.name));
  const { room, rest } = splitRoom(typed, tagged ? [...choices, [tagged[0], tag.name]] : choices, app.store.room, grammar);
  remindRoom(app, room, rest, done);
}

/** Asks for a new reminder. @param {App} app @param {string} chosen A room, or "" for oneself. @param {() => void} [done] */
export function remindRoom(app, chosen, typed = "", done = undefined) {
  const [state, { note, at, repeat: understood, isUnclear }] = [{ key: randomKey() }, parseReminder(typed, new Date(), grammar)];
  const repeat = new RepeatFields(understood, at);
  const save = async (/** @type {Date} */ time, /** @type {string} */ text, /** @type {string} */ room) => {
    const { rule } = repeat;
    await once(state, (key) => app.chat.remind({ text: chosenDialect().toMarkdown(text), room, key, ...(rule ? { repeat: rule } : { at: time }) }));
    done?.();
    const when = rule ? repeatText(rule) : whenText(time);
    confirm(app, room ? t("Reminder set for {room}: {when}", { room: titleOf(app.store, room), when }) : t("Reminder set: {when}", { when }));
  };
  const namesOther = !chosen && /^\s*[#@＠]/.test(typed);
  const example = (grammar?.table.examples ?? ENGLISH_EXAMPLES)[chosen ? 1 : 0];
  const about = sentences(
    namesOther && (typed.trim()[0] !== "#"
      ? t("To remind somebody else, choose a room or a direct message that you share.")
      : t("That is not one of your rooms. Please choose who gets the reminder.")),
    isUnclear && (at || understood ? t("The time below is a guess. Please check it.") : t("The time is unclear or has passed. Please choose it below.")),
    // Translators: {example} is a whole command, in your language if the command understands it.
    !at && !understood && t("You can also type it like this: {example}", { example: /* untranslated */ `/remind ${isolated(example)}` }),
  );
  // After words that were not understood, a second Enter must not choose something else.
  const focus = note && (namesOther ? "select" : isUnclear ? "#when-at, #when-time" : at || understood ? "button.yes" : /* untranslated */ ".choices button");
  const rooms = { chosen, titles: roomChoices(app, chosen || app.store.room), label: tc("who gets a reminder", "For"), none: t("Only you"), hint: t("A room's reminder is posted there in your name.") };
  askWhen(app, { title: t("New reminder"), yes: t("Set reminder"), about, text: { label: tc("text of a reminder", "Note"), value: note }, rooms, repeat, at, focus, save });
}

/** @param {App} app @param {string} room @param {Pick<import("../protocol.js").Message, "ID" | "Message">} message */
export function remindOfMessage(app, room, message) {
  const save = async (/** @type {Date} */ remindAt) => {
    await app.chat.save({ room, id: message.ID, remindAt });
    confirm(app, t("Message saved and reminder set: {when}", { when: whenText(remindAt) }));
  };
  askWhen(app, { title: t("Remind me"), yes: t("Remind me"), about: t("“{text}”", { text: excerpt(message, 120) }), save });
}

/** Sets a reminder that has come once more. A repeating one goes on as before. @param {App} app @param {Partial<import("../protocol.js").Message>} reminder */
export function snooze(app, { Message = "", Reminder }) {
  const [state, text] = [{ key: randomKey() }, Message.replace(/^.*\n?/, "")];
  const save = async (/** @type {Date} */ at) => {
    if (Reminder) await app.chat.save({ room: Reminder.RoomName, id: Reminder.ID, remindAt: at });
    else await once(state, (key) => app.chat.remind({ text, at, key }));
    confirm(app, t("Reminder set: {when}", { when: whenText(at) }));
  };
  /** @type {[string, Date][]} */
  const choices = [[t("In 20 minutes"), inMinutes(20)], ...quickTimes()];
  askWhen(app, { title: t("Snooze"), yes: t("Snooze"), about: text && t("“{text}”", { text: excerpt({ Message: text }, 120) }), choices, save });
}

/** Whether the item's room or thread is gone, so that its writer must choose another room. @param {Item} item */
export const hasLostPlace = ({ Error: code = "" }) => /^(room_not_found|room_became_public|message_not_found)$/.test(code);

/** @param {App} app @param {Item} item */
export function changeItem(app, item) {
  const { ID: id, At, Kind, Message, Files, SavedID, ForRoom, Repeat, RoomName = "" } = item;
  const [before, chosen] = [new Date(At), hasLostPlace(item) ? "" : RoomName];
  const typed = forEditing(Message);
  const repeat = Kind === "reminder" && !SavedID ? new RepeatFields(Repeat, before) : undefined;
  const save = async (/** @type {Date} */ at, /** @type {string} */ text, /** @type {string} */ room) => {
    const moved = room && room !== chosen ? room : undefined;
    const when = repeat?.rule
      ? { repeat: repeat.isChanged ? repeat.rule : undefined }
      : { repeat: Repeat && null, at: at === NOW ? null : at === before ? undefined : at };
    const isEdited = !SavedID && text !== typed.text;
    const change = { id, ...when, text: isEdited ? dialectNamed(typed.dialect).toMarkdown(text) : undefined, room: moved };
    await app.chat.changeScheduled(change).catch(throwForReply).catch((problem) => {
      if (!/^scheduled_(due|not_found)$/.test(problem.code)) throw problem;
      throw new Error(t("Your change came too late: it was sent or deleted meanwhile."), { cause: problem });
    });
    app.store.changed("scheduled");
  };
  const rooms = Kind === "message" || ForRoom ? { chosen, titles: roomChoices(app, chosen) } : undefined;
  const text = SavedID ? undefined : { label: Kind === "message" ? tc("noun", "Message") : tc("text of a reminder", "Note"), value: typed.text, isOptional: Boolean(Files) };
  const offersNow = Boolean(item.Error);
  const at = offersNow && before <= new Date() ? undefined : before;
  const title = Kind === "message" ? t("Edit scheduled message") : t("Edit reminder");
  askWhen(app, { title, yes: Repeat && item.Error ? t("Save and resume") : t("Save"), at, offersNow, text, rooms, repeat, save });
}
