// Puts other people's text, such as a name, into Markdown. The server's chat/conversation/escaping.py has the same rules
// and gives the reasons: change both.

const BREAKS = /[\s\p{Cc}\u202a-\u202e\u2066-\u2069]+/gu;
const MARK = /[*~]|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])/gu;
const OTHER_MARKUP = /[\\`|@]|\]\(|:\/\/|www\.|(?<![\p{L}\p{N}])#|(?<![A-Za-z\d:]):[a-z\d_+'\P{ASCII}-]+(?::|$)|^(?:>|[-+•] |\d+[.)] |---)/u;

/** @param {string} text */
const oneLine = (text) => text.replace(BREAKS, " ").trim();

/** One line as inline code, between backticks that it does not contain. @param {string} code */
export function codeSpan(code) {
  const taken = new Set(code.match(/`+/g));
  let ticks = "`";
  while (taken.has(ticks)) ticks += "`";
  return [ticks, code, ticks].join(taken.size ? " " : "");
}

/** @param {string} line */
const asCode = (line) => codeSpan(line.replace(/\](?=\(<?https?:\/\/)/g, "] ").replace(/(`{7})`/g, "$1 ` "));

/** Markdown that shows `text` on one line, without a link, a mention, an emoji or a style. @param {string} text */
export function asText(text) {
  const line = oneLine(text);
  return line.match(MARK) || OTHER_MARKUP.test(line) ? asCode(line) : line;
}

/** `@name`. It is code, and so mentions nobody, if the name has markup that no backslash escapes. @param {string} name */
export function asMention(name) {
  const line = oneLine(name);
  const rest = /^[\w.+-]*[A-Za-z\d]@[\w.-]+$/.test(line) ? "" : line.replace(MARK, "!").replaceAll("|", "!"); // one line makes no table
  return OTHER_MARKUP.test(rest) || /[:.%][*~_]/.test(line) ? asCode(`@${line}`) : `@${line.replace(MARK, "\\$&")}`;
}
