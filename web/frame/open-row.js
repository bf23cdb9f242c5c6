// Keeps the open room's row in view while the sidebar fills and changes, until the user scrolls or uses the list.
// It looks after the frame is painted, so a switch of rooms forces no layout.

const SEEN_RATIO = 0.9;
/** The top of the list lies under a heading, which is as high as a row. */
export const belowHeading = () => `${matchMedia("(pointer: coarse)").matches ? -44 : -28}px 0px 0px`;

export class OpenRow {
  #list;
  #observer;
  #isFollowing = true;
  #hasMoved = false;
  /** @type {Element | null} */
  #row = null;
  #place = -1;
  /** Where this class has left the list. Any other position is the user's. */
  #top = 0;

  /** @param {HTMLElement} list @param {() => void} prepare Draws the rows before the open one. */
  constructor(list, prepare) {
    this.#list = list;
    this.#observer = new IntersectionObserver((entries) => {
      const [{ intersectionRatio }, hasMoved] = [entries[entries.length - 1], this.#hasMoved];
      this.#hasMoved = false;
      if (intersectionRatio >= SEEN_RATIO || !this.#isFollowing) return;
      this.#isFollowing = hasMoved || this.#top === list.scrollTop;
      if (!this.#isFollowing) return;
      prepare();
      this.#reveal(intersectionRatio > 0);
    }, { root: list, rootMargin: belowHeading(), threshold: SEEN_RATIO });
    for (const use of ["pointerdown", "keydown", "wheel"]) list.addEventListener(use, () => (this.#isFollowing = false), { passive: true });
  }

  /** Call it when another room is opened. */
  follow() {
    [this.#isFollowing, this.#place] = [true, -1];
  }

  /** Call it after each draw. @param {Element | null} row @param {number} place The number of rooms above it. */
  watch(row, place) {
    if (row === this.#row && place === this.#place) return;
    [this.#row, this.#place, this.#hasMoved] = [row, place, true];
    this.#observer.disconnect();
    if (row) this.#observer.observe(row);
  }

  /** @param {boolean} isNear A row that is partly in view may have been clicked, and must stay under the pointer. */
  #reveal(isNear) {
    if (!this.#row) return;
    const [list, row, view] = [this.#list, this.#row.getBoundingClientRect(), this.#list.getBoundingClientRect()];
    const [up, down] = [row.top - row.height - view.top, row.bottom - view.bottom];
    list.scrollTop += isNear ? Math.min(up, 0) || Math.max(down, 0) : (up + down) / 2;
    this.#top = list.scrollTop;
  }
}
