// Keeps an account's recent rooms in the browser, so that the page opens at once and can be read without a network.
// The copy is one record, which each tab replaces whole: so nothing stays in it that the last writer did not have.

import { StoredBlobs } from "../files/blobs.js";
import { slots } from "../slots.js";
import { people } from "../state/people.js";
import { isBorrowed, read, storedAs, write } from "../state/storage.js";
import { BORROWED } from "./borrowed.js";

const ROOMS = 30;
const LISTED_MAX = 500;
// In UTF-16 units of JSON. A room's share holds 50 messages of 2,000 characters.
const ROOM_SIZE_MAX = 128_000;
const SIZE_MAX = 6_000_000;
const SAVE_MS = 500;
const SAVE_PAUSE_MS = 5000; // a busy team changes the copy all the time
const HIDDEN_SAVE_PAUSE_MS = 30_000;
const FILL_PAUSE_MS = 5 * 60_000; // the order of the rooms keeps changing
const AGE_MAX_MS = 30 * 86_400_000;
const FORMAT = 1;
const RECORD = "copy";
const HAS_COPY = "recent"; // in localStorage, which can be read without waiting

/**
 * @typedef {import("../state/room-cache.js").StoredRoom} StoredRoom
 * @typedef {object} Copy
 * @property {number} format
 * @property {number} expiresAt The end of the login, as far as it is known.
 * @property {import("../client.js").OwnAccount} account
 * @property {object[]} listed Records of the room list.
 * @property {import("../state/people.js").Person[]} people Those whom the rooms show.
 * @property {StoredRoom[]} rooms
 * @property {Record<string, unknown>} [parts] From `slots.deviceParts`, by name.
 */

/** Drops the room's oldest messages until it fits its share. @param {StoredRoom} stored @returns {StoredRoom} */
function fitted(stored) {
  let left = ROOM_SIZE_MAX;
  const tooMany = stored.messages.findLastIndex((message) => (left -= JSON.stringify(message).length) < 0) + 1;
  return tooMany ? { ...stored, messages: stored.messages.slice(tooMany), hasOlder: true, fingerprint: "" } : stored;
}

export class DeviceCopy {
  #app;
  #records;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #savedAt = -Infinity;
  #filledAt = -Infinity;
  /** Resolves when the stored copy was read. Saving earlier would replace it by less. */
  #restored;

  /** @param {Pick<import("../app.js").App, "store" | "chat" | "session">} app */
  constructor(app, records = new StoredBlobs("recent")) {
    const { store, chat } = (this.#app = app);
    this.#records = records;
    this.#restored = this.#restore().catch(() => this.#erase());
    for (const topic of ["cached", "amended", "rooms", "team", "account"]) store.on(topic, () => this.#changed());
    chat.on("account", () => {
      this.#filledAt = -Infinity;
      this.#changed();
    });
    addEventListener("storage", ({ key }) => [storedAs(BORROWED), storedAs("login")].includes(key ?? "") && this.#changed());
    // Phones end a hidden page without another event.
    document.addEventListener("visibilitychange", () => document.hidden && this.#timer && this.#save());
  }

  /** The account whose messages this browser may have, or 0. Tabs store the login's account when it changes. */
  get #owner() {
    const { store } = this.#app;
    return isBorrowed() || store.barred || !store.team.KeepOnDevices ? 0 : read("login", 0);
  }

  async #restore() {
    if (!read(HAS_COPY, 0)) return;
    const text = await this.#records.get(RECORD);
    const { store, session, chat } = this.#app;
    /** @type {Copy | null} */
    const copy = text ? JSON.parse(text) : null;
    const isUsable = copy?.format === FORMAT && copy.account.ID === this.#owner && Date.now() < copy.expiresAt;
    if (!copy || !isUsable) return void (await this.#erase());
    if (store.isUnidentified && !store.account) {
      chat.expectAccount();
      session.accountChanged(copy.account, null);
    }
    if (store.account?.ID !== copy.account.ID) return;
    if (!people.size) people.update(copy.people);
    session.restore(copy.listed, copy.rooms);
    for (const { name, restore } of slots.deviceParts.items) if (copy.parts?.[name]) restore(copy.parts[name]);
  }

  #changed() {
    const holder = read(HAS_COPY, 0);
    if (holder && holder !== this.#owner) this.#erase();
    // A tab without a connection learns nothing, and another may have stored something newer.
    if (!this.#owner || (this.#app.store.state === "closed" && this.#app.chat.epoch)) return;
    const pauseMs = this.#savedAt + (document.hidden ? HIDDEN_SAVE_PAUSE_MS : SAVE_PAUSE_MS) - performance.now();
    this.#timer ??= setTimeout(() => this.#save(), Math.max(SAVE_MS, pauseMs));
  }

  async #erase() {
    await this.#records.remove(RECORD);
    // Until now, the mark has made the next load erase it, in case this page ended too soon.
    if (read(HAS_COPY, 0) !== this.#owner) write(HAS_COPY, null);
  }

  async #save() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    await this.#restored;
    const { chat, session } = this.#app;
    const { account } = chat;
    if (!account || account.ID !== this.#owner || !session.isListCurrent) return;
    this.#savedAt = performance.now();
    if (this.#savedAt - this.#filledAt > FILL_PAUSE_MS) {
      this.#filledAt = this.#savedAt;
      session.cache.fill(ROOMS);
    }
    const text = JSON.stringify(this.#copy(account));
    // A copy that cannot be replaced would keep what was deleted since.
    const isSaved = text.length <= SIZE_MAX && write(HAS_COPY, account.ID) && (await this.#records.put(RECORD, text));
    if (!isSaved) await this.#erase();
  }

  /** @param {import("../client.js").OwnAccount} account @returns {Copy} */
  #copy(account) {
    const { store, session } = this.#app;
    const rooms = session.cache.toStored().map(fitted);
    const own = [...store.rooms].filter(([, { joined, starred }]) => joined || starred).map(([name]) => name);
    const listed = [...new Set([...rooms.map(({ room }) => room), ...own])].slice(0, LISTED_MAX);
    const named = rooms.flatMap(({ messages }) => messages.flatMap(({ User, Mentions = [] }) => [User, ...Mentions]));
    const users = new Set([account.User, ...named, ...listed.flatMap((name) => store.rooms.get(name)?.direct ?? [])]);
    // A login with the field `Token` must never be stored, so the fields are named.
    const { ID, User, Role, CreatedAt, Until, Session } = account;
    return {
      format: FORMAT,
      expiresAt: Math.min(Date.parse(Session?.ExpiresAt ?? "") || Infinity, Date.now() + AGE_MAX_MS),
      account: /** @type {import("../client.js").OwnAccount} */ ({ ID, User, Role, CreatedAt, Until, Session }),
      listed: listed.flatMap((name) => session.recordOf(name) ?? []),
      people: [...users].flatMap((user) => people.get(user) ?? []),
      rooms,
      parts: Object.fromEntries(slots.deviceParts.items.map(({ name, save }) => [name, save()])),
    };
  }
}
