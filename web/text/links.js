// What a link shows, and whether it leads to a room or message of this chat. No DOM.

const SHORT_MAX = 60; // characters of a URL that is shown as typed
const SHOWN_MAX = 44; // of a longer one, unless its host needs more
const PATH_MIN = 10;
const HTTPS = "https://";
// An import without --address writes links to this page for good (`_ANY_PAGE` in cli/import_.py).
// On a reader's own machine, they would lead nowhere.
const DEFAULT_PAGE = new URL("http://127.0.0.1:9121");
const LOOKS_LIKE_URL = /^(?:https?:\/\/|www\.|(?:[\p{L}\p{N}-]{1,63}\.){1,8}\p{L}{2,24}(?::\d+)?[/…])/iu;

/** @typedef {{ room: string, id: number }} Place `id` is 0 for the room itself. */

/** @param {string} text */
export function parseURL(text) {
  try {
    return new URL(text);
  } catch {
    return null;
  }
}

/**
 * A bare URL as [hidden, shown, hidden]. The shown part has the whole host that the browser will ask: no user name
 * stands before it, and letters of other scripts are in Punycode.
 * @param {string} href
 */
export function urlParts(href) {
  const url = parseURL(href);
  if (!url) return ["", href, ""];
  const isHonest = href.toLowerCase().startsWith(url.origin) && !url.username && !/[\p{Cf}\\]/u.test(href);
  const whole = isHonest ? href : url.origin + url.pathname + url.search + url.hash;
  if (whole.length <= SHORT_MAX) return ["", whole, ""];
  const scheme = url.protocol === "https:" ? HTTPS : "";
  const path = [...whole.slice(url.origin.length)];
  const kept = Math.max(PATH_MIN, SHOWN_MAX - url.origin.length + scheme.length);
  return [scheme, url.origin.slice(scheme.length) + path.slice(0, kept).join(""), path.slice(kept).join("")];
}

/**
 * The link's host if its label poses as the address of another, else "".
 * @param {string} label @param {string} href
 */
export function unexpectedHost(label, href) {
  const shown = label.replace(/\p{Cf}/gu, "").trim();
  if (!LOOKS_LIKE_URL.test(shown)) return "";
  const claimed = parseURL(HTTPS + shown.replace(/^https?:\/\//i, "").split(/[\s/…]/, 1)[0]);
  const host = parseURL(href)?.hostname ?? "";
  const bare = (name = "") => name.replace(/^www\./, "");
  return !claimed?.username && bare(claimed?.hostname) === bare(host) ? "" : host;
}

/**
 * The room or message of this chat that a link leads to, or null.
 * @param {string} href @param {URL[]} pages The addresses of this chat's page.
 * @returns {Place | null}
 */
export function placeOf(href, pages) {
  const url = href.includes("#/") ? parseURL(href) : null;
  const [, name, id = 0] = /^#\/([^/]+)(?:\/([1-9]\d{0,14}))?$/.exec(url?.hash ?? "") ?? [];
  if (!url || !name || ![...pages, DEFAULT_PAGE].some((page) => page.origin === url.origin && page.pathname === url.pathname)) return null;
  try {
    const room = decodeURIComponent(name);
    // In the path of a request, these would name another route.
    return room === "." || room === ".." ? null : { room, id: Number(id) };
  } catch {
    return null;
  }
}

/** The links in a tree of markdown.js. @type {(node: any) => string[]} */
export const hrefsIn = (node) =>
  typeof node !== "object" ? [] : node.href ? [node.href] : Object.values(node).flatMap(hrefsIn);
