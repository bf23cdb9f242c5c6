// Finds "#room" in a text. A name may have spaces and punctuation between its words.

import { roomCalled } from "./room-addresses.js";

const LETTERS = String.raw`[\p{L}\p{M}\p{N}_]`;
const WORD = `${LETTERS}+(?:[.-]+${LETTERS}+)*`;
const WORDS_MAX = 8;
const NAME = `${WORD}(?:[ &+',:]{1,3}${WORD}){0,${WORDS_MAX - 1}}`;
const WHOLE = new RegExp(`^${NAME}$`, "u");
const TAG = new RegExp(`(?<!${LETTERS}|[/&#])#(${NAME})`, "gu");
const WORDS = new RegExp(WORD, "gu");
const TAGS_MAX = 100; // in one text

const taggedNames = new WeakMap(); // message → names

export const isTaggable = (name) => WHOLE.test(name);

// Each "#", with the names that it may begin, the longest first.
const tags = (text) =>
  (text.includes("#") ? [...text.matchAll(TAG)].slice(0, TAGS_MAX) : []).map(({ 1: rest, index }) => ({
    at: index,
    names: [...rest.matchAll(WORDS)].map((word) => rest.slice(0, word.index + word[0].length)).reverse(),
  }));

// [{ at, name }] for the longest names or titles that `rooms` have.
export const roomTags = (text, rooms) =>
  tags(text).map(({ at, names }) => ({ at, name: names.find((name) => roomCalled(rooms, name)) })).filter(({ name }) => name);

// Changes when a room that the message names comes or goes. Cheap enough for every row of every frame.
export function linkCount(message, rooms) {
  if (!taggedNames.has(message)) taggedNames.set(message, tags(message.Message).flatMap(({ names }) => names));
  return taggedNames.get(message).filter((name) => roomCalled(rooms, name)).length;
}
