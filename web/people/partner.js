// What the header of a direct room says of the other person: their status, and the time where they are.

import { localTime, statusEmoji, statusEnd } from "../text/profile.js";
import { html } from "../ui/render.js";
import { showSameTime } from "./zone-offer.js";

/** @param {import("../state/people.js").Person | undefined} person */
export function partnerView(person) {
  if (!person || person.Disabled) return null;
  const { Status = "", TimeZone } = person;
  const time = localTime(TimeZone);
  const isSameTime = showSameTime(TimeZone);
  // The emoji stands beside the name.
  const facts = [Status.slice(statusEmoji(Status).length).trim(), statusEnd(person), !isSameTime && time].filter(Boolean);
  return facts.length > 0 && html`<span id="topic" title=${facts.join(" · ")}>
    ${facts.map((fact, n) => html`${n > 0 && " · "}<bdi>${fact}</bdi>`)}</span>`;
}
