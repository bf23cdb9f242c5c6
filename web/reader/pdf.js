// A PDF in the reader. pdf.js draws the pages near the screen, and their text for selecting and for screen readers.
// Scripts, forms and links get no layer, so a document can neither run nor request anything.

import { t } from "../text/i18n.js";
import { element } from "../ui/element.js";
import { html } from "../ui/render.js";
import { loadPdfjs, notLoaded, PDFJS, startPdfWorker } from "./libraries.js";
import { excerptOf } from "./search.js";

/** @typedef {import("./pattern.js").Pattern} Pattern */
/** @typedef {import("./reader.js").Host} Host */

const PART_PAGES = 200;
const PIXELS_MAX = 5_000_000; // of one page; phones have little memory for canvases
const UNREADABLE = t("This PDF cannot be read: it is damaged, or not a PDF. Download it to try another program.");
const LOCKED = t("This PDF is protected by a password. Download it to open it in another program.");

/** Fetches the character maps and symbol fonts that a document leaves out. For other fonts, the system's stand in. */
class BinaryDataFactory {
  /** @param {{ filename: string }} wanted */
  async fetch({ filename }) {
    const response = await fetch(`${PDFJS}${filename.endsWith(".bcmap") ? "cmaps" : "standard_fonts"}/${encodeURIComponent(filename)}`);
    if (!response.ok) throw notLoaded();
    return new Uint8Array(await response.arrayBuffer());
  }
}

/** Resolves to the document, of which only the needed bytes are fetched. @param {any} pdfjs @param {Host} host */
function load(pdfjs, { size, read, signal, fail }) {
  const port = startPdfWorker();
  port.addEventListener("error", () => fail(notLoaded()));
  const range = new pdfjs.PDFDataRangeTransport(size, null);
  range.requestDataRange = (/** @type {number} */ start, /** @type {number} */ end) =>
    read(start, end).then((bytes) => range.onDataRange(start, bytes)).catch(fail);
  const task = pdfjs.getDocument({
    range,
    worker: new pdfjs.PDFWorker({ port }),
    disableAutoFetch: true,
    disableStream: true,
    useWasm: false,
    wasmUrl: new URL(`${PDFJS}wasm/`, document.baseURI).href, // also has the decoders in plain JavaScript
    BinaryDataFactory,
  });
  signal.addEventListener("abort", () => {
    task.destroy().catch(() => {});
    // The worker needs a moment to release the document's fonts, but one that is stuck never answers.
    setTimeout(() => port.terminate(), 1000);
  });
  return task.promise;
}

/** Marks the pieces of a page's text that a match touches. @param {HTMLElement[]} pieces @param {Pattern} pattern */
function markMatches(pieces, pattern) {
  let [next, start] = [0, 0];
  const texts = pieces.map(({ textContent }) => textContent ?? "");
  for (const [index, end] of pattern.spansIn(texts.join(""))) {
    for (; next < pieces.length && start < end; start += texts[next++].length) {
      if (start + texts[next].length > index) pieces[next].classList.add("pdf-match");
    }
  }
}

/** @param {any} pdf @param {Pattern} pattern @returns {import("./search.js").Hits} */
async function* search(pdf, pattern) {
  for (let number = 1; number <= pdf.numPages; number++) {
    /** @type {{ items: { str: string, hasEOL: boolean }[] }} A damaged page has no text. */
    const { items } = await pdf.getPage(number).then((/** @type {any} */ page) => page.getTextContent()).catch(() => ({ items: [] }));
    const text = items.map(({ str, hasEOL }) => (hasEOL ? `${str} ` : str)).join("");
    const [place, part] = [t("Page {number}", { number }), Math.floor((number - 1) / PART_PAGES)];
    for (const [index] of pattern.spansIn(text)) yield { place, excerpt: excerptOf(text, index), part, index: number, pattern };
    yield null;
  }
}

/**
 * Draws a page into `sheet`, and frees it when `signal` is aborted.
 * @param {any} pdfjs @param {any} pdf @param {HTMLElement} sheet @param {AbortSignal} signal @param {Pattern} [pattern] What to mark.
 */
