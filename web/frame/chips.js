// The people and rooms of a search: finds an unfinished `from:` or `in:` in the text, and the chips that it may become.
// Does not know the document.

import { people, shownName } from "../state/people.js";
import { t, tc } from "../text/i18n.js";
import { lookalikeKey } from "../text/names.js";
import { roomCalled } from "../text/room-addresses.js";
import { isUnused, matchRank, titleOf } from "./rooms.js";

/** @typedef {{ operator: string, name: string, label: string }} Chip `operator` is as in a query, such as "-from". */
/** @typedef {import("../state/store.js").Store} Store */

const OFFERED_MAX = 6;
const NAME_WORDS_MAX = 4;
const OPERATOR = /"[^"]*"?|(?<!\S)(-?(?:from|in|mentions))[:：] *[@#~]?(?:"([^"]*)"?|([^\s"]*))/gi;
const WORD = / +[^\s":]+(?!\S)/y;
const SUBSEQUENCE = 4; // see `matchRank`

/** @param {Chip} chip */
export const termOf = ({ operator, name }) => `${operator}:${/\s/.test(name) || name === "me" ? `"${name === "me" ? "@" : ""}${name}"` : name}`;

/** @param {Chip} chip */
export const chipText = ({ operator, label }) => ({
  from: tc("search filter", "from {name}", { name: label }),
  "-from": tc("search filter", "not from {name}", { name: label }),
  in: tc("search filter", "in {room}", { room: label }),
  "-in": tc("search filter", "not in {room}", { room: label }),
  mentions: tc("search filter", "mentions {name}", { name: label }),
  "-mentions": tc("search filter", "does not mention {name}", { name: label }),
})[operator] ?? `${operator} ${label}`;

/** @param {Store} store @param {string} text @returns {{ name: string, label: string, isExact: boolean }[]} */
function roomsLike(store, text) {
  const [wanted, called] = [lookalikeKey(text), roomCalled(store.rooms, text)];
  return [...store.rooms]
    .filter(([name, room]) => !isUnused(name, room))
    .map(([name, { direct }]) => {
      const names = direct && name !== text ? [titleOf(store, name)] : [titleOf(store, name), name];
      return { name, direct, rank: name === called ? -1 : Math.min(...names.map((each) => matchRank(each, wanted))) };
    })
    .filter(({ rank }) => rank < SUBSEQUENCE)
    .sort((a, b) => a.rank - b.rank)
    .slice(0, OFFERED_MAX)
    .map(({ name, direct }) => ({ name, label: (direct ? "" : "#") + titleOf(store, name), isExact: name === called || lookalikeKey(name) === wanted }));
}

/** Those who have left wrote messages too. @param {string} text */
const peopleLike = (text) =>
  people
    .find(text, { limit: OFFERED_MAX, disabled: true })
    .map(({ User }) => ({ name: User, label: shownName(User), isExact: lookalikeKey(User) === lookalikeKey(text) }));

/**
 * The first operator that needs a choice, or null. With each chip comes the text that remains beside it.
 * No chip is offered if nothing has such a name.
 * @param {Store} store
 * @param {string} text
 * @returns {{ typed: string, isRoom: boolean, offers: { chip: Chip, rest: string }[] } | null}
 */
export function unfinishedFilter(store, text) {
  for (const found of text.matchAll(OPERATOR)) {
    const [whole, given, quoted, bare] = found;
    const operator = given?.toLowerCase();
    let [typed, end] = [quoted ?? bare, found.index + whole.length];
    if (!operator || typed === ".") continue;
    const isRoom = operator.endsWith("in");
    const like = (/** @type {string} */ name) => (isRoom ? roomsLike(store, name) : peopleLike(name));
    const isSpaced = /^[^"]*[:：] /.test(whole);
    if (!isRoom && !isSpaced && typed.toLowerCase() === "me" && (end < text.length || operator.endsWith("mentions"))) continue;
    let candidates = like(typed);
    // A name goes on for as long as somebody has it: "from:Mei Lin budget".
    for (let words = 1; quoted === undefined && words < NAME_WORDS_MAX; words++) {
      WORD.lastIndex = end;
      const word = WORD.exec(text)?.[0] ?? "";
      const longer = word ? like(typed + word) : [];
      if (!longer.length) break;
      [typed, end, candidates] = [typed + word, end + word.length, longer];
    }
    if (!isRoom && typed.toLowerCase() === "me" && store.account && !candidates.some(({ name }) => name === store.name)) {
      candidates.unshift({ name: store.name, label: shownName(store.name), isExact: false });
    }
    // The server understands it as it is, and the user has gone on.
    const works = !isSpaced && (quoted !== undefined || !typed.includes(" ")) && candidates.some(({ isExact }) => isExact);
    if (works && end < text.length) continue;
    const rest = text.slice(0, found.index) + text.slice(end).trimStart();
    return { typed, isRoom, offers: candidates.map(({ name, label }) => ({ chip: { operator, name, label }, rest })) };
  }
  return null;
}

/** Why a search for this text has found nothing. @param {Store} store @param {string} text */
export function nothingFound(store, text) {
  // Append a word, or a filter at the end of the text would count as unfinished even if it is valid.
  const { typed, isRoom, offers } = unfinishedFilter(store, `${text} :`) ?? {};
  if (!typed || offers?.length) return t("Nothing found.");
  if (isRoom) return t("Nothing found. No room is called “{name}”.", { name: typed });
  return people.size ? t("Nothing found. Nobody is called “{name}”.", { name: typed }) : t("Nothing found.");
}

/** "rm -rf" asks for all messages with "rm". Returns the search for the command itself, or "". @param {string} text */
export function asCommand(text) {
  const command = /^(?:\S+:\S+ )*([\w./-]+(?: [\w./-]+)? -[A-Za-z\d]{1,4}(?: [^":]*)?)$/.exec(text.trim())?.[1];
  return command ? text.replace(command, () => `"${command}"`) : "";
}
