// The card of a link's preview. Its picture comes from the chat, never from the linked site.

import { AWAY } from "../room/links.js";
import { html, keyed } from "../ui/render.js";
import { hostsOf } from "./draft.js";

/** @typedef {import("../app.js").Chat} Chat */

/** After a failover, the node may not get the cookie, so the client fetches the picture. @param {Chat} chat @param {string} Hash */
function pictureView(chat, Hash) {
  const recover = async (/** @type {{ target: HTMLImageElement }} */ { target }) => {
    const blob = !target.src.startsWith("blob:") && await chat.download({ Hash, Name: "preview" }, {}).catch(() => null);
    target.hidden = !blob;
    if (!blob) return;
    target.onload = target.onerror = () => URL.revokeObjectURL(target.src);
    target.src = URL.createObjectURL(blob.slice(0, blob.size, "application/octet-stream"));
  };
  return html`<img alt="" loading="lazy" decoding="async" fetchpriority="low" src="${chat.pictureBase}files/${Hash}/preview" @error=${recover} />`;
}

/** @param {Chat} chat @param {import("../protocol.js").LinkPreview} preview @param {number} tabIndex */
export const cardView = (chat, { URL: url, Host, Title, Description, Picture }, tabIndex) => html`
  <a class="link-card" href=${url} target=${AWAY.target} rel=${AWAY.rel} tabindex=${tabIndex} data-act="preview">
    <div>
      <small dir="ltr">${hostsOf(url, Host)}</small>
      <b dir="auto">${Title}</b>
      ${Description && html`<span dir="auto">${Description}</span>`}
    </div>
    ${Picture && keyed([Picture.Hash], String, (/** @type {string} */ hash) => pictureView(chat, hash))}
  </a>`;
