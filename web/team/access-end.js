// The end of an external person's access, as a date for use in a sentence.

import { dateText, momentText } from "../ui/element.js";

/** Formats the end of access. An end at midnight is shown as the last day. @param {string} until */
export function accessEndText(until) {
  const end = new Date(until);
  return end.getHours() || end.getMinutes() ? momentText(end) : dateText(new Date(end.getTime() - 1));
}
