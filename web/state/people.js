// The team's people, and the names under which the page shows them. Does not know the network or the document.
//
// There is one directory for the page, so any template can ask it. The store's topic "people" tells of each change.
// A `memo` that shows a name lists `people.revision` among its inputs. Guests have an empty directory, and see `User`.

import { RIGHT_TO_LEFT } from "../text/direction.js";
import { keysOf, rank } from "../text/finding.js";
import { t } from "../text/i18n.js";
import { byName, initials, lookalikeKey } from "../text/names.js";

/** @typedef {import("../protocol.js").Profile} Person */
/** @typedef {{ User: string, ID?: number, Hook?: object, Guest?: boolean, NoAccount?: boolean, Bot?: boolean, ByAssistant?: boolean }} Signed A message, perhaps an unsent one. */
/** @typedef {{ person: Person, keys: string[], initials: string, hue: number }} Row */

const HUES = 12;
const HUE_STEP = 5; // shares no divisor with HUES, and leads to a clearly different colour
const LIKE_LATIN = /[\p{sc=Cyrillic}\p{sc=Greek}\p{sc=Armenian}\p{sc=Cherokee}\p{sc=Lisu}\p{sc=Coptic}]/u;

const folded = (/** @type {string} */ text) =>
  lookalikeKey(text).normalize("NFKD").replace(/[\u0300-\u036f]/g, "").toLowerCase();
const letters = (/** @type {string} */ key) => key.replace(/[^\p{L}\p{N}]/gu, "");
const nameOf = (/** @type {Person} */ { DisplayName, User }) => DisplayName || User;
const looksOf = (/** @type {Person | undefined} */ person) =>
  person && JSON.stringify([person.ID, nameOf(person), person.Ambiguous, person.Disabled, person.Status, person.Role]);

/** @param {string} name */
export function hueOf(name) {
  let sum = 0;
  for (const character of name) sum = (sum * 31 + (character.codePointAt(0) ?? 0)) % 9973;
  return sum % HUES;
}

export class People {
  revision = 0; // rises when something changes that messages or the sidebar show
  renames = 0; // rises when a known account gets another name
  /** @type {Map<string, Row>} By `User`. */
  #rows = new Map();
  /** @type {Row[] | null} In order of the shown names. */
  #sorted = null;
  /** @type {Set<string>} The letters of all display names. */
  #displayed = new Set();
  /** @type {Set<string>} The letters of the names under which hooks have posted. */
  #programs = new Set();

  get size() {
    return this.#rows.size;
  }

