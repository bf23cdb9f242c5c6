// A text file in the reader, as lines or as a table.

import { language, t } from "../text/i18n.js";
import { numberText } from "../text/units.js";
import { html } from "../ui/render.js";
import { decoded, isBinary, isUtf8, partsIn, readingAhead, readPart, TABLE_PART_BYTES, TEXT_PART_BYTES, utf16Of } from "./decoding.js";
import { ENCODINGS, likeliestEncoding, usualEncoding } from "./encodings.js";
import { loadDetector, loadPapa } from "./libraries.js";
import { excerptOf, marked } from "./search.js";
import { Table } from "./table.js";

/** @typedef {import("./search.js").Hit} Hit @typedef {import("./reader.js").Host} Host */

const MARK_BYTES = 2;

const note = (/** @type {string} */ text) => html`<p class="reader-note" role="status">${text}</p>`;
const cellClass = (/** @type {string} */ cell) => (/^[-+]?\d[\d.,]*%?$/.test(cell) ? "number" : null);

/** @param {import("./table.js").Rows} rows @param {Hit} [hit] Its index 0 is the header. */
const tableView = ({ title, header, body }, hit) => html`
  ${title && html`<pre>${title}</pre>`}
  <table>
    <thead><tr>${header.map((cell, n) => (cell.trim() ? html`<th scope="col" class=${cellClass(body[0]?.[n])}>${cell}</th>` : html`<td></td>`))}</tr></thead>
    <tbody>${body.map((row, n) => html`<tr class=${hit?.index === n + 1 && "reader-hit"}>${row.map((cell) =>
      html`<td class=${cellClass(cell)}>${hit?.index === n + 1 ? marked(cell, hit.pattern) : cell}</td>`)}</tr>`)}</tbody>
  </table>`;

/** @param {string} text @param {Hit} [hit] */
function linesView(text, hit) {
  if (!hit) return html`<pre>${text}</pre>`;
  const lines = text.split("\n");
  const [above, below] = [[...lines.slice(0, hit.index), ""], ["", ...lines.slice(hit.index + 1)]].map((each) => each.join("\n"));
  return html`<pre>${above}<span class="reader-hit">${marked(lines[hit.index] ?? "", hit.pattern)}</span>${below}</pre>`;
}

/** The encoding of those parts of a file that are not Unicode. */
class LegacyEncoding {
  name = ""; // empty until there was such a part
  /** @type {Promise<unknown> | null} */
  #guessed = null;
  #changed;

  /** @param {() => void} changed */
  constructor(changed) {
    this.#changed = changed;
  }

  /** @param {Uint8Array} bytes */
  async of(bytes) {
    await (this.#guessed ??= this.#guess(bytes));
    return this.name;
  }

  /** @param {Uint8Array} bytes */
  async #guess(bytes) {
    const usual = usualEncoding([language, ...navigator.languages]);
    this.name = await loadDetector().then((detector) => likeliestEncoding(detector, bytes, usual), () => usual);
  }

  /** @param {string} name */
  #choose(name) {
    this.name = name;
    this.#changed();
  }

  view() {
    return this.name && html`<label>${t("Encoding")}
      <select @change=${(/** @type {{ target: HTMLSelectElement }} */ { target }) => this.#choose(target.value)}>
        ${Object.entries(ENCODINGS).map(([name, [label]]) => html`<option value=${name} .selected=${name === this.name}>${label}</option>`)}
      </select></label>`;
  }
}

/** @param {Host} host @param {boolean} isTable @returns {Promise<import("./reader.js").Content>} */
export async function openText(host, isTable) {
  const [head, papa] = await Promise.all([host.read(0, MARK_BYTES), isTable && loadPapa()]);
  const partBytes = isTable ? TABLE_PART_BYTES : TEXT_PART_BYTES;
  const [utf16, parts, table] = [utf16Of(head), partsIn(host.size, partBytes), new Table(papa)];
  let showsTable = isTable;
  const showAgain = () => host.show(showsTable ? 0 : undefined);
  const legacy = new LegacyEncoding(showAgain);

  /** @param {Pick<Host, "size" | "read">} file @param {number} part */
  async function textOf(file, part) {
    const bytes = await readPart(file, part, partBytes, utf16);
    return decoded(bytes, utf16 || (isUtf8(bytes) ? "utf-8" : await legacy.of(bytes)));
  }
  const toggle = () => {
    showsTable = !showsTable;
    showAgain();
  };
  return {
    parts,
    get isSequential() {
      return showsTable;
    },
    controls: () => [
      isTable && html`<button type="button" @click=${toggle}>${showsTable ? t("Show as text") : t("Show as a table")}</button>`,
      legacy.view(),
    ],
    async view(part, hit) {
      if (hit) showsTable = Boolean(hit.isRow);
      const text = await textOf(host, part);
      if (!text) return note(t("This file is empty."));
      if (isBinary(text)) return note(t("This is not text that the chat can show. Download the file to open it in another program."));
      if (!showsTable) return linesView(text, hit);
      const rows = table.rowsOf(text, part, part === parts - 1);
      if (rows) return tableView(rows, hit);
      showsTable = false;
      return html`${note(/* Translators: Of a CSV file. "Quotes" are quotation marks. */ t("Shown as text, because its quotes do not match or a row is too long for a table."))}<pre>${text}</pre>`;
    },
    async *search(pattern) {
      const file = readingAhead(host);
      let [isRow, firstLine] = [showsTable, 1];
      for (let part = 0; part < parts; part++) {
        const text = await textOf(file, part);
        const rows = isRow && table.rowsOf(text, part, part === parts - 1);
        const lines = text.split("\n");
        const entries = rows ? rows.numbered.map(({ cells }) => cells.filter(Boolean).join(" · ")) : lines;
        isRow = Boolean(rows);
        for (const [n, entry] of entries.entries()) {
          const [span] = pattern.spansIn(entry);
          if (!span) continue;
          const number = numberText(rows ? rows.numbered[n].number : firstLine + n);
          const index = rows ? Math.max(0, n + 1 - (entries.length - rows.body.length)) : n;
          const place = isRow ? /* Translators: Of a table. */ t("Row {number}", { number }) : t("Line {number}", { number });
          yield { place, excerpt: excerptOf(entry, span[0]), part, index, pattern, isRow };
        }
        firstLine += lines.length - 1;
        yield null;
      }
    },
  };
}
