// Below the last message: what a bot is doing, and the prompts that it suggests. And the mark of a streamed answer.

import { shownName } from "../state/people.js";
import { postRefusal } from "../state/room-settings.js";
import { t, tx } from "../text/i18n.js";
import { html } from "../ui/render.js";

/** @typedef {import("../protocol.js").Hint} Hint */
/** @typedef {import("../state/timeline.js").Timeline} Timeline */

/** @param {{ Streaming?: string }} message */
export function streamingView({ Streaming }) {
  if (Streaming === "open") return html`<span class="working" role="img" aria-label=${/* Translators: A bot has not finished its answer. */ t("Still writing")}></span>`;
  return Streaming === "interrupted" && html`<p class="note">${t("The bot stopped before the end of this answer.")}</p>`;
}

/** The style sheet shows `Loading` in turn. @param {import("../app.js").App} app @param {Hint} hint @param {number} thread */
function statusView({ beside }, { User, Status, Loading = [], Thread = 0 }, thread) {
  const turns = Loading.length > 0 && html`<span class="hidden">${Status}</span>
    <span class="turns turns-${Loading.length}" aria-hidden="true">${Loading.map((text) => html`<bdi>${text}</bdi>`)}</span>`;
  return html`<p class="bot-status">
    <span class="working"></span><b><bdi>${shownName(User)}</bdi></b> ${turns || html`<bdi>${Status}</bdi>`}
    ${Thread !== thread && html`<button type="button" @click=${() => beside.open(Thread)}>${t("Open thread")}</button>`}
  </p>`;
}

/** @param {import("../app.js").App} app @param {Hint} hint @param {Timeline} timeline */
function promptsView({ session }, { User, Title, Prompts = [] }, timeline) {
  const { room, thread } = timeline;
  const send = (/** @type {string} */ text) => session.send(text, room, thread ? { replyTo: thread, thread, threadOnly: true } : {}, timeline);
  const bot = html`<b><bdi>${shownName(User)}</bdi></b>`;
  // Translators: Heads a list of prompts for an AI assistant.
  const heading = !Title ? tx("{bot} suggests", { bot }) : tx("{bot} suggests: {title}", { bot, title: Title });
  return html`<div class="bot-prompts" role="group" aria-label=${t("Suggested prompts")}>
    <p class="note">${heading}</p>
    ${Prompts.map(({ Label, Text }) => html`<button type="button" dir="auto" title=${Text} @click=${() => send(Text)}>${Label}</button>`)}
  </div>`;
}

/** @param {import("../app.js").App} app @param {import("./answers.js").Answers} answers @param {Timeline} timeline */
export function hintsView(app, answers, timeline) {
  const { room, thread, window } = timeline;
  const hints = window.hasNewer ? [] : answers.hintsIn(room);
  const isHere = (/** @type {Hint} */ { Thread = 0 }) => Thread === thread;
  const busy = hints.filter((hint) => hint.Status && (isHere(hint) || (!thread && app.beside?.shown !== hint.Thread)));
  const mayPost = app.store.account && !postRefusal(app.store, room, thread > 0);
  return html`
    ${mayPost && hints.filter((hint) => isHere(hint) && hint.Prompts?.length).map((hint) => promptsView(app, hint, timeline))}
    ${busy.length > 0 && html`<div role="status">${busy.map((hint) => statusView(app, hint, thread))}</div>`}`;
}
