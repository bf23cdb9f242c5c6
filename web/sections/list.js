// The account's sections. The stream tells their version, and they are read when it changes. Does not know the document.

import { coalesced } from "../state/coalesce.js";
import { byName } from "../text/names.js";

/** @typedef {import("../protocol.js").Section} Section */
/** @typedef {string | symbol | null} Version As the stream told it. A symbol stands for an unknown one, and null for none yet. */

const RETRY_MS = 3000;

export class Sections {
  /** @type {Section[]} The account's sections, as the cluster has them. */
  #stored = [];
  /** @type {Set<(all: Section[]) => Section[]>} Changes that are shown before the cluster has them. */
  pending = new Set();
  #app;
  /** @type {Version} */
  #wanted = null;
  /** @type {Version} */
  #known = null;
  /** @type {Map<number, boolean>} What the user has collapsed or expanded, until the cluster has it. */
  #chosen = new Map();

  /** @param {Pick<import("../app.js").App, "store" | "chat">} app */
  constructor(app) {
    const { store, chat } = (this.#app = app);
    chat.onFrame("sections", "Sections", ({ Sections: { Version } }) => {
      this.#wanted = Version;
      this.#load();
    });
    let account = store.account?.ID;
    store.on("account", () => {
      if (account && account !== store.account?.ID) {
        [this.#stored, this.#known] = [[], null];
        this.pending.clear();
      }
      account = store.account?.ID;
      this.#load();
    });
    store.on("connection", () => store.connection.name === "waiting" && this.#wanted === null && this.refresh());
  }

  /** The sections in the user's order. Those that have no position follow by name. */
  get all() {
    return [...this.pending].reduce((all, change) => change(all), this.#stored);
  }

  /** Returns the sections for the device's copy, without the rooms that were taken away since they were read. */
  toStored() {
    return this.#stored.map((section) => ({ ...section, Rooms: section.Rooms.filter((room) => this.#app.store.rooms.has(room)) }));
  }

  /** Shows the device's copy, unless the cluster has answered already. @param {Section[]} stored */
  restore(stored) {
    if (this.#known !== null) return;
    this.#stored = stored;
    this.#app.store.changed("sidebar");
  }

  /** Reads the sections again, unless a stream is open to tell of changes. Behind a proxy without WebSockets, none ever is. */
  refresh() {
    if (this.#app.store.connection.name !== "open") this.read();
  }

  read() {
    this.#wanted = Symbol();
    return this.#load();
  }

  /** @param {Section} section */
  isCollapsed({ ID, Collapsed }) {
    return this.#chosen.get(ID) ?? Collapsed;
  }

  /** Collapses or expands a section at once. If the cluster does not take that, it is undone and rejects. @param {Section} section */
  async toggle(section) {
    const [{ store, chat }, id] = [this.#app, section.ID];
    const isSending = this.#chosen.has(id);
    this.#chosen.set(id, !this.isCollapsed(section));
    store.changed("sidebar");
    if (isSending) return;
    try {
      // One request at a time, so that quick clicks cannot overtake each other.
      for (let collapsed; collapsed !== this.#chosen.get(id); ) {
        collapsed = Boolean(this.#chosen.get(id));
        await chat.changeSection({ id, collapsed });
        for (const each of this.#stored) if (each.ID === id) each.Collapsed = collapsed;
      }
    } finally {
      this.#chosen.delete(id);
      store.changed("sidebar");
    }
  }

  #load = coalesced(async () => {
    const [{ store, chat }, version] = [this.#app, this.#wanted];
    const account = store.account?.ID;
    if (!account || version === this.#known) return;
    try {
      const all = version ? await chat.sections() : [];
      if (account !== store.account?.ID) return;
      all.sort((a, b) => (a.Position ?? Infinity) - (b.Position ?? Infinity) || byName(a.Name, b.Name));
      [this.#stored, this.#known] = [all, version];
      store.changed("sidebar");
      store.changed("cached");
    } catch (problem) {
      if (/** @type {any} */ (problem).passing) setTimeout(this.#load, RETRY_MS);
    }
  });
}
