// The messages that a timeline's replies quote. Those outside its window are fetched when a view asks for them.

const KEPT_MAX = 500;
const PARALLEL_MAX = 3;
const RETRY_MS = 5000;

export class Quotes {
  #timeline;
  #generation = 0;
  #known = new Map(); // ID → the message, null if it is gone, undefined while it is fetched
  #fetching = 0;

  constructor(timeline) {
    this.#timeline = timeline;
  }

  // Whatever empties the window, such as a logout or a restore, also ends these.
  get #kept() {
    const { generation } = this.#timeline.window;
    if (generation !== this.#generation) [this.#generation, this.#known] = [generation, new Map()];
    return this.#known;
  }

  // The message; null if it is gone; undefined if that is not known yet.
  get(id) {
    const found = this.#timeline.window.find(id);
    if (found?.Gone) return null;
    return found === undefined ? this.#kept.get(id) : found;
  }

  // Fetches the message unless it is known. The timeline changes afterwards, so a view can ask for the next.
  async want(id) {
    const [timeline, kept] = [this.#timeline, this.#kept];
    if (timeline.loading || timeline.problem || this.#fetching >= PARALLEL_MAX) return;
    if (kept.has(id) || timeline.window.find(id) !== undefined) return;
    kept.set(id, undefined);
    if (kept.size > KEPT_MAX) kept.delete(kept.keys().next().value);
    this.#fetching += 1;
    try {
      const message = await timeline.history.fetchOne(id);
      // An edit or a deletion that came meanwhile is newer.
      if (kept.get(id) === undefined) kept.set(id, message);
    } catch {
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      kept.delete(id);
    }
    this.#fetching -= 1;
    timeline.changed();
  }

  // A message was edited or, if `message` is null, deleted. Returns whether it is kept here.
  change(id, message) {
    if (!this.#kept.has(id)) return false;
    this.#kept.set(id, message);
    return true;
  }
}
