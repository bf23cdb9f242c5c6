// Slash commands, and what only this account sees of them: its own calls and the bots' ephemeral messages.
// Those stay in memory until the page is loaded again. Does not know the document.

import { people } from "./people.js";
import { newTrigger } from "./triggers.js";

const FRESH_MS = 30_000;
const KEPT_MAX = 50;
const SHOWN_MAX = 8;
export const CALL = /^(\/[\p{L}\p{N}_-]+)(?:\s+([^]*))?$/u;

/** @typedef {import("../protocol.js").SlashCommand} Command */
/**
 * @typedef {object} Ephemeral
 * @property {string} key
 * @property {string} room
 * @property {number} thread 0: it is shown in the room.
 * @property {string} user
 * @property {string} text
 * @property {string} [to] The bot that got it, if it is the user's own call.
 * @property {string} [id] By which its bot replaces or withdraws it.
 * @property {import("../protocol.js").Layout} [layout]
 * @property {string} [offer]
 * @property {number} after It stands below the messages up to this ID.
 * @property {Date} date
 */

export class Commands {
  /** @type {Ephemeral[]} Oldest first. */
  ephemerals = [];
  /** @type {{ room: string, until: number, revision: number, list: Promise<Command[]> } | null} */
  #known = null;
  #count = 0;
  #store;
  #chat;

  /** @param {import("./store.js").Store} store @param {import("../app.js").Chat} chat */
  constructor(store, chat) {
    this.#store = store;
    this.#chat = chat;
    const named = (/** @type {string | undefined} */ name) => this.ephemerals.filter(({ id }) => id && [id, id.split("-")[0]].includes(name ?? "?"));
    chat.onFrame("ephemeral", "Ephemeral", ({ Ephemeral: said }) => {
      const content = { text: said.Text, id: said.ID, layout: said.Layout, offer: said.Offer };
      const old = said.Replaces && named(said.ID).findLast(({ user }) => user === said.User);
      if (old) this.#keep(this.ephemerals.map((each) => (each === old ? { ...old, ...content } : each)));
      else this.#add({ room: said.RoomName, thread: said.Thread ?? 0, user: said.User, ...content });
    });
    chat.onFrame("interactions", "Withdrawn", ({ Withdrawn }) => this.dismiss(named(Withdrawn).at(-1)));
    // The next person at this browser must not see them.
    let owner = store.account?.ID;
    store.on("account", () => {
      if (store.account?.ID === owner) return;
      owner = store.account?.ID;
      this.#known = null;
      this.#keep([]);
    });
  }

  /** False if the text is surely no command. Then it is posted without a request, also offline. @param {string} text */
  mayBeCall(text) {
    return this.#mayExist && CALL.test(text);
  }

  get #mayExist() {
    return Boolean(this.#store.account) && (!people.size || people.hasBots);
  }

  /** The room's commands that begin with the text. Never fails. @param {string} room @param {string} typed */
  async beginning(room, typed) {
    const list = this.#mayExist ? await this.#of(room).catch(() => []) : [];
    return list.filter(({ Command }) => Command.startsWith(typed.toLowerCase())).slice(0, SHOWN_MAX);
  }

  /**
   * Resolves to false if the text is none of the room's commands. Throws Problem if it is unknown whether it is one:
   * what was meant for a bot must not be posted for everybody.
   * @param {{ room: string, thread: number }} place @param {string} text One for which `mayBeCall` holds.
   */
  async run({ room, thread }, text) {
    const [, name, rest = ""] = CALL.exec(text) ?? [];
    const isMeant = (/** @type {Command} */ { Command }) => Command === name.toLowerCase();
    const wasKnown = this.#isKnown(room);
    let found = (await this.#of(room)).find(isMeant);
    if (!found && wasKnown) {
      this.#known = null; // It may be newer than the list.
      found = (await this.#of(room)).find(isMeant);
    }
    if (!found) {
      this.#known = null; // The post may create the room, which then has commands.
      return false;
    }
    // Added first, because the bot's answer may overtake that of the node.
    const call = this.#add({ room, thread, user: this.#store.name, text, to: found.Bot });
    try {
      await this.#chat.runCommand({ room, command: found.Command, text: rest.trim(), thread: thread || undefined, trigger: newTrigger() });
    } catch (problem) {
      this.#known = null;
      this.dismiss(call);
      throw problem;
    }
    return true;
  }

  /** @param {Ephemeral | undefined} ephemeral */
  dismiss(ephemeral) {
    this.#keep(this.ephemerals.filter((each) => each !== ephemeral));
  }

  /** @param {string} room */
  #isKnown(room) {
    const known = this.#known;
    return known?.room === room && known.until > Date.now() && known.revision === people.revision;
  }

  /** @param {string} room @returns {Promise<Command[]>} */
  #of(room) {
    if (this.#known && this.#isKnown(room)) return this.#known.list;
    const list = this.#chat.commands(room).catch((problem) => {
      this.#known = null;
      throw problem;
    });
    this.#known = { room, until: Date.now() + FRESH_MS, revision: people.revision, list };
    return list;
  }

  /** @param {Omit<Ephemeral, "key" | "after" | "date">} said */
  #add(said) {
    const added = { ...said, key: `e${++this.#count}`, after: this.#chat.position ?? 0, date: new Date() };
    this.#keep([...this.ephemerals, added].slice(-KEPT_MAX), added);
    return added;
  }

  /** @param {Ephemeral[]} ephemerals @param {Ephemeral} [added] */
  #keep(ephemerals, added) {
    this.ephemerals = ephemerals;
    this.#store.changed("ephemeral", added);
  }
}
