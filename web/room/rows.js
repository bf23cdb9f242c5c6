// Templates for the days and rows that layout.js produces. A row keeps its elements when its message changes.

import { sentences, t } from "../text/i18n.js";
import { assistantTag, botTag, isByProgram } from "../ui/bot-tag.js";
import { filesView } from "../files/list.js";
import { slots } from "../slots.js";
import { authorName, people, shownName } from "../state/people.js";
import { hasKeyword } from "../state/preferences.js";
import { teamLists } from "../state/team-lists.js";
import { excerpt } from "../text/excerpt.js";
import { linkCount } from "../text/room-names.js";
import { errorText, notSentText } from "../text/words.js";
import { authorAvatar } from "../ui/avatar.js";
import { briefText, clockText, fullText, permalink } from "../ui/element.js";
import { guestTag } from "../ui/guest-tag.js";
import { icon } from "../ui/icons.js";
import { authorView, statusView } from "../ui/person-name.js";
import { html, keyed, memo } from "../ui/render.js";
import { pinView, quoteView, reactionsView, repliesView, savedView, saveLabel } from "./conversation.js";
import { dayLabel } from "./layout.js";
import { linkedView, lossOf, quoteInputs, quotesOf } from "./linked.js";
import { quickReactionsView } from "./quick-reactions.js";
import { goneText } from "./retention.js";
import { richText } from "./rich.js";

const OPENS = { more: "menu", react: "dialog" };
const LABEL_MAX = 1000; // characters
const AUTHOR = ".message > .avatar, .message > .byline > strong";

const keyOf = ({ key }) => key;
const classes = (flags) => Object.keys(flags).filter((name) => flags[name]).join(" ");
// Changes when a mention has to be drawn anew.
const mentioned = (names = []) => String(names.map((name) => people.get(name) ? `@${shownName(name)}` : name));
// Otherwise a screen reader names a row by all that it contains, and ends with its buttons.
const spokenText = ({ Message, Files = [], ...rest }) =>
  [excerpt({ ...rest, Message: Message.slice(0, 2 * LABEL_MAX) }, LABEL_MAX), ...Files.map(({ Alt, Name }) => Alt || Name)].filter(Boolean).join(", ");

// A grouped row shows only its time, in the margin. Screen readers still get the name.
export function messageContent(message, time, grouped, { me, rooms, actions }, quote = null, tabIndex = 0, linked = [], layout = null) {
  const { Message, Mentions, EditedAt } = message;
  const quoted = linked.map(({ href }) => href);
  const [byProgram, parts] = [isByProgram(message), slots.messageParts.all(message, tabIndex)];
  const inputs = [Message, me, byProgram, mentioned(Mentions), linkCount(message, rooms), EditedAt, teamLists.revision, ...quoted];
  const text = () => {
    const edited = EditedAt && !(byProgram && message.Source) && fullText(new Date(EditedAt));
    return richText(Message, { me, mentioned: Mentions, rooms, byProgram, quoted, edited, whole: Boolean(message.Streaming) });
  };
  return html`
    ${!grouped && authorAvatar(message)}
    <p class=${grouped ? "gutter" : "byline"}>
      <strong class=${grouped ? "hidden" : null} dir="auto">${authorView(message)}</strong>
      ${!grouped && statusView(people.authorOf(message))}
      ${botTag(message, grouped ? "hidden" : undefined)}${assistantTag(message, grouped ? "hidden" : undefined)}
      ${guestTag(message, grouped ? "hidden" : undefined)}${time}
    </p>
    ${quote}
    <div class="body">${slots.messageBodies.first(message, tabIndex, actions) ?? (!(layout && message.Fallback) && memo(inputs, text))}${layout}${parts.some(Boolean) && parts}</div>
    ${linked.map((each) => linkedView(each, tabIndex))}
    ${filesView(message.Files, tabIndex)}`;
}

