// Tells the writer of a message that it mentions people who cannot read it, or bots that are not in its room, and offers
// to add them.

import { slots } from "../slots.js";
import { people, shownName } from "../state/people.js";
import { teamLists } from "../state/team-lists.js";
import { errorText } from "../text/words.js";
import { iconButton } from "../ui/controls.js";
import { isExternal } from "../ui/external.js";
import { html } from "../ui/render.js";
import { mentionedIn } from "./before-sending.js";

const OFFERED_MAX = 3;
const NAMED_MAX = 6;
const JOINED_MAX = 200; // of the names that begin like a bot's
const LIST = new Intl.ListFormat("en");

export class Outsiders {
  #app;
  #host;
  #room = "";
  #writer = 0; // the account
  /** @type {string[]} */
  #users = [];

  /**
   * @param {import("../app.js").App} app
   * @param {{ draw(): void, focus(): void, showError(text: string): void }} host The composer.
   */
  constructor(app, host) {
    this.#app = app;
    this.#host = host;
  }

  /** @param {string} room @param {string} text What was just sent there. */
  async check(room, text) {
    const { store, chat } = this.#app;
    const isPrivate = Boolean(store.rooms.get(room)?.role);
    const mentioned = mentionedIn(text).filter((name) => (isPrivate ? !/^(all|here)$/.test(name) : slots.invitedOnly.first(name)));
    const inGroup = (/** @type {string} */ name) => teamLists.groups.get(name)?.filter((user) => !people.get(user)?.Disabled);
    const named = [...new Set(mentioned.flatMap((name) => inGroup(name) ?? name))];
    const writer = store.owner;
    const joined = async (/** @type {string} */ name) =>
      (await chat.roomPeople(room, { after: [...name].slice(0, -1).join(""), limit: JOINED_MAX })).Users.map((User) => ({ User }));
    const load = () => (isPrivate ? chat.members(room) : Promise.all(named.map(joined)).then((pages) => pages.flat()));
    /** @type {import("../protocol.js").Person[] | null} */
    const members = named.length ? await load().catch(() => null) : null;
    if (!members) return;
    this.#writer = writer;
    this.#show(room, named.filter((name) => !members.some(({ User }) => User === name)));
  }

  /** @param {string} room @param {string[]} users */
  #show(room, users) {
    [this.#room, this.#users] = [room, users];
    this.#host.draw();
  }

  /** @param {string} room @param {string} user */
  async #add(room, user) {
    this.#host.focus();
    try {
      const { store, chat } = this.#app;
      await (store.rooms.get(room)?.role ? chat.addMember({ room, user }) : chat.addPerson({ room, user }));
      if (room === this.#room) this.#show(room, this.#users.filter((each) => each !== user));
    } catch (problem) {
      this.#host.showError(errorText(problem));
    }
  }

  /** @param {string} room The composer's. */
  view(room) {
    const { role, direct } = this.#app.store.rooms.get(room) ?? {};
    const users = this.#users;
    if (room !== this.#room || this.#writer !== this.#app.store.owner || !users.length || !(role || users.every((user) => people.get(user)?.Bot))) return null;
    const names = users.length > NAMED_MAX ? [...users.slice(0, NAMED_MAX - 1).map(shownName), `${users.length - NAMED_MAX + 1} others`] : users.map(shownName);
    const mayAdd = role ? role === "owner" && !direct : !isExternal(this.#app.store.account);
    const ownersAdvice = mayAdd ? "New members see all earlier messages." : !direct && "An owner of the room can add people.";
    const advice = role ? ownersAdvice : mayAdd && "After adding a bot, mention it again.";
    const where = role ? "cannot read this room" : `${users.length > 1 ? "are" : "is"} not in this room`;
    const offer = (/** @type {string} */ user) =>
      html`<button type="button" @click=${() => this.#add(room, user)}>Add <bdi>${shownName(user)}</bdi></button>`;
    const dismiss = () => {
      this.#host.focus();
      this.#show(room, []);
    };
    return html`<p class="hint">
      <span><bdi>${LIST.format(names)}</bdi> ${where}, and ${users.length > 1 ? "were" : "was"}
        not notified. ${advice}</span>
      ${mayAdd && users.slice(0, OFFERED_MAX).map(offer)}
      ${iconButton({ id: null, sign: "close", label: "Dismiss", run: dismiss })}
    </p>`;
  }
}
