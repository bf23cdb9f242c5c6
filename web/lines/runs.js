// Puts a room's lines between its messages, and joins those that say much the same. Does not know the document.

/**
 * @typedef {import("../protocol.js").Line} Line
 * @typedef {{ after: number, date: Date, groups: Line[][] }} Run The lines between two messages. A group of several is folded.
 */

const OF_MEMBERS = ["added", "left", "removed", "invited"];
const UNFOLDED_MAX = 2;

/** Whether a line may be folded away: a change of members that needed no administrator's right. @param {Line} line */
const isRoutine = ({ Kind, AsAdmin }) => OF_MEMBERS.includes(Kind) && !AsAdmin;

/** Joins consecutive lines of the same kind by the same person into one. @param {Line[]} lines */
function joined(lines) {
  /** @type {Line[]} */
  const all = [];
  for (const line of lines) {
    const last = all.at(-1);
    if (last?.Users && line.Users && last.Kind === line.Kind && last.By === line.By && last.AsAdmin === line.AsAdmin) {
      const known = last.Users;
      all[all.length - 1] = { ...line, Users: [...known, ...line.Users.filter((user) => !user || !known.includes(user))] };
    } else {
      all.push(line);
    }
  }
  return all;
}

/** @param {Line[]} lines */
function grouped(lines) {
  /** @type {Line[][]} */
  const groups = [];
  for (const line of lines) {
    const last = groups.at(-1);
    if (last && isRoutine(last[0]) && isRoutine(line)) last.push(line);
    else groups.push([line]);
  }
  return groups.flatMap((group) => (group.length > UNFOLDED_MAX ? [group] : group.map((line) => [line])));
}

/**
 * @param {Line[]} lines Oldest first.
 * @param {import("../slot-items.js").DrawnMessages} part
 * @returns {Run[]}
 */
export function runsOf(lines, { messages, hasOlder, hasNewer }) {
  /** @type {Map<number, Line[]>} By how many of the messages stand before them. */
  const places = new Map();
  let at = 0;
  for (const line of lines) {
    while (messages[at]?.ID <= line.ID) at += 1;
    // Skip a line outside the loaded messages, because unloaded ones may belong between them and it.
    if (!(at === 0 && hasOlder) && !(at === messages.length && hasNewer)) places.set(at, [...(places.get(at) ?? []), line]);
  }
  return [...places].map(([count, own]) => {
    const [before, next] = [messages[count - 1], messages[count]];
    // A line stands for moved messages in their place, so its time may be later than that of its neighbours.
    const ms = Math.min(Date.parse(own[own.length - 1].At), next ? Date.parse(next.PostedAt) : Infinity);
    return { after: before?.ID ?? 0, date: new Date(Math.max(ms, before ? Date.parse(before.PostedAt) : 0)), groups: grouped(joined(own)) };
  });
}
