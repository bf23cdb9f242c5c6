// Files that are dropped on the page.

import assert from "node:assert/strict";
import { test } from "node:test";

import { acceptDrops } from "../../web/files/drop.js";
import { Page } from "./page.mjs";

test("a picture of the page is not attached, and a file from the desktop is, also after such a drag", () => {
  const [page, window, attached] = [new Page(), new EventTarget(), []];
  page.querySelector = () => null;
  globalThis.addEventListener = window.addEventListener.bind(window);
  acceptDrops({ store: { shown: "room" }, find: page.find }, () => ({ tray: { add: (files) => attached.push(...files) } }));
  const drag = (file, ...types) => {
    const dataTransfer = { types: ["Files"], items: [{ kind: "file", webkitGetAsEntry: () => null, getAsFile: () => file }] };
    for (const type of types) window.dispatchEvent(Object.assign(new Event(type), { dataTransfer }));
  };

  drag("dropped.png", "dragstart", "dragover", "drop", "dragend");
  drag("let-go.png", "dragstart", "dragover", "dragend");
  drag("plan.pdf", "dragover", "drop");
  assert.deepEqual(attached, ["plan.pdf"]);
});
