// Shows a picture across the screen. Arrow keys and swipes go through the pictures of the messages around it.

import { isRightToLeft, t } from "../text/i18n.js";
import { sizeText } from "../text/units.js";
import { element } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, keyed, render } from "../ui/render.js";
import { fileButton, fileLabel } from "./cards.js";
import { isCommonPicture, isTall, shownName } from "./kinds.js";
import { filePath, Source } from "./source.js";

const SWIPE_PX = 60;
const RIGHT = isRightToLeft ? -1 : 1;
const STEPS = { ArrowLeft: -RIGHT, ArrowRight: RIGHT };

export class Viewer {
  #dialog = element("dialog", { className: "viewer", id: "viewer", "aria-label": t("Picture") });
  // A picture goes with its message: deleted, or no longer for this reader.
  #removals = new MutationObserver(() => this.#link.isConnected || this.#dialog.close());
  #app;
  #link = null; // the picture in its message
  #sources = []; // of its preview and of the file itself
  #shown = new AbortController();
  #zoomed = false;
  #touch = null;

  constructor(app) {
    const dialog = document.body.appendChild(this.#dialog);
    this.#app = app;
    dialog.addEventListener("keydown", ({ key }) => STEPS[key] && !this.#zoomed && this.#step(STEPS[key]));
    dialog.addEventListener("close", () => {
      if (dialog.open) return;
      this.#removals.disconnect();
      this.#leave();
      render(null, dialog);
    });
  }

  // A picture that is only removed goes on loading.
  #leave() {
    this.#dialog.querySelector("img")?.removeAttribute("src");
    this.#shown.abort();
    this.#shown = new AbortController();
    for (const source of this.#sources) source.close();
  }

  show(link) {
    this.#leave();
    const changed = () => this.#dialog.open && this.#draw();
    this.#sources = [true, false].map((preview) => new Source(this.#app.chat, link.file, { preview, thumbnail: preview && !link.file.Preview && !isCommonPicture(link.file), changed }));
    [this.#link, this.#zoomed] = [link, false];
    this.#draw();
    this.#dialog.querySelector(".viewer-stage").scrollTo(0, 0);
    if (this.#dialog.open) return;
    this.#dialog.showModal();
    this.#removals.observe(document.body, { childList: true, subtree: true });
  }

  get #links() {
    return [...(this.#link.closest(".log") ?? this.#link.closest("file-list")).querySelectorAll(".file-picture")];
  }

  #step(by) {
    const links = this.#links;
    this.show(links.at((links.indexOf(this.#link) + by) % links.length));
  }

  #toggleZoom() {
    this.#zoomed = !this.#zoomed;
    this.#draw();
  }

  #onTouchEnd({ changedTouches: [end] }) {
    const [moved, scrolled] = ["clientX", "clientY"].map((axis) => end[axis] - (this.#touch ?? end)[axis]);
    const isSideways = Math.abs(moved) > Math.max(SWIPE_PX, 2 * Math.abs(scrolled));
    if (!this.#zoomed && visualViewport.scale <= 1 && isSideways) this.#step(-RIGHT * Math.sign(moved));
  }

  #draw() {
    const [{ file }, links, [small, whole]] = [this.#link, this.#links, this.#sources];
    // The preview fills most screens. Until it has arrived, the thumbnail stands in.
    const source = (this.#zoomed || file.Type === "image/gif") && isCommonPicture(file) ? whole : small;
    const close = () => this.#dialog.close();
    const standIn = file.Thumbnail && this.#link.querySelector("img")?.src;
    const picture = () => html`<img class=${standIn && "standing-in"} .style=${standIn ? /* untranslated */ `--thumbnail: url("${standIn}")` : ""}
      .file=${file} src=${source.url} alt=${file.Alt || shownName(file)} @error=${() => source.recover(this.#shown.signal)}
      @load=${({ target }) => target.classList.add("loaded")} />`;
    // Translators: Which picture is shown: "2 of 5".
    const position = t("{number} of {total}", { number: links.indexOf(this.#link) + 1, total: links.length });
    render(html`
      <div class="viewer-bar">
        <div role="status">
          ${fileLabel(file, whole.failure || `${position} · ${sizeText(file.Size)}`)}
        </div>
        ${links.length > 1 && fileButton("previous", t("Previous picture"), () => this.#step(-1))}
        ${links.length > 1 && fileButton("next", t("Next picture"), () => this.#step(1))}
        ${fileButton("search", this.#zoomed ? t("Fit to the screen") : t("Show in full size"), () => this.#toggleZoom())}
        <a class="button icon-button" href="${filePath(file)}?download=true" download=${file.Name} aria-label=${t("Download")}
          title=${t("Download")} @click=${(event) => whole.download(event, this.#app.store.other)}>${icon("download")}</a>
        ${fileButton("close", t("Close"), close)}
      </div>
      <div class="viewer-stage ${this.#zoomed && "zoomed"} ${isTall(file) && "tall"}" tabindex="0" autofocus
        @click=${({ target }) => (target.matches("img") ? this.#toggleZoom() : close())}
        @touchstart=${({ touches }) => (this.#touch = touches.length === 1 ? { clientX: touches[0].clientX, clientY: touches[0].clientY } : null)}
        @touchend=${(event) => this.#onTouchEnd(event)}>
        ${source.failure ? html`<p role="alert">${source.failure}</p>` : keyed([this.#shown], (key) => key, picture)}
      </div>
      ${file.Alt && html`<p class="viewer-alt" dir="auto" aria-hidden="true">${file.Alt}</p>`}`, this.#dialog);
  }
}