  get names() {
    return [...this.#rows.keys()];
  }

  get hasAdmin() {
    return [...this.#rows.values()].some(({ person }) => person.Role === "admin");
  }

  get hasBots() {
    return [...this.#rows.values()].some(({ person }) => person.Bot);
  }

  /** @param {string} user */
  get(user) {
    return this.#rows.get(user)?.person;
  }

  /** A guest, a hook and an earlier holder of the name have no account. @param {Signed} message */
  authorOf({ User, ID = Infinity, Hook, Guest, NoAccount }) {
    const person = Hook || Guest || NoAccount ? undefined : this.get(User);
    return person && person.ID < ID ? person : undefined;
  }

  /** The name, and the `@User` that must stand beside it, if any. @param {string} user */
  parts(user) {
    const row = this.#rows.get(user);
    if (!row) return { name: user, note: "" };
    const { Ambiguous, DisplayName } = row.person;
    const isLikeProgram = DisplayName && this.#programs.has(letters(folded(DisplayName)));
    return { name: nameOf(row.person), note: Ambiguous || isLikeProgram ? `@${user}` : "" };
  }

  /** Like `parts`, for a message's author. Hooks and guests have tags of their own. @param {Signed} message */
  authorParts(message) {
    const { User, Hook, Guest, NoAccount } = message;
    if (this.authorOf(message)) return this.parts(User);
    const mayMislead = !Hook && !Guest && this.#displayed.size > 0;
    const isAlike = mayMislead && (this.#displayed.has(letters(folded(User))) || LIKE_LATIN.test(User));
    const misleads = isAlike || (NoAccount && this.#rows.has(User));
    // Translators: after an author's name
    return { name: User, note: misleads ? t("no account") : "" };
  }

  /** People with the same initials get different hues, as far as there are hues. @param {string} user */
  face(user) {
    return this.#rows.get(user) ?? { initials: initials(user), hue: hueOf(user) };
  }

  /**
   * The people who have the text in their display name or `User`, the best first. Case and accents do not matter.
   * @param {string} text
   * @param {{ limit?: number, disabled?: boolean, titles?: boolean }} [options] Also leavers; also by their titles.
   */
  find(text, { limit = Infinity, disabled = false, titles = false } = {}) {
    const parts = keysOf(text.replace(/^@/, ""));
    this.#sorted ??= [...this.#rows.values()].sort((a, b) => byName(nameOf(a.person), nameOf(b.person)));
    const byTitle = (/** @type {Person} */ { Title }) =>
      (titles && Title && rank(keysOf(Title), parts) < Infinity ? 4 : Infinity);
    return this.#sorted
      .filter(({ person }) => disabled || !person.Disabled)
      .map(({ person, keys }) => ({ person, rank: parts[0] ? Math.min(rank(keys, parts), byTitle(person)) : 0 }))
      .filter((found) => found.rank < Infinity)
      .sort((a, b) => a.rank - b.rank)
      .slice(0, limit)
      .map(({ person }) => person);
  }

  /** How well any name of `user` fits the text: see `rank` in text/finding.js. @param {string} user @param {string} text */
  rank(user, text) {
    return rank(this.#rows.get(user)?.keys ?? keysOf(user), keysOf(text));
  }

  /** @param {Person[]} everybody */
  replace(everybody) {
    const kept = new Set(everybody.map(({ User }) => User));
    this.update(everybody, [...this.#rows.keys()].filter((user) => !kept.has(user)));
    if (!everybody.length) this.#programs.clear();
  }

  /** @param {Person[]} changed @param {string[]} removed */
  update(changed, removed = []) {
    let looksOther = removed.length > 0;
    const leaving = new Set(removed.map((user) => this.get(user)?.ID));
    if (changed.some(({ ID }) => leaving.has(ID))) this.renames += 1;
    for (const user of removed) this.#rows.delete(user);
    for (const person of changed) {
      const row = this.#rows.get(person.User);
      if (row && looksOf(row.person) === looksOf(person)) {
        row.person = person;
        continue;
      }
      const keys = [nameOf(person), person.User].flatMap(keysOf);
      this.#rows.set(person.User, { person, keys, initials: initials(nameOf(person)), hue: 0 });
      looksOther = true;
    }
    if (looksOther) this.#index();
  }

  /** A hook has posted under this name. Returns whether that changes somebody's shown name. @param {string} name */
  noteProgram(name) {
    const key = letters(folded(name));
    const matters = !this.#programs.has(key) && this.#displayed.has(key);
    this.#programs.add(key);
    if (matters) this.revision += 1;
    return matters;
  }

  // The older account keeps its hue.
  #index() {
    const rows = [...this.#rows.values()].sort((a, b) => a.person.ID - b.person.ID);
    /** @type {Map<string, Set<number>>} */
    const taken = new Map();
    for (const row of rows) {
      const hues = taken.get(row.initials) ?? new Set();
      if (hues.size === HUES) hues.clear();
      row.hue = hueOf(row.person.User);
      while (hues.has(row.hue)) row.hue = (row.hue + HUE_STEP) % HUES;
      taken.set(row.initials, hues.add(row.hue));
    }
    this.#displayed = new Set(rows.filter(({ person }) => person.DisplayName).map(({ person }) => letters(folded(nameOf(person)))));
    this.#sorted = null;
    this.revision += 1;
  }
}

export const people = new People();

// The isolate keeps a right-to-left name from swapping places with its note.
const joined = (/** @type {{ name: string, note: string }} */ { name, note }) =>
  note ? `${RIGHT_TO_LEFT.test(name) ? `\u2068${name}\u2069` : name} (${note})` : name;

/** "Ben Okafor", or "Ben Okafor (@ben)" if that could be somebody else. @param {string} user */
export const shownName = (user) => joined(people.parts(user));

/** Like `shownName`, for an author. A hook or a guest never gets a person's name. @param {Signed} message */
export const authorName = (message) => joined(people.authorParts(message));
