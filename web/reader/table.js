// Reads a CSV as spreadsheets save it, part by part. No DOM.

import { TABLE_PART_BYTES } from "./decoding.js";

/** @typedef {{ title: string, header: string[], body: string[][] }} Rows `title`: the lines above the header. */

// The first wins a tie, because a file with semicolons has commas in its numbers.
const DELIMITERS = ["\t", ";", ",", "|"];
const SAMPLE_ROWS = 50;
const COLUMNS_MAX = 500;

const filled = (/** @type {string[]} */ row) => row.filter((cell) => cell.trim());

export class Table {
  #papa;
  #delimiter = ",";
  /** @type {string[]} */
  #header = [];
  /** For each part, the unfinished row of the part before it: a quoted cell can have several lines. */
  #carried = [""];

  /** @param {any} papa Papa Parse. */
  constructor(papa) {
    this.#papa = papa;
  }

  /**
   * Returns the delimiter that gives most rows one width. Papa's own guess is misled by titles and decimal commas.
   * @param {string} text
   */
  #guess(text) {
    const scores = DELIMITERS.map((delimiter) => {
      /** @type {string[][]} */
      const rows = this.#papa.parse(text, { delimiter, newline: "\n", preview: SAMPLE_ROWS }).data;
      const widths = rows.map(({ length }) => length).filter((width) => width > 1);
      return Math.max(0, ...widths.map((width) => widths.filter((other) => other === width).length));
    });
    return DELIMITERS[scores.indexOf(Math.max(...scores))];
  }

  /**
   * Returns the rows that end in this part, or null if it is no table. The part before it must have been read.
   * @param {string} text @param {number} part @param {boolean} isLast @returns {Rows | null}
   */
  rowsOf(text, part, isLast) {
    const named = part ? null : /^sep=(.)\n/i.exec(text); // as Excel reads it
    if (!part) this.#delimiter = named?.[1] ?? this.#guess(text);
    const input = this.#carried[part] + text.slice(named?.[0].length);
    const { data, errors, meta } = new this.#papa.Parser({ delimiter: this.#delimiter, newline: "\n" }).parse(input, 0, !isLast);
    const rows = /** @type {string[][]} */ (data).filter((row) => filled(row).length);
    const rest = (this.#carried[part + 1] = input.slice(meta.cursor));
    if (errors.length || rest.length > TABLE_PART_BYTES || rows.some((row) => row.length > COLUMNS_MAX)) return null;
    if (part) return { title: "", header: this.#header, body: rows };
    const at = Math.max(0, rows.slice(0, SAMPLE_ROWS).findIndex((row) => filled(row.slice(1)).length));
    this.#header = rows[at] ?? [];
    return { title: rows.slice(0, at).map(([cell]) => cell).join("\n"), header: this.#header, body: rows.slice(at + 1) };
  }
}
