import { readFileSync } from "node:fs";

import js from "@eslint/js";
import { defineConfig, globalIgnores } from "eslint/config";
import globals from "globals";

const exempt = readFileSync(new URL("scripts/js-exempt.txt", import.meta.url), "utf8")
  .split("\n")
  .filter((line) => line && !line.startsWith("#"));

// What Safari 16.4, Firefox 115 or Chrome 110 lacks, by MDN's browser-compat-data. tsc's types of the DOM allow it.
const TOO_NEW = [
  "AbortSignal.any",
  "Array.fromAsync",
  "Map.groupBy",
  "Object.groupBy",
  "Promise.withResolvers",
  "Response.json",
  "URL.canParse",
  "URL.parse",
  "checkVisibility",
  "requestIdleCallback",
  "showPopover",
  "startViewTransition",
].map((name) => {
  const [property, object] = name.split(".").reverse();
  return { ...(object && { object }), property, message: "The oldest browsers in docs/users/guide.md lack it." };
});

export default defineConfig([
  globalIgnores([".*/", "build/", "dist/", "test-output/", "web/vendor/", ...exempt]),
  js.configs.recommended,
  { files: ["web/**", "examples/**"], languageOptions: { globals: globals.browser } },
  {
    files: ["web/**"],
    languageOptions: { ecmaVersion: 2023 },
    rules: { "no-restricted-properties": ["error", ...TOO_NEW] },
  },
  {
    files: ["web/loading/too-old.js"],
    languageOptions: { ecmaVersion: 5, sourceType: "script" },
    rules: { "no-unused-vars": ["error", { caughtErrors: "none" }] },
  },
  { ignores: ["web/**"], languageOptions: { globals: globals.node } },
]);
