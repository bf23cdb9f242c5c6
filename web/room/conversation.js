// Templates for what surrounds a message's text: the quote of its parent, its marks, its reactions and its replies.

import { badgeText } from "../frame/rooms.js";
import { people, shownName } from "../state/people.js";
import { excerpt } from "../text/excerpt.js";
import { avatar } from "../ui/avatar.js";
import { briefText } from "../ui/element.js";
import { guestTag } from "../ui/guest-tag.js";
import { icon } from "../ui/icons.js";
import { authorView } from "../ui/person-name.js";
import { html, keyed, memo } from "../ui/render.js";
import { emojiName } from "./emoji.js";
import { emojiView } from "./team-emoji.js";

const QUOTE_MAX = 160; // characters
const NAMED_MAX = 12;
const list = new Intl.ListFormat("en");

// Always one line, so that nothing moves when `parent` arrives. parent: as from `Quotes.get`.
export function quoted(parent) {
  if (!parent) return html`<i>${parent === null ? "a deleted message" : "an earlier message"}</i>`;
  return memo([parent, people.revision], () =>
    html`${guestTag(parent)}<b>${authorView(parent)}</b> <bdi>${excerpt(parent, QUOTE_MAX)}</bdi>`);
}

export const quoteView = (id, parent, actions, tabIndex) => html`
  <button class="parent" type="button" data-act="parent" tabindex=${tabIndex} ?disabled=${parent === null}
    @click=${() => actions.show(id)}>
    ${icon("reply")}<span><span class="hidden">In reply to </span>${quoted(parent)}</span>
  </button>`;

export const pinView = () => html`<p class="pin-note">${icon("pin")}Pinned</p>`;

export const savedView = () =>
  html`<span class="saved-mark is-saved" role="img" aria-label="Saved" title="Saved">${icon("bookmark")}</span>`;

export const saveLabel = (isSaved) => (isSaved ? "Remove from saved" : "Save for later");

// "You, Bob, and 3 others reacted with rocket"
export function reactionText({ Emoji, Count, Users }, me) {
  const others = Users.filter((name) => name !== me).slice(0, NAMED_MAX).map(shownName);
  const names = [...(Users.includes(me) ? ["You"] : []), ...others].slice(0, NAMED_MAX);
  const rest = Count - names.length;
  if (rest > 0) names.push(rest === 1 ? "1 other" : `${rest} others`);
  return `${list.format(names)} reacted with ${emojiName(Emoji)}`;
}

export function reactionsView(message, me, actions, tabIndex) {
  const chip = (reaction) => {
    const { Emoji, Count } = reaction;
    const text = reactionText(reaction, me);
    return html`
      <button class="reaction" type="button" data-act="reaction" tabindex=${tabIndex} title=${text}
        aria-label="${Count}: ${text}" aria-pressed=${actions.hasReacted(message, Emoji)}
        @click=${() => actions.toggleReaction(message, Emoji)}><span>${emojiView(Emoji)}</span> ${Count}</button>`;
  };
  return html`
    <div class="reactions" role="group" aria-label="Reactions">
      ${keyed(message.Reactions, ({ Emoji }) => Emoji, chip)}
      <button type="button" data-act="another" tabindex=${tabIndex} aria-label="Add another reaction"
        title="Add another reaction" aria-haspopup="dialog" ?hidden=${!actions.mayReact}
        @click=${({ currentTarget }) => actions.react(message, currentTarget)}>${icon("react")}</button>
    </div>`;
}

export const repliesText = (count) => (count === 1 ? "1 reply" : `${count.toLocaleString()} replies`);

function lastText(at) {
  const date = new Date(at);
  return `Last ${date.toDateString() === new Date().toDateString() ? "at" : "on"} ${briefText(date)}`;
}

// summary: as from `Threads.summary`.
export const repliesView = (message, summary, actions, tabIndex) => html`
  <button class="replies" type="button" data-act="replies" tabindex=${tabIndex} title="Open the thread"
    @click=${() => actions.thread(message)}>
    ${summary ? html`<span class="faces">${summary.people.map(avatar)}</span>` : icon("thread")}
    <span class="count">${repliesText(message.Replies)}</span>
    ${summary?.unread > 0 && html` <span class="new">${badgeText(summary.unread)} new</span>`}
    ${summary && html` <span class="last">${lastText(summary.lastAt)}</span>`}
  </button>`;
