// Sends the user's reactions, pins and saves. The stream reports their results. Does not know the document.

import { errorText } from "../text/words.js";

const ATTEMPTS_MAX = 8; // enough for an election
const RETRY_MS = 700;

export class Conversation {
  #store;
  #chat;
  #read;
  #changed;
  #queues = new Map(); // a message's ID → the promise of its latest change

  // read: a `reader`. changed(room, message, index) takes a message as it is now.
  constructor(store, chat, { read, changed }) {
    this.#store = store;
    this.#chat = chat;
    this.#read = read;
    this.#changed = changed;
  }

  // Resolves to "" on success, else to the reason.
  react(room, id, emoji, on) {
    return this.#enqueue(room, id, () => this.#chat.react({ room, id, emoji, on }));
  }

  pin(room, id, on) {
    return this.#enqueue(room, id, () => this.#chat.pin({ room, id, on }));
  }

  save(room, id, on) {
    return this.#enqueue(room, id, () => this.#chat[on ? "save" : "unsave"]({ room, id }));
  }

  // Any other change to a message. `request` must be safe to repeat.
  change(room, id, request) {
    return this.#enqueue(room, id, request);
  }

  // The room's pinned messages, newest first. Throws Problem.
  async pins(room) {
    const path = `rooms/${encodeURIComponent(room)}/pins`;
    const response = await this.#read((freshness) => this.#chat.request(path, freshness));
    return (await response.json()).reverse();
  }

  // Changes to one message go one by one, so that a retry cannot undo a later change.
  async #enqueue(room, id, request) {
    const user = this.#store.account?.ID;
    const done = Promise.resolve(this.#queues.get(id)).then(() => this.#repeat(user, request));
    this.#queues.set(id, done);
    const why = await done;
    if (this.#queues.get(id) === done) this.#queues.delete(id);
    if (!why && this.#store.connection.name !== "open") await this.fetchResult(room, id);
    return why;
  }

  // The requests are idempotent, so they can be repeated until another node takes them.
  async #repeat(user, request) {
    for (let attempt = 1; user === this.#store.account?.ID; attempt++) {
      try {
        await request();
        return "";
      } catch (problem) {
        if (!problem.passing || attempt === ATTEMPTS_MAX) return errorText(problem);
      }
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
    return errorText({ code: "token_invalid" });
  }

  // Behind a proxy without WebSockets, no frame tells the result.
  async fetchResult(room, id) {
    const page = await this.#chat.messages(room, { after: id - 1 }, 1).catch(() => null);
    // A stream that has opened meanwhile may know better.
    if (page?.messages[0]?.ID !== id || this.#store.connection.name === "open") return;
    this.#changed(room, page.messages[0], page.index);
  }
}
