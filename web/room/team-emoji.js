// Draws the team's own emoji. Texts and reactions have only :name:, which stays text once there is no such emoji.

import { teamLists } from "../state/team-lists.js";
import { element } from "../ui/element.js";
import { memo } from "../ui/render.js";

// As the codes of standard emoji: not inside a time or an address.
const RUN = /(?<![A-Za-z0-9:])(?::[a-z0-9][a-z0-9_+-]{0,59}:)+(?![A-Za-z0-9])/g;

/** @param {string} code Such as ":ship-it:". */
export const isTeamEmoji = (code) => code.startsWith(":") && teamLists.emoji.has(code.slice(1, -1));

/** The codes in a text that are the team's emoji. @param {string} text */
export function teamEmojiIn(text) {
  const runs = teamLists.emoji.size && text.includes(":") ? [...text.matchAll(RUN)] : [];
  return runs
    .flatMap((run) => [...run[0].matchAll(/:[^:]+:/g)].map((code) => ({ at: run.index + code.index, text: code[0] })))
    .filter((code) => isTeamEmoji(code.text));
}

/** @param {string} code One for which `isTeamEmoji` holds. */
export function emojiPicture(code) {
  const src = `${teamLists.pictureBase}files/${teamLists.emoji.get(code.slice(1, -1))}/emoji`;
  return element("img", { className: "team-emoji", loading: "lazy", src, alt: code, title: code });
}

/** For a template: a standard emoji, or one of the team's. @param {string} emoji */
export const emojiView = (emoji) => (isTeamEmoji(emoji) ? memo([emoji, teamLists.revision], () => emojiPicture(emoji)) : emoji);

/** As items of the picker. */
export const teamEmojiItems = () => [...teamLists.emoji.keys()].map((name) => ({ emoji: `:${name}:`, name }));
