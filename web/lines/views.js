// Draws a room's lines between its messages, and the bar that tells of new lines of one's own account.

import { people } from "../state/people.js";
import { read, write } from "../state/storage.js";
import { t, tn } from "../text/i18n.js";
import { briefText, fullText, momentText } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, keyed, memo, render } from "../ui/render.js";
import { RoomLines } from "./room-lines.js";
import { runsOf } from "./runs.js";
import { NAMES_MAX, iconOf, isAlarming, namesText, ownText, roomText } from "./words.js";

const NEWS_MAX = 3;

/** @typedef {import("../protocol.js").Line} Line */

/** @param {Line} line @param {unknown} text @param {Date} [day] The day below whose heading it stands. */
export function lineView(line, text, day) {
  const at = new Date(line.At);
  const when = day && day.toDateString() !== at.toDateString() ? momentText(at) : briefText(at);
  return html`${icon(iconOf(line))}<span>${text}${" "}<time datetime=${line.At} title=${fullText(at)}>${when}</time></span>`;
}

/** @param {import("../app.js").App} app @param {HTMLElement} place */
export function mountViews(app, place) {
  const { store } = app;
  const known = new RoomLines(app);
  let version = 0;
  for (const topic of ["lines", "rooms"]) {
    store.on(topic, () => version !== (version = store.rooms.get(store.room)?.linesVersion ?? 0) && store.changed("rows"));
  }
  store.changed("rows");

  /** @param {string} room @param {Line} line @param {Date} day */
  function one(room, line, day) {
    const [kind, content] = [isAlarming(line) ? /* untranslated */ "room-line alarming" : "room-line", lineView(line, roomText(store, room, line), day)];
    if ((line.Users?.length ?? 0) <= NAMES_MAX) return html`<p class=${kind}>${content}</p>`;
    return html`<details><summary class=${kind}>${content}</summary><p class="room-line-names">${namesText(line.Users ?? [], Infinity)}</p></details>`;
  }

  /** @param {string} room @param {Line[]} group @param {Date} day */
  const groupView = (room, group, day) => (group.length === 1 ? one(room, group[0], day) : html`
    <details>
      <summary class="room-line">${icon("users")}<span>${tn("{count} change of members", "{count} changes of members", group.length)}</span></summary>
      ${group.map((line) => one(room, line, day))}
    </details>`);

  /** @param {string} room @param {import("../slot-items.js").DrawnMessages} part */
  function rows(room, part) {
    const lines = known.of(room, part.hasOlder ? (part.messages[0]?.ID ?? Infinity) : 0);
    return runsOf(lines, part).map(({ after, date, groups }) => {
      const inputs = [lines, after, date.getTime(), groups.length, people.revision, store.rooms.size];
      const view = memo(inputs, () => html`<li class="room-lines">${groups.map((group) => groupView(room, group, date))}</li>`);
      return { key: `lines:${after}`, after, date, view };
    });
  }

  // What was seen is kept only in this browser. Whoever got into the account could set a mark on the server.
  /** @type {Line[]} */
  let news = [];
  const seenKey = () => `lines.seen.${store.owner}`;
  function drawNews() {
    const unseen = news.filter(({ At }) => At > read(seenKey(), ""));
    const dismiss = () => {
      write(seenKey(), unseen[0].At);
      showNews([]);
    };
    place.hidden = !unseen.length;
    render(unseen.length > 0 && html`
      <div class="own-news" role="alert">
        <div>${keyed(unseen.slice(0, NEWS_MAX), (/** @type {Line} */ { ID }) => ID, (/** @type {Line} */ line) => html`<p class="room-line">${lineView(line, ownText(store, line))}</p>`)}</div>
        <div class="buttons">
          <a href="#//account">${unseen.length > NEWS_MAX ? tn("{count} more", "{count} more", unseen.length - NEWS_MAX) : t("Check your account")}</a>
          <button type="button" @click=${dismiss}>${t("Dismiss")}</button>
        </div>
      </div>`, place);
  }
  /** @param {Line[]} lines */
  function showNews(lines) {
    news = lines;
    drawNews();
  }
  store.on("owner", () => showNews([]));
  store.on("people", drawNews);
  addEventListener("storage", drawNews);
  return { rows, showNews };
}
