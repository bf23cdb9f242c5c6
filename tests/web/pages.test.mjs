// A page of the web client exists only with its row in web/pages/index.js.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";

import { PAGES } from "../../web/pages/index.js";

const FOLDER = new URL("../../web/pages/", import.meta.url);

test("each file in web/pages/ has a row in web/pages/index.js", async () => {
  const listed = [...PAGES.values()].map(({ Page }) => Page);
  const index = readFileSync(new URL("index.js", FOLDER), "utf8");
  for (const file of readdirSync(FOLDER).filter((name) => name.endsWith(".js") && name !== "index.js")) {
    const exported = Object.values(await import(new URL(file, FOLDER)));
    assert.ok(
      exported.some((each) => listed.includes(each) || (index.includes(`import("./${file}")`) && index.includes(`Page: ${each.name},`))),
      `web/pages/${file} cannot be opened: add its class to PAGES in web/pages/index.js`,
    );
  }
});
