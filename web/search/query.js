// What the search page looks for: the typed text, the chosen filters and the order. Does not know the document.

import { chipText, termOf } from "../frame/chips.js";
import { roomOf, titleOf } from "../frame/rooms.js";
import { HERE, MENTIONS } from "../state/finder.js";
import { shownName } from "../state/people.js";
import { IN_TAB } from "../state/storage.js";
import { t, tc } from "../text/i18n.js";

/** @typedef {{ term: string, label: string, name?: string }} Filter `term` is as the server reads it, such as "from:zoe". Menus show `name`. */
/** @typedef {{ text: string, filters: Filter[], order: string }} Query */
/** @typedef {import("../state/store.js").Store} Store */

/** @type {Query} */
export const EMPTY = { text: "", filters: [], order: "relevance" };
/** @type {Filter[][]} The filters that need no name or date, in the groups of their menu. */
export const KINDS = [
  [
    { term: MENTIONS, label: t("Mentions me") },
    { term: "has:file", label: t("Files") },
    { term: "has:link", label: t("Links") },
    { term: "has:replies", label: tc("search filter", "With replies") },
    { term: "is:pinned", label: t("Pinned messages") },
  ],
  [
    { term: "is:open", label: tc("search filter", "Open tasks") },
    { term: "is:done", label: tc("search filter", "Done tasks") },
    { term: "assignee:me", label: tc("search filter", "Assigned to me") },
  ],
];
/** @type {Filter[]} */
export const REACTIONS = Object.entries({ "+1": "👍", white_check_mark: "✅", eyes: "👀" }).map(([code, emoji]) =>
  ({ term: `has::${code}:`, label: tc("search filter", "with the reaction {emoji}", { emoji }), name: emoji }));
/** @type {[string, number][]} */
const DAYS = [[t("Today"), 1], [t("Last 7 days"), 7], [t("Last 30 days"), 30], [t("Last 365 days"), 365]];
const KEY = `${IN_TAB}search`;

/** @param {import("../frame/chips.js").Chip} chip @returns {Filter} */
export const chipFilter = (chip) => ({ term: termOf(chip), label: chipText(chip), name: chip.label });

/** @param {string} name */
export const personFilter = (name) => chipFilter({ operator: "from", name, label: shownName(name) });

/** @param {Store} store @param {string} name */
export const roomFilter = (store, name) =>
  chipFilter({ operator: "in", name, label: (roomOf(store, name).direct ? "" : "#") + titleOf(store, name) });

/** Returns a filter for each of the offered periods, which end today. `after:` excludes its day. */
export const dateFilters = (now = new Date()) => DAYS.map(([label, days]) => {
  const day = new Date(Date.UTC(now.getFullYear(), now.getMonth(), now.getDate() - days));
  return { term: `after:${day.toISOString().slice(0, 10)}`, label };
});

/** Returns the query as the server reads it. The text comes last, because its last word may be unfinished. @param {Query} query */
export const textOf = ({ text, filters }) => [...filters.map(({ term }) => term), text].join(" ");

/** Returns the filters with this one added or taken out. A period replaces another. @param {Filter[]} filters @param {Filter} filter */
export function toggled(filters, filter) {
  const others = filters.filter(({ term }) => term !== filter.term);
  if (others.length < filters.length) return others;
  return [...others.filter(({ term }) => !(term.startsWith("after:") && filter.term.startsWith("after:"))), filter];
}

/**
 * Returns the filters that the text's last word begins, such as "is:p", each with the text that remains beside it.
 * @param {string} text @param {Filter[]} filters
 */
export function completions(text, filters) {
  const [, rest, begun] = /^((?:[^"]*"[^"]*")*(?:[^"]*\s)?)((?:has|is|assignee):\S*)$/i.exec(text) ?? [];
  const fitting = begun ? filters.filter(({ term }) => term.startsWith(begun.toLowerCase())) : [];
  return fitting.map((filter) => ({ filter, rest }));
}

/** Turns what the quick switcher's buttons wrote into its text into filters. @param {Store} store @param {import("../slot-items.js").Search} search */
export function fromSwitcher(store, { text, chips }) {
  const here = roomFilter(store, store.room);
  const known = new Map([...KINDS.flat(), ...REACTIONS, here].map((filter) => [filter.term, filter])).set(HERE, here);
  if (store.account) known.set("from:me", personFilter(store.name));
  const filters = chips.map(chipFilter);
  const rest = text.replace(/((?:"[^"]*"?|[^\s"])+)\s*/g, (whole, term) => {
    const filter = known.get(term);
    if (filter) filters.push(filter);
    return filter ? "" : whole;
  });
  return { ...EMPTY, text: rest, filters };
}

/** Keeps the query for a reload of this tab. In the address, it would outlast a logout. @param {Store} store @param {Query} query */
export function keep({ account }, query) {
  try {
    sessionStorage.setItem(KEY, JSON.stringify({ [account?.ID ?? 0]: query }));
  } catch {
    // Without storage, a reload begins with an empty search.
  }
}

/** Returns the query that this user has kept. @param {Store} store @returns {Query | undefined} */
export function kept({ account }) {
  try {
    return JSON.parse(sessionStorage.getItem(KEY) ?? "{}")[account?.ID ?? 0];
  } catch {
    return undefined;
  }
}
