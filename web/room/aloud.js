// Tells screen readers about new messages in the open room, and about own messages that could not be sent.
// The log is not a live region itself, because its rows also hold times and buttons.

import { slots } from "../slots.js";
import { authorName } from "../state/people.js";
import { sentences, t, tn } from "../text/i18n.js";
import { plainText } from "../text/markdown.js";
import { notSentText } from "../text/words.js";
import { element, soon } from "../ui/element.js";

const EACH_MAX = 5; // more at once are only counted
const TEXT_MAX = 600; // characters
const CLEAR_MS = 10_000; // after that, someone reading the page finds each message only in the log

// openThread(): the ID of the thread beside the room, if there is one.
export function mountAnnouncer(store, find, openThread = () => null) {
  const region = find("aloud");
  let known = new Set(); // IDs of the loaded messages
  let failed = new Set([...store.outbox.values()].filter(({ state }) => state === "failed").map(({ key }) => key));
  let arrived = [];
  let problems = [];
  let clear = 0;

  const announce = soon(() => {
    const each = (message) => `${authorName(message)}: ${slots.messageTexts.first(message) ?? plainText(message.Message).slice(0, TEXT_MAX)}`;
    const lines = arrived.length > EACH_MAX ? [tn("{count} new message", "{count} new messages", arrived.length)] : arrived.map(each);
    lines.push(...problems);
    arrived = [];
    problems = [];
    if (!lines.length) return;
    region.replaceChildren(...lines.map((text) => element("p", { text })));
    clearTimeout(clear);
    clear = setTimeout(() => region.replaceChildren(), CLEAR_MS);
  });

  store.on("room", () => {
    arrived = [];
    problems = [];
  });
  store.timeline.on(({ history }) => {
    const { messages } = store.timeline.window;
    if (!history && store.shown === "room") {
      arrived.push(...messages.filter(({ ID, User, Gone }) => !known.has(ID) && !Gone && User !== store.name));
      if (arrived.length) announce();
    }
    known = new Set(messages.map(({ ID }) => ID));
  });
  // While the room shows older messages, a new reply appears only in its thread.
  store.on("arrived", ({ message, own }) => {
    if (own || message.Thread !== openThread() || known.has(message.ID)) return;
    arrived.push(message);
    announce();
  });
  store.on("ephemeral", (added) => {
    if (!added || added.to || added.room !== store.room) return;
    arrived.push({ User: added.user, Message: sentences(t("Only visible to you."), added.text) });
    announce();
  });
  store.on("outbox", () => {
    const entries = [...store.outbox.values()].filter(({ state }) => state === "failed");
    for (const { key, room, problem } of entries) {
      if (failed.has(key) || room !== store.room) continue;
      problems.push(notSentText(problem));
      announce();
    }
    failed = new Set(entries.map(({ key }) => key));
  });
}
