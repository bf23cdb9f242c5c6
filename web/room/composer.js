// The box for writing and editing messages. It follows its timeline's room, and stores drafts and edits by room
// and thread.

import { Tray } from "../files/tray.js";
import { isOutOfReach, titleOf } from "../frame/rooms.js";
import { slots } from "../slots.js";
import { readDraft, readEdit, writeDraft, writeEdit, writeOptions } from "../state/drafts.js";
import { authorName } from "../state/people.js";
import { messageRights } from "../state/rights.js";
import { postRefusal } from "../state/room-settings.js";
import { StoredDraft } from "../state/stored-draft.js";
import { directionOf } from "../text/direction.js";
import { sentences, t, tc, tn, tx } from "../text/i18n.js";
import { cleanName, NAME_MAX_BYTES } from "../text/names.js";
import { byteLength } from "../text/units.js";
import { endedText, errorText } from "../text/words.js";
import { element, soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { isComposed } from "../ui/keys.js";
import { html, render } from "../ui/render.js";
import { offerUndo } from "../ui/snackbar.js";
import { mayPost, needsCheck, withNarrowMentions } from "../writing/before-sending.js";
import { withClosedFence } from "../writing/code.js";
import { asTyped, chosenDialect, dialectNamed, forEditing } from "../writing/dialect.js";
import { lazyOutsiders } from "../writing/lazy-outsiders.js";
import { PostOptions } from "../writing/options.js";
import { Toolbar } from "./toolbar.js";
import { TEXT_MAX_BYTES, Writing } from "../writing/writing.js";
import { Completion } from "./completion.js";
import { quoted } from "./conversation.js";
import { toned } from "./emoji.js";
import { emojiLabels } from "./emoji-labels.js";
import { outgoing, pageCommandIn } from "./page-commands.js";
import { namedEmoji } from "./suggestions.js";

const COUNT_FROM_BYTES = TEXT_MAX_BYTES * 0.8;
const PERSIST_AFTER_MS = 300;
const EMPTY_EDIT = t("A message cannot be empty. To remove it, choose “Delete message” in its menu.");

// A text field turns every line break into a line feed.
const isUnchanged = ({ text, original }) => text === original || text === original?.replace(/\r\n?/g, "\n");

export class Composer {
  #form = element("form", { className: "composer", autocomplete: "off" });
  #touch = matchMedia("(hover: none) and (pointer: coarse)");
  #lifetime = new AbortController();
  #editListeners = new Set();
  #app;
  #store;
  #session;
  #ask;
  #commands;
  #completion;
  #writing;
  #outsiders;
  #toolbar;
  #options;
  #parts;
  #stored = null;
  #timeline;
  #prefix;
  #answers;
  #onSend;
  #cleanups;
  #field;
  #nameField;
  #owner = 0;
  #room = "";
  #isInInbox = false;
  #wasStored = false; // it has something that was written before it opened, or before the user changed
  #draft = "";
  #reply = null; // { replyTo, thread }: what the draft answers
  #isShared = false; // a thread's reply also goes to the room
  #edit = null; // { id, text, original, hasFiles, dialect }; the field shows it instead of the draft
  #saving = null; // the edit that is on its way to the server
  #isCalling = false; // the draft may be a slash command, and is on its way
  #sent = ""; // the last text that was sent from here
  #error = "";
  #persistTimer = 0;

  // Becomes the last child of `parent`. `prefix` keeps its element IDs apart from another composer's.
  // answers(): the message that a text replies to unless the user chooses one, or null. onSend(replyTo): a text is on its way.
  constructor(parent, app, timeline, { prefix = "", answers = () => /** @type {any} */ (null), onSend = (/** @type {any} */ _) => {} } = {}) {
    this.#app = app;
    this.#answers = answers;
    this.#onSend = onSend;
    this.#store = app.store;
    this.#session = app.session;
    this.#ask = app.ask;
    this.#commands = app.commands;
    this.tray = new Tray(app.files, this, () => this.#place);
    this.#completion = new Completion(app, timeline, {
      id: `${prefix}suggestions`,
      draw: () => this.#draw(),
      replace: (start, end, text) => this.#replace(start, end, text),
    });
    this.#writing = new Writing({
      field: () => this.#field,
      dialect: () => this.#dialect,
      replace: (start, end, text) => this.#replace(start, end, text),
      draw: () => this.#draw(),
      showError: (text) => this.showError(text),
      sendFile: (file, rest) => this.#sendFile(file, rest),
      emoji: { toned, named: namedEmoji, load: emojiLabels.load },
    });
    this.#toolbar = new Toolbar(app.store, this.#writing, () => this.#draw());
    this.#outsiders = lazyOutsiders(app, { draw: () => this.#draw(), focus: () => this.focus(), showError: (text) => this.showError(text) });
    const [draw, focus] = [() => this.#draw(), () => this.focus()];
    const changed = () => {
      this.#persist();
      this.showError("");
    };
    this.#options = new PostOptions({ prefix, changed, focus });
    this.#parts = slots.composerParts.all({ prefix, draw, focus, timeline, options: this.#options, destination: () => this.#destination });
    this.#timeline = timeline;
    this.#prefix = prefix;
    this.#form.id = `${prefix}composer`;
    this.#draw();
    parent.append(this.#form);
    ({ message: this.#field, user: this.#nameField } = this.#form.elements);
    this.#listen();
    this.#followPlace();
  }

  destroy() {
    this.#persist();
    this.#lifetime.abort();
    for (const cleanup of this.#cleanups) cleanup();
    this.#form.remove();
  }

  focus() {
    this.#field.focus();
  }

  showError(text) {
    this.#error = text;
    this.#draw();
  }

  // Adds a paragraph below what is written.
  append(text) {
    this.#field.value = [this.#field.value.trimEnd(), asTyped(text, this.#dialect)].filter(Boolean).join("\n\n");
    this.#onInput();
    this.focus();
    this.#field.scrollTop = this.#field.scrollHeight;
  }

  // Like `append`, but never to an edit.
  async appendToDraft(text) {
    if (!(await this.#mayLeaveEdit())) return;
    if (this.#edit) this.endEdit();
    this.append(text);
  }

  // Adds a word at the end of what is written.
  insert(text) {
    const { length } = this.#field.value;
    this.#replace(length, length, /\S$/.test(this.#field.value) ? ` ${text}` : text);
  }

  // Puts an entry of the outbox above the draft. Resolves to false if the user goes on with an edit instead.
  async takeBack(entry) {
    const { text, replyTo, thread, threadOnly } = entry;
    if (!(await this.#mayLeaveEdit())) return false;
    // It may have been sent while the question was open.
    if (!this.#store.outbox.has(entry.key)) return false;
    this.#edit = null;
    this.#draft = [asTyped(text), this.#draft].filter(Boolean).join("\n");
    this.tray.takeBack(entry);
    this.#options.takeBack(entry);
    this.#setReply(replyTo ? { replyTo, thread, threadOnly } : this.#reply);
    return true;
  }

  // Makes the draft a reply to this message.
  async reply({ ID, Thread = ID }) {
    if (!(await this.#mayLeaveEdit())) return;
    this.#edit = null;
    this.#setReply({ replyTo: ID, thread: Thread });
  }

  #setReply(reply) {
    // All that is written in a thread answers its first message anyway.
    this.#reply = reply?.replyTo === this.#timeline.thread ? null : reply;
    this.#showText();
    this.focus();
  }

  get editedID() {
    return this.#edit?.id;
  }

  // Calls `listener` when `editedID` may have changed. Returns a function that unsubscribes.
  onEdit(listener) {
    this.#editListeners.add(listener);
    return () => this.#editListeners.delete(listener);
  }

  async edit({ ID, Message, Files }) {
    if (this.editedID !== ID) {
      if (!(await this.#mayLeaveEdit())) return;
      const { text, dialect } = forEditing(Message);
      this.#edit = { id: ID, text, original: text, hasFiles: Boolean(Files?.length), dialect };
    }
    this.#showText();
    this.focus();
  }

  endEdit() {
    this.#edit = null;
    this.#showText();
    if (!this.#touch.matches) this.focus();
  }

  #cancelEdit() {
    const [edit, owner, place] = [this.#edit, this.#owner, this.#place];
    this.endEdit();
    if (isUnchanged(edit)) return;
    offerUndo(t("Your changes were discarded."), () => {
      if (owner !== this.#owner || place !== this.#place || this.#lifetime.signal.aborted) return void writeEdit(owner, place, edit);
      this.#edit ??= edit;
      this.#showText();
      this.focus();
    });
  }

  async #mayLeaveEdit() {
    const edit = this.#edit;
    if (!edit || isUnchanged(edit)) return true;
    const place = this.#place;
    const explain = t("You are editing a message, and your changes to it are not saved.");
    const agreed = await this.#ask(t("Discard your changes?"), { explain, yes: tc("unsaved changes", "Discard"), danger: true });
    return agreed && place === this.#place;
  }

  #listen() {
    const { signal } = this.#lifetime;
    const follow = () => this.#followPlace();
    const draw = () => this.#draw();
    // The field has no height while another page is shown, and needs another once a phone is turned.
    const resizes = new ResizeObserver(soon(() => this.#resize()));
    resizes.observe(this.#form);
    this.#cleanups = [
      () => resizes.disconnect(),
      this.#timeline.on(follow),
      // A long thread's first message lies outside the window, and a reply has to know whether it exists.
      this.#timeline.on(() => this.#timeline.thread && this.#timeline.quotes.want(this.#timeline.thread)),
      this.#timeline.on(() => this.#reply && draw()),
      this.#store.on("owner", follow),
      // A login may be revoked because somebody else has this device.
      this.#store.on("account", () => (this.#wasStored = this.#isFilled)),
      this.#store.on("page", follow),
      this.#store.on("rooms", soon(draw)),
      this.#store.on("uploads", soon(draw)),
      this.#store.on("people", () => this.#completion.peopleChanged()),
      this.#store.on("arrived", (arrival) => this.#dropIfSent(arrival)),
      ...["account", "identified", "user", "connection", "composer"].map((topic) => this.#store.on(topic, draw)),
    ];
    this.#touch.addEventListener("change", draw, { signal });
    addEventListener("pagehide", () => this.#persist(), { signal });
    // A hidden tab's timer is late, and its write could cross that of the tab which the user has turned to.
    addEventListener("blur", () => this.#persistTimer && this.#persist(), { signal });
    addEventListener("storage", ({ key }) => key?.endsWith(this.#place) && this.#storageChanged(), { signal });
    this.#form.addEventListener("submit", (event) => {
      event.preventDefault();
      if (!this.#touch.matches) this.focus();
      this.#submit();
    });
  }

  // ---- drafts

  // A room's name has no slash.
  get #place() {
    return this.#timeline.thread ? `${this.#room}//thread-${this.#timeline.thread}` : this.#room;
  }

  #followPlace() {
    // The inbox has composers of its own for the same drafts.
    const isInInbox = this.#store.shown === "inbox";
    if (this.#owner === this.#store.owner && this.#room === this.#timeline.room && isInInbox === this.#isInInbox) return;
    this.#persist();
    this.#isInInbox = isInInbox;
    this.#owner = this.#store.owner;
    this.#room = this.#timeline.room;
    this.#stored = new StoredDraft(this.#owner, this.#place);
    ({ text: this.#draft, reply: this.#reply, edit: this.#edit, options: this.#options.names } = this.#stored.known);
    this.#wasStored = this.#isFilled;
    this.#showText();
  }

  #persist() {
    clearTimeout(this.#persistTimer);
    this.#persistTimer = 0;
    if (!this.#room) return;
    this.#stored.save({ text: this.#draft, reply: this.#reply, edit: this.#edit, options: this.#options.names });
    this.#store.changed("drafts");
  }

  #storageChanged() {
    if (this.#persistTimer || !this.#stored?.follow()) return this.#persist();
    ({ text: this.#draft, reply: this.#reply, options: this.#options.names } = this.#stored.known);
    if (!this.#edit) this.#showText();
  }

  // Another tab has shown this draft too, and sent it.
  #dropIfSent({ room, message, own }) {
    const isHere = room === this.#room && (this.#timeline.thread ? message.Thread === this.#timeline.thread : !message.ThreadOnly);
    if (!own || !isHere || this.#edit || outgoing(this.#draft) !== message.Message || message.Message === this.#sent) return;
    this.#draft = "";
    this.#options.names = [];
    this.#showText();
  }

  // ---- drawing

  get #text() {
    return this.#edit?.text ?? this.#draft;
  }

  get #dialect() {
    return this.#edit ? dialectNamed(this.#edit.dialect) : chosenDialect();
  }

  get #destination() {
    const threadOnly = this.#timeline.thread ? !this.#isShared : this.#reply?.threadOnly;
    const { replyTo, thread } = this.#replyMembers() ?? {};
    return { room: this.#room, replyTo, thread, threadOnly };
  }

  get #markdown() {
    return this.#edit ? this.#dialect.toMarkdown(withClosedFence(this.#text)) : outgoing(this.#draft);
  }

  // Call after replacing the draft or the edit.
  #showText() {
    this.#field.value = this.#text;
    this.#completion.reset();
    this.#writing.reset();
    this.#persist();
    this.showError("");
    this.#resize();
    for (const listener of this.#editListeners) listener();
  }

  #resize() {
    const { style, parentElement: box } = this.#field;
    if (!this.#text && !style.height) return;
    // The box keeps its height during the measurement. Otherwise the messages above would scroll.
    box.style.minHeight = `${box.offsetHeight}px`;
    style.height = "";
    if (this.#text && this.#field.scrollHeight) style.height = `${this.#field.scrollHeight}px`;
    box.style.minHeight = "";
  }

  #draw() {
    const store = this.#store;
    const prefix = this.#prefix;
    const bytes = byteLength(this.#text);
    const tooLong = bytes > TEXT_MAX_BYTES;
    const isSendable = !this.#edit && !tooLong && Boolean(this.#draft.trim() || !this.tray.isEmpty);
    const count = tooLong
      ? tn("{count} byte too long", "{count} bytes too long", bytes - TEXT_MAX_BYTES)
      : tn("{count} byte left", "{count} bytes left", TEXT_MAX_BYTES - bytes);
    // Until the page connects, a stored owner is taken to be logged in, so the name field does not flash.
    const isGuest = !store.account && (!store.owner || store.connection.node);
    const action = this.#edit ? t("Save") : t("Send");
    const { thread } = this.#timeline;
    const title = titleOf(store, this.#room);
    const sign = store.rooms.get(this.#room)?.direct ? "" : "#";
    const parent = this.#defaultReply && !this.#reply ? this.#answers() : null;
    const purpose = thread ? t("Reply in thread") : parent && t("Reply to {name} in {room}", { name: authorName(parent), room: sign + title });
    const completion = this.#completion;
    const writing = this.#writing;
    const state = { isEdit: Boolean(this.#edit), isTouch: this.#touch.matches, isCompleting: Boolean(completion.activeID) };
    // With "auto", each line has its own direction, which a block of code needs.
    const direction = !this.#text || this.#text.includes("```") ? "auto" : directionOf(this.#text);
    const closeList = () => completion.close();
    // A press on Send leaves a phone's keyboard as it is, open or closed.
    const keepFocus = (event) => event.preventDefault();
    render(html`
      ${this.#notices()}
      <div id="${prefix}hint" aria-live="polite">${!this.#refusal && (writing.view(this.#text, state) ?? this.#outsiders.view(this.#room))}</div>
      ${!this.#edit && !this.#refusal && this.#parts.map((part) => part.view(this.#draft, `${this.#owner} ${this.#place}`))}
      ${completion.view()}
      <div class="compose-box" ?hidden=${this.#refusal || (isOutOfReach(this.#store, this.#room) && !this.#isFilled)}>
        ${this.#reply && !this.#edit && this.#replyBar()}
        <p class="editing" id="${prefix}editing" role="status" ?hidden=${!this.#edit}>
          ${icon("edit")}<span>${this.#dialect === chosenDialect()
            ? t("Editing message")
            : /* Translators: {mark} is * or ** */ t("Editing message (bold is {mark}text{mark} here)", { mark: this.#dialect.bold })}</span>
          <button id="${prefix}editing-no" type="button" aria-keyshortcuts="Escape" title=${t("Esc")}
            @click=${() => this.#cancelEdit()}>${t("Cancel")}</button>
        </p>
        ${!this.#edit && this.#options.chips()}
        ${!this.#edit && this.tray.view()}
        ${this.#toolbar.view(this.#text, () => this.#markdown)}
        <input class="guest-name" id="${prefix}user" name="user" maxlength=${NAME_MAX_BYTES} dir="auto"
          aria-label=${t("Your name")} placeholder=${t("Your name")} .value=${store.user} ?hidden=${!isGuest}
          @change=${({ target }) => store.setUser(cleanName(target.value))} />
        ${!this.#edit && this.tray.button()}
        <textarea id="${prefix}message" name="message" rows="1" dir=${direction}
          placeholder=${purpose ?? /* Translators: write to a room or person */ t("Message {room}", { room: sign + title })}
          aria-label=${purpose ?? t("Message to {room}", { room: title })}
          aria-describedby="${prefix}reply-to ${prefix}options ${prefix}size" aria-invalid=${tooLong} aria-autocomplete="list"
          aria-controls=${completion.id} aria-activedescendant=${completion.activeID} @blur=${closeList} @click=${closeList}
          enterkeyhint=${this.#touch.matches ? "enter" : "send"} @input=${(event) => this.#onInput(event)}
          @beforeinput=${(event) => writing.beforeInput(event)} @compositionend=${(event) => writing.input(event)}
          @keydown=${(event) => this.#onKey(event)} @paste=${(event) => this.#onPaste(event)}></textarea>
        ${!this.#edit && store.account && this.#options.button(this.#destination, this.#replyRemover())}
        ${slots.composerButtons.all({ prefix, isSendable, handOver: (take) => this.#handOver(take) })}
        ${this.#toolbar.button(`${prefix}format`)}
        <button class="icon-button" id="${prefix}emoji" type="button" aria-label=${t("Insert emoji")} title=${t("Insert emoji")}
          aria-haspopup="dialog" @click=${({ currentTarget }) => this.#insertEmoji(currentTarget)}>
          ${icon("smile")}
        </button>
        <button class="icon-button send" id="${prefix}send" type="submit" aria-label=${action} title=${action}
          ?disabled=${tooLong} @mousedown=${keepFocus}>${icon(this.#edit ? "check" : "send")}</button>
      </div>
      ${thread > 0 && !this.#edit && !this.#refusal && this.#shareBox(sign && sign + title)}
      <p class="size ${tooLong && "bad"}" id="${prefix}size" role="status" ?hidden=${bytes < COUNT_FROM_BYTES}>
        ${bytes >= COUNT_FROM_BYTES && count}
      </p>`, this.#form);
  }

  #shareBox(room) {
    const choose = ({ target }) => {
      this.#isShared = target.checked;
      this.#draw();
    };
    return html`<label class="also-send">
      <input id="${this.#prefix}share" type="checkbox" .checked=${this.#isShared} @change=${choose} />
      <span>${room ? t("Also send to {room}", { room }) : t("Also send to the conversation")}</span>
    </label>`;
  }

  #replyBar() {
    const { quotes } = this.#timeline;
    const { replyTo } = this.#reply;
    quotes.want(replyTo);
    const parent = quotes.get(replyTo);
    const unquoted = parent === null ? t("Replying to a deleted message") : t("Replying to an earlier message");
    return html`
      <p class="editing replying">
        ${icon("reply")}<span id="${this.#prefix}reply-to">${parent ? /* Translators: an author and their text */ tx("Replying to {quote}", { quote: quoted(parent) }) : unquoted}</span>
        <button type="button" aria-label=${t("Cancel reply")} aria-keyshortcuts="Escape" title=${t("Esc")}
          @click=${() => this.#setReply(null)}>${t("Cancel")}</button>
      </p>`;
  }

  get #isFilled() {
    return Boolean(this.#draft || this.#edit || !this.tray.isEmpty);
  }

  // An edit that was begun stays in sight, so that its text is not lost.
  get #refusal() {
    if (this.#wasStored && this.#store.hidesUnsent(this.#room)) return "login_required";
    return this.#edit ? "" : postRefusal(this.#store, this.#room, Boolean(this.#reply || this.#defaultReply || this.#timeline.thread));
  }

  #notices() {
    const { ended, other, connection, rooms } = this.#store;
    const prefix = this.#prefix;
    const why = ended ? endedText(ended, other && connection.node?.host) : "";
    return html`
      <p class="join" id="${prefix}join-offer"
        ?hidden=${rooms.get(this.#room)?.joined !== false || rooms.get(this.#room).archived}>
        <span>${tx("You have not joined {room}.", { room: html`<strong>#<bdi>${titleOf(this.#store, this.#room)}</bdi></strong>` })}</span>
        <button class="yes" type="button" @click=${() => this.#join()}>${t("Join")}</button>
      </p>
      <p class="join read-only" id="${prefix}read-only" role="status" ?hidden=${!this.#refusal}>
        ${this.#refusal && errorText({ code: this.#refusal })}
      </p>
      <p class="error" id="${prefix}login-note" role="alert" ?hidden=${!ended}>
        <span id="${prefix}login-note-why" .textContent=${why}></span>${" "}
        ${t("Your text is saved.")} <a href="#//account">${t("Log in")}</a>
      </p>
      <p class="error" id="${prefix}error" role="alert" ?hidden=${!this.#error}>${this.#error}</p>`;
  }

  // ---- events

  #onInput(event = {}) {
    if (this.#edit) this.#edit = { ...this.#edit, text: this.#field.value };
    else this.#setDraft(this.#field.value);
    this.#persistTimer ||= setTimeout(() => this.#persist(), PERSIST_AFTER_MS);
    if (!this.#edit && this.#draft) this.#store.changed("typed", this.#room);
    this.#completion.update(this.#text.slice(0, this.#field.selectionEnd), !this.#edit);
    this.showError("");
    this.#resize();
    this.#writing.input(event);
  }

  // What a text answers is settled when it is begun: a newer message must not take its place.
  #setDraft(text) {
    if (this.#answers() && !text) this.#reply = null;
    else this.#reply ??= this.#defaultReply;
    this.#draft = text;
  }

  get #defaultReply() {
    const parent = !this.#draft && this.#answers();
    return parent ? { replyTo: parent.ID, thread: parent.Thread ?? parent.ID } : null;
  }

  #onKey(event) {
    const { key } = event;
    if (isComposed(event)) return;
    if (this.#writing.press(event)) return event.preventDefault();
    if (event.shiftKey) return;
    if (this.#completion.press(event)) return event.preventDefault();
    // Few touch keyboards have Shift+Enter: there Enter begins a line, and the button sends.
    if (key === "Enter" && (this.#touch.matches || this.#writing.isInFence) && !event.ctrlKey && !event.metaKey) return;
    if (key === "Enter") this.#submit();
    else if (key === "Escape" && this.#edit) this.#cancelEdit();
    else if (key === "Escape" && this.#reply) this.#setReply(null);
    else if (key !== "ArrowUp" || event.altKey || this.#draft || this.#edit || !this.#editLast()) return;
    event.preventDefault();
  }

  #onPaste(event) {
    const { files, types } = event.clipboardData;
    // Office programs add a picture of the copied text. File managers add a file's name, but no HTML.
    if (!files.length || (types.includes("text/plain") && types.includes("text/html"))) return this.#writing.paste(event);
    event.preventDefault();
    this.tray.add(files);
  }

  #insertEmoji(opener) {
    // Chromium forgets the caret while a modal dialog is open.
    const { selectionStart, selectionEnd } = this.#field;
    this.#app.pickEmoji(opener, (emoji) => this.#replace(selectionStart, selectionEnd, emoji));
  }

  #replace(start, end, text) {
    const field = this.#field;
    field.focus();
    field.setSelectionRange(start, end);
    if (!text && start === end) return;
    // Only this command keeps the field's undo history.
    if (document.execCommand(text ? "insertText" : "delete", false, text)) return;
    field.setRangeText(text, start, end, "end");
    this.#onInput();
  }

  #editLast() {
    const own = this.#timeline.window.messages.findLast((message) => messageRights(this.#store, message).edit);
    if (own) this.edit(own);
    return Boolean(own);
  }

  #join() {
    if (!this.#touch.matches) this.focus();
    this.#session.setRoom(this.#room, { Joined: true }).catch((problem) => this.showError(errorText(problem)));
  }

  #submit() {
    if (slots.sendChecks.first() || this.#writing.defers(() => this.#submit())) return;
    const text = this.#markdown;
    if (!this.#room || this.#refusal || byteLength(this.#text) > TEXT_MAX_BYTES || this.#refuses(text)) return;
    const { thread, window, quotes } = this.#timeline;
    // With nothing to answer, it would be posted to the room.
    const isThreadGone = thread && !window.messages.length && quotes.get(thread) === null;
    if (isThreadGone) return this.showError(t("Not sent: this thread no longer exists."));
    const refusal = this.#parts.map((part) => part.refusal?.(text)).find(Boolean);
    if (this.#edit) this.#save();
    else if ((!text.trim() && this.tray.isEmpty) || !(this.#store.account || this.#acceptGuestName())) return;
    else if (refusal) this.showError(refusal);
    else if (needsCheck(text) || this.#commands.mayBeCall(this.#draft)) this.#call(text);
    else this.#send(text);
  }

  #refuses(markdown) {
    const excess = byteLength(markdown) - TEXT_MAX_BYTES;
    const tooLong = tn("With its formatting, this message is {count} byte too long.", "With its formatting, this message is {count} bytes too long.", excess);
    if (excess > 0) this.showError(tooLong);
    else if (!markdown && this.#text) this.showError(t("Write something after {command}.", { command: this.#text.trim() }));
    else return false;
    return true;
  }

  // A text that turns out to be no command is posted, if the user agrees. The draft stays until then, so a failure loses nothing.
  async #call(text) {
    if (this.#isCalling) return;
    this.#isCalling = true;
    const [owner, place, draft, destination] = [this.#owner, this.#place, this.#draft, this.#destination];
    const isHere = () => owner === this.#owner && place === this.#place && !this.#lifetime.signal.aborted;
    try {
      const typed = withNarrowMentions(withClosedFence(draft));
      const isCommand = this.#commands.mayBeCall(typed) && (await this.#commands.run(this.#timeline, typed));
      // A bot that has this command keeps it.
      const run = !isCommand && this.#store.account && pageCommandIn(typed);
      if (run) return run(this.#draftRemover(owner, place, draft), destination);
      const isInRoom = !this.#timeline.thread || this.#isShared;
      if (!isCommand && isHere() && !(await mayPost(this.#app, this.#room, text, isInRoom))) return;
      if (!isHere()) return isCommand && this.#draftRemover(owner, place, draft)();
      // Meanwhile the user may have typed on.
      const rest = this.#draft.startsWith(draft) ? this.#draft.slice(draft.length) : this.#draft;
      if (isCommand) this.#timeline.toEnd();
      else this.#send(text);
      this.#draft = rest;
      this.#showText();
    } catch (problem) {
      const outcome = problem.status < 500 && problem.status ? t("Your command was not sent.") : t("Your command may not have reached its bot.");
      if (isHere()) this.showError(sentences(outcome, errorText(problem)));
    } finally {
      this.#isCalling = false;
    }
  }

  // The draft stays until the cluster has it.
  async #handOver(take) {
    const [app, { unsent }, owner, place] = [this.#app, this.#app.files, this.#owner, this.#place];
    const text = outgoing(this.#draft);
    if (this.#refuses(text)) return;
    if (pageCommandIn(text)) return this.#submit();
    if (this.#options.refusalOfLater) return this.showError(this.#options.refusalOfLater);
    const post = { ...this.#destination, text: text.trim() && text, ...this.#partMembers() };
    const [local, removeText] = [unsent.draft(place), this.#draftRemover(owner, place, this.#draft, true)];
    if (needsCheck(text) && !(await mayPost(app, this.#room, text, !post.threadOnly))) return;
    const done = () => {
      unsent.setDraft(place, unsent.draft(place).filter((file) => !local.some(({ Local }) => Local === file.Local)));
      removeText();
      this.#outsiders.check(post.room, text);
    };
    take({ post, files: () => unsent.uploaded(local), done });
  }

  // Returns a function that empties that draft, unless it was changed meanwhile. Its options stay unless they were posted.
  #draftRemover(owner, place, draft, endsOptions = false) {
    return () => {
      if (owner !== this.#owner || place !== this.#place || this.#lifetime.signal.aborted) {
        if (readDraft(owner, place) === draft) {
          writeDraft(owner, place, "");
          if (endsOptions) writeOptions(owner, place, []);
        }
        this.#store.changed("drafts");
      } else if (this.#draft === draft) {
        [this.#draft, this.#reply] = ["", null];
        if (endsOptions) this.#options.names = [];
        this.#showText();
      }
    };
  }

  // Returns a function that ends the reply of an empty draft, for a post that is made elsewhere.
  #replyRemover() {
    return this.#draftRemover(this.#owner, this.#place, "");
  }

  // `rest` replaces the draft, unless the tray refuses the file.
  #sendFile(file, rest) {
    this.tray.add([file]);
    if (this.#error) return;
    this.#draft = rest;
    this.#showText();
    this.#submit();
  }

  #send(text) {
    const members = { ...this.#replyMembers(), ...this.tray.take(), ...this.#partMembers() };
    if (this.#timeline.thread) members.threadOnly = !this.#isShared;
    this.#isShared = false;
    this.#options.names = [];
    this.#sent = text;
    this.#draft = "";
    this.#reply = null;
    this.#showText();
    this.#session.send(text.trim() && text, this.#room, members, this.#timeline);
    this.#outsiders.check(this.#room, text);
    this.#onSend(members.replyTo);
  }

  #partMembers() {
    return Object.assign(this.#options.members(), ...this.#parts.map((part) => part.members?.()));
  }

  // In a thread whose first message was deleted, a reply to its latest one stays in the thread.
  #replyMembers() {
    const { thread, window, quotes } = this.#timeline;
    if (!thread || (this.#reply && quotes.get(this.#reply.replyTo) !== null)) return this.#reply ?? this.#defaultReply;
    const isHeadless = window.first > thread && (!window.hasOlder || quotes.get(thread) === null);
    return { replyTo: isHeadless ? window.last : thread, thread };
  }

  #acceptGuestName() {
    const name = cleanName(this.#nameField.value);
    if (name && byteLength(name) <= NAME_MAX_BYTES) {
      this.#store.setUser(name);
      return true;
    }
    const tooLong = tn("That name is too long: at most {count} byte.", "That name is too long: at most {count} bytes.", NAME_MAX_BYTES);
    this.showError(name ? tooLong : t("Enter a name first."));
    this.#nameField.focus();
    return false;
  }

  async #save() {
    if (this.#saving?.id === this.editedID) return;
    const [owner, place, { id, text }] = [this.#owner, this.#place, this.#edit];
    if (isUnchanged(this.#edit)) return this.endEdit();
    if (!text.trim() && !this.#edit.hasFiles) return this.showError(EMPTY_EDIT);
    this.#saving = this.#edit;
    this.showError("");
    const why = await this.#session.edit(this.#room, id, withNarrowMentions(this.#dialect.toMarkdown(text)));
    this.#saving = null;
    // Meanwhile the user may have typed on, or gone to another room.
    const isSaved = (edit) => !why && edit?.id === id && edit.text === text;
    if (isSaved(readEdit(owner, place))) writeEdit(owner, place, null);
    if (isSaved(this.#edit)) this.endEdit();
    else if (why) this.showError(sentences(t("Your edit was not saved."), why));
    else if (this.editedID === id) this.#edit = { ...this.#edit, original: text };
  }
}
