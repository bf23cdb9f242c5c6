// The deleted rooms that an administrator can still restore.

import { messagesText } from "../text/units.js";
import { momentText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

/** @typedef {{ Name: string, Private: boolean, Messages: number, DeletedBy: string | null, ExpiresAt: string }} Room */

export class TrashSection {
  #app;
  #draw;
  #form;
  /** @type {Room[]} */
  #rooms = [];
  #loads = 0;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#draw = draw;
    this.#form = new Form("trash", draw);
  }

  async load() {
    const load = ++this.#loads;
    // The page reports a node that does not answer.
    const rooms = await this.#app.chat.trash().catch(() => this.#rooms);
    if (load !== this.#loads) return;
    this.#rooms = rooms;
    this.#draw();
  }

  reset() {
    this.#loads += 1;
    this.#rooms = [];
    this.#form.reset();
  }

  /** @param {Room} room */
  async #restore({ Name }) {
    await this.#form.run(() => this.#app.chat.restoreRoom(Name), `${Name} is back.`);
    await this.load();
  }

  /** @param {Room} room */
  async #remove({ Name, Messages }) {
    const explain = `The room and its ${messagesText(Messages)} cannot be restored afterwards.`;
    if (!(await this.#app.ask(`Delete ${Name} permanently?`, { explain, yes: "Delete now", danger: true }))) return;
    await this.#form.run(() => this.#app.chat.deleteRoom(Name), `${Name} was deleted permanently.`);
    await this.load();
  }

  /** @param {Room} room */
  #row(room) {
    const { Name, Private, Messages, DeletedBy, ExpiresAt } = room;
    const facts = [Private ? "Private" : "Public", messagesText(Messages), DeletedBy && `deleted by ${DeletedBy}`];
    return html`<li>
      <div>
        <bdi>${Name}</bdi>
        <small>${facts.filter(Boolean).join(" · ")}</small>
        <small>Kept until ${momentText(new Date(ExpiresAt))}</small>
      </div>
      <button type="button" aria-label="Restore ${Name}" @click=${() => this.#restore(room)}>Restore</button>
      <button type="button" aria-label="Delete now: ${Name}" @click=${() => this.#remove(room)}>Delete now</button>
    </li>`;
  }

  view() {
    return html`<section>
      <h2>Deleted rooms</h2>
      <p class="help">A deleted room can be restored for seven days.${!this.#rooms.length && " There is none now."}</p>
      ${this.#form.status()}
      <ul class="entries sessions" id="trash">${this.#rooms.map((room) => this.#row(room))}</ul>
    </section>`;
  }
}
