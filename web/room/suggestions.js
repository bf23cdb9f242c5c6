// What the composer offers for "@", "#" and ":". Does not know the document.

import { people } from "../state/people.js";
import { teamLists } from "../state/team-lists.js";
import { asMention } from "../text/escaping.js";
import { roomRank } from "../text/finding.js";
import { isolated, t, tn } from "../text/i18n.js";
import { parsed } from "../text/markdown.js";
import { GROUPS, markMentions } from "../text/mentions.js";
import { lookalikeKey } from "../text/names.js";
import { presentAddress } from "../text/room-addresses.js";
import { isTaggable } from "../text/room-names.js";
import { allEmoji, findEmoji, toned } from "./emoji.js";
import { isTeamEmoji } from "./team-emoji.js";

const SHOWN_MAX = 8;
const GROUPS_MAX = 3;
// A name may have spaces. An emoji needs two letters or a Chinese character, so that ":D" stays as it is.
const MENTION = /@(?:[^\s@]+(?: [^\s@]+){0,2})?$/u;
const EMOJI = /(?<!\S):(?:(?:\p{Lu}?[\p{Ll}\p{Lo}][\p{Ll}\p{Lo}\p{Lm}\p{M}]|\p{sc=Han})[\p{L}\p{M}\p{N}_-]*|[+-]1):?$/u;
// A room needs a letter, so that "#12" and a heading stay as they are.
const ROOM = /(?<![^\s(])#\p{L}[\p{L}\p{M}\p{N}_.-]*$/u;
const TYPED_MAX = 64;
const EVERYONE = [...GROUPS.keys()].map((User) => ({ User, note: t("Notify everyone in this room") }));
const OPEN_UNDERSCORES = /(?<![\p{L}\p{N}_])_{1,3}$/u;

// Whether an @ after this text would mention somebody. NUL stands for the name, because no message has it.
const mayMention = (before) => markMentions(parsed(`${before.replace(OPEN_UNDERSCORES, "")}@\0`), ["\0"]).includes("\0");

// The unfinished mention, room or emoji at the end of `text`: { start, sign, query }, or null. Code has none.
export function unfinished(text) {
  const end = text.slice(-TYPED_MAX).replaceAll("＠", "@").replaceAll("：", ":");
  const typed = (EMOJI.exec(end) ?? ROOM.exec(end) ?? MENTION.exec(end))?.[0];
  if (!typed || text.match(/`+/g)?.length % 2) return null;
  const start = text.length - typed.length;
  if (typed[0] === "@" && !mayMention(text.slice(0, start))) return null;
  return { start, sign: typed[0], query: typed.slice(1) };
}

// Returns [{ text, name, note }]. The exact name comes first, then names that begin so; else `names` gives the order.
export function suggestPeople(query, names) {
  const typed = lookalikeKey(query);
  const rank = ({ User }) => {
    const key = lookalikeKey(User);
    return 2 * Number(key === typed) + Number(people.rank(User, query) <= 2);
  };
  const byRank = (a, b) => rank(b) - rank(a);
  // Slack's words for @all are offered only to those who are typing them.
  const groups = EVERYONE.filter(({ User }) => User.startsWith(typed) && (GROUPS.get(User) === User || typed.length > 2));
  const teams = [...teamLists.groups].filter(([User]) => lookalikeKey(User).startsWith(typed)).slice(0, GROUPS_MAX);
  groups.unshift(...teams.map(([User, { length }]) => ({ User, note: tn("Group of {count} person", "Group of {count} people", length) })));
  // Who is named like a group cannot be mentioned alone, so only the group's entry, with its note, is offered.
  const others = [...new Set(names)].filter((name) => !GROUPS.has(name.toLowerCase()) && !people.get(name)?.Disabled);
  const fitting = others.filter((name) => people.rank(name, query) < Infinity).map((User) => ({ User }));
  const found = [...fitting.sort(byRank).slice(0, SHOWN_MAX - groups.length), ...groups].sort(byRank);
  return found.map(({ User, note }) => (note ? { text: `@${User}`, name: `@${User}`, note } : personOption(User)));
}

// What is written is always the account's name, so the list shows it beside a display name.
function personOption(user) {
  const { DisplayName, Title } = people.get(user) ?? {};
  if (!DisplayName && !Title && !people.parts(user).note) return { text: asMention(user), name: user, note: undefined };
  const { name, note } = people.parts(user);
  const about = [(DisplayName || note) && isolated(`@${user}`), Title].filter(Boolean);
  return { text: asMention(user), name, user, note: about.join(" · ") };
}

// Returns [{ text, name, sign }] for the rooms that begin so, the shortest first.
export function suggestRooms(query, rooms) {
  const fits = (name, title = "") => roomRank(name, query) <= 1 || roomRank(title, query) <= 2 || roomRank(title, query.replaceAll("-", " ")) <= 2;
  const tagOf = (name) => [presentAddress(rooms, name), name].find(isTaggable);
  return [...rooms]
    .filter(([name, { direct, title, aliases = [] }]) => !direct && [title, ...aliases].some((each) => fits(name, each)) && tagOf(name))
    .sort(([a], [b]) => a.length - b.length)
    .slice(0, SHOWN_MAX)
    .map(([name, { role, title }]) => ({
      text: `#${tagOf(name)}`,
      sign: role ? "lock" : "hash",
      ...(title ? { name: title, note: `#${tagOf(name)}` } : { name }),
    }));
}

// The emoji with exactly this name, as in "thumbs_up:", or null. A name can be written without its spaces.
export function namedEmoji(query) {
  const joined = (name) => name.replace(/[ _:]/g, "");
  const found = query.endsWith(":") && ![query, query.replaceAll("_", "-")].some((each) => isTeamEmoji(`:${each}`)) &&
    allEmoji().find(({ name }) => joined(name).split(",").includes(joined(query)));
  return found ? toned(found.emoji) : null;
}

// Returns [{ text, name, emoji }].
export const suggestEmoji = (query) =>
  findEmoji(query).slice(0, SHOWN_MAX).map(({ emoji, name, label }) => ({ text: toned(emoji), name: label ?? name, emoji: toned(emoji) }));
