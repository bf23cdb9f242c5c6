// <code-block>: a message's code with its buttons. It gets its colours when it comes into view, and keeps its size.
// The labels are drawn by code.css, so they are not copied with a selection.

import { t } from "../text/i18n.js";
import { copyText } from "../ui/copy.js";
import { element } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, render } from "../ui/render.js";
import { coloursOf } from "./colours.js";

const FEEDBACK_MS = 1500;
const PLAIN = ["", "text", "txt", "plain", "plaintext", "log"];

/** @param {string} text @param {import("./colours.js").Run[]} runs */
function coloured(text, runs) {
  let end = 0;
  const parts = runs.map(([length, colour]) => {
    const part = text.slice(end, (end += length));
    return colour ? element("span", { className: `code-${colour}`, text: part }) : part;
  });
  return [...parts, text.slice(end)];
}

function define() {
  const observer = new IntersectionObserver((entries) => {
    for (const { target, isIntersecting } of entries) /** @type {CodeBlock} */ (target).setInView(isIntersecting);
  });

  class CodeBlock extends HTMLElement {
    #isInView = false;
    #needsColours = true;
    #isWide = false;
    #isWrapped = false;
    #feedback = "";

    get #code() {
      return /** @type {HTMLElement} */ (this.querySelector("code"));
    }

    get #language() {
      return this.dataset.language ?? "";
    }

    connectedCallback() {
      this.#draw();
      observer.observe(this);
    }

    disconnectedCallback() {
      this.#isInView = false;
      observer.unobserve(this);
    }

    /** @param {boolean} isInView */
    async setInView(isInView) {
      this.#isInView = isInView;
      if (!isInView) return;
      const pre = /** @type {HTMLElement} */ (this.#code.parentElement);
      this.#isWide ||= pre.scrollWidth > pre.clientWidth;
      this.#draw();
      if (!this.#needsColours || PLAIN.includes(this.#language)) return;
      this.#needsColours = false;
      const text = this.#code.textContent;
      const runs = await coloursOf(text, this.#language, () => this.#isInView);
      this.#needsColours = !runs;
      if (runs?.length) this.#code.replaceChildren(...coloured(text, runs));
    }

    async #copy() {
      const show = (/** @type {string} */ feedback) => {
        this.#feedback = feedback;
        this.#draw();
      };
      show((await copyText(this.#code.textContent, this)) ? t("Copied") : t("Could not copy"));
      setTimeout(show, FEEDBACK_MS, "");
    }

    #wrap() {
      this.#isWrapped = this.classList.toggle("wrapped");
      this.#draw();
    }

    #draw() {
      const view = html`
        <div class="code-tools">
          <span data-label=${this.#language}></span>
          <button type="button" data-label=${/* Translators: wrap long lines of code */ t("Wrap")} aria-label=${t("Wrap long lines")} aria-pressed=${this.#isWrapped}
            ?hidden=${!this.#isWide} @click=${() => this.#wrap()}></button>
          <button type="button" data-label=${this.#feedback || t("Copy")} aria-label=${this.#feedback || t("Copy code")}
            @click=${() => this.#copy()}>${icon(this.#feedback === t("Copied") ? "check" : "copy")}</button>
        </div>`;
      render(view, this);
    }
  }
  customElements.define("code-block", CodeBlock);
}

/** @param {HTMLElement} pre Holds one <code>. @param {string} language */
export function codeBlock(pre, language) {
  if (!customElements.get("code-block")) define();
  return element("code-block", { dir: "ltr", "data-language": language }, pre);
}