function messageRow({ key, message: stored, grouped, quotes }, context) {
  const message = slots.liveMessages.first(stored, context.timeline.room) ?? stored;
  const { timeline, me, rooms, actions, currentKey, hoveredKey, markedID } = context;
  const { ID, Moved, Pinned, Reactions, Replies } = message;
  const { PostedAt } = Moved ?? message;
  const { room, thread } = timeline;
  const { hasAccount } = actions;
  const parent = quotes && timeline.quotes.get(quotes);
  const tabIndex = key === currentKey ? 0 : -1;
  const marked = ID === markedID;
  const editing = actions.isEditing(message);
  const saved = actions.isSaved(message);
  // Only a row in use has the whole bar. The others keep a bare "More actions" for screen readers and long presses.
  const inUse = key === currentKey || key === hoveredKey;
  const mayEdit = inUse && actions.mayEdit(message);
  const keyword = message.User !== me && hasKeyword(context.app.store, room, message);
  const looks = [keyword, grouped, tabIndex, marked, editing, saved, inUse, mayEdit, hasAccount, linkCount(message, rooms)];
  const [linked, loss] = [quotesOf(message, context.app), lossOf(message, context.app)];
  const summary = Replies > 0 && !thread ? context.app.threads.summary(message) : null;
  if (summary) looks.push(JSON.stringify(summary), context.now.getDate());
  const layout = slots.messageControls.first({ timeline, key, message, tabIndex });
  return memo([message, layout, room, me, people.revision, teamLists.revision, parent, actions.mayReact, actions.mayPin, slots.messageMarks.items.length, ...quoteInputs(linked), loss, ...looks], () => {
    const posted = new Date(PostedAt);
    const chips = Reactions?.filter(({ Emoji }) => !slots.shownReactions.first(message, Emoji));
    const quote = quotes > 0 && quoteView(quotes, parent, actions, tabIndex);
    // A short cut for pointers. Keyboards and screen readers have the message's menu.
    const onClick = ({ target }) => {
      const [author, mention] = [target.closest(AUTHOR), target.closest(".mention[data-user]")];
      if (author || mention) actions.author(author ? message : { User: mention.dataset.user }, author ?? mention);
    };
    // It stands below the date of its move, so an earlier day must be named.
    const isOlder = Moved && !grouped && posted.toDateString() !== new Date(message.PostedAt).toDateString();
    const movedTime = isOlder ? `${briefText(posted)}, ${clockText(posted)}` : null;
    // Formatting dates is slow, and only a row in use can show a tooltip.
    const time = html`
      <a class="when" href=${permalink(room, ID)} tabindex=${tabIndex}>
        <time datetime=${PostedAt} title=${inUse ? fullText(posted) : null}>${movedTime ?? clockText(posted)}</time>
      </a>
      ${Moved && !message.Thread && !grouped && html`<span class="moved-tag">${/* Translators: beside a message's time */ t("moved")}</span>`}
      ${saved && !grouped && savedView()}`;
    const button = (name, label) => html`
      <button class=${inUse ? "icon-button act" : null} type="button" data-act=${name} tabindex=${tabIndex}
        aria-label=${label} title=${inUse ? label : null} aria-haspopup=${OPENS[name]}
        @click=${({ currentTarget }) => actions[name](message, currentTarget)}>${inUse && icon(name)}</button>`;
    const shortcuts = inUse && html`
      ${actions.mayReact && quickReactionsView(message, actions, tabIndex)}
      ${actions.mayReact && button("react", t("Add a reaction"))}
      ${thread ? actions.canWrite && button("reply", t("Reply to this message")) : button("thread", actions.threadLabel)}
      ${hasAccount && button("bookmark", saveLabel(saved))}
      ${mayEdit && button("edit", t("Edit this message"))}`;
    return html`
      <li class=${classes({ message, grouped, marked, saved, keyword, "in-edit": editing, "in-use": inUse })}
        data-key=${key} data-id=${ID} data-quotes=${quotes || null} tabindex="-1" @click=${onClick}
        aria-label="${authorName(message)}, ${clockText(posted)}: ${spokenText(message)}">
        ${Pinned && pinView()}
        ${saved && grouped && savedView()}
        ${messageContent(message, time, grouped, context, quote, tabIndex, linked, layout)}
        ${loss && html`<p class="linked lost">${loss}</p>`}
        ${slots.messageMarks.all(message, room, tabIndex)}
        ${chips?.length > 0 && reactionsView({ ...message, Reactions: chips }, me, actions, tabIndex)}
        ${Replies > 0 && !thread && repliesView(message, summary, actions, tabIndex)}
        <div class=${inUse ? "acts" : "acts-idle"}>${shortcuts}${button("more", t("More actions"))}</div>
      </li>`;
  });
}

