// Tells the writer of a message that it mentions people who cannot read it, or bots that are not in its room, and offers
// to add them.

import { slots } from "../slots.js";
import { people, shownName } from "../state/people.js";
import { teamLists } from "../state/team-lists.js";
import { listText, sentences, t, tn } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { iconButton } from "../ui/controls.js";
import { isExternal } from "../ui/external.js";
import { html } from "../ui/render.js";
import { mentionedIn } from "./before-sending.js";

const OFFERED_MAX = 3;
const NAMED_MAX = 6;
const JOINED_MAX = 200; // of the names that begin like a bot's

/** Says who was not notified, and why. @param {string[]} all Their names. @param {boolean} isPrivate */
function missedText(all, isPrivate) {
  if (all.length === 1) {
    const [name] = all;
    return isPrivate ? t("{name} cannot read this room, and was not notified.", { name }) : t("{name} is not in this room, and was not notified.", { name });
  }
  // Translators: The end of a list of names: "Ann, Ben and 3 others".
  const names = listText(all.length > NAMED_MAX ? [...all.slice(0, NAMED_MAX - 1), tn("{count} other", "{count} others", all.length - NAMED_MAX + 1)] : all);
  return isPrivate ? t("{names} cannot read this room, and were not notified.", { names }) : t("{names} are not in this room, and were not notified.", { names });
}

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
    const mayAdd = role ? role === "owner" && !direct : !isExternal(this.#app.store.account);
    const ownersAdvice = mayAdd ? t("New members see all earlier messages.") : !direct && t("An owner of the room can add people.");
    const advice = role ? ownersAdvice : mayAdd && t("After adding a bot, mention it again.");
    const offer = (/** @type {string} */ user) =>
      html`<button type="button" @click=${() => this.#add(room, user)}>${t("Add {name}", { name: shownName(user) })}</button>`;
    const dismiss = () => {
      this.#host.focus();
      this.#show(room, []);
    };
    return html`<div class="hint">
      <div>
        <span>${sentences(missedText(users.map(shownName), Boolean(role)), advice)}</span>
        ${mayAdd && users.slice(0, OFFERED_MAX).map(offer)}
      </div>
      ${iconButton({ id: null, sign: "close", label: t("Dismiss"), run: dismiss })}
    </div>`;
  }
}
