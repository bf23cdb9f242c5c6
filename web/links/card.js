// The card of a link's preview. Its picture comes from the chat, never from the linked site.

import { smallPicture } from "../files/picture-queue.js";
import { AWAY } from "../room/links.js";
import { html } from "../ui/render.js";
import { hostsOf } from "./draft.js";

/** @typedef {import("../app.js").Chat} Chat */

/** @param {Chat} chat @param {import("../protocol.js").LinkPreview} preview @param {number} tabIndex */
export const cardView = (chat, { URL: url, Host, Title, Description, Picture }, tabIndex) => html`
  <a class="link-card" href=${url} target=${AWAY.target} rel=${AWAY.rel} tabindex=${tabIndex} data-act="preview">
    <div>
      <small dir="ltr">${hostsOf(url, Host)}</small>
      <b dir="auto">${Title}</b>
      ${Description && html`<span dir="auto">${Description}</span>`}
    </div>
    ${Picture && smallPicture(chat, { ...Picture, Name: "preview" })}
  </a>`;