async function drawPage(pdfjs, pdf, sheet, signal, pattern) {
  const page = await pdf.getPage(Number(sheet.dataset.page));
  signal.throwIfAborted();
  const { width, height } = page.getViewport({ scale: 1 });
  // Sharper than the screen, so that it stays legible when zoomed with two fingers.
  const scale = Math.min((1.5 * devicePixelRatio * sheet.clientWidth) / width, Math.sqrt(PIXELS_MAX / (width * height)));
  const viewport = page.getViewport({ scale });
  const canvas = element("canvas", { width: Math.ceil(viewport.width), height: Math.ceil(viewport.height) });
  const container = element("div", { className: "pdf-text" });
  sheet.style.aspectRatio = `${width} / ${height}`;
  sheet.style.setProperty("--point", `${(100 * page.userUnit) / width}cqw`);
  sheet.replaceChildren(canvas, container);
  const drawing = page.render({ canvas, viewport });
  const text = new pdfjs.TextLayer({ textContentSource: page.streamTextContent(), container, viewport });
  const [across, down] = viewport.rotation % 180 ? ["100cqh", "100cqw"] : ["100cqw", "100cqh"];
  Object.assign(container.style, { width: across, height: down, rotate: `${viewport.rotation}deg` });
  signal.addEventListener("abort", () => {
    drawing.cancel();
    text.cancel();
    page.cleanup();
    canvas.width = 0;
    sheet.replaceChildren();
  });
  await Promise.all([drawing.promise, text.render()]);
  // As a bare number, a size can follow the sheet's width.
  for (const { style } of text.textDivs) style.setProperty("--font-height", parseFloat(style.getPropertyValue("--font-height")));
  if (!pattern) return;
  markMatches(text.textDivs, pattern);
  // Only once: the page is drawn again whenever it comes back into view.
  if (sheet.classList.contains("reader-hit")) sheet.querySelector(".pdf-match")?.scrollIntoView({ block: "center" });
  sheet.classList.remove("reader-hit");
}

/** @param {Host} host @returns {Promise<import("./reader.js").Content>} */
export async function openPdf(host) {
  if (!host.size) throw new Error(UNREADABLE);
  const pdfjs = await loadPdfjs();
  host.signal.throwIfAborted();
  const explain = (/** @type {Error} */ { name }) => Promise.reject(new Error(name === "PasswordException" ? LOCKED : UNREADABLE));
  const pdf = await load(pdfjs, host).catch(explain);
  const { width, height } = (await pdf.getPage(1).catch(explain)).getViewport({ scale: 1 });
  const sheets = element("div", { className: "pdf" });
  /** @type {Map<Element, AbortController>} */
  const drawn = new Map();
  /** @type {Pattern | undefined} */
  let sought;

  /** @param {Element} sheet @param {boolean} isNear */
  function update(sheet, isNear) {
    drawn.get(sheet)?.abort();
    drawn.delete(sheet);
    if (!isNear) return;
    const drawing = new AbortController();
    drawn.set(sheet, drawing);
    drawPage(pdfjs, pdf, /** @type {HTMLElement} */ (sheet), drawing.signal, sought).catch(() => {
      if (!drawing.signal.aborted) sheet.replaceChildren(element("p", { className: "reader-note", role: "alert", text: /* Translators: A page of a PDF. */ t("This page cannot be read.") }));
    });
  }
  const near = new IntersectionObserver(
    (entries) => entries.forEach(({ target, isIntersecting }) => update(target, isIntersecting)),
    { root: host.stage, rootMargin: "50%" },
  );
  function clear() {
    near.disconnect();
    for (const sheet of drawn.keys()) update(sheet, false);
    sheets.replaceChildren();
  }
  /** @param {{ currentTarget: HTMLElement }} event */
  function zoom({ currentTarget }) {
    const place = host.stage.scrollTop / host.stage.scrollHeight;
    currentTarget.textContent = sheets.classList.toggle("zoomed") ? t("Zoom out") : t("Zoom in");
    host.stage.scrollTop = place * host.stage.scrollHeight;
    for (const sheet of [...drawn.keys()]) update(sheet, true);
  }
  host.signal.addEventListener("abort", clear);

  return {
    parts: Math.ceil(pdf.numPages / PART_PAGES),
    controls: () => html`<button type="button" @click=${zoom}>${t("Zoom in")}</button>`,
    search: (pattern) => search(pdf, pattern),
    async view(part, hit) {
      clear();
      sought = hit?.pattern;
      for (let page = part * PART_PAGES + 1; page <= Math.min(pdf.numPages, (part + 1) * PART_PAGES); page++) {
        const sheet = element("div", { "data-page": page, className: page === hit?.index ? "reader-hit" : "" });
        sheet.style.aspectRatio = `${width} / ${height}`;
        sheets.append(element("small", { text: t("Page {number} of {total}", { number: page, total: pdf.numPages }) }), sheet);
        near.observe(sheet);
      }
      return sheets;
    },
  };
}
