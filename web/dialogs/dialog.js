// A modal dialog that shows `view()` while it is open. Closed, it is empty, so it keeps no password or token.

import { t } from "../text/i18n.js";
import { isRendered } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, render } from "../ui/render.js";
import { closeOnClickBeside } from "./closing.js";

const isUsable = (element) => isRendered(element) && !element.matches(":disabled");

export class Dialog {
  #element = document.createElement("dialog");
  #view;
  #closed;
  open = false;

  // `name` starts the IDs of the dialog, its title and its close button.
  constructor({ name, id = `${name}-dialog`, titleID = `${name}-title`, aboutID, view, closed = () => {} }) {
    Object.assign(this, { name, titleID });
    this.#view = view;
    this.#closed = closed;
    const element = Object.assign(this.#element, { id, className: "panel" });
    element.setAttribute("aria-labelledby", titleID);
    if (aboutID) element.setAttribute("aria-describedby", aboutID);
    // The event comes late: the dialog may be open again by then.
    element.addEventListener("close", () => element.open || this.close());
    closeOnClickBeside(element, () => this.close());
    document.body.append(element);
  }

  // `focus` selects the element to start at.
  show(focus = "button") {
    this.open = true;
    this.draw();
    this.#element.showModal();
    this.#element.querySelector(focus)?.focus();
  }

  close() {
    if (!this.open) return;
    this.open = false;
    this.#element.close();
    this.draw();
    // Emptying the dialog can make Chromium lose the caret of the field that has got the focus back.
    const field = document.querySelector("textarea:focus");
    field?.blur();
    field?.focus();
    this.#closed();
  }

  draw() {
    const focused = this.#element.querySelector(":focus");
    render(this.open && this.#view(), this.#element);
    if (focused && !isUsable(focused)) this.#element.querySelector("button")?.focus();
  }

  heading(title) {
    return html`<div class="panel-head">
      <h2 id=${this.titleID}>${title}</h2>
      <button class="icon-button" id="${this.name}-close" type="button" aria-label=${t("Close")}
        @click=${() => this.close()}>
        ${icon("close")}
      </button>
    </div>`;
  }
}
