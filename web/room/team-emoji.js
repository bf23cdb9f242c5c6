// Draws the team's own emoji. Texts and reactions have only :name:, which stays text once there is no such emoji.

import { teamLists } from "../state/team-lists.js";
import { element } from "../ui/element.js";
import { memo } from "../ui/render.js";

// As the codes of standard emoji: not inside a time or an address.
// It only looks ahead, because runs overlap in a script without spaces: 状態:完了:承知:.
const RUN = /(?<![A-Za-z0-9:])(?=((?::(?![_+-])[a-z0-9_+\x80-\uffff-]{1,60}:)+)(?![A-Za-z0-9]))/g;

/** The server keeps names in this normal form. @param {string} code */
const nameIn = (code) => code.slice(1, -1).normalize("NFKC");

/** @param {string} code Such as ":ship-it:". */
export const isTeamEmoji = (code) => code.startsWith(":") && teamLists.emoji.has(nameIn(code));

/** The codes in a text that are the team's emoji. @param {string} text */
export function teamEmojiIn(text) {
  const runs = teamLists.emoji.size && text.includes(":") ? [...text.matchAll(RUN)] : [];
  let end = 0;
  return runs
    .flatMap((run) => [...run[1].matchAll(/:[^:]+:/g)].map((code) => ({ at: run.index + code.index, text: code[0] })))
    .filter((code) => code.at >= end && isTeamEmoji(code.text) && (end = code.at + code.text.length));
}

/** @param {string} code One for which `isTeamEmoji` holds. */
export function emojiPicture(code) {
  const src = `${teamLists.pictureBase}files/${teamLists.emoji.get(nameIn(code))}/emoji`;
  return element("img", { className: "team-emoji", loading: "lazy", src, alt: code, title: code });
}

/** For a template: a standard emoji, or one of the team's. @param {string} emoji */
export const emojiView = (emoji) => (isTeamEmoji(emoji) ? memo([emoji, teamLists.revision], () => emojiPicture(emoji)) : emoji);

/** As items of the picker. */
export const teamEmojiItems = () => [...teamLists.emoji.keys()].map((name) => ({ emoji: `:${name}:`, name }));
