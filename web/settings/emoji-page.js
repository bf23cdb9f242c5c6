// The team's own emoji, for administrators, and for members who may add some.

import { chooseFiles } from "../files/choose.js";
import { mayAdminister } from "../frame/settings-navigation.js";
import { searchKey } from "../room/emoji-labels.js";
import { emojiView } from "../room/team-emoji.js";
import { coalesced } from "../state/coalesce.js";
import { memberMay } from "../state/member-rights.js";
import { teamLists } from "../state/team-lists.js";
import { isolated, locale, t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { iconButton, refusalView, searchField } from "../ui/controls.js";
import { Form } from "../ui/form.js";
import { html, keyed } from "../ui/render.js";

const SHOWN_MAX = 300;

/** As `raft-chat emoji add` does. @param {File} file */
const nameOf = ({ name }) => name.replace(/\.[^.]*$/, "").normalize("NFKC").trim().toLowerCase().replace(/[\s.]+/g, "-");

/** @param {string} code @param {string} name */
const nameRefusal = (code, name) => ({
  name_taken: t("{emoji} is a standard emoji. Choose another name.", { emoji: `:${name}:` }),
  emoji_name_invalid: t("Rename the file. An emoji's name can have letters of one script, digits, _, + and -. It can be 60 Latin letters long, or about 20 others."),
})[code];

export class EmojiPage {
  #app;
  #draw;
  #form;
  #name;
  /** @type {string[]} The emoji that the user may remove as a member. */
  #own = [];
  #revision = -1;
  #loadOwn = coalesced(() => this.#readOwn());
  #query = "";
  /** @type {string[]} */
  #refused = [];

  /** @param {import("../app.js").App} app @param {() => void} draw @param {string} name The page's name. */
  constructor(app, draw, name) {
    this.#name = name;
    this.#app = app;
    this.#draw = draw;
    this.#form = new Form("emoji-list", draw);
    app.store.on("people", () => this.#revision !== teamLists.revision && this.#loadOwn());
    app.store.on("member-rights", this.#loadOwn);
  }

  async #readOwn() {
    const { store, chat } = this.#app;
    if (!store.shows(this.#name)) return;
    this.#revision = teamLists.revision;
    try {
      this.#own = memberMay(store, /* untranslated */ "Emoji") ? (await chat.myRights()).OwnEmoji : [];
    } catch (problem) {
      this.#form.fail(problem);
    }
    this.#draw();
  }

  enter() {
    [this.#query, this.#refused, this.#own] = ["", [], []];
    this.#form.reset();
    this.#loadOwn();
  }

  leave() {
    this.enter();
  }

  /** @param {File[]} files */
  async #add(files) {
    const [form, taken] = [this.#form, new Set(teamLists.emoji.keys())];
    let added = 0;
    this.#refused = [];
    const isDone = await form.run(async (/** @type {() => boolean} */ isCurrent) => {
      for (const [n, file] of files.entries()) {
        if (!isCurrent()) return;
        form.setStatus(t("Adding {number} of {total}…", { number: n + 1, total: files.length }));
        const name = nameOf(file);
        try {
          if (taken.has(name)) throw new Error(t("The emoji {emoji} already exists.", { emoji: `:${name}:` }));
          await this.#app.chat.setEmoji(name || "?", file);
          taken.add(name);
          added += 1;
        } catch (problem) {
          const { passing, status, code } = /** @type {any} */ (problem);
          if (passing || status === 401 || status === 403) throw problem;
          this.#refused.push(`${isolated(file.name)}: ${nameRefusal(code, name) ?? errorText(problem)}`);
        }
      }
    });
    if (isDone) form.setStatus(t("{added} of {total} added.", { added, total: files.length }));
  }

  /** @param {string} name */
  async #remove(name) {
    const explain = t("Messages and reactions will show its name instead.");
    if (!(await this.#app.ask(t("Remove {name}?", { name: `:${name}:` }), { explain, yes: t("Remove"), danger: true }))) return;
    this.#form.run(() => this.#app.chat.setEmoji(name, null), t("The emoji {emoji} was removed.", { emoji: `:${name}:` }));
  }

  view() {
    const { store } = this.#app;
    if (!store.shows(this.#name)) return null;
    if (!mayAdminister(store) && !memberMay(store, /* untranslated */ "Emoji")) return refusalView(this.#name, { code: store.account ? "admin_only" : "login_required" });
    const found = [...teamLists.emoji.keys()].filter((name) => searchKey(name).includes(searchKey(this.#query.trim())));
    const search = (/** @type {string} */ text) => {
      this.#query = text;
      this.#draw();
    };
    const row = (/** @type {string} */ name) => html`<li>
      <span aria-hidden="true">${emojiView(`:${name}:`)}</span><div><bdi>:${name}:</bdi></div>
      ${(mayAdminister(store) || this.#own.includes(name)) &&
        iconButton({ id: null, sign: "trash", label: t("Remove {name}", { name }), run: () => this.#remove(name) })}</li>`;
    return html`
      <div class="section-head">
        <div>
          <h2>${t("Custom emoji")}</h2>
          <p class="help">${t("For messages and reactions. The file “{file}” becomes {emoji}. PNG, JPEG, GIF or WebP.", { file: "ship-it.png", emoji: ":ship-it:" })}</p>
        </div>
        <button class="yes" id="add-emoji" type="button" aria-disabled=${this.#form.busy}
          @click=${() => chooseFiles({ accept: "image/*", multiple: true }, (/** @type {File[]} */ files) => this.#add(files))}>${t("Add pictures")}</button>
      </div>
      ${this.#form.status()}
      ${this.#refused.map((text) => html`<p class="status-line bad" role="alert">${text}</p>`)}
      ${teamLists.emoji.size > 12 && searchField("find-emoji", t("Find an emoji"), this.#query, search)}
      <ul class="entries emoji-list">${keyed(found.slice(0, SHOWN_MAX), (/** @type {string} */ name) => name, row)}</ul>
      <p class="help">${!found.length && (teamLists.emoji.size ? t("No emoji found.") : t("No custom emoji yet."))}${" "}
        ${found.length > SHOWN_MAX && t("Showing {shown} of {total}. Search to find the others.", { shown: SHOWN_MAX, total: found.length.toLocaleString(locale) })}</p>`;
  }
}
