// The deleted rooms that an administrator can still restore.

import { isRefusal } from "../state/rights.js";
import { listText, sentences, t, tc, tn } from "../text/i18n.js";
import { messagesText } from "../text/units.js";
import { errorText } from "../text/words.js";
import { refusalView } from "../ui/controls.js";
import { momentText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html, keyed } from "../ui/render.js";

/** @typedef {import("../protocol.js").TrashedRoomPerson} Person */
/** @typedef {import("../protocol.js").TrashedRoom} Room */

const NO_END = "9999-";

export class TrashPage {
  #app;
  #draw;
  #form;
  /** @type {Room[] | null} */
  #rooms = null;
  /** @type {any} */
  #problem = null;
  #loads = 0;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#draw = draw;
    this.#form = new Form("trash", draw);
    app.store.on("trash", () => app.store.shows("trash") && this.enter());
  }

  async enter() {
    const load = ++this.#loads;
    const [rooms, problem] = await this.#app.chat.trash().then((found) => [found, null], (failure) => [this.#rooms, failure]);
    if (load !== this.#loads) return;
    [this.#rooms, this.#problem] = [rooms, problem];
    this.#draw();
  }

  leave() {
    this.#loads += 1;
    [this.#rooms, this.#problem] = [null, null];
    this.#form.reset();
  }

  /** @param {Room} room */
  async #restore({ Name }) {
    await this.#form.run(() => this.#app.chat.restoreRoom(Name), t("{room} was restored.", { room: Name }));
    this.#app.store.changed("trash");
  }

  /** @param {Room} room */
  async #remove({ Name, Messages }) {
    const explain = tn("The room and its {count} message cannot be restored afterwards.", "The room and its {count} messages cannot be restored afterwards.", Messages);
    if (!(await this.#app.ask(t("Delete {room} permanently?", { room: Name }), { explain, yes: t("Delete now"), danger: true }))) return;
    await this.#form.run(() => this.#app.chat.deleteRoom(Name), t("{room} was deleted permanently.", { room: Name }));
    this.#app.store.changed("trash");
  }

  /** @param {Room} room @param {Person} person */
  async #takeAway({ Name: room, Private }, { User: user }) {
    const { chat } = this.#app;
    const remove = () => (Private ? chat.removeMember({ room, user }) : chat.removePerson({ room, user }));
    await this.#form.run(remove, /* Translators: The person was removed from a deleted room, which may yet be restored. */ t("{user} will not get {room} back.", { user, room }));
    this.#app.store.changed("trash");
  }

  /** @param {Room} room */
  #people(room) {
    const { Name, Private, People = [] } = room;
    // A private room would go with its last member, and "Delete now" asks first.
    const isLast = Private && People.length === 1;
    const row = (/** @type {Person} */ person) => html`<p>
      <span><bdi>${person.User}</bdi> <small>${listText([person.Owner && t("owner"), person.External && t("external"), person.Bot && t("bot")].flatMap((tag) => tag || []), { type: "unit", style: "short" })}</small></span>
      <button type="button" ?hidden=${isLast} aria-label=${t("Remove {user} from {room}", { user: person.User, room: Name })} @click=${() => this.#takeAway(room, person)}>${t("Remove")}</button>
    </p>`;
    return People.length > 0 && html`<details>
      <summary>${Private ? t("Members") : t("External people and bots")} (${People.length})</summary>
      ${People.map(row)}
    </details>`;
  }

  /** @param {Room} room */
  #row(room) {
    const { Name, Private, Messages, DeletedBy, ExpiresAt } = room;
    const facts = [Private ? tc("kind of room", "Private") : tc("kind of room", "Public"), messagesText(Messages), DeletedBy && /* Translators: Said of a room. */ t("deleted by {user}", { user: DeletedBy })];
    return html`<li>
      <div>
        <bdi>${Name}</bdi>
        <small>${facts.filter(Boolean).join(" · ")}</small>
        <small>${ExpiresAt.startsWith(NO_END) ? t("Kept until you restore or delete it") : /* Translators: Said of a deleted room. */ t("Kept until {time}", { time: momentText(new Date(ExpiresAt)) })}</small>
      </div>
      <button type="button" aria-label=${t("Restore {room}", { room: Name })} @click=${() => this.#restore(room)}>${t("Restore")}</button>
      <button type="button" aria-label=${t("Delete now: {room}", { room: Name })} @click=${() => this.#remove(room)}>${t("Delete now")}</button>
      ${this.#people(room)}
    </li>`;
  }

  view() {
    const [rooms, problem] = [this.#rooms, this.#problem];
    if (problem && isRefusal(problem)) return refusalView("trash", problem);
    return html`
      <h2>${t("Rooms that can be restored")}</h2>
      <p class="help">${sentences(t("A deleted room is kept for seven days."), rooms ? !rooms.length && t("There are no deleted rooms.") : !problem && t("Loading…"))}</p>
      ${problem && html`<p class="status-line bad" role="alert">
        ${errorText(problem)} <button type="button" @click=${() => this.enter()}>${t("Try again")}</button></p>`}
      ${this.#form.status()}
      <ul class="entries sessions" id="trash">${keyed(rooms ?? [], (/** @type {Room} */ room) => room.Name, (/** @type {Room} */ room) => this.#row(room))}</ul>`;
  }
}
