// Asks the server for the people and messages that fit a text, once the typing pauses. Does not know the document.

import { cleanName } from "../text/names.js";
import { withOtherForms } from "../text/word-forms.js";
import { errorText } from "../text/words.js";
import { findPeople } from "./lookups.js";

export const MENTIONS = "mentions:me";
export const SAVED = "is:saved"; // only on its own: the server's search does not know it
export const HERE = "in:."; // the open direct room, whose name is random. No room is called "."
const PAUSE_MS = 200;
const PAGE = 20;
const PEOPLE_MAX = 5;

// The last word may be unfinished, unless it is quoted, excluded or a filter.
export function asQuery(text) {
  const isQuoted = text.split('"').length % 2 === 0;
  return !isQuoted && /(^|\s)[\p{L}\p{M}\p{N}]{2,}$/u.test(text) ? `${text}*` : text.trim();
}

export class Finder {
  people = []; // names
  results = []; // { RoomName, Post, Marks, IsNote }
  next = null; // where more results begin
  problem = "";
  busy = false;
  order = "newest"; // or "oldest"
  findsPeople = true;
  #app;
  #changed;
  #text = "";
  #timer = 0;
  #turn = 0; // rises with each text, which makes answers under way stale
  #work = null;
  #correct = null;
  widened = ""; // the search for other forms of the words, if the results are its

  constructor(app, changed) {
    this.#app = app;
    this.#changed = changed;
  }

  // What was found stays until there is an answer, so that the list does not flicker.
  ask(text) {
    clearTimeout(this.#timer);
    this.#turn += 1;
    [this.#text, this.#work, this.#correct] = [text, null, null];
    Object.assign(this, { busy: text.trim() !== "", next: null, problem: "", widened: "" });
    if (this.busy) this.#timer = setTimeout(() => this.finish(), PAUSE_MS);
    else Object.assign(this, { people: [], results: [] });
  }

  // Skips the pause. Resolves when the answer is there.
  finish() {
    if (this.busy) this.#work ??= this.#load(this.#findPeople(), []);
    return this.#work;
  }

  more() {
    if (this.busy || this.next === null) return null;
    this.busy = true;
    return (this.#work = this.#load(this.people, this.results, { before: this.next }));
  }

  // Asks again for as many results as there are. They stay until the answer is there.
  refresh() {
    clearTimeout(this.#timer);
    this.#turn += 1;
    this.busy = true;
    return (this.#work = this.#load(this.people, [], { count: this.results.length }));
  }

  // The typed text without its typos, if nothing was found and there is a suggestion.
  corrected(text) {
    return this.#correct?.(text);
  }

  drop(isGone) {
    this.results = this.results.filter((result) => !isGone(result));
    this.#changed();
  }

  async #load(asked, earlier, { before = null, count = 0 } = {}) {
    const turn = this.#turn;
    this.#correct = null;
    const page = this.#widening(before, count);
    const failed = (problem) => ({ results: count ? this.results : [], next: this.next, problem: errorText(problem) });
    const [people, { results, next, problem = "", widened = this.widened }] = await Promise.all([asked, page.catch(failed)]);
    if (turn !== this.#turn) return;
    Object.assign(this, { people, results: [...earlier, ...results], next, problem, widened, busy: false });
    for (const { RoomName } of results) this.#app.store.changed("shown", RoomName);
    this.#changed();
    // "Nothing found" stays true if no suggestion can be had.
    if (!this.results.length && !next && !problem && /(^|[\s*])[\p{L}\p{M}]{4,}([\s*]|$)/u.test(this.#text)) this.#suggest().catch(() => {});
  }

  async #widening(before, count) {
    const [turn, widened] = [this.#turn, withOtherForms(this.#text)];
    const found = await this.#pages(this.widened || this.#text, before, count);
    if (found.results.length || found.next || before || !widened || turn !== this.#turn) return found;
    const others = await this.#pages(widened, before, count);
    return others.results.length ? { ...others, widened } : found;
  }

  async #suggest() {
    const turn = this.#turn;
    const { results } = await this.#pages(this.#text, null, PAGE, "fuzzy");
    if (!results.length) return;
    const { corrector } = await import("../text/suggestion.js");
    if (turn !== this.#turn) return;
    this.#correct = corrector(results.slice(0, PAGE));
    this.#changed();
  }

  // One page, and further ones until there are `count` results.
  async #pages(text, before, count, match = "similar") {
    const { store, chat } = this.#app;
    const turn = this.#turn;
    const query = asQuery(text).split(" ").map((term) => (term === HERE ? `in:${store.room}` : term)).join(" ");
    const found = { results: [], next: before };
    do {
      const options = { limit: PAGE, ...(this.order === "oldest" ? { order: "oldest", after: found.next } : { before: found.next }) };
      const list = query === SAVED ? chat.saved(options) : query === MENTIONS && chat.mentions(options);
      const { results, next } = await (list || chat.search(query, { ...options, match, notes: true }));
      found.results.push(...results);
      found.next = next;
    } while (found.next && found.results.length < count && turn === this.#turn);
    return found;
  }

  async #findPeople() {
    const { store, chat } = this.#app;
    if (!this.findsPeople || !store.mayDirect || this.#text.includes(":")) return [];
    const found = await findPeople(chat, cleanName(this.#text).replace(/^@/, ""), PEOPLE_MAX).catch(() => []);
    return found.map(({ User }) => User).filter((name) => name !== store.name);
  }
}
