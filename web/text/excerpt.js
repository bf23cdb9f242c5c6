// A message in one line, for quotes and questions.

import { slots } from "../slots.js";
import { balanced, directionOf, RIGHT_TO_LEFT } from "./direction.js";
import { t } from "./i18n.js";
import { plainText } from "./markdown.js";

// The stored texts of polls and calls begin with an English word.
export const translatedStart = (text) =>
  text.replace(/^Poll: (.*)/, (_, question) => t("Poll: {question}", { question })).replace(/(?<=^📞 )Call:/u, () => t("Call:"));

// At most `length` characters and an ellipsis. A message without text is told by its files.
export function excerpt(message, length) {
  const { Message, Poll = null, Call = "", Files = [] } = message;
  const mayReorder = RIGHT_TO_LEFT.test(Message);
  // An invisible first letter gives its direction to <bdi>, to a placeholder and to a notification.
  const mark = mayReorder ? (directionOf(Message) === "rtl" ? "\u200f" : "\u200e") : "";
  const text = slots.messageTexts.first(message) || plainText(Poll || Call ? translatedStart(Message) : Message, (code) => (mayReorder ? `\u2066${balanced(code)}\u2069` : code)).trim() || Files.map(({ Name }) => Name).join(", ");
  const characters = [...text.replace(/\s+/g, " ")];
  return mark + balanced(characters.slice(0, length).join("")) + (characters.length > length ? "…" : "");
}
