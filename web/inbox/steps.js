// What the user has done in the inbox, so that it can be undone step by step. Does not know the document.

/**
 * @typedef {object} Note What is told of a step.
 * @property {string} text
 * @property {() => Promise<unknown>} [undo]
 * @property {Promise<unknown>} [confirmed] For a step that is shown before the cluster has it. Rejects if that fails.
 */

/** @template Place Where a step was taken. */
export class Steps {
  /** @type {{ place: Place, ended: Promise<Note | undefined>, note?: Note }[]} In the order in which they began. */
  #steps = [];
  /** @type {Set<{ place: Place, ended: Promise<unknown> }>} The undos that are under way. */
  #undoing = new Set();
  #changed;
  #fail;

  /** @param {() => void} changed @param {(problem: unknown) => void} fail */
  constructor(changed, fail) {
    this.#changed = changed;
    this.#fail = fail;
  }

  /** That of the latest step that has ended. */
  get note() {
    return this.#steps.findLast(({ note }) => note)?.note;
  }

  /** The places of the undos that are under way. */
  get undoing() {
    return [...this.#undoing].map(({ place }) => place);
  }

  /** Resolves to the step's note, or to undefined if it has failed. @param {Place} place @param {Promise<Note | undefined>} work */
  async take(place, work) {
    const drop = (/** @type {unknown} */ problem) => {
      this.#steps = this.#steps.filter((each) => each !== step);
      this.#fail(problem);
      return undefined;
    };
    /** @type {{ place: Place, ended: Promise<Note | undefined>, note?: Note }} */
    const step = { place, ended: work.catch(drop) };
    this.#steps = [...this.#steps.filter(({ note }) => !note || note.undo), step];
    step.note = await step.ended;
    step.note?.confirmed?.catch(drop);
    this.#changed();
    return step.note;
  }

  /**
   * Undoes the latest step, also one that is still under way, and resolves to its place. A step whose undo fails stays.
   * @param {(place: Place) => void} begin Is called just before.
   * @param {(one: Place, other: Place) => unknown} [areApart] Whether an undo may overtake the one before it.
   */
  async undo(begin, areApart) {
    for (let step = this.#steps.pop(); step; step = this.#steps.pop()) {
      this.#changed();
      const { place } = step;
      const earlier = [...this.#undoing].filter((each) => !areApart?.(each.place, place)).map(({ ended }) => ended);
      const ended = Promise.allSettled(earlier).then(() => step.ended).then(async (note) => {
        if (!note?.undo) return false;
        begin(place);
        await note.undo();
        return true;
      });
      const undoing = { place, ended };
      this.#undoing.add(undoing);
      try {
        if (await ended) return place;
      } catch (problem) {
        this.#steps.push(step);
        this.#fail(problem);
        break;
      } finally {
        this.#undoing.delete(undoing);
      }
    }
    return undefined;
  }
}
