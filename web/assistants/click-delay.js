// Keeps a button from working until the person has had time to see what it does. Another site that has a handle on this
// window could otherwise swap the question, or bring the window to the front, just before a click.

const DELAY_MS = 1000;

export class ClickDelay {
  isOver = false;
  #draw;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;

  /** @param {() => void} draw */
  constructor(draw) {
    this.#draw = draw;
    addEventListener("blur", () => this.#stop());
    addEventListener("focus", () => this.restart());
    document.addEventListener("visibilitychange", () => this.restart());
  }

  restart() {
    this.#stop();
    this.#timer = setTimeout(() => {
      this.isOver = true;
      this.#draw();
    }, DELAY_MS);
  }

  #stop() {
    clearTimeout(this.#timer);
    this.isOver = false;
    this.#draw();
  }
}
