// <queued-picture>: downloads its <img> only while it is on the screen, and only a few at once.
// `loading="lazy"` begins several screens ahead and never gives up, so pictures took all connections from the messages.

import { html, keyed, memo } from "../ui/render.js";
import { Source } from "./source.js";

const AT_ONCE = 3; // of a browser's six connections to a server; uploads take two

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

export function defineQueuedPicture() {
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

  function advance() {
    for (const picture of running.keys()) if (!visible.has(picture)) picture.abort();
    // The smallest first, so that thumbnails do not wait for an original.
    const waiting = [...visible].filter((each) => !each.isDone && !running.has(each)).sort((a, b) => a.source.size - b.source.size);
    for (const picture of waiting.slice(0, AT_ONCE - running.size)) picture.start();
  }

  class QueuedPicture extends HTMLElement {
    source = /** @type {Source} */ ({});
    isDone = false;

    get #image() {
      return /** @type {HTMLImageElement} */ (this.firstElementChild);
    }

    /** A source that has found another way to its file is loaded again. @param {string} url */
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

    start() {
      const attempt = new AbortController();
      const { signal } = attempt;
      const finish = () => {
        if (signal.aborted) return;
        attempt.abort();
        running.delete(this);
        this.isDone = this.source.url === this.#image.getAttribute("src");
        advance();
      };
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
