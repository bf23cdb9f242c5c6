// Asks the server for the people and messages that fit a text, once the typing pauses. Does not know the document.

import { cleanName } from "../text/names.js";
import { withOtherForms } from "../text/word-forms.js";
import { errorText } from "../text/words.js";
import { allLack, allLackOneWord, extended, hasWords } from "./found-rows.js";
import { findPeople } from "./lookups.js";

export const MENTIONS = "mentions:me";
export const SAVED = "is:saved"; // only on its own: the server's search does not know it
export const HERE = "in:."; // the open direct room, whose name is random. No room is called "."
const PAUSE_MS = 200;
const PAGE = 20;
const PEOPLE_MAX = 5;
const CURSORS = { relevance: "cursor", newest: "before", oldest: "after" };

// The last word may be unfinished, unless it is quoted, excluded or a filter.
export function asQuery(text) {
  const isQuoted = text.split('"').length % 2 === 0;
  return !isQuoted && /(^|\s)[\p{L}\p{M}\p{N}]{2,}$/u.test(text) ? `${text}*` : text.trim();
}

export class Finder {
  people = []; // names
  results = []; // see found-rows.js
  next = null; // where more results begin
  problem = "";
  isRefused = false; // the problem lies in the text, so trying again does not help
  busy = false;
  order = "relevance"; // or "newest" or "oldest"
  findsPeople = true;
  #app;
  #changed;
  #text = "";
  #timer = 0;
  #turn = 0; // rises with each text, which makes answers under way stale
  #work = null;
  #correct = null;
  #missed = []; // the amendments that the answer under way may not have
  #isNodeOld = false;
  widened = ""; // the search for other forms of the words, if the results are its

  constructor(app, changed) {
    this.#app = app;
    this.#changed = changed;
  }

  // Filters alone give nothing to rank by.
  get canRank() {
    return !this.#isNodeOld && (!this.#text.trim() || hasWords(this.#text));
  }

  get usedOrder() {
    return this.order === "relevance" && !this.canRank ? "newest" : this.order;
  }

  get isRanked() {
    return this.usedOrder === "relevance";
  }

  // What was found stays until there is an answer, so that the list does not flicker.
  ask(text) {
    clearTimeout(this.#timer);
    this.#turn += 1;
    [this.#text, this.#work, this.#correct, this.#isNodeOld] = [text, null, null, false];
    Object.assign(this, { busy: text.trim() !== "", next: null, problem: "", isRefused: false, widened: "" });
    if (this.busy) this.#timer = setTimeout(() => this.finish(), PAUSE_MS);
    else Object.assign(this, { people: [], results: [] });
  }

  // Skips the pause. Resolves when the answer is there.
  finish() {
    if (this.busy) this.#work ??= this.#load(this.#findPeople());
    return this.#work;
  }

  more() {
    if (this.busy || this.next === null) return null;
    this.busy = true;
    return (this.#work = this.#load(this.people, { before: this.next }));
  }

  // Asks again for as many results as there are. They stay until the answer is there.
  refresh() {
    clearTimeout(this.#timer);
    this.#turn += 1;
    this.busy = true;
    return (this.#work = this.#load(this.#findPeople(), { count: this.results.length }));
  }

  // The typed text without its typos, if a word was not found and there is a suggestion.
  corrected(text) {
    return this.#correct?.(text);
  }

  drop(isGone) {
    this.amend((result) => (isGone(result) ? null : result));
  }

  // `change` returns a result as it is now, or null if it is gone.
  amend(change) {
    if (this.busy) this.#missed.push(change);
    const amended = this.results.map(change);
    if (amended.every((result, n) => result === this.results[n])) return;
    this.results = amended.filter((result) => result !== null);
    this.#changed();
  }

  async #load(asked, { before = null, count = 0 } = {}) {
    const turn = this.#turn;
    [this.#correct, this.#missed] = [null, []];
    const page = this.#widening(before, count);
    const failed = (problem) =>
      ({ results: count ? this.results : [], next: this.next, problem: errorText(problem), isRefused: problem.code === "invalid_search" });
    const [people, { results, next, problem = "", isRefused = false, widened = this.widened }] = await Promise.all([asked, page.catch(failed)]);
    if (turn !== this.#turn) return;
    const current = this.#missed.reduce((rows, change) => rows.map(change).filter((row) => row !== null), results);
    Object.assign(this, { people, results: extended(before ? this.results : [], current), next, problem, isRefused, widened, busy: false });
    for (const { RoomName } of results) this.#app.store.changed("shown", RoomName);
    this.#changed();
    const mayHaveTypo = (this.results.length || !next) && allLackOneWord(this.results) && /(^|[\s*])[\p{L}\p{M}]{4,}([\s*]|$)/u.test(this.#text);
    // What was found stays true if no suggestion can be had.
    if (mayHaveTypo && !problem) this.#suggest().catch(() => {});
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
    const { results } = await this.#pages(this.#text, null, PAGE, { match: "fuzzy", order: this.isRanked ? "relevance" : "newest" });
    if (!results.length) return;
    const { corrector } = await import("../text/suggestion.js");
    if (turn !== this.#turn) return;
    this.#correct = corrector(results.slice(0, PAGE), (word) => allLack(this.results, word));
    this.#changed();
  }

  // One page, and further ones until there are `count` results.
  async #pages(text, before, count, options = {}) {
    const turn = this.#turn;
    const query = asQuery(text).split(" ").map((term) => (term === HERE ? `in:${this.#app.store.room}` : term)).join(" ");
    const found = { results: [], next: before };
    do {
      const { results, next } = await this.#page(query, found.next, options);
      Object.assign(found, { results: extended(found.results, results), next });
    } while (found.next && found.results.length < count && turn === this.#turn);
    return found;
  }

  async #page(query, cursor, { match = "similar", order = this.usedOrder }) {
    const [{ chat }, turn] = [this.#app, this.#turn];
    const options = { limit: PAGE, ...(order !== "newest" && { order }), [CURSORS[order]]: cursor };
    const list = query === SAVED ? chat.saved(options) : query === MENTIONS && chat.mentions(options);
    try {
      return await (list || chat.search(query, { ...options, match, notes: true }));
    } catch (problem) {
      // Nodes of 0.6.0 cannot rank, and the page may turn to one during an upgrade.
      if (order !== "relevance" || problem.code !== "invalid_query" || cursor || turn !== this.#turn) throw problem;
      this.#isNodeOld = true;
      return this.#page(query, null, { match });
    }
  }

  async #findPeople() {
    const { store, chat } = this.#app;
    if (!this.findsPeople || !store.mayDirect || this.#text.includes(":")) return [];
    const found = await findPeople(chat, cleanName(this.#text).replace(/^@/, ""), PEOPLE_MAX).catch(() => []);
    return found.map(({ User }) => User).filter((name) => name !== store.name);
  }
}
