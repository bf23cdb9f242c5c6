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
  /** @type {Promise<unknown>} */
  #undoing = Promise.resolve();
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
   * It waits for the undo before it, because two steps may be about the same room.
   * @param {(place: Place) => void} begin Is called just before.
   */
  undo(begin) {
    const taken = new Set(this.#steps);
    const undone = this.#undoing.then(() => this.#undoLatestOf(taken, begin));
    this.#undoing = undone.catch(() => {});
    return undone;
  }

  /** @param {Set<unknown>} taken @param {(place: Place) => void} begin */
  async #undoLatestOf(taken, begin) {
    for (const step of this.#steps.filter((each) => taken.has(each)).reverse()) {
      this.#steps = this.#steps.filter((each) => each !== step);
      this.#changed();
      const undo = (await step.ended)?.undo;
      if (!undo) continue;
      begin(step.place);
      try {
        await undo();
        return step.place;
      } catch (problem) {
        this.#steps.push(step);
        this.#fail(problem);
        break;
      }
    }
    return undefined;
  }
}
