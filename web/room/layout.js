// Orders a timeline into days and rows, and decides which messages share a byline. Does not know the document.

import { heldUp } from "../raftchat-posts.js";
import { locale, t, tc } from "../text/i18n.js";
import { repliesText } from "./conversation.js";

const GROUP_MS = 5 * 60_000;
const PENDING_MAX = 50;
const thisYear = new Intl.DateTimeFormat(locale, { weekday: "long", day: "numeric", month: "long" });
const otherYear = new Intl.DateTimeFormat(locale, { dateStyle: "long" });

// Local midnight, `days` after the day of `date`.
export const midnight = (date, days = 0) => +new Date(date.getFullYear(), date.getMonth(), date.getDate() + days);

export function dayLabel(date, now) {
  if (midnight(date) === midnight(now)) return t("Today");
  if (midnight(date) === midnight(now, -1)) return t("Yesterday");
  return (date.getFullYear() === now.getFullYear() ? thisYear : otherYear).format(date);
}

// Returns [{ key, date, rows }]. A row has a `key` and is one of { message, grouped }, { entry, grouped, held } for an
// unsent message, or { line, text }. `outbox` holds the entries of all rooms. held: it failed, or has to wait.
// Such a row `isBehind` if it waits for the files of an earlier message.
// A reply's row has `quotes`, the ID of its parent. In a thread, the first message is not quoted.
// `ephemerals`, of all rooms too, give rows { ephemeral }. `between` are rows already, and each has its { view }.
export function layOut({ room, thread = 0, window, divider, marks, refused }, outbox, now, ephemerals = [], between = []) {
  const { messages, hasOlder, hasNewer } = window;
  const quoted = (id = 0) => (id === thread ? 0 : id);
  const days = [];
  let above = null;
  const add = (date, row, user = null) => {
    const start = midnight(date);
    if (days.at(-1)?.start !== start) {
      // A day can come twice if a clock was set back.
      days.push({ key: `${start}:${days.filter((day) => day.start === start).length}`, start, date, rows: [] });
      above = null;
    }
    row.grouped = above?.user === user && date - above.date < GROUP_MS && !row.quotes && !row.message?.Pinned;
    days.at(-1).rows.push(row);
    // What follows a reply has its own byline, or it would read as a part of the reply.
    above = { user: row.quotes ? null : user, date };
  };
  const addMark = (date, { after, text }) => add(date, { key: `mark:${after}:${text}`, line: "mark", text });

  const isInView = (each) =>
    each.room === room && each.thread === thread && !refused && !(hasOlder && each.after < messages[0]?.ID);
  const asides = ephemerals.filter(isInView);
  // Its own time is the browser's, which may differ from the cluster's.
  const addAside = (date, ephemeral) => add(date, { key: ephemeral.key, ephemeral });

  const breaks = [...marks];
  const firstUnread = divider !== null && messages.find(({ ID }) => ID > divider);
  for (const message of messages) {
    const date = new Date(message.PostedAt);
    while (between[0]?.after < message.ID) add(between[0].date, between.shift());
    while (breaks[0]?.after < message.ID) addMark(date, breaks.shift());
    while (asides[0]?.after < message.ID) addAside(new Date(Math.min(asides[0].date, date)), asides.shift());
    if (message === firstUnread) add(date, { key: "divider", line: "divider", text: tc("line above unread messages", "New") });
    const { ID, User, Hook, Guest, NoAccount, ByAssistant, Gone, ReplyTo, Replies } = message;
    // A hook's, a guest's or an assistant's post must not pass under the byline of somebody else with the same name.
    const author = Hook || Guest || NoAccount ? `${User}\n${JSON.stringify(Hook ?? (Guest ? "guest" : "namesake"))}` : ByAssistant ? `${User}\nassistant` : User;
    // Moved messages arrive together, but share a byline only if they were written in the same ten minutes.
    const written = message.Moved?.PostedAt.slice(0, 15) ?? "";
    add(date, { key: `m${ID}`, message, quotes: quoted(ReplyTo) }, Gone ? null : author + written);
    const text = ID === thread && (Replies ? repliesText(Replies) : t("No replies yet"));
    if (text) add(date, { key: "replies", line: "thread-start", text });
  }
  for (const row of between) add(row.date, row);
  for (const mark of breaks) addMark(above?.date ?? now, mark);
  for (const aside of hasNewer ? [] : asides) addAside(new Date(Math.max(aside.date, above?.date ?? 0)), aside);

  const isStuck = outbox.some(({ state, problem }) => state === "sending" && problem);
  // A reply that failed also shows in the room, because its thread may be closed.
  const isHere = (entry) => (thread ? entry.thread === thread : !entry.threadOnly || entry.state === "failed");
  const unsent = outbox.filter((entry) => entry.room === room && !entry.seen && isHere(entry));
  const behind = heldUp(outbox);
  for (const entry of unsent.slice(0, PENDING_MAX)) {
    const isBehind = behind.has(entry);
    const held = isStuck || isBehind || entry.waiting || entry.state === "failed";
    add(now, { key: entry.key, entry, held, isBehind, quotes: quoted(entry.replyTo) }, entry.user);
  }
  return days;
}
