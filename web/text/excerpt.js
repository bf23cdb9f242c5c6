// A message in one line, for quotes and questions.

import { plainText } from "./markdown.js";

// At most `length` characters and an ellipsis. A message without text is told by its files.
export function excerpt({ Message, Files = [] }, length) {
  const text = plainText(Message).trim() || Files.map(({ Name }) => Name).join(", ");
  const characters = [...text.replace(/\s+/g, " ")];
  return characters.slice(0, length).join("") + (characters.length > length ? "…" : "");
}
