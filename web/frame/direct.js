// Opens direct messages, and has the dialog that chooses their people.

import { closeButton } from "../dialogs/closing.js";
import { coalesced } from "../state/coalesce.js";
import { findPeople } from "../state/lookups.js";
import { people, shownName } from "../state/people.js";
import { t, tn } from "../text/i18n.js";
import { byName, cleanName } from "../text/names.js";
import { matching } from "../text/search.js";
import { errorText } from "../text/words.js";
import { soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { isComposed } from "../ui/keys.js";
import { nameView } from "../ui/person-name.js";
import { html, keyed, render } from "../ui/render.js";
import { addDialog, goTo, presenceAvatar } from "./parts.js";

const OTHERS_MAX = 8;

// Throws Problem.
export async function openDirect({ store, chat, session }, users, beforeGoing = () => true) {
  const { Name } = await chat.direct(users);
  // Without its record, the room would be shown under its random name.
  if (!store.rooms.get(Name)?.direct) {
    const { rooms, index } = await chat.myRooms({ prefix: Name, limit: 1 });
    if (store.account) for (const record of rooms) session.recordChanged(record, index);
  }
  if (beforeGoing()) goTo(store, Name);
}

export class DirectDialog {
  #app;
  #dialog;
  #text = "";
  #found = null; // [{ User }], once there is an answer
  #foundFor = null; // the text that it answers
  #chosen = new Set();
  #adding = null; // while entered names are looked up: a promise of what went wrong, or of ""
  #problem = "";
  #load = coalesced(() => this.#ask());

  constructor(app) {
    this.#app = app;
    this.#dialog = addDialog(app.store, "direct-dialog", t("New direct message"));
    app.store.on("presence", soon(() => this.#dialog.open && this.#draw()));
    app.store.on("account", () => app.store.account || this.#dialog.close());
  }

  show() {
    this.#chosen = new Set();
    this.#found = this.#foundFor = this.#adding = null;
    this.#type("");
    this.#dialog.showModal();
  }

  #names(found, text) {
    const names = matching(found, text).map(({ User }) => User);
    return names.filter((name) => name !== this.#app.store.name).sort((a, b) => byName(shownName(a), shownName(b)));
  }

  #best(found, text) {
    const names = this.#names(found, text).filter((name) => !this.#chosen.has(name));
    return names.find((name) => people.rank(name, text) <= 1) ?? names[0];
  }

  async #ask() {
    const text = this.#text;
    try {
      this.#found = await findPeople(this.#app.chat, cleanName(text));
      this.#foundFor = text;
    } catch (problem) {
      this.#problem = errorText(problem);
    }
    if (this.#dialog.open) this.#draw();
  }

  #type(text) {
    [this.#text, this.#problem] = [text, ""];
    this.#draw();
    this.#load();
  }

  #toggle(name) {
    if (!this.#chosen.delete(name) && this.#chosen.size < OTHERS_MAX) this.#chosen.add(name);
    this.#type("");
  }

  // Enter adds the best match. In an empty field it opens the conversation.
  #onKey(event) {
    if (event.key === "Backspace" && !this.#text && this.#chosen.size) this.#toggle([...this.#chosen].at(-1));
    if (event.key !== "Enter" || !this.#text || isComposed(event)) return;
    event.preventDefault();
    if (this.#adding || this.#text !== this.#foundFor) return this.#addLater(this.#text);
    const best = this.#best(this.#found, this.#text);
    if (best) this.#toggle(best);
  }

  // The list belongs to an earlier text, and may lack this person. The field is free for the next name meanwhile.
  async #addLater(text) {
    const [chosen, earlier] = [this.#chosen, this.#adding];
    const add = async () => {
      const problem = await earlier;
      const best = this.#best(await findPeople(this.#app.chat, cleanName(text)), text);
      if (best && chosen.size < OTHERS_MAX) chosen.add(best);
      return problem || (best ? "" : t("Nobody found for “{text}”.", { text }));
    };
    const adding = (this.#adding = add().catch(errorText));
    this.#type("");
    const problem = await adding;
    if (adding === this.#adding) [this.#adding, this.#problem] = [null, problem];
    if (this.#dialog.open) this.#draw();
  }

  async #submit(event) {
    event.preventDefault();
    const chosen = this.#chosen;
    const problem = await this.#adding;
    if (!problem && chosen === this.#chosen && this.#dialog.open) await this.#open([...chosen]);
  }

  async #open(users) {
    const close = () => {
      const { open } = this.#dialog;
      this.#dialog.close();
      return open;
    };
    if (!users.length) this.#problem = t("Choose at least one person.");
    else this.#problem = await openDirect(this.#app, users, close).then(() => "", errorText);
    if (this.#dialog.open) this.#draw();
  }

  #draw() {
    const { store, find } = this.#app;
    const [names, chosen] = [this.#names(this.#found ?? [], this.#text), this.#chosen];
    const row = (name) => html`<li><label>
      ${presenceAvatar(store, name)}<span class="name" dir="auto">${nameView(name)}</span>
      <small>${store.online.has(name) && ` ${t("online")}`}</small>
      <input type="checkbox" .checked=${chosen.has(name)} ?disabled=${chosen.size >= OTHERS_MAX && !chosen.has(name)}
        @change=${() => this.#toggle(name)} />
    </label></li>`;
    const remove = (name) => {
      find("direct-name").focus();
      this.#toggle(name);
    };
    const chip = (name) => html`<button type="button" aria-label=${t("Remove {name}", { name: shownName(name) })}
      @click=${() => remove(name)}>${nameView(name)}${icon("close")}</button>`;
    const notes = html`<button id="direct-notes" type="button" @click=${() => this.#open([store.name])}>
      ${icon("edit")}${t("Notes to yourself")}</button>`;
    const count = chosen.size
      ? tn("{chosen} of {count} person chosen.", "{chosen} of {count} people chosen.", OTHERS_MAX, { chosen: chosen.size })
      : tn("Choose up to {count} person.", "Choose up to {count} people.", OTHERS_MAX);
    const view = html`<form autocomplete="off" @submit=${(event) => this.#submit(event)}>
      <h2>${t("New direct message")}</h2>
      <input id="direct-name" type="text" dir="auto" aria-label=${t("Find people")} placeholder=${t("Find people")} maxlength="255"
        autocapitalize="none" .value=${this.#text} @input=${({ target }) => this.#type(target.value)}
        @keydown=${(event) => this.#onKey(event)} />
      <p class="note ${this.#problem && "bad"}" id="direct-status" role="status">
        ${this.#problem || (this.#found && !names.length ? t("Nobody found.") : count)}
      </p>
      <ul aria-label=${t("People")}>${keyed(names, (name) => name, row)}</ul>
      <div class="filters">${chosen.size ? [...chosen].map(chip) : notes}</div>
      <div class="acts">
        <button class="yes" type="submit">${t("Open conversation")}</button>
      </div>
    </form>${closeButton(this.#dialog)}`;
    render(view, this.#dialog);
  }
}
