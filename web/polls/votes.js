// The user's votes until the cluster has them. They show at once, and wait in the browser through an outage and a reload.

import { coalesced } from "../state/coalesce.js";
import { withReaction } from "../state/reactions.js";
import { read, write } from "../state/storage.js";
import { sentences, t } from "../text/i18n.js";
import { errorText } from "../text/words.js";

const RETRY_MS = 3000;
const WAIT_MAX_MS = 23 * 3_600_000; // as for a message; by then the user may have voted on another device
const FRAME_MS = 2000; // the stream tells of a vote a little after the answer

/** @typedef {{ room: string, id: number, emoji: string, on: boolean, at: number }} Vote */
/** @typedef {import("../protocol.js").Message} Message */

export class Votes {
  #app;
  /** @type {Vote[]} Those that the browser could not store. */
  #unstored = [];
  /** @type {Vote[]} Those whose frames may still be on their way. */
  #sent = [];
  #hasFailed = false;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #send = coalesced(() => this.#sendAll());

  /** @param {Pick<import("../app.js").App, "store" | "chat" | "session" | "notice">} app */
  constructor(app) {
    this.#app = app;
    app.chat.on("hello", this.#send);
    app.store.on("connection", this.#send);
    app.store.on("owner", () => (this.#unstored = this.#sent = []));
  }

  /** Oldest first. Tabs share them, so that none sends a vote that another has replaced. @returns {Vote[]} */
  get #waiting() {
    const { owner, votes } = read("votes", {});
    return this.#unstored.length || owner !== this.#app.store.owner ? this.#unstored : votes;
  }

  set #waiting(votes) {
    const isStored = write("votes", votes.length ? { owner: this.#app.store.owner, votes } : null);
    if (!isStored) write("votes", null);
    this.#unstored = isStored ? [] : votes;
    this.#app.store.changed("rows");
  }

  /** @param {string} room @param {Partial<Message>} message @param {string} emoji @param {boolean} on */
  cast(room, { ID: id = 0 }, emoji, on) {
    this.#waiting = [...this.#waiting, { room, id, emoji, on, at: Date.now() }];
    return this.#send();
  }

  /** @param {Partial<Message>} message */
  isWaiting({ ID }) {
    return this.#hasFailed && this.#waiting.some(({ id }) => id === ID);
  }

  /** The poll as it will be after the user's votes, or null if none is on its way. @param {Message} message */
  shown(message) {
    const [{ Poll, ID }, user] = [message, [this.#app.store.name]];
    let shown = null;
    for (const { id, emoji, on } of Poll && !Poll.Closed ? [...this.#sent, ...this.#waiting] : []) {
      const changed = id === ID ? Poll?.Options.filter(({ Emoji }) => Emoji === emoji || (on && !Poll.Multiple)) : [];
      for (const { Emoji } of changed ?? []) {
        shown = withReaction(shown ?? message, { ID, Emoji, Added: [], Removed: [], [on && Emoji === emoji ? "Added" : "Removed"]: user });
      }
    }
    return shown;
  }

  async #sendAll() {
    const { store, chat, session, notice } = this.#app;
    clearTimeout(this.#timer);
    for (let vote; store.account && (vote = this.#waiting[0]); ) {
      const [{ owner }, { at, ...reaction }, text] = [store, vote, JSON.stringify(vote)];
      const problem = Date.now() - at > WAIT_MAX_MS ? new Error("") : await chat.react(reaction).then(() => null, (failure) => failure);
      if (owner !== store.owner) return;
      this.#hasFailed = Boolean(problem?.passing);
      if (this.#hasFailed) {
        this.#timer = setTimeout(this.#send, RETRY_MS);
        return store.changed("rows");
      }
      if (problem) notice(sentences(t("Your vote was not sent."), problem.code && errorText(problem)));
      else {
        this.#sent = [...this.#sent, vote];
        setTimeout(() => {
          this.#sent = this.#sent.slice(1);
          store.changed("rows");
        }, FRAME_MS);
        if (store.connection.name !== "open") session.conversation.fetchResult(vote.room, vote.id);
      }
      this.#waiting = this.#waiting.filter((each) => JSON.stringify(each) !== text);
    }
  }
}
