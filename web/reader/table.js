// Reads a CSV as spreadsheets save it, part by part. No DOM.

import { TABLE_PART_BYTES } from "./decoding.js";

/**
 * @typedef {object} Rows
 * @property {string} title The lines above the header.
 * @property {string[]} header
 * @property {string[][]} body
 * @property {{ cells: string[], number: number }[]} numbered The part's title, header and body. As in a spreadsheet, empty rows count.
 */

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
  /** For each part, the number of its first row. */
  #firstNumbers = [1];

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
    const first = this.#firstNumbers[part];
    const numbered = /** @type {string[][]} */ (data).map((cells, n) => ({ cells, number: first + n })).filter(({ cells }) => filled(cells).length);
    const rows = numbered.map(({ cells }) => cells);
    this.#firstNumbers[part + 1] = first + data.length;
    const rest = (this.#carried[part + 1] = input.slice(meta.cursor));
    if (errors.length || rest.length > TABLE_PART_BYTES || rows.some((row) => row.length > COLUMNS_MAX)) return null;
    if (part) return { title: "", header: this.#header, body: rows, numbered };
    const at = Math.max(0, rows.slice(0, SAMPLE_ROWS).findIndex((row) => filled(row.slice(1)).length));
    this.#header = rows[at] ?? [];
    return { title: rows.slice(0, at).map(([cell]) => cell).join("\n"), header: this.#header, body: rows.slice(at + 1), numbered };
  }
}
