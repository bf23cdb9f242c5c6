// Templates for what surrounds a message's text: the quote of its parent, its marks, its reactions and its replies.

import { newText } from "../frame/rooms.js";
import { people, shownName } from "../state/people.js";
import { excerpt } from "../text/excerpt.js";
import { isolated, language, t, tc, tn, tx } from "../text/i18n.js";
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
const list = new Intl.ListFormat(language);

export const spokenOnly = (content) => html`<span class="hidden">${content}</span>`;

// Always one line, so that nothing moves when `parent` arrives.
export function quoted(parent) {
  return memo([parent, people.revision], () =>
    html`${guestTag(parent)}<b>${authorView(parent)}</b> <bdi>${excerpt(parent, QUOTE_MAX)}</bdi>`);
}

export const quoteView = (id, parent, actions, tabIndex) => html`
  <button class="parent" type="button" data-act="parent" tabindex=${tabIndex} ?disabled=${parent === null}
    @click=${() => actions.show(id)}>
    ${icon("reply")}<span>${parent
      ? /* Translators: only screen readers get <hidden>. {quote} is an author and their text. */ tx("<hidden>In reply to </hidden>{quote}", { hidden: spokenOnly, quote: quoted(parent) })
      : html`<i>${parent === null ? t("In reply to a deleted message") : t("In reply to an earlier message")}</i>`}</span>
  </button>`;

export const pinView = () => html`<p class="pin-note">${icon("pin")}${/* Translators: said of a message */ t("Pinned")}</p>`;

export const savedView = () =>
  html`<span class="saved-mark is-saved" role="img" aria-label=${tc("message", "Saved")} title=${tc("message", "Saved")}>${icon("bookmark")}</span>`;

export const saveLabel = (isSaved) => (isSaved ? t("Remove from saved") : t("Save for later"));

// "You, Bob, and 3 others reacted with rocket"
export function reactionText({ Emoji, Count, Users }, me) {
  const others = Users.filter((name) => name !== me).slice(0, NAMED_MAX).map(shownName).map(isolated);
  const names = [...(Users.includes(me) ? [tc("who reacted", "You")] : []), ...others].slice(0, NAMED_MAX);
  const rest = Count - names.length;
  // Translators: people, at the end of a list of names
  if (rest > 0) names.push(tn("{count} other", "{count} others", rest));
  const emoji = emojiName(Emoji);
  if (Count === 1) return Users.includes(me) ? t("You reacted with {emoji}", { emoji }) : t("{name} reacted with {emoji}", { name: names[0], emoji });
  // Translators: two or more people. The list may begin with "You" and end with "3 others".
  return t("{names} reacted with {emoji}", { names: list.format(names), emoji });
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
    <div class="reactions" role="group" aria-label=${t("Reactions")}>
      ${keyed(message.Reactions, ({ Emoji }) => Emoji, chip)}
      <button type="button" data-act="another" tabindex=${tabIndex} aria-label=${t("Add another reaction")}
        title=${t("Add another reaction")} aria-haspopup="dialog" ?hidden=${!actions.mayReact}
        @click=${({ currentTarget }) => actions.react(message, currentTarget)}>${icon("react")}</button>
    </div>`;
}

export const repliesText = (count) => tn("{count} reply", "{count} replies", count);

function lastText(at) {
  const date = new Date(at);
  const isToday = date.toDateString() === new Date().toDateString();
  return isToday ? t("Last reply at {time}", { time: briefText(date) }) : t("Last reply on {date}", { date: briefText(date) });
}

// summary: as from `Threads.summary`.
export const repliesView = (message, summary, actions, tabIndex) => html`
  <button class="replies" type="button" data-act="replies" tabindex=${tabIndex} title=${t("Open the thread")}
    @click=${() => actions.thread(message)}>
    ${summary ? html`<span class="faces">${summary.people.map(avatar)}</span>` : icon("thread")}
    <span class="count">${repliesText(message.Replies)}</span>
    ${summary?.unread > 0 && html` <span class="new">${newText(Math.min(summary.unread, 99), summary.unread > 99)}</span>`}
    ${summary && html` <span class="last">${lastText(summary.lastAt)}</span>`}
  </button>`;
