// Which link of a draft gets a preview, and when it is fetched. No DOM.

import { hrefsIn, parseURL } from "../text/links.js";
import { blocks } from "../text/markdown.js";
import { withClosedFence } from "../writing/code.js";

const PASTED_MIN_CHARACTERS = 8;
const PASTED_MS = 100;
const TYPED_MS = 1000;

/** @typedef {import("../protocol.js").Answers["POST"]["me/link-previews"]} Fetched */

/**
 * The host that a card shows. After a redirect it names both, since a site may send people elsewhere than the server.
 * @param {string} url @param {string} served
 */
export function hostsOf(url, served) {
  const bare = (host = "") => host.replace(/^www\.(?=.*\.)/, "");
  return [...new Set([bare(parseURL(url)?.host), bare(served)])].join(" → ");
}

/** The links that may get a preview: none in a command, in code that is still open, or to a chat's page. @param {string} text */
function linksIn(text) {
  if (!text.includes("://") || text.startsWith("/")) return [];
  const closed = withClosedFence(text).replace(/^.+/gm, (line) => (line.match(/(?<!`)`(?!`)/g) ?? []).length % 2 ? `${line}\`` : line);
  return hrefsIn(blocks(closed)).filter((href) => !href.includes("#/"));
}

export class DraftPreview {
  /** @type {Fetched | null} */
  fetched = null;
  /** @type {unknown} The Problem that says why there is none. */
  failure = null;
  #fetch;
  #changed;
  /** @type {Map<string, string[]>} By place: the links whose previews the writer has removed. */
  #dismissed = new Map();
  #known = { text: "", place: "", settings: {} };
  #wanted = { url: "" };

  /** @param {(url: string) => Promise<Fetched>} fetch @param {() => void} changed */
  constructor(fetch, changed) {
    this.#fetch = fetch;
    this.#changed = changed;
  }

  /** Fetches the preview of the text's first link, and again for other `settings`. @param {string} text @param {string} place @param {object} settings */
  follow(text, place, settings) {
    const known = this.#known;
    const isSameDraft = place === known.place && settings === known.settings;
    if (isSameDraft && text === known.text) return;
    this.#known = { text, place, settings };
    if (!text) this.#dismissed.delete(place);
    const url = linksIn(text).find((link) => !this.#dismissed.get(place)?.includes(link)) ?? "";
    if (isSameDraft && url === this.#wanted.url) return;
    // Half a link would be a request to somebody else, such as example.co on the way to example.com.
    const added = text.length - known.text.length;
    const isTyped = added < PASTED_MIN_CHARACTERS && (text.startsWith(known.text) || known.text.startsWith(text));
    const isUnfinished = isTyped && !/\s/.test(text.slice(text.indexOf(url)));
    this.#want(isUnfinished && (text !== known.text || !this.#wanted.url) ? "" : url, added >= url.length ? PASTED_MS : TYPED_MS);
  }

  /** Removes the preview. Only a link that is added later gets another. */
  dismiss() {
    this.#dismissed.set(this.#known.place, linksIn(this.#known.text));
    this.#want("");
    this.#changed();
  }

  /** @param {string} url */
  #want(url, afterMs = 0) {
    const wanted = (this.#wanted = { url });
    this.fetched = this.failure = null;
    if (!url) return;
    setTimeout(async () => {
      if (wanted !== this.#wanted) return;
      const outcome = await this.#fetch(url).then((fetched) => ({ fetched }), (failure) => ({ failure }));
      if (wanted !== this.#wanted) return;
      Object.assign(this, outcome);
      this.#changed();
    }, afterMs);
  }
}
