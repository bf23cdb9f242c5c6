// Below the sidebar's list: the newest direct messages and mentions whose rows are scrolled out of view, or else a hint
// that an unread room lies further down. It has its own space, so it covers no row.

import { t, tn } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { html, keyed } from "../ui/render.js";
import { belowHeading } from "./open-row.js";
import { goTo, roomIcon } from "./parts.js";
import { badgeCount, badgeText, isBold, roomOf, titleOf } from "./rooms.js";

const NAMED_MAX = 2;
const SEEN_RATIO = 0.75;

/** Tells which of some rows are out of view. An observer forces no layout. */
class HiddenRows {
  /** @type {Map<Element, boolean>} */
  #isHidden = new Map();
  #observer;

  /** @param {IntersectionObserverInit} options @param {() => void} changed */
  constructor(options, changed) {
    this.#observer = new IntersectionObserver((entries) => {
      for (const { target, intersectionRatio } of entries) {
        if (this.#isHidden.has(target)) this.#isHidden.set(target, intersectionRatio < SEEN_RATIO);
      }
      changed();
    }, { ...options, threshold: SEEN_RATIO });
  }

  /** @param {Element[]} rows */
  watch(rows) {
    const before = this.#isHidden;
    this.#isHidden = new Map(rows.map((row) => [row, before.get(row) ?? false]));
    for (const row of before.keys()) if (!this.#isHidden.has(row)) this.#observer.unobserve(row);
    for (const row of rows) this.#observer.observe(row);
  }

  get rooms() {
    return [...this.#isHidden].filter(([, isHidden]) => isHidden).map(([row]) => row.getAttribute("data-room") ?? "");
  }
}

export class OutOfView {
  #app;
  #changed;
  /** @type {HiddenRows | undefined} */
  #urgent;
  /** @type {HiddenRows | undefined} */
  #below;
  /** @type {Map<string, { count: number, id: number }>} Each room's badge, and its last message when that last rose. */
  #badges = new Map();

  /** @param {import("../app.js").App} app @param {() => void} changed */
  constructor(app, changed) {
    this.#app = app;
    this.#changed = changed;
  }

  /** Observes the unread rows. Call it after each draw of the sidebar. */
  watch() {
    const { find } = this.#app;
    this.#urgent ??= new HiddenRows({ root: find("room-list"), rootMargin: belowHeading() }, this.#changed);
    const rows = this.#unreadRows();
    this.#urgent.watch(rows.filter((row) => this.#badges.has(row.dataset.room ?? "")));
    // For this one, all that is above the view counts as in view.
    this.#below ??= new HiddenRows({ root: find("room-list"), rootMargin: "1000000px 0px 0px" }, this.#changed);
    this.#below.watch(rows.slice(-1));
  }

  /**
   * Returns the buttons that lead to the unread rooms out of view.
   * @param {string[]} names All rooms of the sidebar.
   * @param {string | undefined} undrawn The first unread room that has no row yet.
   * @param {(room: string) => void} scrollTo
   */
  view(names, undrawn, scrollTo) {
    const { store, find } = this.#app;
    this.#noteBadges(names);
    const hidden = new Set(this.#urgent?.rooms);
    const urgent = [...this.#badges].filter(([name]) => hidden.has(name)).sort(([, a], [, b]) => b.id - a.id);
    const button = (/** @type {(typeof urgent)[number]} */ [name, { count }]) => html`
      <button class="has-unread" type="button"
        aria-label="${titleOf(store, name)}, ${tn("{count} new for you", "{count} new for you", Math.min(count, 99), { count: badgeText(count) })}"
        @click=${() => goTo(store, name)}>${roomIcon(store, roomOf(store, name))}
        <span class="name" dir="auto">${titleOf(store, name)}</span><span class="unread">${badgeText(count)}</span>
      </button>`;
    const showNext = () => {
      const end = find("room-list").getBoundingClientRect().bottom;
      const name = this.#unreadRows().find((row) => row.getBoundingClientRect().bottom > end)?.dataset.room ?? undrawn;
      if (name) scrollTo(name);
    };
    const isBelow = Boolean(undrawn) || this.#below?.rooms.some((name) => isBold(store, name));
    return html`<div id="out-of-view" ?hidden=${!urgent.length && !isBelow}>
      ${keyed(urgent.slice(0, NAMED_MAX), (/** @type {string[]} */ [name]) => name, button)}
      <button id="unread-below" type="button" ?hidden=${urgent.length} @click=${showNext}>${icon("down")}${/* Translators: scrolls to unread rooms */ t("Unread below")}</button>
    </div>`;
  }

  /** Keeps `#badges` current. By `lastID` alone, chatter after an old mention would displace a new one. @param {string[]} names */
  #noteBadges(names) {
    const [{ store }, before] = [this.#app, this.#badges];
    this.#badges = new Map();
    for (const name of names) {
      const [count, old] = [badgeCount(store, name), before.get(name)];
      if (count && isBold(store, name)) this.#badges.set(name, { count, id: old && old.count >= count ? old.id : roomOf(store, name).lastID });
    }
  }

  #unreadRows() {
    return [...this.#app.find("room-list").querySelectorAll("a.has-unread")].map((link) => /** @type {HTMLElement} */ (link.parentElement));
  }
}
