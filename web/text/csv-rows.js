// Narrows a node's CSV file to the rows that a page shows. The cells stay as the node has escaped them.

const ROW = /(?:"[^"]*"|[^"\n])*\n/g;

/** The file with its header and the chosen rows. @param {Blob} file @param {(rows: string[]) => string[]} choose */
export async function withRows(file, choose) {
  const [header = "", ...rows] = (await file.text()).match(ROW) ?? [];
  // `text()` drops the byte order mark, which Excel needs.
  return new Blob(["\ufeff", header, ...choose(rows)], { type: file.type });
}

/** Drops the apostrophes that keep a spreadsheet from seeing a formula. @param {string} text */
const unguarded = (text) => text.replace(/'(?=[\s"]*[-=+@＝＋－＠])/g, "");

/** @param {string} row */
function firstCell(row) {
  const [plain = "", quoted] = /^"((?:[^"]|"")*)"|^[^,]*/.exec(row) ?? [];
  return quoted?.replaceAll('""', '"') ?? plain;
}

/** The rows whose first cell is one of the names, in the order of these. @param {string[]} rows @param {string[]} names */
export function rowsNamed(rows, names) {
  const places = new Map(names.map((name, at) => [unguarded(name), at]));
  const placed = rows.map((row) => ({ row, at: places.get(unguarded(firstCell(row))) ?? -1 }));
  return placed.filter(({ at }) => at >= 0).sort((a, b) => a.at - b.at).map(({ row }) => row);
}
