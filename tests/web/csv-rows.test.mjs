// Narrowing a node's CSV file to the rows of a table.

import assert from "node:assert/strict";
import { test } from "node:test";

import { rowsNamed } from "../../web/text/csv-rows.js";

test("rows are found by their first cell, also a quoted or guarded one, and take the table's order", () => {
  const rows = ["'=sum,1\r\n", '"a,\'-""b""",2\r\n', "o'neil,3\r\n", "oneil,4\r\n", "other,oneil\r\n"];
  assert.deepEqual(rowsNamed(rows, ["oneil", 'a,-"b"', "gone", "=sum"]), [rows[3], rows[1], rows[0]]);
});
