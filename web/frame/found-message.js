// A found message, and what a row of results adds to it: passages of its files, its replies, and the words that it lacks.

import { fileLabel, fileSign } from "../files/cards.js";
import { shownName } from "../files/kinds.js";
import { smallPicture } from "../files/picture-queue.js";
import { markedParts } from "../raftchat.js";
import { lackedWords, passagesOf, repliesOf, rowKey } from "../state/found-rows.js";
import { directionOf } from "../text/direction.js";
import { listText, t, tn, tx } from "../text/i18n.js";
import { snippet } from "../text/snippet.js";
import { authorAvatar } from "../ui/avatar.js";
import { isByProgram } from "../ui/bot-tag.js";
import { briefText, fullText } from "../ui/element.js";
import { guestTag } from "../ui/guest-tag.js";
import { icon } from "../ui/icons.js";
import { authorView } from "../ui/person-name.js";
import { html } from "../ui/render.js";
import { snippetView } from "./found-text.js";
import { goTo, goToThread } from "./parts.js";
import { partnerOf, roomOf, titleOf } from "./rooms.js";

/** @typedef {import("../app.js").App} App */
/** @typedef {import("../protocol.js").Found} Found */
/** @typedef {import("../state/found-rows.js").Passage} Passage */
/** @typedef {NonNullable<Found["InFiles"]>[number]} InFile */

/** @type {WeakMap<Found["Post"], import("./found-text.js").Part[]>} The dialog draws all results at each key. */
const snippets = new WeakMap();

/** @param {Passage} passage */
function textView({ Post, Marks }) {
  const parts = snippets.get(Post) ?? snippet(/** @type {any} */ ({ Post, Marks }));
  snippets.set(Post, parts);
  return html`<p dir=${directionOf(Post.Message)}>${snippetView(parts)}</p>`;
}

/** @param {App} app @param {Found} row @param {Found["Post"]} post */
function placeView({ store }, { RoomName, IsNote }, { User }) {
  const room = roomOf(store, RoomName);
  const title = html`<bdi>${room.direct ? "" : "#"}${titleOf(store, RoomName)}</bdi>`;
  // Translators: Where a search result was written: "Zoe · with Ada · 10:15", "Zoe · in #general · 10:15".
  if (!room.direct || room.isNotes) return tx("in {room}", { room: title });
  return !IsNote && partnerOf(store, room) === User ? /* Translators: A direct message that was sent to you. */ t("to you") : tx("with {names}", { names: title });
}

/** The whole message is one control, so a file is no link here. @param {App} app @param {Passage} passage */
function filesView({ chat }, { Post, InFiles = [] }) {
  const unquoted = Post.Files?.filter(({ Hash }) => !InFiles.some((quoted) => quoted.Hash === Hash)) ?? [];
  return unquoted.length > 0 && html`<div class="found-files">${unquoted.map((file) => html`<span class="file-card">
    ${file.Thumbnail || file.Preview ? html`<span class="file-sign">${smallPicture(chat, file)}</span>` : fileSign(file)}
    ${fileLabel(file)}
  </span>`)}</div>`;
}

/**
 * Draws one of a row's messages. Only the first names the room.
 * @param {App} app @param {Found} row @param {Passage} passage @param {unknown} [below]
 */
export function passageView(app, row, passage, below) {
  const [{ Post }, { IsNote }] = [passage, row];
  const posted = new Date(Post.PostedAt);
  const tag = isByProgram(Post) ? t("(bot)") : Post.ByAssistant && t("(via assistant)");
  const place = passage === passagesOf(row)[0] && [placeView(app, row, Post), " · "];
  return html`${IsNote ? html`<span class="avatar hue-2">${icon("note")}</span>` : authorAvatar(Post)}<div>
    <small>${guestTag(Post)}<strong>${IsNote ? t("Room note") : authorView(Post)}</strong>${tag && ` ${tag}`} ·
      ${place}<time datetime=${Post.PostedAt} title=${fullText(posted)}>${briefText(posted)}</time></small>
    ${textView(passage)}
    ${Post.LinkPreview && html`<small><bdi>${Post.LinkPreview.Title}</bdi></small>`}
    ${filesView(app, passage)}
    ${below}
  </div>`;
}

/** Returns the passage of a file as `{ text, marked }`. @param {InFile} inFile */
export const quotedParts = ({ Passage, Marks }) => markedParts({ Post: /** @type {Found["Post"]} */ ({ Message: Passage }), Marks });

/** Names a file in which the words were found, and quotes it. @param {InFile} inFile */
export const quoteView = (inFile) => html`${fileSign(inFile)}<span>
  <bdi>${shownName(inFile)}</bdi>
  <span class="found-quote" dir=${directionOf(inFile.Passage)}>${quotedParts(inFile).map(({ text, marked }) => (marked ? html`<mark>${text}</mark>` : text))}</span>
</span>`;

/** Draws the number of a row's replies, and the typed words that it lacks. @param {Found} row */
export function factsView(row) {
  const [replies, lacked] = [repliesOf(row), lackedWords(row)];
  // Translators: Below a search result: the typed words that it does not have.
  const lacks = lacked.length > 0 && t("Without: {words}", { words: listText(lacked, { type: "unit", style: "short" }) });
  return (replies > 0 || lacks) && html`<small class="found-facts">
    ${replies > 0 && html`<span>${icon("thread")}${tn("{count} reply", "{count} replies", replies)}</span>`}
    ${lacks && html`<span>${lacks}</span>`}
  </small>`;
}

/** Shows a message in its room, and a conversation's also in its thread. @param {App} app @param {Found} row @param {Found["Post"]} post */
export function openPassage(app, { RoomName, IsNote, Conversation }, { ID, ThreadOnly }) {
  if (IsNote) return goToThread(app, RoomName, "pins");
  goTo(app.store, RoomName, ID);
  // The address of a reply that only its thread shows opens that thread by itself.
  if (Conversation?.Replies && !ThreadOnly) app.beside.open(Conversation.ID, ID);
}

/** Returns a row as one control, with at most two messages: its first, and its best or its answer. @param {App} app @param {Found} row */
export function messageOption(app, row) {
  const [first, ...replies] = passagesOf(row);
  const second = first === row ? replies[0] : row;
  const quotes = (/** @type {Passage} */ { InFiles }) => InFiles?.slice(0, 1).map((inFile) => html`<div class="found-in-file">${quoteView(inFile)}</div>`);
  const reply = second && html`<div class="found-reply">${passageView(app, row, second, quotes(second))}</div>`;
  return {
    key: /* untranslated */ `message ${rowKey(row)}`,
    kind: "result",
    view: passageView(app, row, first, [quotes(first), reply, factsView(row)]),
    run: () => openPassage(app, row, row.Post),
  };
}
