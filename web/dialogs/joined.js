// Who has joined a public room, and adding others to it.

import { people } from "../state/people.js";
import { roomLabel } from "../state/room-settings.js";
import { t, tn } from "../text/i18n.js";
import { byName } from "../text/names.js";
import { errorText } from "../text/words.js";
import { avatar } from "../ui/avatar.js";
import { searchField } from "../ui/controls.js";
import { externalTag, isExternal } from "../ui/external.js";
import { nameView } from "../ui/person-name.js";
import { html, keyed } from "../ui/render.js";
import { AddingPeople } from "./adding-people.js";
import { Dialog } from "./dialog.js";

const LOADED_MAX = 10_000;
const SHOWN_MAX = 200;

/**
 * Returns the function that opens it for the open room.
 * @param {import("../app.js").App} app
 */
export function mountJoined({ store, chat }) {
  /** @type {string[] | null} */
  let users = null;
  let [room, query, problem] = ["", "", ""];

  const search = (/** @type {string} */ text) => {
    query = text;
    dialog.draw();
  };
  const remove = (/** @type {string} */ user) =>
    chat.removePerson({ room, user }).then(load, (error) => {
      [users, problem] = [null, errorText(error)];
      dialog.draw();
    });
  const row = (/** @type {string} */ user) => html`<li>
    <span class="who">${avatar(user)}<span class="name">${nameView(user)}</span>${externalTag(people.get(user))}
      ${user === store.name && html`<small>${/* Translators: Marks one's own name in a list. */ t("you")}</small>`}</span>
    ${people.get(user)?.Bot && store.account?.Role === "admin" && html`<button type="button" aria-label=${t("Remove {user}", { user })}
      @click=${() => remove(user)}>${t("Remove")}</button>`}
  </li>`;
  const view = () => {
    const found = (users ?? []).filter((user) => !query || people.rank(user, query) < Infinity);
    const count = tn("{count} person", "{count} people", found.length);
    return html`
      ${dialog.heading(t("People in {room}", { room: roomLabel(store, room) }))}
      ${!store.rooms.get(room)?.archived && !isExternal(store.account) && adding.view(room)}
      <section>
        <div class="section-head">
          <h3 aria-live="polite">${users ? count : problem || t("Loading…")}</h3>
          ${searchField("find-joined", t("Find a person"), query, search)}
        </div>
        <ul class="entries" id="room-joined">${keyed(found.slice(0, SHOWN_MAX), String, row)}</ul>
        <p class="help">${found.length > SHOWN_MAX && t("Type a name to find the others.")}</p>
      </section>`;
  };
  const dialog = new Dialog({ name: "joined", aboutID: null, view });
  const adding = new AddingPeople(chat, { draw: () => dialog.draw(), has: (user) => Boolean(users?.includes(user)), added: load });
  const follow = () => (store.shown !== "room" || store.room !== room || !store.account) && dialog.close();
  for (const topic of ["room", "page", "account"]) store.on(topic, follow);

  async function load() {
    const asked = room;
    try {
      const { Users } = await chat.roomPeople(asked, { limit: LOADED_MAX });
      if (asked === room) users = Users.sort((a, b) => byName(people.parts(a).name, people.parts(b).name));
    } catch (error) {
      if (asked === room) problem = errorText(error);
    }
    dialog.draw();
  }

  return () => {
    [room, query, problem, users] = [store.room, "", "", null];
    adding.reset();
    dialog.show();
    load();
  };
}
