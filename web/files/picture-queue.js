// <queued-picture>: downloads its <img> only while it is on the screen, and only a few at once.
// `loading="lazy"` begins several screens ahead and never gives up, so pictures took all connections from the messages.
// On a slow link, or if the browser is set to save data, a large picture is deferred until the user asks for it.

import { t } from "../text/i18n.js";
import { sizeText } from "../text/units.js";
import { html, keyed, memo } from "../ui/render.js";
import { Source } from "./source.js";

const AT_ONCE = 3; // of a browser's six connections to a server; uploads take two
/** Pictures up to this size, which includes all thumbnails, are never deferred. */
const SMALL_BYTES = 50_000;
/** A download that takes this long shows that the link is too slow for pictures of about its size. */
const SLOW_MS = 5000;
/** How long a link counts as slow, unless the page connects anew. */
const STAYS_SLOW_MS = 5 * 60_000;

/** @param {Source} source @param {string} alt @param {(image: HTMLImageElement) => void} loaded */
export const queuedPicture = (source, alt, loaded) => html`
  <queued-picture .source=${source} .url=${source.url}>
    <img decoding="async" alt=${alt} @load=${(/** @type {{ target: HTMLImageElement }} */ { target }) => loaded(target)} />
  </queued-picture>`;

/**
 * A file's smallest picture, as decoration outside a list of files. It stays empty if it cannot be loaded.
 * @param {import("../app.js").Chat} chat @param {{ Hash: string, Name: string, Size: number }} file
 */
export const smallPicture = (chat, file) => keyed([file.Hash], String, () => memo([], () => {
  const source = new Source(chat, { ...file, Type: "image/*" }, { thumbnail: true, changed() {} });
  return queuedPicture(source, "", () => source.close());
}));

/** @param {import("../app.js").Chat} chat */
export function defineQueuedPicture(chat) {
  /** Until that time, pictures above that size are deferred. */
  let slow = { bytes: 0, until: 0 };
  /** @type {Set<string>} The URLs of large pictures that are not deferred: the user asked for them, or the browser has them. */
  const wanted = new Set();
  /** @type {Set<QueuedPicture>} */
  const visible = new Set();
  /** @type {Map<QueuedPicture, AbortController>} */
  const running = new Map();
  const screen = new IntersectionObserver((entries) => {
    for (const { target, isIntersecting } of entries) {
      visible[isIntersecting && target.isConnected ? "add" : "delete"](/** @type {QueuedPicture} */ (target));
    }
    advance();
  });

  chat.on("hello", () => {
    slow.until = 0;
    advance();
  });

  /** @param {QueuedPicture} picture */
  function isDeferred({ isDone, source: { size, url } }) {
    const savesData = /** @type {any} */ (navigator).connection?.saveData;
    return !isDone && size > SMALL_BYTES && !wanted.has(url) && (savesData || (size > slow.bytes && Date.now() < slow.until));
  }

  /** Aborts the downloads that are no longer needed, and starts the next ones. */
  function advance() {
    for (const picture of running.keys()) if (!visible.has(picture) || isDeferred(picture)) picture.abort();
    for (const picture of visible) picture.dataset.deferred = isDeferred(picture) ? `${t("Show picture")}\n${sizeText(picture.source.size)}` : "";
    const waiting = [...visible].filter((each) => !each.isDone && !running.has(each) && !each.dataset.deferred);
    // The smallest first, so that thumbnails do not wait for an original.
    waiting.sort((a, b) => a.source.size - b.source.size);
    for (const picture of waiting.slice(0, AT_ONCE - running.size)) picture.start();
  }

  class QueuedPicture extends HTMLElement {
    source = /** @type {Source} */ ({});
    isDone = false;

    get #image() {
      return /** @type {HTMLImageElement} */ (this.firstElementChild);
    }

    /** Loads the picture again if its source has a new URL, as after a failover. @param {string} url */
    set url(url) {
      if (url === this.#image.getAttribute("src")) return;
      this.abort();
      this.isDone = false;
      if (visible.has(this)) advance();
    }

    connectedCallback() {
      screen.observe(this);
    }

    disconnectedCallback() {
      screen.unobserve(this);
      this.abort();
      // Not at once: its neighbours may be about to leave too.
      if (visible.delete(this)) queueMicrotask(advance);
    }

    /** Exempts this picture from being deferred, also when its room is opened again. */
    want() {
      if (this.source.size > SMALL_BYTES) wanted.add(this.source.url);
      advance();
    }

    start() {
      const attempt = new AbortController();
      const { signal } = attempt;
      const finish = () => {
        if (signal.aborted) return;
        attempt.abort();
        running.delete(this);
        this.isDone = this.source.url === this.#image.getAttribute("src");
        this.want();
      };
      setTimeout(() => {
        if (signal.aborted || wanted.has(this.source.url)) return;
        slow = { bytes: this.source.size / 2, until: Date.now() + STAYS_SLOW_MS };
        advance();
      }, SLOW_MS);
      running.set(this, attempt);
      this.#image.addEventListener("load", finish, { signal });
      this.#image.addEventListener("error", () => this.source.recover(signal).then(finish), { signal, once: true });
      this.#image.src = this.source.followNode();
    }

    abort() {
      running.get(this)?.abort();
      if (running.delete(this)) this.#image.removeAttribute("src");
    }
  }

  customElements.define("queued-picture", QueuedPicture);
}
