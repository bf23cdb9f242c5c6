// What bots offer: controls, shortcuts, homes and conversations. The code that draws their controls and forms is loaded when one first appears.

import { goToThread } from "../frame/parts.js";
import { partnerOf, roomOf } from "../frame/rooms.js";
import { shownName } from "../state/people.js";
import { isDirect } from "../state/room-settings.js";
import { newTrigger, takeTrigger } from "../state/triggers.js";
import { isolated, t, tc } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { iconButton } from "../ui/controls.js";
import { notLoadedText } from "../ui/not-loaded.js";
import { html } from "../ui/render.js";
import { Answers } from "./answers.js";

const NOT_LOADED = t("A bot's buttons and forms could not be loaded. Reload the page to try again.");

/** @typedef {import("../protocol.js").BotOffers} BotOffers */
/** @typedef {import("../protocol.js").Message} Message */

export class Bots {
  answers;
  /** @type {BotOffers[]} */
  #offers = [];
  /** @type {import("./surfaces.js").Surfaces | null} */
  #surfaces = null;
  /** @type {Promise<import("./surfaces.js").Surfaces | null> | null} */
  #loading = null;
  #context = ""; // the last room that was open and is no direct room
  /** @type {Map<number, string>} The context that an assistant knows, by thread. */
  #told = new Map();
  #app;

  /** @param {import("../app.js").App} app */
  constructor(app) {
    const { store, chat } = (this.#app = app);
    this.answers = new Answers(store, chat);
    chat.onFrame("interactions", "Bots", ({ Bots }) => this.#setOffers(Bots));
    chat.onFrame("interactions", "View", ({ View }) => {
      const isNew = View.Operation === "open" || View.Operation === "push";
      if (isNew ? takeTrigger(View.Trigger) : this.#loading) this.#use((surfaces) => surfaces.show(View));
    });
    chat.on("message", (room, message) => this.#follow(room, message));
    store.on("room", () => isDirect(store.room, roomOf(store, store.room)) || (this.#context = store.room));
    store.on("owner", () => {
      this.#setOffers([]);
      this.#surfaces?.closeAll();
    });
  }

  /** @param {string} user */
  isInvitedOnly(user) {
    return this.#offers.some(({ User, InvitedOnly }) => User === user && InvitedOnly);
  }

  /**
   * The controls of a message, or null while its text has to stand in.
   * @param {import("../slot-items.js").Placed} placed
   */
  layoutOf(placed) {
    this.#load();
    return this.#surfaces?.layoutOf(placed) ?? null;
  }

  /** Items for the menu of a room, or of a message there. @param {string} room @param {Message} [message] */
  shortcuts(room, message) {
    const { chat } = this.#app;
    return this.#offers.flatMap(({ User: bot, Shortcuts }) =>
      Shortcuts.filter(({ OnMessage = false }) => OnMessage === Boolean(message)).map(({ Label, Name: name }) => ({
        label: `${isolated(Label)} (${isolated(shownName(bot))})`,
        icon: "bot",
        run: () => this.#attempt(chat.useShortcut({ bot, name, room, id: message?.ID, trigger: newTrigger() })),
      })));
  }

  /** For the header of a direct room with a bot. @param {string} partner */
  buttons(partner) {
    const { Home, Assistant } = this.#offers.find(({ User }) => User === partner) ?? {};
    const openHome = () => this.#use((surfaces) => surfaces.openHome(partner));
    return html`
      ${Assistant && iconButton({ id: "bot-thread", sign: "plus", label: t("New conversation"), run: () => this.#begin(partner) })}
      ${Home && html`<button id="bot-home" type="button" aria-haspopup="dialog" @click=${openHome}>${tc("a bot's start page", "Home")}</button>`}`;
  }

  /** Tells an assistant which room the user has seen since. @param {Message | null | undefined} first Of the open thread. */
  revisit(first) {
    if (!first?.Assistant || !this.#context || (this.#told.get(first.ID) ?? first.Assistant.Context) === this.#context) return;
    this.#told.set(first.ID, this.#context);
    // The conversation can go on without it.
    this.#app.chat.openAssistantThread({ bot: first.User, context: this.#context, thread: first.ID }).catch(() => {});
  }

  /** @param {string} bot */
  async #begin(bot) {
    const thread = await this.#attempt(this.#app.chat.openAssistantThread({ bot, context: this.#context }));
    if (thread) goToThread(this.#app, thread.RoomName, thread.ID);
  }

  /** An assistant answers in the thread of the user's message. @param {string} room @param {Message} message */
  #follow(room, { ID, User, Thread }) {
    const { store, beside } = this.#app;
    if (Thread || User !== store.name || room !== store.room || store.shown !== "room" || !document.hasFocus()) return;
    const partner = partnerOf(store, roomOf(store, room));
    if (this.#offers.some((bot) => bot.User === partner && bot.Assistant)) beside.open(ID);
  }

  /** @param {BotOffers[]} offers */
  #setOffers(offers) {
    if (!offers.length && !this.#offers.length) return;
    this.#offers = offers;
    this.#app.store.changed("header");
  }

  /** @template T @param {Promise<T>} call */
  #attempt(call) {
    this.#app.notice("");
    return call.catch((problem) => this.#app.notice(errorText(problem)));
  }

  #load() {
    this.#loading ??= import("./surfaces.js").then(({ Surfaces }) => new Surfaces(this.#app), () => null).then((surfaces) => {
      this.#surfaces = surfaces;
      if (!surfaces) this.#fail();
      this.#app.store.changed("rows");
      return surfaces;
    });
    return this.#loading;
  }

  /** The next connection tries again. Each drawing of the rows would be too often. */
  #fail() {
    const { chat, store, notice } = this.#app;
    notice(notLoadedText(NOT_LOADED));
    const stop = chat.on("hello", () => {
      stop();
      this.#loading = null;
      store.changed("rows");
    });
  }

  /** @param {(surfaces: import("./surfaces.js").Surfaces) => unknown} use */
  async #use(use) {
    const surfaces = await this.#load();
    if (surfaces) use(surfaces);
    else this.#app.notice(notLoadedText(NOT_LOADED));
  }
}
