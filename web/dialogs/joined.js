// Who has joined a public room and who owns it, and changing both.

import { mayCreateInvite } from "../state/member-rights.js";
import { people, shownName } from "../state/people.js";
import { ownsRoom, roomLabel } from "../state/room-settings.js";
import { t, tn } from "../text/i18n.js";
import { byName } from "../text/names.js";
import { errorText } from "../text/words.js";
import { avatar } from "../ui/avatar.js";
import { rowMenu, searchField } from "../ui/controls.js";
import { externalTag, isExternal } from "../ui/external.js";
import { Form } from "../ui/form.js";
import { nameView } from "../ui/person-name.js";
import { html, keyed } from "../ui/render.js";
import { AddingPeople } from "./adding-people.js";
import { Dialog } from "./dialog.js";

const LOADED_MAX = 10_000;
const SHOWN_MAX = 200;

/**
 * Returns the function that opens it for a room, by default the open one.
 * @param {import("../app.js").App} app
 */
export function mountJoined(app) {
  const { store, chat } = app;
  /** @type {Set<string>} */
  let owners = new Set();
  /** @type {string[] | null} */
  let users = null;
  let [room, query, problem, openedAt] = ["", "", "", ""];

  const search = (/** @type {string} */ text) => {
    query = text;
    dialog.draw();
  };
  const isAdmin = () => store.account?.Role === "admin";
  const manages = () => isAdmin() || ownsRoom(store, room);
  /** @param {() => Promise<unknown>} call @param {string} done */
  const change = async (call, done) => (await list.run(call, done)) && load();
  /** @param {string} user @param {boolean} owner */
  const setOwner = async (user, owner) => {
    const name = shownName(user);
    const explain = t("Only another owner or an administrator can make you an owner again.");
    const stepsDown = !owner && user === store.name && !isAdmin();
    if (stepsDown && !(await app.ask(t("Stop being an owner of {room}?", { room: roomLabel(store, room) }), { explain, yes: t("Remove as owner"), danger: true }))) return;
    change(() => chat.addMember({ room, user, owner }), owner ? t("{user} is now an owner.", { user: name }) : t("{user} is no longer an owner.", { user: name }));
  };
  const actions = (/** @type {string} */ user) => {
    const [person, isOwner] = [people.get(user), owners.has(user)];
    const role = { label: isOwner ? t("Remove as owner") : t("Make owner"), run: () => setOwner(user, !isOwner) };
    const run = () => change(() => chat.removePerson({ room, user }), t("{user} was removed.", { user: shownName(user) }));
    const remove = { label: t("Remove from room"), danger: true, run };
    return isExternal(person) ? [remove] : person?.Bot && isAdmin() ? [role, remove] : [role];
  };
  const inviteExternal = () => {
    dialog.close();
    app.invite({ externalTo: room });
  };
  const row = (/** @type {string} */ user) => html`<li>
    <span class="who">${avatar(user)}<span class="name">${nameView(user)}</span>${externalTag(people.get(user))}
      ${user === store.name && html`<small>${/* Translators: Marks one's own name in a list. */ t("you")}</small>`}</span>
    ${owners.has(user) && html`<span class="tag role">${t("Owner")}</span>`}
    ${manages() && rowMenu(shownName(user), list.busy, () => actions(user))}
  </li>`;
  const view = () => {
    const found = (users ?? []).filter((user) => !query || people.rank(user, query) < Infinity);
    const count = tn("{count} person", "{count} people", found.length);
    return html`
      ${dialog.heading(t("People in {room}", { room: roomLabel(store, room) }))}
      ${!store.rooms.get(room)?.archived && !isExternal(store.account) && adding.view(room)}
      ${!store.rooms.get(room)?.archived && manages() && store.auth === "required" && (mayCreateInvite(store)
        ? html`<div class="buttons"><button id="joined-invite-external" type="button" @click=${inviteExternal}>${t("Invite an external person")}</button></div>`
        : html`<p class="help">${t("You can add external people who have an account. To invite new ones, ask an administrator.")}</p>`)}
      <section>
        <div class="section-head">
          <h3 aria-live="polite">${users ? count : problem || t("Loading…")}</h3>
          ${searchField("find-joined", t("Find a person"), query, search)}
        </div>
        ${list.status()}
        <ul class="entries" id="room-joined">${keyed(found.slice(0, SHOWN_MAX), String, row)}</ul>
        <p class="help">${found.length > SHOWN_MAX && t("Type a name to find the others.")}</p>
      </section>`;
  };
  const dialog = new Dialog({ name: "joined", aboutID: null, view });
  const list = new Form("room-owners", () => dialog.draw());
  store.on("rooms", () => dialog.open && dialog.draw());
  const adding = new AddingPeople(chat, { draw: () => dialog.draw(), has: (user) => Boolean(users?.includes(user)), added: load });
  const place = () => `${store.shown}/${store.room}`;
  const follow = () => (place() !== openedAt || !store.account) && dialog.close();
  for (const topic of ["room", "page", "account"]) store.on(topic, follow);

  async function load() {
    const asked = room;
    try {
      const [{ Users }, members] = await Promise.all([chat.roomPeople(asked, { limit: LOADED_MAX }), chat.members(asked)]);
      if (asked !== room) return;
      // An owner may have left the room, or be disabled.
      owners = new Set(members.map((/** @type {{ User: string }} */ { User }) => User));
      users = [...new Set([...owners, ...Users])]
        .sort((a, b) => Number(owners.has(b)) - Number(owners.has(a)) || byName(people.parts(a).name, people.parts(b).name));
    } catch (error) {
      if (asked === room) problem = errorText(error);
    }
    dialog.draw();
  }

  return (name = store.room) => {
    [room, query, problem, users, openedAt] = [name, "", "", null, place()];
    list.reset();
    adding.reset();
    dialog.show();
    load();
  };
}
