// The dialog that lists all rooms, to open, join or leave them.

import { byName, cleanName, lookalikeKey } from "../text/names.js";
import { errorText } from "../text/words.js";
import { briefText, hasMouse, permalink, soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, keyed, render } from "../ui/render.js";
import { addDialog, roomSearch } from "./parts.js";
import { roomIconName, roomOf, sorter } from "./rooms.js";

const STEP = 50;

// Returns the function that opens it.
export function mountBrowse(app) {
  const { store, session, find } = app;
  const dialog = addDialog(store, "browse-dialog", "Browse rooms");
  const search = roomSearch(session);
  const sorted = sorter(byName);
  let [text, problem, limit] = ["", "", STEP];

  const close = () => dialog.close();
  const onInput = ({ target }) => {
    [text, limit] = [target.value, STEP];
    draw();
    search(text);
  };
  const toggle = async (name) => {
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
    const action = room.joined ? "Leave" : "Join";
    const activity = room.lastAt ? `Active ${briefText(new Date(room.lastAt))}` : !room.lastID && "No messages yet";
    const facts = [room.role && "Private", room.joined && "Joined", activity].filter(Boolean).join(" · ");
    return html`<li>
      ${icon(roomIconName(room))}
      <a href=${permalink(name)} @click=${close}><span class="name" dir="auto">${name}</span><small>${facts}</small></a>
      <button class=${room.joined ? "" : "yes"} type="button" aria-label="${action} ${name}" ?hidden=${room.role}
        @click=${() => toggle(name)}>${action}</button>
    </li>`;
  };

  function draw() {
    const wanted = lookalikeKey(text);
    const isFound = (name) => !roomOf(store, name).direct && (!wanted || lookalikeKey(name).includes(wanted));
    const found = sorted(new Set(store.rooms.keys())).filter(isFound);
    const isPartial = store.roomsAfter !== null;
    const count = `${found.length.toLocaleString()}${isPartial ? "+" : ""} room${found.length === 1 ? "" : "s"}`;
    const view = html`
      <h2 tabindex="-1">Browse rooms</h2>
      <input id="browse-name" type="text" aria-label="Find a room" placeholder="Find a room" autocomplete="off"
        maxlength="255" ?autofocus=${hasMouse()} @input=${onInput} />
      <p class="note ${problem && "bad"}" id="browse-status" role="status">${problem || count}</p>
      <div class="found">
        <ul id="browse-rooms">${keyed(found.slice(0, limit), (name) => name, row)}</ul>
        <button type="button" ?hidden=${found.length <= limit && !isPartial} @click=${showMore}>Show more</button>
      </div>
      <div class="acts">
        <button type="button" @click=${create}>Create a room</button>
        <button type="button" @click=${close}>Close</button>
      </div>
    `;
    render(view, dialog);
  }

  const drawSoon = soon(() => dialog.open && draw());
  store.on("rooms", drawSoon);
  return () => {
    [text, problem, limit] = ["", "", STEP];
    draw();
    find("browse-name").value = "";
    dialog.showModal();
    // The stream does not announce rooms that are still empty.
    session.loadRooms();
  };
}
