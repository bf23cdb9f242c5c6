// Ctrl+K: one field that finds rooms, people, pages and messages. It also lists the user's mentions.

import { slots } from "../slots.js";
import { Finder, HERE, MENTIONS } from "../state/finder.js";
import { followChanges } from "../state/found-changes.js";
import { people } from "../state/people.js";
import { t, tc } from "../text/i18n.js";
import { avatar } from "../ui/avatar.js";
import { iconButton } from "../ui/controls.js";
import { soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { isComposed } from "../ui/keys.js";
import { html, render } from "../ui/render.js";
import { asCommand, chipText, nothingFound, termOf, unfinishedFilter } from "./chips.js";
import { firstGroups, personOption, roomOptions } from "./found.js";
import { messageOption } from "./found-message.js";
import { pageOptions } from "./found-pages.js";
import { resultCount, SEARCH_HELP, suggestionView } from "./found-text.js";
import { addDialog, goTo, roomIcon, roomSearch } from "./parts.js";
import { roomOf } from "./rooms.js";

const LABEL = t("Search rooms, people and messages");

export class Switcher {
  #app;
  #dialog;
  #finder;
  #findRooms;
  #text = "";
  #chips = []; // see chips.js
  #unfinished = null; // a `from:` or `in:` in the text that may become a chip
  #options = [];
  #picked = ""; // by key, because new messages change the order
  #resumed = null; // { text, chips, picked } after a message was opened, to go on with the next result

  constructor(app) {
    const { store, chat } = (this.#app = app);
    const redraw = () => this.#dialog.open && this.#draw();
    this.#dialog = addDialog(store, "switcher", tc("noun", "Search"));
    this.#finder = new Finder(app, redraw);
    this.#findRooms = roomSearch(app.session);
    for (const topic of ["rooms", "presence", "people"]) store.on(topic, soon(redraw));
    followChanges(app, this.#finder);
    this.#dialog.addEventListener("close", () => this.#dialog.open || this.#finder.ask(""));
    chat.on("account", () => {
      [this.#resumed, this.#chips] = [null, []];
      this.#finder.ask("");
      if (this.#dialog.open) this.#type(this.#text);
    });
  }

  show(text) {
    const resumed = text ? null : this.#resumed;
    this.#resumed = null;
    this.#finder.ask("");
    this.#chips = resumed?.chips ?? [];
    this.#fill(text ?? resumed?.text ?? "");
    this.#picked = resumed?.picked ?? "";
    this.#dialog.showModal();
    if (resumed) this.#field.select();
    return this.#field;
  }

  showMentions() {
    return this.show(`${MENTIONS} `);
  }

  get #field() {
    return this.#app.find("switcher-name");
  }

  get #selected() {
    return Math.max(0, this.#options.findIndex(({ key }) => key === this.#picked));
  }

  #type(text) {
    [this.#text, this.#picked] = [text, ""];
    this.#finder.ask([...this.#chips.map(termOf), text].join(" "));
    this.#draw();
    this.#findRooms(this.#unfinished?.isRoom ? this.#unfinished.typed : text);
    this.#app.find("switcher-found").scrollTop = 0;
  }

  #fill(text) {
    this.#type(text);
    this.#field.value = text;
    this.#finder.finish();
  }

  #setChips(chips, text = this.#text) {
    this.#chips = chips;
    this.#fill(text);
    this.#field.focus();
  }

  #onKey(event) {
    if (isComposed(event)) return;
    const option = this.#options[this.#selected];
    if (event.key === "Tab" && !event.shiftKey && option?.kind === "chip") {
      event.preventDefault();
      return option.run();
    }
    // A held key stops at the chips.
    if (event.key === "Backspace" && !event.repeat && this.#chips.length && !this.#field.selectionEnd) {
      return this.#setChips(this.#chips.slice(0, -1));
    }
    const step = { ArrowDown: 1, ArrowUp: -1, Enter: 0 }[event.key];
    if (step === undefined) return;
    event.preventDefault();
    if (step) this.#pick((this.#selected + step) % this.#options.length);
    else this.#enter();
  }

  #pick(n) {
    this.#picked = this.#options.at(n)?.key ?? "";
    this.#draw();
    this.#app.find(`switcher-${this.#selected}`)?.scrollIntoView({ block: "nearest" });
  }

  // While the server is asked, the people and messages that are shown belong to an earlier text.
  async #enter() {
    const { store, session } = this.#app;
    const [option, text] = [this.#options[this.#selected], this.#text];
    if (option && (!this.#finder.busy || this.#picked || option.isExact || /^(room|chip)/.test(option.key))) return this.#choose(option);
    const [name] = await Promise.all([session.named(text), this.#finder.finish()]);
    if (!this.#dialog.open || text !== this.#text) return;
    if (!this.#chips.length && (store.rooms.has(name) || name === store.room)) this.#choose({ run: () => goTo(store, name) });
    else if (/^(person|page)/.test(this.#options[0]?.key)) this.#choose(this.#options[0]);
    else if (this.#options[0]?.kind === "all") this.#choose(this.#options[0]);
  }

  #choose({ key, kind, run }) {
    if (kind === "result") this.#resumed = { text: this.#text, chips: this.#chips, picked: key };
    if (kind !== "more" && kind !== "chip") this.#dialog.close();
    run();
  }

  async #more() {
    const [at, text] = [this.#options.length - 1, this.#text];
    await this.#finder.more();
    if (this.#dialog.open && text === this.#text) this.#pick(Math.min(at, this.#options.length - 1));
  }

  get #status() {
    const { busy, problem, results } = this.#finder;
    const { isRoom, offers } = this.#unfinished ?? {};
    if (offers?.length && !results.length) return isRoom ? t("Choose a room.") : t("Choose a person.");
    if (busy || problem) return busy ? t("Searching…") : problem;
    if (results.length) return resultCount(this.#finder);
    if (this.#options.length) return "";
    if (this.#text.trim() === MENTIONS) return t("Nobody has mentioned you yet.");
    return nothingFound(this.#app.store, this.#text);
  }

  #chipOption({ chip, rest }) {
    const { store } = this.#app;
    const sign = this.#unfinished.isRoom ? roomIcon(store, roomOf(store, chip.name)) : html`<span class="face">${avatar(chip.name)}</span>`;
    const others = this.#chips.filter((each) => termOf(each) !== termOf(chip));
    return {
      key: /* untranslated */ `chip ${chip.name}`,
      kind: "chip",
      label: chipText(chip),
      view: html`${sign}<span class="name" dir="auto">${chip.label.replace(/^#/, "")}</span>`,
      run: () => this.#setChips([...others, chip], rest),
    };
  }

  #chipsView() {
    const view = (chip) => html`<button type="button" aria-label=${t("Remove the filter: {filter}", { filter: chipText(chip) })}
      @click=${() => this.#setChips(this.#chips.filter((each) => each !== chip))}><span>${chipText(chip)}</span>${icon("close")}</button>`;
    return this.#chips.length > 0 && html`<div class="chips">${this.#chips.map(view)}</div>`;
  }

  #groups() {
    if (!this.#text && !this.#chips.length) return firstGroups(this.#app);
    const { people: names, results, next, isRanked } = this.#finder;
    const rooms = this.#chips.length ? [] : roomOptions(this.#app, this.#text);
    const pages = this.#chips.length ? [] : pageOptions(this.#app, this.#text);
    const isNew = (name) => !rooms.some(({ partner }) => partner === name);
    const more = { key: "more", kind: "more", view: isRanked ? t("Show more results") : t("Show older messages"), run: () => this.#more() };
    const messages = [...results.map((result) => messageOption(this.#app, result)), ...(next ? [more] : [])];
    const [showAll] = slots.searchPages.items;
    const view = html`${icon("search")}${t("Show all results")}`;
    if (showAll && messages.length) messages.unshift({ key: "all", kind: "all", view, run: () => showAll({ text: this.#text, chips: this.#chips }) });
    return [
      [this.#unfinished?.isRoom ? t("Search by room") : t("Search by person"), this.#unfinished?.offers.map((offer) => this.#chipOption(offer)) ?? []],
      [t("Sidebar"), pages.filter(({ isExact }) => isExact)],
      [t("Rooms"), rooms],
      [t("People"), names.filter(isNew).map((name) => personOption(this.#app, name))],
      [t("Sidebar"), pages.filter(({ isExact }) => !isExact)],
      [this.#text.trim() === MENTIONS ? t("Mentions") : t("Messages"), messages],
    ];
  }

  #filters() {
    const { store, jumpToDate } = this.#app;
    const filter = (label, term) => {
      const padded = ` ${this.#text} `;
      const isOn = padded.includes(` ${term} `);
      const toggle = () => {
        this.#fill(isOn ? padded.replace(` ${term} `, " ").trim() : `${term} ${this.#text}`);
        this.#field.focus();
      };
      return html`<button type="button" aria-pressed=${isOn} @click=${toggle}>${label}</button>`;
    };
    const named = /\s/.test(store.room) ? `in:"${store.room}"` : `in:${store.room}`;
    const inRoom = store.shown === "room" && store.rooms.has(store.room);
    return html`<div class="filters" role="group" aria-label=${t("Filters")}>
      ${inRoom && filter(t("In this room"), store.rooms.get(store.room).direct ? HERE : named)}
      ${store.account && [filter(t("From me"), "from:me"), filter(t("Mentions me"), MENTIONS)]}
      ${filter(t("Files"), "has:file")}
      <button type="button" aria-haspopup="dialog" ?hidden=${!inRoom}
        @click=${() => this.#choose({ run: () => jumpToDate() })}>${icon("calendar")}${t("Jump to date")}</button>
    </div>`;
  }

  #draw() {
    this.#unfinished = unfinishedFilter(this.#app.store, this.#text);
    const command = asCommand(this.#text);
    const groups = this.#groups();
    this.#options = groups.flatMap(([, options]) => options);
    const [any, selected] = [this.#options.length > 0, this.#selected];
    const row = (option) => {
      const n = this.#options.indexOf(option);
      return html`<li id="switcher-${n}" class=${option.kind} role="option" aria-selected=${n === selected}
        aria-label=${option.label} @click=${() => this.#choose(option)}>${option.view}</li>`;
    };
    const group = ([title, options]) =>
      options.length > 0 && html`<ul role="group" aria-label=${title}>${options.map(row)}</ul>`;
    const view = html`
      ${this.#chipsView()}
      <div class="asking">
        <input id="switcher-name" type="text" role="combobox" autocomplete="off" autocapitalize="none" maxlength="999"
          enterkeyhint="search" dir="auto" aria-label=${LABEL} placeholder=${matchMedia("(max-width: 720px)").matches ? tc("noun", "Search") : LABEL} aria-controls="switcher-found"
          aria-autocomplete="list" aria-expanded=${any} aria-activedescendant=${any ? `switcher-${selected}` : null}
          @input=${({ target }) => this.#type(target.value)} @keydown=${(event) => this.#onKey(event)} />
        ${iconButton({ sign: "close", label: t("Close"), run: () => this.#dialog.close() })}
      </div>
      ${this.#filters()}
      ${command && html`<p class="note command">${t("A minus sign excludes a word.")}${" "}
        <button type="button" @click=${() => this.#setChips(this.#chips, command)}>${t("Search for {query}", { query: command })}</button></p>`}
      <div id="switcher-found" role="listbox" aria-label=${t("Results")} ?hidden=${!any}
        @mousedown=${(event) => event.preventDefault()}>${groups.map(group)}</div>
      <p class="note" id="switcher-status" role="status">${this.#status}</p>
      ${!any && suggestionView(this.#finder.corrected(this.#text), (text) => this.#setChips(this.#chips, text))}
      <p class="note keys">
        ${this.#text || this.#chips.length ? SEARCH_HELP : t("Press Alt+↑ or Alt+↓ anywhere to switch rooms. Add Shift for unread rooms.")}
      </p>
    `;
    render(view, this.#dialog);
  }
}
