// Compares names of rooms and users. Keyboards and copied texts spell one name in several ways, and nodes store each
// spelling as it came.

import { locale } from "./i18n.js";

export const NAME_MAX_BYTES = 255;

// Characters that are invisible or change the direction of text. No name may contain them.
const UNSEEN = new RegExp(
  "[\u00ad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180e\u200b\u200e\u200f" +
    "\u202a-\u202e\u2060-\u206f\u3164\ufeff\uffa0\ufff9-\ufffb]",
  "g",
);

// Typed text as a name: composed, with single spaces and no invisible characters.
export const cleanName = (text) => text.replace(UNSEEN, "").normalize().replace(/\s+/g, " ").trim();

// The name with ASCII quotes and hyphens, as nodes compare account names. Letters keep their case.
export const asciiPunctuated = (text) =>
  cleanName(text)
    .replace(/[‘’‛′`´ʹʻʼˈ՚׳ꞌ＇]/g, "'")
    .replace(/[“”„‟″״＂]/g, '"')
    .replace(/[‐‑‒–—―−˗⁃﹘﹣－]/g, "-")
    .replace(/\p{Default_Ignorable_Code_Point}/gu, "");

// A key that is equal for names that look alike or differ only in case.
export function lookalikeKey(name) {
  // Lists are long, and most names are plain.
  if (/^[!-_a-~]*$/.test(name)) return name.toLowerCase();
  return asciiPunctuated(name).toUpperCase().toLowerCase().normalize();
}

// The one of `names` that `text` refers to: an exact match, else the first that looks alike, else undefined.
export function resolveName(names, text) {
  const name = cleanName(text);
  const look = lookalikeKey(text);
  const alike = [...names].filter((each) => lookalikeKey(each) === look);
  const exact = [text, name].find((each) => alike.includes(each)) ?? alike.find((each) => cleanName(each) === name);
  return exact ?? alike.find((each) => asciiPunctuated(each) === asciiPunctuated(name)) ?? alike[0];
}

// The order of every list of names. Nodes sort by code points, which puts "Tom" before "carla".
export const byName = new Intl.Collator(locale, { numeric: true, sensitivity: "base" }).compare;
export const byUser = (a, b) => byName(a.User, b.User);
export const sortedNames = (names) => [...names].sort(byName);

const segmenter = Intl.Segmenter && new Intl.Segmenter();
const characters = (text) =>
  segmenter && /[^ -~]/.test(text) ? Array.from(segmenter.segment(text), ({ segment }) => segment) : [...text];

// "Ben Okafor" and "ben.okafor" give "BO", "carla" gives "CA". A name without letters gives its first character.
export function initials(name) {
  const words = (name.replace(/['’]/g, "").match(/[\p{L}\p{N}][\p{L}\p{N}\p{M}]*/gu) ?? []).map(characters);
  if (!words.length) return characters(name.trim())[0] ?? "?";
  const letters = words.length > 1 ? [words[0][0], words.at(-1)[0]] : words[0].slice(0, 2);
  return letters.map((letter) => characters(letter.toUpperCase())[0]).join("");
}
