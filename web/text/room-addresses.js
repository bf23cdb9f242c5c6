// Finds a room by its name, or by a present or former title. Does not know the document.

/** @typedef {Map<string, { title?: string, aliases?: string[] }>} Rooms */

/** @type {WeakMap<object, Map<string, string>>} For a list of rooms, the room that last had each address. */
const holders = new WeakMap();

/** The form in which titles are compared. The server's twin is `address` in chat/rooms/aliases.py. @param {string} title */
const addressOf = (title) => spelled(title.normalize("NFKC").toUpperCase().toLowerCase());

/** @param {string} title */
const spelled = (title) => title.replace(/[ /-]+/g, "-").replace(/^[#-]+|-$/g, "");

/** @param {Rooms} rooms @param {string} name @param {string[]} aliases The titles that lead to this listed room. */
export function setAliases(rooms, name, aliases) {
  if (!holders.has(rooms)) holders.set(rooms, new Map());
  for (const title of aliases) holders.get(rooms)?.set(addressOf(title), name);
  Object.assign(rooms.get(name) ?? {}, { aliases });
}

/**
 * The name of the room that the text names, if there is one. As on the server, an exact name comes first.
 * @param {Rooms} rooms @param {string} text
 */
export function roomCalled(rooms, text) {
  const wanted = holders.get(rooms)?.size ? addressOf(text) : "";
  const name = holders.get(rooms)?.get(wanted) ?? "";
  // A room without `aliases` was never listed: the tab has only assumed it, perhaps from a link with this title.
  if (name && !rooms.get(text)?.aliases && rooms.get(name)?.aliases?.some((title) => addressOf(title) === wanted)) return name;
  return rooms.has(text) ? text : undefined;
}

/** The room's present title as one word, such as "Sales-EMEA", if that leads to it. Else its name. @param {Rooms} rooms @param {string} name */
export function presentAddress(rooms, name) {
  const address = spelled(rooms.get(name)?.title ?? "");
  return address && addressOf(address) !== addressOf(name) && roomCalled(rooms, address) === name ? address : name;
}

/** @param {Rooms} rooms @param {string} name */
export function formerTitles(rooms, name) {
  const { title = "", aliases = [] } = rooms.get(name) ?? {};
  return aliases.filter((each) => addressOf(each) !== addressOf(title));
}
