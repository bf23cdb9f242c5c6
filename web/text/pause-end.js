// Reads how long a pause lasts: "30", "for 2 hours", "until tomorrow at 9".

import { parseReminder } from "./reminder.js";

/** How to turn "for 2 hours" and "until 5" into the phrases of a reminder, by language. @type {Record<string, [RegExp, string][]>} */
const REWORDINGS = {
  ar: [[/^(?:لمدة )?/, "بعد "], [/^حتى /, ""]],
  de: [[/^(?:für )?/i, "in "], [/^bis /i, ""], [/^bis /i, "um "]],
  es: [[/^(?:por |durante )?/i, "en "], [/^hasta /i, ""], [/^hasta /i, "a "]],
  fr: [[/^(?:pendant |pour )?/i, "dans "], [/^jusqu['’]à /i, ""], [/^jusqu['’]/i, ""]],
  ja: [[/(?<=分)間$|$/, "後"], [/まで$/, ""]],
  pt: [[/^(?:por |durante )?/i, "em "], [/^até /i, ""], [/^até /i, "às "]],
  ru: [[/^(?:на )?/i, "через "], [/^до /i, "в "]],
  zh: [[/$/, "后"], [/^直?到/, ""]],
};

/**
 * Returns the end, if there is one. Unless every word was understood, it is only a guess.
 * @param {string} typed @param {Date} now @param {import("./time-grammar.js").TimeGrammar} [grammar]
 */
export function pauseEnd(typed, now, grammar) {
  const [, preposition = "", rest = ""] = /^(?:(for|until|till) )?([^]*)$/i.exec(typed.trim()) ?? [];
  const isUntil = /til/i.test(preposition);
  const texts = /* untranslated */ isUntil ? [rest, `at ${rest}`] : [rest, `in ${rest}`, `in ${rest} minutes`];
  const reworded = REWORDINGS[grammar?.table.locales[0].slice(0, 2) ?? ""]?.map(([words, by]) => typed.trim().replace(words, by)) ?? [];
  const readings = [...texts, ...reworded].map((text) => parseReminder(text, now, grammar));
  const sure = readings.find(({ at, note }) => at && !note);
  return { at: (sure ?? readings[0]).at, isSure: Boolean(sure) };
}
