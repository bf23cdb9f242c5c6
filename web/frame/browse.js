// The dialog that lists all rooms, to open, join or leave them.

import { roomRank } from "../text/finding.js";
import { t, tc, tn } from "../text/i18n.js";
import { isExternal } from "../ui/external.js";
import { closeButton } from "../dialogs/closing.js";
import { noteRoomsSeen, unseenRooms } from "../state/room-settings.js";
import { cleanName, lookalikeKey } from "../text/names.js";
import { errorText } from "../text/words.js";
import { briefText, hasMouse, permalink, soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, keyed, render } from "../ui/render.js";
import { mayLeave } from "./leaving.js";
import { addDialog, roomSearch } from "./parts.js";
import { roomIconName, roomOf, titleOf, titleSorter } from "./rooms.js";

const STEP = 50;

// Returns the function that opens it.
export function mountBrowse(app) {
  const { store, session, find } = app;
  const dialog = addDialog(store, "browse-dialog", t("Browse rooms"));
  const search = roomSearch(session);
  const sorted = titleSorter(store);
  let unseen = new Set(); // when the dialog was opened
  let [text, problem, limit] = ["", "", STEP];

  const close = () => dialog.close();
  const onInput = ({ target }) => {
    [text, limit] = [target.value, STEP];
    draw();
    search(text);
  };
  const toggle = async (name) => {
    if (roomOf(store, name).joined && !(await mayLeave(app, name))) return;
    const change = roomOf(store, name).joined ? { Joined: false, Starred: false } : { Joined: true };
    problem = await session.setRoom(name, change).then(() => "", errorText);
    drawSoon();
  };
  const showMore = () => {
    limit += STEP;
    if (limit > store.rooms.size || text) session.moreRooms();
    draw();
    find("browse-rooms").querySelectorAll("a")[limit - STEP]?.focus();
  };
  const create = () => {
    close();
    app.createRoom(cleanName(text));
  };
  const row = (name) => {
    const room = roomOf(store, name);
    const action = room.joined ? t("Leave") : t("Join");
    // Translators: a time or a date
    const activity = room.lastAt ? t("Last active: {when}", { when: briefText(new Date(room.lastAt)) }) : !room.lastID && t("No messages yet");
    const title = titleOf(store, name);
    const kinds = [unseen.has(name) && tc("room", "New"), room.archived && tc("room", "Archived"), room.role && t("Private")];
    const facts = [...kinds, room.joined && tc("room", "Joined"), activity].filter(Boolean).join(" · ");
    return html`<li>
      ${icon(roomIconName(room))}
      <a href=${permalink(name)} @click=${close}><span class="name" dir="auto">${title}</span>
        ${room.topic && html`<span class="about" dir="auto">${room.topic}</span>`}<small>${facts}</small></a>
      <button class=${room.joined ? "" : "yes"} type="button" aria-label=${room.joined ? t("Leave {room}", { room: title }) : t("Join {room}", { room: title })}
        ?hidden=${room.role || room.archived} @click=${() => toggle(name)}>${action}</button>
    </li>`;
  };

  function draw() {
    const wanted = lookalikeKey(text);
    const isFound = (name) => {
      const { direct, title, topic } = roomOf(store, name);
      return !direct && (!wanted || [name, title, topic].some((each) => each && roomRank(each, wanted) < Infinity));
    };
    const place = (name) => (unseen.has(name) ? 0 : roomOf(store, name).archived ? 2 : 1);
    const found = sorted(new Set(store.rooms.keys())).filter(isFound).sort((a, b) => place(a) - place(b));
    const isPartial = store.roomsAfter !== null;
    const count = isPartial ? tn("{count}+ room", "{count}+ rooms", found.length) : tn("{count} room", "{count} rooms", found.length);
    const view = html`
      <h2 tabindex="-1">${t("Browse rooms")}</h2>
      <input id="browse-name" type="text" dir="auto" aria-label=${t("Find a room")} placeholder=${t("Find a room")} autocomplete="off"
        maxlength="255" ?autofocus=${hasMouse()} @input=${onInput} />
      <p class="note ${problem && "bad"}" id="browse-status" role="status">${problem || count}</p>
      <div class="found">
        <ul id="browse-rooms">${keyed(found.slice(0, limit), (name) => name, row)}</ul>
        <button type="button" ?hidden=${found.length <= limit && !isPartial} @click=${showMore}>${t("Show more")}</button>
      </div>
      <div class="acts" ?hidden=${isExternal(store.account)}>
        <button type="button" @click=${create}>${t("Create a room")}</button>
      </div>
      ${closeButton(dialog)}
    `;
    render(view, dialog);
  }

  const drawSoon = soon(() => dialog.open && draw());
  store.on("rooms", drawSoon);
  dialog.addEventListener("close", () => {
    // The button that announced new rooms is about to go.
    if (document.activeElement?.id === "to-new-rooms") find("to-browse").focus();
    noteRoomsSeen(store);
  });
  return () => {
    [text, problem, limit] = ["", "", STEP];
    unseen = new Set(unseenRooms(store));
    draw();
    find("browse-name").value = "";
    dialog.showModal();
    // The stream does not announce rooms that are still empty.
    session.loadRooms();
  };
}
