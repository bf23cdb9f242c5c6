// A person's card: picture, names, title, local time and status, and what one can do with them.
// Like a menu, it is a modal dialog beside what opened it, or a bottom sheet on phones.

import { presenceAvatar } from "../frame/parts.js";
import { partnerOf, roomOf } from "../frame/rooms.js";
import { slots } from "../slots.js";
import { people } from "../state/people.js";
import { t, tc } from "../text/i18n.js";
import { localTime, statusEnd } from "../text/profile.js";
import { authorAvatar } from "../ui/avatar.js";
import { botTag } from "../ui/bot-tag.js";
import { element } from "../ui/element.js";
import { externalTag } from "../ui/external.js";
import { place } from "../ui/menu.js";
import { html, render } from "../ui/render.js";

const CLOCK_MS = 10_000;

/** @typedef {import("../state/people.js").Signed} Signed */
/** @typedef {import("../app.js").App} App */

/** @param {(string | false | undefined)[]} parts */
const line = (parts) => parts.filter(Boolean).map((part, n) => html`${n > 0 && " · "}<bdi>${part}</bdi>`);

/** @param {App["store"]} store @param {Signed} author */
function factsView(store, author) {
  const { User, Hook, Guest } = author;
  const person = people.authorOf(author);
  if (!person) {
    const kind = Hook ? t("A program that posts through a webhook") : Guest && t("A guest: anyone can choose this name");
    return html`${authorAvatar(author)}<div>
      <h2><bdi>${User}</bdi></h2>
      <p class="soft">${kind || (people.size > 0 && t("The author has no current account"))}</p>
    </div>`;
  }
  const presence = person.Disabled ? t("Deactivated") : store.online.has(User) && t("Online");
  return html`${presenceAvatar(store, User)}<div>
    <h2><bdi>${person.DisplayName || User}</bdi> ${botTag(author)}${externalTag(person)}</h2>
    <p>${line([`@${User}`, person.Title])}</p>
    <p class="soft">
      ${line([presence, person.Role === "admin" && t("Administrator"), !person.Disabled && localTime(person.TimeZone)])}
    </p>
  </div>`;
}

/**
 * @param {App} app
 * @param {Signed} author
 * @param {(() => void) | null} mention
 * @returns {[string, (() => void) | null | false][]} Labels, and what to run if it is on offer.
 */
function offers({ store, openDirect, showSwitcher, editProfile }, author, mention) {
  const { User, Hook, Guest } = author;
  const person = people.authorOf(author);
  const isGone = Boolean(person?.Disabled) || (people.size > 0 && !person);
  const isMe = Boolean(person) && User === store.name;
  const isHere = store.shown === "room" && partnerOf(store, roomOf(store, store.room)) === User;
  const mayMessage = store.mayDirect && !Hook && !Guest && !isGone && User !== store.name && !isHere;
  return [
    [/* Translators: Opens a direct conversation with this person. */ tc("verb", "Message"), mayMessage && (() => openDirect([User]))],
    [t("Edit profile"), isMe && editProfile],
    [tc("verb", "Mention"), !Hook && !isMe && (Guest || !isGone) && mention],
    [t("Find messages"), () => showSwitcher(`from:${User.includes(" ") ? `"${User}"` : User} `)],
  ];
}

/**
 * @param {App} app
 * @param {HTMLElement} opener
 * @param {Signed} author A message, or just { User }.
 * @param {(() => void) | null} [mention] Writes a mention into a composer.
 * @returns {() => void} Closes the card.
 */
export function showCard(app, opener, author, mention = null) {
  const { store } = app;
  const dialog = /** @type {HTMLDialogElement} */ (element("dialog", { className: "popup person-card" }));
  const lifetime = new AbortController();
  const close = () => {
    dialog.close();
    dialog.remove();
    lifetime.abort();
  };
  const draw = () => {
    const person = people.authorOf(author);
    const button = (/** @type {ReturnType<typeof offers>[0]} */ [label, run], /** @type {number} */ n) => {
      const choose = () => {
        close();
        if (run) run();
      };
      return run && html`<button class=${n < 2 ? "yes" : null} type="button" @click=${choose}>${label}</button>`;
    };
    dialog.setAttribute("aria-label", t("About {user}", { user: person?.DisplayName || author.User }));
    render(html`<div>
      <div class="about">${factsView(store, author)}</div>
      ${person?.Status && !person.Disabled && html`<p class="status" dir="auto">${person.Status} <small>${statusEnd(person)}</small></p>`}
      ${person && !person.Disabled && !person.Bot && slots.personNotes.all(author.User)}
      <div class="buttons">${offers(app, author, mention).map(button)}</div>
    </div>`, dialog);
    if (dialog.open && opener.isConnected) place(dialog, opener);
  };

  const clock = setInterval(draw, CLOCK_MS);
  const cleanups = [store.on("people", draw), store.on("presence", draw), store.on("account", close)];
  const { signal } = lifetime;
  signal.addEventListener("abort", () => {
    clearInterval(clock);
    for (const cleanup of cleanups) cleanup();
  });
  dialog.addEventListener("click", ({ target }) => target === dialog && close());
  dialog.addEventListener("keydown", (event) => event.stopPropagation());
  dialog.addEventListener("close", close);
  addEventListener("resize", draw, { signal });
  addEventListener("popstate", close, { signal });
  draw();
  document.body.append(dialog);
  dialog.showModal();
  place(dialog, opener);
  return close;
}