function placeholderRow({ key, message }, { app, timeline, actions, currentKey }) {
  const replies = !timeline.thread && repliesView(message, app.threads.summary(message), actions, key === currentKey ? 0 : -1);
  return html`
    <li class="message gone" data-key=${key} data-id=${message.ID} tabindex="-1" aria-label=${goneText(message)}>
      <span class="avatar" aria-hidden="true">${icon(message.Gone === "expired" ? "clock" : "trash")}</span>
      <div class="body">${goneText(message)}</div>
      ${replies}
    </li>`;
}

function unsentRow({ entry, grouped, held, isBehind, quotes }, context) {
  const { timeline, actions } = context;
  const { key, state, problem, user, text, local } = entry;
  const quote = quotes > 0 && quoteView(quotes, timeline.quotes.get(quotes), actions, -1);
  const failed = state === "failed";
  const why = problem ? errorText(problem) : "";
  const progress = entry.waiting || isBehind ? t("Waiting for the upload…") : sentences(t("Sending…"), why, why && t("Trying again."));
  const status = failed ? notSentText(problem) : progress;
  const button = (name, label) => html`
    <button type="button" data-act=${name} @click=${() => actions[name](entry)}>${label}</button>`;
  return html`
    <li class="message pending ${classes({ [state]: true, grouped })}" data-key=${key} data-quotes=${quotes || null}
      tabindex="-1">
      ${messageContent({ User: user, Message: text, Files: local }, null, grouped, context, quote)}
      <p class=${classes({ delivery: true, quiet: !held })}>
        <span class="why">${status}</span>
        ${failed && button("retry", t("Try again"))}
        ${isBehind && button("overtake", t("Send now"))}
        ${(failed || entry.waiting) && actions.canWrite && button("rewrite", t("Edit"))}
        ${held && button("discard", t("Discard"))}
      </p>
    </li>`;
}

function ephemeralRow({ key, ephemeral }, context) {
  const { user, text, to, date, offer } = ephemeral;
  const message = { User: user, Message: text, Layout: ephemeral.layout, Fallback: true };
  const layout = offer && slots.messageControls.first({ timeline: context.timeline, key, message, offer, tabIndex: 0 });
  const time = html`<time class="when" datetime=${date.toISOString()}>${clockText(date)}</time>`;
  return html`
    <li class="message ephemeral" data-key=${key} tabindex="-1">
      ${messageContent(message, time, false, context, null, 0, [], layout)}
      <p class="delivery">
        <span>${to ? t("Sent to {name}, not to the room", { name: shownName(to) }) : t("Only visible to you")}</span>
        <button type="button" data-act="dismiss" @click=${() => context.app.commands.dismiss(ephemeral)}>${t("Dismiss")}</button>
      </p>
    </li>`;
}

function rowView(row, context) {
  if (row.view) return row.view;
  if (row.ephemeral) return ephemeralRow(row, context);
  if (row.message?.Gone) return placeholderRow(row, context);
  if (row.message) return messageRow(row, context);
  return row.entry ? unsentRow(row, context) : html`<li class=${row.line}><span>${row.text}</span></li>`;
}

// context: { app, timeline, me, rooms, now, actions, currentKey: the keyboard's row, hoveredKey, markedID: a link's row }
export function daysView(days, context) {
  return keyed(days, keyOf, ({ date, rows }) => html`
    <div class="day-group">
      <p class=${rows[0].line === "divider" ? "day all-new" : "day"}>${dayLabel(date, context.now)}</p>
      <ol>${keyed(rows, keyOf, (row) => rowView(row, context))}</ol>
    </div>`);
}
