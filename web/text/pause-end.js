// Reads how long a pause lasts: "30", "for 2 hours", "until tomorrow at 9".

import { parseReminder } from "./reminder.js";

/**
 * Returns the end, if there is one. Unless every word was understood, it is only a guess.
 * @param {string} typed @param {Date} now @param {import("./time-grammar.js").TimeGrammar} [grammar]
 */
export function pauseEnd(typed, now, grammar) {
  const [, preposition = "", rest = ""] = /^(?:(for|until|till) )?([^]*)$/i.exec(typed.trim()) ?? [];
  const isUntil = /til/i.test(preposition);
  const texts = /* untranslated */ isUntil ? [rest, `at ${rest}`] : [rest, `in ${rest}`, `in ${rest} minutes`];
  const readings = texts.map((text) => parseReminder(text, now, grammar));
  const sure = readings.find(({ at, note }) => at && !note);
  return { at: (sure ?? readings[0]).at, isSure: Boolean(sure) };
}
