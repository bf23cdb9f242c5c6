// The dialog that lists who has not confirmed a message or voted in a poll, and reminds them.

import { Dialog } from "../dialogs/dialog.js";
import { shownName } from "../state/people.js";
import { excerpt } from "../text/excerpt.js";
import { sentences, t, tn } from "../text/i18n.js";
import { byName } from "../text/names.js";
import { errorText } from "../text/words.js";
import { clockText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { icon } from "../ui/icons.js";
import { nameView } from "../ui/person-name.js";
import { html, keyed } from "../ui/render.js";

const EXCERPT_MAX = 160; // characters

/** @typedef {import("./missing.js").Followed} Followed */

export class MissingDialog {
  #app;
  #missing;
  /** @type {Followed | undefined} */
  #shown;
  /** @type {Dialog} */
  #dialog = new Dialog({ name: "missing", aboutID: "missing-count", view: () => this.#shown && this.#view(this.#shown) });
  #form = new Form("missing", () => this.#dialog.draw());

  /** @param {import("../app.js").App} app @param {import("./missing.js").Missing} missing */
  constructor(app, missing) {
    this.#app = app;
    this.#missing = missing;
    app.store.on("missing", () => this.#dialog.draw());
    app.store.on("owner", () => this.#dialog.close());
    app.store.on("lost", (/** @type {string} */ room) => room === this.#shown?.room && this.#dialog.close());
  }

  /** @param {string} room @param {import("../protocol.js").Message} message */
  show(room, message) {
    if (!this.#missing.of(message)) this.#missing.follow(room, message);
    this.#shown = this.#missing.of(message);
    this.#form.reset();
    this.#dialog.show();
    this.#missing.refresh(message);
  }

  /** @param {Followed} followed */
  async #remind(followed) {
    const { room, message } = followed;
    await this.#form.run(async () => {
      const problem = await this.#app.chat.remindMissing({ room, id: message.ID }).then(() => null, (failure) => failure);
      await this.#missing.refresh(message);
      // A request whose answer was lost may have got through, or somebody else was first. The note then says so.
      if (problem && !followed.list?.RemindedAt) throw problem;
    });
  }

  /** @param {Followed} followed */
  #view(followed) {
    const { message, list, problem } = followed;
    const names = (this.#missing.namesOf(message) ?? []).map((user) => ({ user, shown: shownName(user) })).sort((one, other) => byName(one.shown, other.shown));
    const count = list && (names.length
      ? tn("Missing: {number} of {count} person", "Missing: {number} of {count} people", list.Asked, { number: names.length })
      : t("Nobody is missing"));
    return html`
      ${this.#dialog.heading(message.Poll ? t("Who has not voted") : t("Who has not confirmed"))}
      <p class="asked"><bdi>${message.Poll?.Question ?? excerpt(message, EXCERPT_MAX)}</bdi></p>
      <p id="missing-count"><strong>${count || (!problem && t("Loading…"))}</strong></p>
      ${problem && html`<p class="bad" role="alert">${errorText(problem)}</p>`}
      ${names.length > 0 && html`<ul tabindex="0" aria-labelledby="missing-count">${
        keyed(names, (/** @type {{ user: string }} */ { user }) => user, (/** @type {{ user: string }} */ { user }) => html`<li>${nameView(user)}</li>`)}</ul>`}
      <p class="help">${t("Everybody who has joined this room is asked, also those who joined after the message. Its writer, bots and deactivated accounts are not.")}</p>
      ${this.#form.status()}
      ${names.some(({ user }) => user !== this.#app.store.name) && this.#remindView(followed)}`;
  }

  /** @param {Followed} followed */
  #remindView(followed) {
    const { room, message, list } = followed;
    if (message.Poll?.Closed || this.#app.store.rooms.get(room)?.archived) return null;
    const at = list?.RemindedAt;
    const note = at
      ? sentences(t("They were reminded at {time}.", { time: clockText(new Date(at)) }), t("That is possible once an hour."))
      : t("Each missing person gets a direct message with a link.");
    return html`<div class="remind">
      <p class="help" id="missing-note" role="status">${note}</p>
      <button class=${at ? null : "yes"} id="missing-remind" type="button" aria-describedby="missing-note" aria-disabled=${Boolean(at || this.#form.busy)}
        @click=${() => at || this.#remind(followed)}>${icon("bell")}${t("Remind them")}</button>
    </div>`;
  }
}
