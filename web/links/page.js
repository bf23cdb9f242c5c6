// For administrators: whether links get previews, and which sites of the intranet.

import { isRefusal } from "../state/rights.js";
import { t } from "../text/i18n.js";
import { refusalView } from "../ui/controls.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";
import { previewsChoice } from "./choice.js";

const ALLOWED = {
  name: "allowed",
  label: t("Intranet sites"),
  hint: t("One per line: the site, such as {site}, and the network that it is in, such as {network}. " +
    "Every member can then read the titles, descriptions and pictures there. Public sites need no entry.",
  { site: "https://wiki.example.org", network: "10.0.0.0/24" }),
  codes: /^allowed_/,
};

export class LinksPage {
  #chat;
  #form;
  /** @type {import("../protocol.js").LinkPreviewSettings | null} */
  #settings = null;
  /** @type {unknown} */
  #refusal = null;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor({ chat }, draw) {
    this.#chat = chat;
    this.#form = new Form("links", draw);
  }

  enter() {
    this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
      const settings = await this.#chat.linkPreviewSettings().catch((problem) => {
        if (!isRefusal(problem)) throw problem;
        if (isCurrent()) this.#refusal = problem;
      });
      if (isCurrent()) this.#settings = settings ?? null;
    });
  }

  leave() {
    this.#settings = this.#refusal = null;
    this.#form.reset();
  }

  /** @param {Record<string, string>} values */
  async #save({ previews, allowed }) {
    const sites = allowed.split(/\s+/).filter(Boolean);
    // An unchanged list is left out, so it does not undo what another administrator has set meanwhile.
    const change = { on: Boolean(previews), allowed: String(sites) === String(this.#settings?.Allowed) ? undefined : sites };
    await this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
      const settings = await this.#chat.setLinkPreviewSettings(change);
      if (isCurrent()) this.#settings = settings;
    }, previews ? t("Saved. New links get previews.") : t("Saved. New links get no previews; messages keep theirs."));
  }

  view() {
    const [form, settings] = [this.#form, this.#settings];
    if (this.#refusal) return refusalView("links", this.#refusal);
    if (!settings) return form.status();
    return form.view(this.#save.bind(this), html`
      <h2>${t("Link previews")}</h2>
      ${previewsChoice("links-on", settings.On)}
      ${form.labelled(ALLOWED, (/** @type {any} */ { id, invalid, noteID }) => html`
        <textarea id=${id} name="allowed" dir="ltr" rows="4" autocapitalize="none" spellcheck="false"
          .value=${settings.Allowed.join("\n")} aria-invalid=${invalid} aria-describedby=${noteID}></textarea>`)}
      <div class="buttons">${form.submitButton(t("Save"))}</div>
      ${form.status()}`);
  }
}
