// Which second halves of double clicks the page drops.

import assert from "node:assert/strict";
import { test } from "node:test";
import { dropStrayClicks } from "../../web/ui/single-click.js";

let listener;
globalThis.addEventListener = (_, given) => (listener = given);
dropStrayClicks();

function button({ dialog = null, ...more } = {}) {
  const made = { type: "button", form: null, isConnected: true, closest: (name) => (name === "dialog" ? dialog : made), ...more };
  return made;
}

function isDropped(first, second) {
  let dropped = false;
  const click = (target, detail) => listener({ target, detail, preventDefault: () => (dropped = true), stopImmediatePropagation() {} });
  click(first, 1);
  click(second, 2);
  return dropped;
}

test("a button that stays gets both clicks", () => {
  const next = button();
  assert.equal(isDropped(next, next), false);
});

test("the second click does not hit what has taken a removed button's place", () => {
  assert.equal(isDropped(button({ isConnected: false }), button()), true);
});

test("the second click does not send a form again, which may show a warning by then", () => {
  const submit = button({ type: "submit", form: {} });
  assert.equal(isDropped(submit, submit), true);
});

test("the second click neither answers nor closes the dialog that the first has opened", () => {
  assert.equal(isDropped(button(), button({ dialog: {} })), true);
});
