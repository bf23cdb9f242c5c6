// Reads again what the page holds after an account was renamed. Names are also in reactions, tasks and direct rooms,
// of which the stream tells no change.

import { people } from "../state/people.js";

const PAGE = 100;
// All tabs of a team learn of a rename in the same second.
const SPREAD_PER_PERSON_MS = 3;
const SPREAD_MAX_MS = 10_000;

/** Replaces a timeline's messages where they stand. @param {import("../app.js").App} app @param {any} timeline */
async function readAgain({ chat, session }, { room, thread, window }) {
  const known = new Map(window.messages.map((/** @type {{ ID: number }} */ message) => [message.ID, JSON.stringify(message)]));
  const ids = [...known.keys()];
  for (let after = ids[0]; after !== undefined;) {
    const { messages, index } = await chat.messages(room, { after: after - 1, ...(thread && { thread }) }, PAGE);
    for (const message of messages) {
      if (known.has(message.ID) && known.get(message.ID) !== JSON.stringify(message)) session.changed(room, message, index);
    }
    const last = messages.at(-1)?.ID ?? Infinity;
    after = ids.find((id) => id > last);
  }
}

/** @param {import("../app.js").App} app */
export async function followRename(app) {
  await new Promise((resolve) => void setTimeout(resolve, Math.random() * Math.min(people.size * SPREAD_PER_PERSON_MS, SPREAD_MAX_MS)));
  app.chat.outdate("renamed");
  await Promise.all([app.store.timeline, app.beside.timeline].map((timeline) => timeline?.room && readAgain(app, timeline)));
}
