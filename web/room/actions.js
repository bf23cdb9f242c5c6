// What the buttons and the menu of a message do.

import { roomOf } from "../frame/rooms.js";
import { slots } from "../slots.js";
import { authorName } from "../state/people.js";
import { messageRights } from "../state/rights.js";
import { asMention } from "../text/escaping.js";
import { excerpt } from "../text/excerpt.js";
import { t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { mayCurate, ownsRoom } from "../state/room-settings.js";
import { hasMouse, permalink } from "../ui/element.js";
import { showMenu } from "../ui/menu.js";
import { notLoadedText } from "../ui/not-loaded.js";
import { reactionText, saveLabel } from "./conversation.js";
import { quickReactions } from "./quick-reactions.js";

export class MessageActions {
  #app;
  #timeline;
  #view;
  #composer;
  #closeMenu = null;

  // Without a composer there is no editing or replying.
  constructor(app, timeline, view, composer) {
    this.#app = app;
    this.#timeline = timeline;
    this.#view = view;
    this.#composer = composer;
  }

  get room() {
    return this.#timeline.room;
  }

  get #isArchived() {
    return roomOf(this.#app.store, this.#timeline.room).archived;
  }

  get canWrite() {
    return Boolean(this.#composer) && !this.#isArchived;
  }

  get mayPin() {
    return mayCurate(this.#app.store, this.#timeline.room);
  }

  get mayReact() {
    return this.hasAccount && !this.#isArchived;
  }

  #rights(message) {
    const { account, auth, guestAdmin, name, rooms } = this.#app.store;
    return messageRights({ account, auth, guestAdmin, name, rooms, room: this.#timeline.room }, message);
  }

  mayEdit(message) {
    return this.canWrite && this.#rights(message).edit;
  }

  isEditing({ ID }) {
    return this.#composer?.editedID === ID;
  }

  edit(message) {
    this.#composer.edit(message);
  }

  reply(message) {
    this.#composer.reply(message);
  }

  get threadLabel() {
    return this.canWrite ? t("Reply in thread") : t("Open thread");
  }

  thread({ ID, Thread = ID }) {
    this.#app.beside.open(Thread);
  }

  // The card of a message's author, or of { User }.
  author(message, opener) {
    const mention = () => this.#composer.insert(`${asMention(message.User)} `);
    this.#app.useCard(({ showCard }) => (this.#closeMenu = showCard(this.#app, opener, message, this.canWrite ? mention : null)));
  }

  // Scrolls to a quoted message.
  show(id) {
    const timeline = this.#timeline;
    if (!timeline.window.find(id)) return timeline.history.load(id);
    timeline.show = { id, mark: true };
    return timeline.changed();
  }

  // Guests can not react, pin or save.
  get hasAccount() {
    return this.#app.store.account !== null;
  }

  hasReacted({ Reactions = [] }, emoji) {
    return Reactions.some(({ Emoji, Users }) => Emoji === emoji && Users.includes(this.#app.store.account?.User));
  }

  react({ ID }, opener) {
    const { room } = this.#timeline;
    this.#app.pickEmoji(opener, (emoji) => this.#setReaction(room, ID, emoji, true));
  }

  toggleReaction(message, emoji) {
    if (this.hasAccount) this.#setReaction(this.#timeline.room, message.ID, emoji, !this.hasReacted(message, emoji));
    else this.#view.showError(t("Log in to react to messages."));
  }

  async #setReaction(room, id, emoji, on) {
    this.#view.showError(await this.#app.session.conversation.react(room, id, emoji, on));
  }

  // Touch screens and keyboards do not show a reaction's tooltip.
  #showReactions(message, opener) {
    const item = (reaction) => ({
      label: `${reaction.Emoji} ${reactionText(reaction, this.#app.store.name)}`,
      checked: this.hasReacted(message, reaction.Emoji),
      run: () => this.toggleReaction(message, reaction.Emoji),
    });
    this.#closeMenu = showMenu(opener, message.Reactions.map(item), t("Reactions"));
  }

  async #togglePin(room, { ID, Pinned }) {
    this.#view.showError(await this.#app.session.conversation.pin(room, ID, !Pinned));
  }

  isSaved({ ID }) {
    return this.#app.saved.has(ID);
  }

  bookmark(message) {
    this.#setSaved(message, !this.isSaved(message));
  }

  async #setSaved({ ID }, on) {
    this.#view.showError(await this.#app.saved.set(this.#timeline.room, ID, on));
  }

  more(message, opener) {
    const { room, thread } = this.#timeline;
    const { ID, Pinned, Reactions, Thread, ThreadOnly } = message;
    const link = new URL(permalink(room, ID), location.href).href;
    const isSaved = this.isSaved(message);
    const save = () => this.#setSaved(message, !isSaved);
    const remove = () => this.#delete(room, message);
    const copyLink = { label: t("Copy link"), icon: "link", run: () => this.#view.copy(link) };
    const copyText = { label: t("Copy text"), icon: "copy", run: () => this.#view.copy(message.Message) };
    // A phone's sheet may cover the message.
    const heading = matchMedia("(max-width: 720px)").matches && { heading: excerpt(message, 32) };
    const show = (items) => (this.#closeMenu = showMenu(opener, [heading, ...items]));
    const mayMove = this.hasAccount && this.canWrite && (this.#rights(message).delete || ownsRoom(this.#app.store, room));
    const rare = [
      !thread && this.canWrite && { label: t("Reply in room"), icon: "reply", run: () => this.reply(message) },
      thread && { label: t("Show in room"), icon: "hash", run: () => this.#app.beside.showInRoom(ThreadOnly ? Thread : ID) },
      // Translators: a verb
      { label: t("Forward"), icon: "forward", run: () => this.#forward(room, message) },
      mayMove && { label: t("Move…"), icon: "next", run: () => this.#move(room, message) },
      hasMouse() ? copyText : copyLink,
      this.mayPin && { label: Pinned ? t("Unpin") : /* Translators: a verb */ t("Pin"), icon: "pin", run: () => this.#togglePin(room, message) },
      Reactions?.length && { label: t("Who reacted"), icon: "users", run: () => this.#showReactions(message, opener) },
      this.hasAccount && { label: t("About the author"), icon: "user", run: () => this.author(message, opener) },
    ];
    show([
      this.mayReact && matchMedia("(max-width: 720px), (hover: none)").matches && { signs: quickReactions(message, this) },
      this.mayReact && { label: t("Add reaction"), icon: "react", run: () => this.react(message, opener) },
      !thread && { label: this.threadLabel, icon: "thread", run: () => this.thread(message) },
      thread && this.canWrite && { label: t("Reply"), icon: "reply", run: () => this.reply(message) },
      // A finger cannot select the text: a long press opens this menu.
      hasMouse() ? copyLink : copyText,
      "-",
      (!ThreadOnly || this.hasAccount) && { label: t("Mark as unread"), icon: "unread", run: () => this.#markUnread(room, message) },
      this.hasAccount && { label: saveLabel(isSaved), icon: "bookmark", run: save },
      ...slots.messageActions.all(room, message).flat(),
      { label: t("More…"), icon: "more", run: () => show(rare) },
      "-",
      this.mayEdit(message) && { label: t("Edit message"), icon: "edit", run: () => this.edit(message) },
      this.#rights(message).delete && { label: t("Delete message"), icon: "trash", danger: true, run: remove },
    ]);
  }

  closeMenu() {
    this.#closeMenu?.();
    this.#closeMenu = null;
  }

  async #forward(room, message) {
    const loaded = await import("./forward.js").catch(() => null);
    if (loaded) loaded.showForward(this.#app, room, message);
    else this.#view.showError(notLoadedText());
  }

  async #move(room, message) {
    const loaded = await import("./move.js").catch(() => null);
    if (loaded) loaded.showMove(this.#app, room, message);
    else this.#view.showError(notLoadedText());
  }

  #markUnread(room, { ID, Thread, ThreadOnly }) {
    const { session, threads } = this.#app;
    (ThreadOnly ? threads.markUnread(room, Thread, ID) : session.markUnread(room, ID)).catch((problem) => this.#view.showError(errorText(problem)));
  }

  async #delete(room, message) {
    const { ID, User } = message;
    const { ask, session, store } = this.#app;
    const question = User === store.name ? t("Delete this message?") : t("Delete this message from {name}?", { name: authorName(message) });
    const explain = t("“{text}” will be deleted for everyone. This cannot be undone.", { text: excerpt(message, 200) });
    if (!(await ask(question, { explain, yes: t("Delete"), danger: true }))) return;
    const why = await session.remove(room, ID);
    if (!why && this.isEditing({ ID })) this.#composer.endEdit();
    this.#view.showError(why);
  }

  // ---- unsent messages

  retry({ key }) {
    this.#app.chat.retry(key);
  }

  overtake({ key }) {
    this.#app.chat.amend(key, { overtakes: true });
  }

  async rewrite(entry) {
    if (await this.#composer.takeBack(entry)) this.#app.chat.discard(entry.key);
  }

  async discard({ key, state, unsure }) {
    const { ask, chat } = this.#app;
    const explain = state === "sending" && unsure ? t("It may already have been sent. If so, it stays in the room.") : t("This cannot be undone.");
    if (await ask(t("Discard this message?"), { explain, yes: t("Discard"), danger: true })) chat.discard(key);
  }
}
