// The list above a composer that completes mentions, rooms, emoji and commands. The focus stays in the field.

import { coalesced } from "../state/coalesce.js";
import { findPeople, roomMembers } from "../state/lookups.js";
import { people, shownName } from "../state/people.js";
import { t, tn } from "../text/i18n.js";
import { avatar } from "../ui/avatar.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";
import { emojiLabels } from "./emoji-labels.js";
import { suggestPageCommands } from "./page-commands.js";
import { suggestEmoji, suggestPeople, suggestRooms, unfinished } from "./suggestions.js";
import { emojiView } from "./team-emoji.js";

const COMMAND = /^\/([\p{L}\p{N}_-]*)$/u;
const KNOWN_MAX = 20; // of the directory's best matches

const signOf = ({ emoji, sign, note, name, user }) =>
  emoji ? emojiView(emoji) : !user && (sign || note) ? icon(sign ?? "users") : avatar(user ?? name);

export class Completion {
  #app;
  #timeline;
  #draw;
  #replace;
  #typed = null; // see `unfinished`
  #dismissedAt = -1; // the start of what was completed or dismissed
  #accounts = null; // the server's names for this mention
  #options = [];
  #chosen = null; // the text of the option that an arrow key led to
  #lookUp = coalesced(() => this.#fetchAccounts());

  // replace(start, end, text) writes into the field.
  constructor(app, timeline, { id, draw, replace }) {
    this.id = id;
    this.#app = app;
    this.#timeline = timeline;
    this.#draw = draw;
    this.#replace = replace;
  }

  // For the field's aria-activedescendant; null while nothing is offered.
  get activeID() {
    return this.#options.length ? `${this.id}-${this.#active}` : null;
  }

  get #active() {
    return Math.max(0, this.#options.findIndex(({ text }) => text === this.#chosen));
  }

  // The user has typed. `before` is the text in front of the caret.
  update(before, mayBeCommand = false) {
    const command = mayBeCommand && COMMAND.exec(before);
    const typed = command ? { start: 0, sign: "/", query: command[1] } : unfinished(before);
    if (before.length <= this.#dismissedAt + 1) this.#dismissedAt = -1;
    if (!typed || typed.start === this.#dismissedAt) return this.close();
    this.#typed = Object.assign(typed, { isWide: /[＠：]/.test(before.slice(typed.start)) });
    this.#chosen = null;
    if (command) return this.#offerCommands();
    this.#offer();
    if (typed.sign === ":" && !emojiLabels.isLoaded) emojiLabels.load().then(() => typed === this.#typed && this.#offer());
    if (typed.sign === "@" && this.#app.store.account) this.#lookUp();
  }

  // A new bot may bring commands.
  peopleChanged() {
    if (this.#typed?.sign === "/") this.#offerCommands();
  }

  close() {
    if (!this.#typed) return;
    this.#typed = this.#accounts = null;
    this.#options = [];
    this.#draw();
  }

  // The field has another text.
  reset() {
    this.#dismissedAt = -1;
    this.close();
  }

  // Returns whether the key was for the list.
  press({ key, altKey, ctrlKey, metaKey }) {
    if (/^(ArrowLeft|ArrowRight|Home|End|Page)/.test(key) || altKey || ctrlKey || metaKey) this.close();
    const options = this.#options;
    const option = options[this.#active];
    if (!option) return false;
    // Nothing is left to complete, so Enter sends. A full-width sign must still be replaced.
    if (key === "Enter" && !this.#chosen && !this.#typed.isWide && option.text === this.#typed.sign + this.#typed.query) return false;
    if (key === "Enter" || key === "Tab") this.#pick(option);
    else if (key === "Escape") this.#dismiss();
    else if (key === "ArrowDown") this.#choose(options[(this.#active + 1) % options.length]);
    else if (key === "ArrowUp") this.#choose(options.at(this.#active - 1));
    else return false;
    return true;
  }

  #choose({ text }) {
    this.#chosen = text;
    this.#draw();
    document.getElementById(this.activeID).scrollIntoView({ block: "nearest" });
  }

  #dismiss() {
    this.#dismissedAt = this.#typed.start;
    this.close();
  }

  #pick({ text }) {
    const { start, query } = this.#typed;
    this.#dismiss();
    this.#replace(start, start + 1 + query.length, `${text} `);
  }

  get #isPrivate() {
    return Boolean(this.#app.store.rooms.get(this.#timeline.room)?.role);
  }

  // Those who wrote last come first, the user last. A private room offers only its members.
  #names() {
    const known = this.#isPrivate ? [] : people.find(this.#typed.query, { limit: KNOWN_MAX }).map(({ User }) => User);
    const accounts = [...known, ...(this.#accounts ?? [])];
    const authors = this.#timeline.window.messages.filter(({ Hook, Gone }) => !Hook && !Gone).map(({ User }) => User).reverse();
    const names = [...authors.filter((name) => !this.#isPrivate || accounts.includes(name)), ...accounts];
    const me = this.#app.store.name;
    return names.sort((a, b) => Number(a === me) - Number(b === me));
  }

  #offer() {
    const { sign, query } = this.#typed;
    if (sign === "@") this.#options = suggestPeople(query, this.#names());
    else this.#options = sign === "#" ? suggestRooms(query, this.#app.store.rooms) : suggestEmoji(query);
    this.#draw();
  }

  async #offerCommands() {
    const typed = this.#typed;
    const found = await this.#app.commands.beginning(this.#timeline.room, `/${typed.query}`);
    if (typed !== this.#typed) return;
    this.#options = found.map(({ Command, Bot }) => ({ text: Command, name: Command, user: Bot, note: shownName(Bot) }));
    if (this.#app.store.account) this.#options.push(...suggestPageCommands(typed.query, found));
    this.#draw();
  }

  // If this fails, the authors are still offered, and a name that is typed in full still counts.
  async #fetchAccounts() {
    const { chat } = this.#app;
    const { room } = this.#timeline;
    if (!this.#typed || (this.#isPrivate && this.#accounts)) return;
    const asked = this.#isPrivate ? roomMembers(chat, room) : findPeople(chat, this.#typed.query);
    const found = await asked.catch(() => null);
    if (!found || !this.#typed || this.#typed.sign === "/" || room !== this.#timeline.room) return;
    this.#accounts = found.map(({ User }) => User);
    this.#offer();
  }

  view() {
    const count = this.#options.length;
    const row = (option, n) => html`
      <div id="${this.id}-${n}" role="option" aria-selected=${n === this.#active} @click=${() => this.#pick(option)}>
        <span class="sign" aria-hidden="true">${signOf(option)}</span>
        <bdi>${option.name}</bdi> <small>${option.note}</small>
      </div>`;
    return html`
      <div class="completion" id=${this.id} role="listbox" aria-label=${t("Suggestions")} ?hidden=${!count}
        @mousedown=${(event) => event.preventDefault()}>${this.#options.map(row)}</div>
      <span class="hidden" aria-live="polite">${count > 0 && tn("{count} suggestion. Press Tab to complete.", "{count} suggestions. Press Tab to complete.", count)}</span>`;
  }
}
