// Loads pdf.js, Papa Parse and jschardet from the page's node. scripts/vendor_readers.py keeps their versions here up to date.

import { t } from "../text/i18n.js";
import { addPolyfills } from "./polyfills.js";

export const PDFJS = "web/libraries/pdfjs-dist-6.5.438/";
const PAPA = "web/libraries/papaparse-5.7.2/";
const JSCHARDET = "web/libraries/jschardet-4.1.0/";

const globals = /** @type {any} */ (globalThis);
// The page's CSP lets only a policy name a script. This one is private, and sees only the addresses in this file.
const policy = globals.trustedTypes?.createPolicy("reader", { createScriptURL: String });
const trusted = (/** @type {string} */ url) => policy?.createScriptURL(url) ?? url;
let failures = 0;

export const notLoaded = () => new Error(t("The reader for this file could not be loaded. Try again, or download the file."));

/** Loads a script once, and resolves to the global `name` that it sets. @param {string} name @param {string} url @param {string} type */
async function load(name, url, type) {
  if (globals[name]) return globals[name];
  // A browser remembers a module that has failed, so the next try needs another address.
  const script = Object.assign(document.createElement("script"), { type, src: trusted(failures ? `${url}?${failures}` : url) });
  await new Promise((resolve) => document.head.append(Object.assign(script, { onload: resolve, onerror: resolve })));
  script.remove();
  if (globals[name]) return globals[name];
  failures += 1;
  throw notLoaded();
}

export const loadPapa = () => load(/* untranslated */ "Papa", `${PAPA}papaparse.min.js`, "");
export const loadDetector = () => load("jschardet", `${JSCHARDET}dist/jschardet.min.js`, "");
export function loadPdfjs() {
  addPolyfills();
  return load("pdfjsLib", `${PDFJS}legacy/build/pdf.min.mjs`, "module");
}
export const startPdfWorker = () => new Worker(trusted(`${PDFJS}worker-780ec255.mjs`), { type: "module" });
