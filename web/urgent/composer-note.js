// The composer's line about those whom a draft is for: who has paused notifications, and whom an urgent one would not ring.

import { people, shownName } from "../state/people.js";
import { teamLists } from "../state/team-lists.js";
import { listText, sentences, t } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";
import { mentionedIn } from "../writing/before-sending.js";
import { stateTexts } from "./words.js";

/** @typedef {import("../app.js").App["store"]} Store */
/** @typedef {Pick<import("./availability.js").Availabilities, "of">} Known */

const PEOPLE_MAX = 10; // as on the server

/** The people of a direct room, or else those whom the text mentions by name or group. @param {Store} store @param {string} room @param {string} text */
function addressees(store, room, text) {
  const named = store.rooms.get(room)?.direct ?? (text.includes("@") ? mentionedIn(text).flatMap((name) => teamLists.groups.get(name) ?? name) : []);
  return [...new Set(/** @type {string[]} */ (named))].filter((user) => {
    const person = people.get(user);
    return person && !person.Disabled && !person.Bot && user !== store.name;
  });
}

/** What an urgent text lacks that is for nobody. @param {string} text */
function lackIn(text) {
  const isForAll = mentionedIn(text).some((name) => name === "all" || name === "here");
  return sentences(isForAll && t("An urgent message cannot ring everybody."), t("Mention the people or the group that it should ring."));
}

/**
 * Why the server would refuse the draft as an urgent one, if the page can tell. Offline it may lack people or groups.
 * @param {Store} store @param {import("../slot-items.js").ComposerHost} composer @param {string} text
 */
export function composerRefusal(store, { options, destination }, text) {
  const canTell = store.state === "live" && people.get(store.name) && !text.startsWith("/");
  const isForNobody = options.has("urgent") && canTell && !addressees(store, destination().room, text).length;
  return isForNobody ? sentences(t("Not sent."), lackIn(text)) : "";
}

/**
 * Returns what the line says, and whether it offers to make the draft urgent. Null: there is nothing to say.
 * @param {string[]} users @param {Known} known @param {boolean} isUrgent @param {string} text
 * @returns {{ text: string, offers?: boolean, refuses?: boolean } | null}
 */
export function noteFor(users, known, isUrgent, text = "") {
  if (users.length > PEOPLE_MAX) return isUrgent ? { text: t("An urgent message can ring at most {limit} people.", { limit: PEOPLE_MAX }) } : null;
  if (!users.length) return isUrgent ? { text: lackIn(text), refuses: true } : null;
  const all = users.map((User) => ({ User, Paused: known.of(User)?.Paused, State: known.of(User)?.NotRung }));
  const obstacles = (/** @type {typeof all} */ those) => stateTexts(those).map((each) => each.text);
  if (isUrgent) return all.some(({ State }) => State) ? { text: obstacles(all).join(" · ") } : null;
  const paused = all.filter(({ Paused }) => Paused);
  if (!paused.length) return null;
  const names = listText(paused.map(({ User }) => shownName(User)));
  const offers = paused.some(({ State }) => !State);
  return { text: [t("Notifications are paused for {names}", { names }), ...(offers ? [] : obstacles(paused))].join(" · "), offers };
}

/** @param {Store} store @param {Known} known @param {import("../slot-items.js").ComposerHost} composer @param {string} text */
export function composerNote(store, known, { options, destination, focus, prefix }, text) {
  const isWriting = store.account && text.trim() && !text.startsWith("/");
  const note = isWriting ? noteFor(addressees(store, destination().room, text), known, options.has("urgent"), text) : null;
  const makeUrgent = () => {
    options.set("urgent", true);
    focus();
  };
  return html`<div class="urgent-note" id="${prefix}urgent-note" aria-live="polite">${note && html`<p ?data-refuses=${note.refuses}>
    ${icon("bell-off")}<span>${note.text}</span>
    ${note.offers && store.account?.Role !== "external" && html`<button type="button" @click=${makeUrgent}>${t("Send as urgent")}</button>`}
  </p>`}</div>`;
}
