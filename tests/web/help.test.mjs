// The page Help shows docs/users/ whole, with links that lead somewhere.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import test from "node:test";

import { blocksOf, OWN_SITE, PAGES } from "../../web/help/guide.js";
import { childrenOf } from "../../web/text/markdown.js";

const FOLDER = new URL("../../docs/users/", import.meta.url);
const flattened = (node) => [node, ...(typeof node === "string" ? [] : childrenOf(node).flatMap(flattened))];
const nodes = PAGES.flatMap((page) => blocksOf(page, readFileSync(new URL(`${page}.md`, FOLDER), "utf8"))).flatMap(flattened);

test("Help lists each page of the users' guide", () => {
  assert.deepEqual(PAGES.map((page) => `${page}.md`).sort(), readdirSync(FOLDER).sort());
});

test("each link within the guide leads to one of its headings", () => {
  const addresses = new Set(nodes.map((node) => node.address));
  const links = nodes.filter((node) => node.href?.startsWith(OWN_SITE)).map((node) => node.href.slice(OWN_SITE.length));
  assert.ok(links.includes("#//help/notifications/keywords"));
  assert.deepEqual(links.filter((link) => !addresses.has(link)), []);
});

test("no mark of Markdown and no line break is left in the guide's text", () => {
  assert.deepEqual(nodes.filter((node) => typeof node === "string" && /\*\*|\]\(|`|\n|^\||^#+ /.test(node)), []);
});
