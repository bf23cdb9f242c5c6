// Keeps the directory of people current: it fetches the list once, and then applies what the stream tells.

import { coalesced } from "./coalesce.js";

const RETRY_MS = 3000;

/** @typedef {import("./people.js").Person} Person */
/** @typedef {import("../protocol.js").PeopleChanges} Frame */

export class PeopleFeed {
  #store;
  #chat;
  #people;
  #version = "";
  #index = 0; // the list has all changes up to this entry
  #revision = 0;
  #hasSentZone = false;
  /** @type {Frame[] | null} Frames that came while the list was being fetched. */
  #meanwhile = null;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #retry;
  #load = coalesced(() => this.#fetch());

  /**
   * @param {import("./store.js").Store} store
   * @param {import("../app.js").Chat} chat
   * @param {import("./people.js").People} people
   */
  constructor(store, chat, people) {
    this.#store = store;
    this.#chat = chat;
    this.#people = people;
    let account = store.account?.ID;
    store.on("account", () => {
      if (account === store.account?.ID) return;
      account = store.account?.ID;
      [this.#version, this.#hasSentZone] = ["", false];
      people.replace([]);
      this.#announce();
      // Else the stream is about to tell the version, and a short list with it.
      if (store.connection.name !== "connecting") this.#load();
    });
    // Behind a proxy without WebSockets, no frame comes.
    store.on("connection", () => store.connection.name === "waiting" && !this.#version && this.#load());
    chat.onFrame("people", "People", ({ People: frame }) => {
      if (this.#meanwhile) this.#meanwhile.push(frame);
      else this.#take(frame);
    });
    // A hook may post under any name, so the server cannot know them all.
    store.on("messages", () => {
      for (const { User, Hook } of store.timeline.window.messages) if (Hook) people.noteProgram(User);
      if (this.#revision !== people.revision) this.#announce();
    });
  }

  /** Shows the answer to one's own change at once. The stream follows within a second. @param {Person} person */
  show(person) {
    this.#people.update([person]);
    this.#announce();
  }

  /** @param {Frame} frame */
  #take({ Version, AsOf, Changed, Removed, All }) {
    if (!this.#store.account) return;
    if (All) {
      this.#replace(All, Version, AsOf);
    } else if (!Changed) {
      if (Version === this.#version) this.#index = AsOf;
      else this.#forgetVersion();
    } else if (this.#version && AsOf >= this.#index) {
      [this.#version, this.#index] = [Version, AsOf];
      this.#people.update(Changed, Removed);
      this.#announce();
    }
  }

  // Until the list is fetched, no change may make it look current.
  #forgetVersion() {
    this.#version = "";
    this.#load();
  }

  async #fetch() {
    const account = this.#store.account?.ID;
    clearTimeout(this.#retry);
    if (!account) return;
    this.#meanwhile = [];
    const list = await this.#chat.allPeople().catch((problem) => {
      if (problem.passing) this.#retry = setTimeout(this.#load, RETRY_MS);
      return null;
    });
    const frames = this.#meanwhile;
    this.#meanwhile = null;
    if (!list || account !== this.#store.account?.ID) return;
    this.#replace(list.people, list.version, list.index);
    for (const frame of frames) if (frame.AsOf > list.index) this.#take(frame);
  }

  /** @param {Person[]} everybody @param {string} version @param {number} index */
  #replace(everybody, version, index) {
    [this.#version, this.#index] = [version, index];
    this.#people.replace(everybody);
    this.#announce();
    this.#sendTimeZone();
  }

  #sendTimeZone() {
    const me = this.#people.get(this.#store.name);
    if (!me || me.TimeZone || this.#hasSentZone) return;
    this.#hasSentZone = true;
    // If it fails, the next load of the page tries again.
    this.#chat.setSettings({ timeZone: new Intl.DateTimeFormat().resolvedOptions().timeZone }).catch(() => {});
  }

  // Direct rooms are called after their people.
  #announce() {
    const looksOther = this.#revision !== this.#people.revision;
    this.#revision = this.#people.revision;
    this.#store.changed("people");
    if (looksOther) this.#store.changed("rooms");
  }
}
