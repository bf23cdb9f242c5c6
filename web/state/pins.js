// The pinned messages of the open room, kept up to date while a view shows them. Does not know the document.

import { errorText } from "../text/words.js";
import { coalesced } from "./coalesce.js";
import { withReaction } from "./reactions.js";

const RETRY_MS = 2000;

function amended(messages, { id, message }) {
  const others = messages.filter(({ ID }) => ID !== id);
  return message?.Pinned ? [...others, message].sort((a, b) => b.ID - a.ID) : others;
}

export class Pins {
  #fetch;
  #changed;
  #cleanups;
  #retry = 0;
  #meanwhile = null; // changes that came while the list was being read
  #load = coalesced(() => this.#read());
  messages = null; // null until they are loaded
  problem = "";

  // fetch(room) resolves to the messages.
  constructor(store, fetch, changed) {
    const { room } = store;
    this.#fetch = () => fetch(room);
    this.#changed = changed;
    let { generation } = store.timeline.window;
    this.#cleanups = [
      store.on("amended", (change) => change.room === room && this.#amend(change)),
      // A poll's votes are reactions.
      store.on("reacted", ({ difference }) => {
        const poll = this.messages?.find(({ ID, Poll }) => Poll && ID === difference.ID);
        if (poll) this.#amend({ id: poll.ID, message: withReaction(poll, difference) });
      }),
      // The room was emptied, or its history has a gap.
      store.on("messages", () => {
        if (generation !== store.timeline.window.generation) this.#load();
        ({ generation } = store.timeline.window);
      }),
    ];
    this.#load();
  }

  close() {
    for (const cleanup of this.#cleanups) cleanup();
    clearTimeout(this.#retry);
    this.#fetch = null;
  }

  #amend(change) {
    this.#meanwhile?.push(change);
    this.messages &&= amended(this.messages, change);
    this.#changed();
  }

  async #read() {
    if (!this.#fetch) return;
    clearTimeout(this.#retry);
    this.#meanwhile = [];
    try {
      const read = await this.#fetch();
      this.messages = this.#meanwhile.reduce(amended, read);
      this.problem = "";
    } catch (problem) {
      // A room exists only with its first message.
      this.problem = problem.code === "room_not_found" ? "" : errorText(problem);
      if (problem.passing) this.#retry = setTimeout(this.#load, RETRY_MS);
      else this.messages = [];
    }
    this.#meanwhile = null;
    if (this.#fetch) this.#changed();
  }
}
