// Draws the links in messages and topics. One that leads into this chat opens in place.

import { placeOf, unexpectedHost, urlParts } from "../text/links.js";
import { element, permalink } from "../ui/element.js";

export const AWAY = { target: "_blank", rel: "noopener noreferrer nofollow" };

/** @type {URL[] | undefined} */
let pages;

/** The room or message that a URL names, on this node or on another one of the cluster. @param {string} href */
export function ownPlace(href) {
  if (!pages) {
    const { Nodes = [] } = JSON.parse(document.querySelector('meta[name="settings"]')?.getAttribute("content") || "{}");
    pages = ["./", ...Nodes].map((url) => new URL(url, document.baseURI));
  }
  return placeOf(href, pages);
}

/** The browser reports no change if the address names that message already. @param {MouseEvent} event */
export function followAgain({ currentTarget, ctrlKey, metaKey, shiftKey }) {
  const isHere = /** @type {HTMLAnchorElement} */ (currentTarget).hash === location.hash;
  if (isHere && !ctrlKey && !metaKey && !shiftKey) dispatchEvent(new HashChangeEvent("hashchange"));
}

/** @param {string} href @param {(Node | string)[] | null} label Null for a bare URL. */
export function linkElement(href, label) {
  const place = ownPlace(href);
  const link = element("a", { title: href, ...(place ? { href: permalink(place.room, place.id) } : { href, ...AWAY }) });
  if (place) link.addEventListener("click", followAgain);
  if (label) {
    link.append(...label);
    const host = unexpectedHost(link.textContent, href);
    if (host) link.append(" ", element("bdi", { text: `(${host})` }));
    return link;
  }
  // The hidden parts stay in the text, so a selection copies the whole URL.
  const hidden = (/** @type {string} */ text) => text && element("span", { className: "cut", "aria-hidden": "true", text });
  const [scheme, shown, rest] = urlParts(href);
  link.append(hidden(scheme), shown, hidden(rest));
  link.classList.toggle("shortened", rest !== "");
  link.dir = "ltr";
  return link;
}
