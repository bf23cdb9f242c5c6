// Which link of a draft gets a preview, and when it is fetched. No DOM.

import { t } from "../text/i18n.js";
import { hrefsIn, parseURL } from "../text/links.js";
import { blocks } from "../text/markdown.js";
import { withClosedFence } from "../writing/code.js";

/** An edit that replaces text with at least so many characters is a paste, and no keyboard's correction. */
const PASTED_MIN_CHARACTERS = 8;
const FETCH_AFTER_MS = 300;
/** How long a card is offered. Nodes accept its token for a day. */
const EXPIRES_AFTER_MS = 23 * 3600_000;

/** @typedef {import("../protocol.js").Answers["POST"]["me/link-previews"]} Fetched */

/**
 * The host that a card shows. After a redirect it names both, since a site may send people elsewhere than the server.
 * @param {string} url @param {string} served
 */
export function hostsOf(url, served) {
  const bare = (host = "") => host.replace(/^www\.(?=.*\.)/, "");
  return [...new Set([bare(parseURL(url)?.host), bare(served)])].join(" → ");
}

/** Whether a post's `linkPreview` is a link that is still to be fetched, and no token. @param {string} linkPreview */
export const isLink = (linkPreview) => linkPreview.includes("://");

/** The links that may get a preview: none in a command, in code that is still open, or to a chat's page. @param {string} text */
function linksIn(text) {
  if (!text.includes("://") || text.startsWith("/")) return [];
  const closed = withClosedFence(text).replace(/^.+/gm, (line) => (line.match(/(?<!`)`(?!`)/g) ?? []).length % 2 ? `${line}\`` : line);
  return hrefsIn(blocks(closed)).filter((href) => !href.includes("#/"));
}

/**
 * Whether an edit shows that a link is complete: it pastes the link, or leaves the caret outside the link's word.
 * Half a link would be a request to somebody else, such as example.co on the way to example.com.
 * @param {string} url @param {string} before @param {string} text The draft after the edit.
 */
function completes(url, before, text) {
  let [start, caret, oldEnd] = [0, text.length, before.length];
  while (start < caret && text[start] === before[start]) start++;
  while (start < caret && start < oldEnd && text[caret - 1] === before[oldEnd - 1]) [caret, oldEnd] = [caret - 1, oldEnd - 1];
  const word = text.slice(0, caret).split(/\s/).at(-1) + text.slice(caret).split(/\s/)[0];
  return !word.includes(url) || caret - start >= (start < oldEnd ? PASTED_MIN_CHARACTERS : url.length);
}

/** The preview of the link in one composer's draft. */
export class DraftPreview {
  /** @type {Fetched | null} */
  fetched = null;
  /** @type {unknown} The Problem that says why the link has no preview. */
  failure = null;
  #fetch;
  #changed;
  /** @type {Map<string, string[]>} For each draft, by its place: the links whose previews the writer has removed. */
  #dismissed = new Map();
  /** @type {Map<string, string>} For each draft, by its place: the link that is known to be complete. */
  #complete = new Map();
  /** @type {{ text: string, place: string, settings: object | null }} */
  #known = { text: "", place: "", settings: null };
  #wanted = { url: "" };
  /** The draft's first link that may get a preview, complete or not. */
  #link = "";

  /** @param {(url: string) => Promise<Fetched>} fetch @param {() => void} changed */
  constructor(fetch, changed) {
    this.#fetch = fetch;
    this.#changed = changed;
  }

  /**
   * Fetches the preview of the draft's first link, once that is complete. Call it after each edit.
   * @param {string} text @param {string} place Names the draft.
   * @param {object | null} settings Null while previews are off. Another object makes it fetch again.
   */
  follow(text, place, settings) {
    const known = this.#known;
    const isSameDraft = place === known.place && settings === known.settings;
    if (isSameDraft && text === known.text) return;
    this.#known = { text, place, settings };
    if (!text) this.#dismissed.delete(place);
    const url = linksIn(settings ? text : "").find((link) => !this.#dismissed.get(place)?.includes(link)) ?? "";
    this.#link = url;
    const isComplete = url && (url === this.#complete.get(place) || (isSameDraft && completes(url, known.text, text)));
    if (isComplete) this.#complete.set(place, url);
    else this.#complete.delete(place);
    const wanted = isComplete ? url : "";
    if (!isSameDraft || wanted !== this.#wanted.url) this.#want(wanted);
  }

  /**
   * What the post names as its preview: the card's token, or else the link, which the cluster then fetches.
   * Sending completes a link. One that is known to have no preview is not asked for again.
   */
  get forPost() {
    const hasNone = /** @type {{ code?: string } | null} */ (this.failure)?.code === "no_link_preview";
    return this.fetched?.Token ?? ((!hasNone && this.#link) || undefined);
  }

  /** Removes the preview. Only a link that is added later gets another. */
  dismiss() {
    this.#dismissed.set(this.#known.place, linksIn(this.#known.text));
    this.#want((this.#link = ""));
    this.#changed();
  }

  /** Drops the current preview, and fetches that of `url` unless it is empty. @param {string} url */
  #want(url) {
    const wanted = (this.#wanted = { url });
    this.fetched = this.failure = null;
    if (!url) return;
    const show = (/** @type {object} */ outcome) => {
      if (wanted !== this.#wanted) return;
      Object.assign(this, outcome);
      this.#changed();
    };
    setTimeout(() => wanted === this.#wanted && this.#fetch(url).then((fetched) => {
      show({ fetched });
      setTimeout(show, EXPIRES_AFTER_MS, { fetched: null, failure: new Error(t("The preview has expired.")) });
    }, (failure) => show({ failure })), FETCH_AFTER_MS);
  }
}
