// Finds "#room" in a text. A name with spaces or punctuation cannot be written so.

const LETTERS = String.raw`[\p{L}\p{M}\p{N}_]`;
const NAME = `${LETTERS}+(?:[.-]+${LETTERS}+)*`;
const WHOLE = new RegExp(`^${NAME}$`, "u");
const TAG = new RegExp(`(?<!${LETTERS}|[/&#])#(${NAME})`, "gu");
const TAGS_MAX = 100; // in one text

const taggedNames = new WeakMap(); // message → names

export const isTaggable = (name) => WHOLE.test(name);

const tags = (text) => (text.includes("#") ? [...text.matchAll(TAG)].slice(0, TAGS_MAX) : []);

// The matches whose name, in group 1, is in `rooms`.
export const roomTags = (text, rooms) => tags(text).filter(([, name]) => rooms.has(name));

// Changes when a room that the message names comes or goes. Cheap enough for every row of every frame.
export function linkCount(message, rooms) {
  if (!taggedNames.has(message)) taggedNames.set(message, tags(message.Message).map(([, name]) => name));
  return taggedNames.get(message).filter((name) => rooms.has(name)).length;
}
