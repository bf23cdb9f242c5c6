// One row of the search page. Each of its messages is a link, and so is each file that it quotes.

import { filePath } from "../files/source.js";
import { factsView, openPassage, passageView, quotedParts, quoteView } from "../frame/found-message.js";
import { slots } from "../slots.js";
import { passagesOf } from "../state/found-rows.js";
import { permalink } from "../ui/element.js";
import { html, keyed } from "../ui/render.js";

/** @typedef {import("../protocol.js").Found} Found */
/** @typedef {import("../state/found-rows.js").Passage} Passage */

/** With a modifier key, a click is the browser's. @param {(link: HTMLElement) => unknown} open */
const onClick = (open) => (/** @type {MouseEvent} */ event) => {
  if (event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  open(/** @type {HTMLElement} */ (event.currentTarget));
};

/** A file that the page cannot show leads to its message. @param {Passage} passage @param {string} href @param {() => void} open */
const quotesView = ({ Post, InFiles = [] }, href, open) => InFiles.map((inFile) => {
  const file = Post.Files?.find(({ Hash }) => Hash === inFile.Hash);
  const show = file && slots.fileOpeners.first(file);
  return html`<a class="found-in-file" href=${show ? filePath(file) : href} aria-haspopup=${show ? "dialog" : null}
    @click=${onClick(show ? (link) => show(link, quotedParts(inFile)) : open)}>${quoteView(inFile)}</a>`;
});

/** @param {import("../app.js").App} app @param {Found} row @param {(id: number) => void} leaving Called before a message is opened. */
export function rowView(app, row, leaving) {
  const passages = passagesOf(row);
  const linkView = (/** @type {Passage} */ passage) => {
    const { Post } = passage;
    const href = permalink(row.RoomName, row.IsNote ? 0 : Post.ID);
    const open = () => {
      leaving(Post.ID);
      openPassage(app, row, Post);
    };
    return html`<div class=${passage === passages[0] ? null : "found-reply"}>
      <a class="result ${passage === row && "best"}" id="found-${Post.ID}" href=${href} @click=${onClick(open)}>${passageView(app, row, passage)}</a>
      ${quotesView(passage, href, open)}
    </div>`;
  };
  return html`<li>${keyed(passages, (/** @type {Passage} */ { Post }) => Post.ID, linkView)}${factsView(row)}</li>`;
}
