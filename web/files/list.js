// <file-list>: the files of one message. It redraws itself, so progress and failures cost the room's view nothing.

import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { loader, preload } from "../ui/on-demand.js";
import { html, keyed, render } from "../ui/render.js";
import { fileLabel, fileSign, unsentCard } from "./cards.js";
import { boxOf, isTall, kindOf, shownName } from "./kinds.js";
import { queuedPicture } from "./picture-queue.js";
import { filePath, Source } from "./source.js";

// tabIndex: that of the message's other controls.
export const filesView = (files, tabIndex) =>
  files?.length > 0 && html`<file-list .content=${{ files, tabIndex }}></file-list>`;

const MEASURED_MAX = 1000;
const measured = new Map(); // hash → { Width, Height } of what was posted without them

// Assigned as a property: the page's CSP forbids style attributes.
function boxStyle(file) {
  const [width, height] = boxOf(measured.get(file.Hash) ?? file);
  return /* untranslated */ `width: ${width}px; aspect-ratio: ${width} / ${height}`;
}

// With a modifier key, a click is the browser's.
const opening = (show) => (event) => {
  if (event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  show(event.currentTarget);
};

const downloadButton = (file, { app, source, tabIndex }) => html`
  <a class="icon-button" href="${filePath(file)}?download=true" download=${file.Name} tabindex=${tabIndex}
    aria-label=${t("Download {file}", { file: shownName(file) })} title=${t("Download")}
    @click=${(event) => source(file).download(event, app.store.other)}>${icon("download")}</a>`;

function documentView(file, context) {
  const show = slots.fileOpeners.first(file);
  if (!show) return rowView(file, context);
  return html`
    <div class="file-card file-document">
      <a href=${filePath(file)} aria-haspopup="dialog" tabindex=${context.tabIndex} @click=${opening(show)}>
        ${fileSign(file)}${fileLabel(file, context.source(file).failure || undefined)}
      </a>
      ${downloadButton(file, context)}
    </div>`;
}

function rowView(file, { app, source, tabIndex }) {
  const whole = source(file);
  return html`
    <a class="file-card" href="${filePath(file)}?download=true" download=${file.Name} tabindex=${tabIndex}
      @click=${(event) => whole.download(event, app.store.other)}>
      ${fileSign(file)}${fileLabel(file, whole.failure || undefined)}${icon("download")}
    </a>`;
}

function pictureView(file, { app, source, tabIndex, measure, isGrid }) {
  const small = source(file, true);
  const loaded = (image) => measure(file, image.naturalWidth, image.naturalHeight);
  const show = (link) => {
    link.querySelector("queued-picture")?.want();
    app.files.showPicture(link);
  };
  return html`
    <a class="file-box file-picture ${isTall(measured.get(file.Hash) ?? file) && "tall"}" href=${filePath(file)} .style=${isGrid ? "" : boxStyle(file)} .file=${file} tabindex=${tabIndex}
      aria-haspopup="dialog" @click=${opening(show)}>
      ${small.failure ? fileLabel(file, small.failure) : queuedPicture(small, file.Alt || shownName(file), loaded)}
    </a>`;
}

const setPoster = (image) => (image.closest(".file-box").querySelector("video").poster = image.src);

function videoView(file, context) {
  const whole = context.source(file);
  return html`
    <div class="file-box" .style=${boxStyle(file)}>
      ${Boolean(file.Thumbnail ?? file.Preview) && queuedPicture(context.source(file, true), "", setPoster)}
      <video controls playsinline preload="none" aria-label=${file.Alt || shownName(file)} tabindex=${context.tabIndex}
        src=${whole.url} @error=${() => whole.recover()}
        @loadedmetadata=${({ target }) => context.measure(file, target.videoWidth, target.videoHeight)}></video>
    </div>
    ${rowView(file, context)}`;
}

let player = null;
const loadPlayer = loader(async () => (player = await import("./player.js")));

// Until the player is loaded, a row of its size stands in.
function audioView(file, context) {
  if (!player) {
    loadPlayer().then(() => player && context.redraw());
    return rowView(file, context);
  }
  const whole = context.source(file);
  const { url, failure } = whole;
  return player.playerView({ app: context.app, file, url, failure, recover: () => whole.recover(), tabIndex: context.tabIndex, button: downloadButton(file, context) });
}

const VIEWS = { picture: pictureView, video: videoView, audio: audioView, other: documentView };

export function defineFileList(app) {
  preload(app, loadPlayer);
  customElements.define("file-list", class extends HTMLElement {
    #content;
    #sources = new Map();
    #cleanups = [];
    #drawSoon = soon(() => this.isConnected && this.#draw());

    set content(content) {
      this.#content = content;
      this.#draw();
    }

    connectedCallback() {
      this.#cleanups = [
        app.store.on("uploads", () => this.#content.files[0].Local && this.#drawSoon()),
        app.chat.on("hello", () => this.#retry()),
      ];
    }

    disconnectedCallback() {
      for (const cleanup of this.#cleanups) cleanup();
      // A row that is only moved is connected again at once.
      queueMicrotask(() => this.isConnected || this.#sources.forEach((source) => source.close()));
    }

    // What failed while no node answered gets another try.
    #retry() {
      // A failure that is not drawn yet would leave its broken picture in place, which never loads again.
      if ([...this.#sources.values()].some(({ failure }) => failure)) this.#draw();
      for (const source of this.#sources.values()) source.failure = "";
      for (const player of this.querySelectorAll("audio, video")) if (player.error) player.load();
      this.#drawSoon();
    }

    #source = (file, thumbnail = false) => {
      const key = `${thumbnail} ${filePath(file)}`;
      if (!this.#sources.has(key)) this.#sources.set(key, new Source(app.chat, file, { thumbnail, changed: this.#drawSoon }));
      return this.#sources.get(key);
    };

    // A view that takes the event calls `detail` itself, and keeps the reader's place.
    #measure = (file, Width, Height) => {
      if ((file.Width && file.Height) || !Width) return;
      measured.set(file.Hash, { Width, Height });
      if (measured.size > MEASURED_MAX) measured.delete(measured.keys().next().value);
      const detail = () => this.#draw();
      if (this.dispatchEvent(new CustomEvent("resizing", { bubbles: true, cancelable: true, detail }))) detail();
    };

    #draw() {
      const { files, tabIndex } = this.#content;
      const pictures = files.filter((file) => !file.Local && kindOf(file) === "picture");
      const tiles = pictures.length > 1 ? pictures : [];
      const context = { app, tabIndex, isGrid: tiles.length > 0, source: this.#source, measure: this.#measure, redraw: this.#drawSoon };
      const view = (file) =>
        file.Local ? unsentCard(file, app.files.unsent.uploadOf(file)) : html`<li>${VIEWS[kindOf(file)](file, context)}</li>`;
      const list = (shown, kind) => shown.length > 0 && html`
        <ul class="files ${kind}" data-count=${shown.length}>${keyed(shown, (file, n) => `${n} ${file.Hash}`, view)}</ul>`;
      render([list(tiles, "file-grid"), list(files.filter((file) => !tiles.includes(file)))], this);
    }
  });
}
