// A room's note at the top of its pinned messages: its text with boxes to tick, or its editor.

import { richText } from "../room/rich.js";
import { people, shownName } from "../state/people.js";
import { mayCurate } from "../state/room-settings.js";
import { t, tx } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { briefText, element, fullText, soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, memo, render } from "../ui/render.js";
import { offerUndo } from "../ui/snackbar.js";
import { editorView } from "./editor.js";
import { RoomNote } from "./room-note.js";

/** @typedef {import("../app.js").App} App */

const REMOVAL_SHOWN_MS = 30 * 24 * 3600 * 1000;

/** Shows the open room's note in `parent` until `closed` aborts. @param {HTMLElement} parent @param {App} app @param {AbortSignal} closed */
export function showNote(parent, app, closed) {
  const { store, chat } = app;
  const root = parent.appendChild(element("section", { id: "room-note", "aria-label": t("Room note") }));
  let view = new NoteView(root, app);
  const followAccount = () => {
    if (view.owner !== store.owner) view = new NoteView(root, app, view);
    view.draw();
  };
  const redraw = soon(() => closed.aborted || view.draw());
  const cleanups = [
    store.on("note", (/** @type {string} */ room) => room === store.room && view.model.load()),
    chat.on("hello", () => view.model.load()),
    store.on("account", followAccount),
    store.on("people", redraw),
    store.on("rooms", () => {
      if (!view.model.note && !view.model.loadError && store.rooms.get(store.room)?.lastID) view.model.load();
      redraw();
    }),
  ];
  closed.addEventListener("abort", () => cleanups.forEach((cleanup) => cleanup()));
}

class NoteView {
  #root;
  #app;
  #room;

  /** @param {HTMLElement} root @param {App} app @param {NoteView} [former] The view for another account, which it replaces. */
  constructor(root, app, former) {
    if (former) former.#root = element("div");
    this.#root = root;
    this.#app = app;
    this.#room = app.store.room;
    this.owner = app.store.owner;
    this.model = new RoomNote(app.chat, this.owner, this.#room, () => this.draw());
    this.draw();
    this.model.load();
  }

  draw() {
    const box = this.#boxes.indexOf(/** @type {HTMLElement} */ (document.activeElement));
    render(this.#view(), this.#root);
    // A changed text is drawn anew.
    if (box >= 0) this.#boxes[box]?.focus({ preventScroll: true });
  }

  get #boxes() {
    return /** @type {HTMLElement[]} */ ([...this.#root.querySelectorAll("button.checkbox")]);
  }

  #view() {
    const { model } = this;
    const { note, draft, text } = model;
    const mayEdit = mayCurate(this.#app.store, this.#room);
    const problem = model.error || model.loadError;
    const error = html`<p class="bad" id="note-error" role="alert" ?hidden=${!problem}>${problem}</p>`;
    if (!text && !draft) {
      const add = html`<button id="note-edit" type="button" @click=${() => this.#edit()}>${icon("note")}${t("Add a room note")}</button>`;
      return [note && mayEdit && add, note && removalLine(note), problem && error];
    }
    // A draft stays in sight also if it cannot be saved any more, so that it can be copied.
    const actions = { save: this.#save, cancel: this.#cancel };
    return html`
      <div class="note-head">
        <h3 id="note-title">${icon("note")}${t("Room note")}</h3>
        <button id="note-edit" type="button" ?hidden=${draft || !mayEdit} @click=${() => this.#edit()}>${t("Edit")}</button>
      </div>
      ${draft ? editorView(model, draft.text, actions) : [memo([text, mayEdit, people.revision], () => this.#content(text, mayEdit)), note && byline(note)]}
      ${error}`;
  }

  /** @param {string} text @param {boolean} mayEdit */
  #content(text, mayEdit) {
    const { rooms, name } = this.#app.store;
    const mentioned = people.names.filter((/** @type {string} */ user) => text.includes(`@${user}`));
    const [body] = richText(text, { me: name, mentioned, rooms: /** @type {any} */ (rooms), whole: true });
    for (const [number, sign] of mayEdit ? [...body.querySelectorAll(".checkbox")].entries() : []) {
      const isTicked = sign.classList.contains("checked");
      const label = sign.nextElementSibling?.textContent ?? "";
      const box = element("button", { className: sign.className, type: "button", role: "checkbox", "aria-checked": String(isTicked), "aria-label": label });
      box.addEventListener("click", () => this.model.tick(number, !isTicked));
      sign.replaceWith(box);
    }
    return body;
  }

  /** @param {import("./room-note.js").Draft} [draft] */
  #edit(draft) {
    this.model.edit(draft);
    this.#focus("#note-text");
  }

  /** @param {import("./room-note.js").Choice} [choice] */
  #save = async (choice) => {
    const [{ model }, { chat, notice }] = [this, this.#app];
    const { draft, text: before } = model;
    if (!(await model.save(choice))) {
      if (model.conflict) this.#focus("#note-conflict");
      return;
    }
    this.#focus("#note-edit");
    // No earlier version is kept anywhere. Reversing only the draft leaves the changes that were merged into it.
    const [text, base] = choice || !draft ? [before, model.text] : [draft.original, draft.text];
    const restore = () => chat.setNote(this.#room, text, { base }).catch((/** @type {unknown} */ problem) => notice(errorText(problem)));
    if (text && text !== base) offerUndo(model.text ? t("The note was saved.") : t("The note was removed."), restore);
  };

  #cancel = () => {
    const { draft } = this.model;
    this.model.close();
    this.#focus("#note-edit");
    if (draft && draft.text !== draft.original) offerUndo(t("Your changes to the note were discarded."), () => this.#edit(draft));
  };

  /** Moves the focus, unless the user has gone on elsewhere. @param {string} selector */
  #focus(selector) {
    const focused = document.activeElement;
    if (focused === document.body || focused?.closest("#beside, #snackbar")) /** @type {HTMLElement | null} */ (this.#root.querySelector(selector))?.focus();
  }
}

/** @param {string} at */
const timeView = (at) => html`<time datetime=${at} title=${fullText(new Date(at))}>${briefText(new Date(at))}</time>`;

/** Tells those who miss the note whom to ask. @param {import("../protocol.js").Note} note */
function removalLine({ User, ChangedAt }) {
  if (!User || !ChangedAt || Date.now() - Date.parse(ChangedAt) > REMOVAL_SHOWN_MS) return null;
  // Translators: {time} is a time of day or a date.
  const text = tx("Note removed by {name} · {time}", { name: html`<bdi>${shownName(User)}</bdi>`, time: timeView(ChangedAt) });
  return html`<p class="note" id="note-byline">${text}</p>`;
}

/** @param {import("../protocol.js").Note} note */
function byline({ User, ChangedAt }) {
  if (!ChangedAt) return null;
  const time = timeView(ChangedAt);
  // Translators: {time} is a time of day or a date.
  const text = User ? tx("Last changed by {name} · {time}", { name: html`<bdi>${shownName(User)}</bdi>`, time }) : tx("Last changed · {time}", { time });
  return html`<p class="note" id="note-byline">${text}</p>`;
}
