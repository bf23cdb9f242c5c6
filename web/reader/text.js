// A text file in the reader, as lines or as a table.

import { t, tc } from "../text/i18n.js";
import { html } from "../ui/render.js";
import { decoded, isBinary, isUtf8, partsIn, readPart, utf16Of } from "./decoding.js";
import { loadPapa } from "./libraries.js";
import { Table } from "./table.js";

const HEAD_BYTES = 1024;
/** The encodings that the user can choose for a file that is not Unicode. Its bytes do not tell which is right. */
const ENCODINGS = {
  "windows-1252": tc("encoding", "Western"),
  macintosh: tc("encoding", "Western (Mac)"),
  "windows-1250": tc("encoding", "Central European"),
  "windows-1257": tc("encoding", "Baltic"),
  "windows-1251": tc("encoding", "Cyrillic"),
  "windows-1253": tc("encoding", "Greek"),
  "windows-1254": tc("encoding", "Turkish"),
  "windows-1255": tc("encoding", "Hebrew"),
  "windows-1256": tc("encoding", "Arabic"),
  "windows-874": tc("encoding", "Thai"),
  "windows-1258": tc("encoding", "Vietnamese"),
  shift_jis: tc("encoding", "Japanese"),
  "euc-kr": tc("encoding", "Korean"),
  gb18030: tc("encoding", "Simplified Chinese"),
  big5: tc("encoding", "Traditional Chinese"),
  "utf-8": "UTF-8",
};

const note = (/** @type {string} */ text) => html`<p class="reader-note" role="status">${text}</p>`;
const cellClass = (/** @type {string} */ cell) => (/^[-+]?\d[\d.,]*%?$/.test(cell) ? "number" : null);

/** @param {import("./table.js").Rows} rows */
const tableView = ({ title, header, body }) => html`
  ${title && html`<pre>${title}</pre>`}
  <table>
    <thead><tr>${header.map((cell, n) => (cell.trim() ? html`<th scope="col" class=${cellClass(body[0]?.[n])}>${cell}</th>` : html`<td></td>`))}</tr></thead>
    <tbody>${body.map((row) => html`<tr>${row.map((cell) => html`<td class=${cellClass(cell)}>${cell}</td>`)}</tr>`)}</tbody>
  </table>`;

/** @param {import("./reader.js").Host} host @param {boolean} isTable @returns {Promise<import("./reader.js").Content>} */
export async function openText(host, isTable) {
  const [head, papa] = await Promise.all([host.read(0, HEAD_BYTES), isTable && loadPapa()]);
  const [utf16, parts, table] = [utf16Of(head), partsIn(host.size), new Table(papa)];
  let showsTable = isTable;
  let encoding = ""; // of the parts that are not Unicode, once there was one

  const toggle = () => {
    showsTable = !showsTable;
    host.show(showsTable ? 0 : undefined);
  };
  const choose = (/** @type {{ target: HTMLSelectElement }} */ { target }) => {
    encoding = target.value;
    host.show(showsTable ? 0 : undefined);
  };
  return {
    parts,
    get isSequential() {
      return showsTable;
    },
    controls: () => [
      isTable && html`<button type="button" @click=${toggle}>${showsTable ? t("Show as text") : t("Show as a table")}</button>`,
      encoding && html`<label>${t("Encoding")} <select @change=${choose}>
        ${Object.entries(ENCODINGS).map(([name, label]) => html`<option value=${name}>${label}</option>`)}
      </select></label>`,
    ],
    async view(part) {
      const bytes = await readPart(host, part, utf16);
      const text = decoded(bytes, utf16 || (isUtf8(bytes) ? "utf-8" : (encoding ||= "windows-1252")));
      if (!text) return note(t("This file is empty."));
      if (isBinary(text)) return note(t("This is not text that the chat can show. Download the file to open it in another program."));
      if (!showsTable) return html`<pre>${text}</pre>`;
      const rows = table.rowsOf(text, part, part === parts - 1);
      if (rows) return tableView(rows);
      showsTable = false;
      return html`${note(/* Translators: Of a CSV file. "Quotes" are quotation marks. */ t("Shown as text, because its quotes do not match or a row is too long for a table."))}<pre>${text}</pre>`;
    },
  };
}
