// Requests about private rooms and their members.

import { byUser } from "../text/names.js";
import { requestJSON } from "./request.js";

const path = (room, user) =>
  `rooms/${encodeURIComponent(room)}${user === undefined ? "" : `/members/${encodeURIComponent(user)}`}`;

export class PrivateApi {
  #chat;

  constructor(chat) {
    this.#chat = chat;
  }

  // { Name, Private, Role }: whoever makes a room private owns it.
  make(room) {
    return requestJSON(this.#chat, "PUT", path(room), { body: { Private: true } });
  }

  // Makes an empty private room public. Resolves to { Name, Private }.
  open(room) {
    return requestJSON(this.#chat, "PUT", path(room), { body: { Private: false } });
  }

  // [{ User, Role, Since }], alphabetically.
  async members(room) {
    return (await requestJSON(this.#chat, "GET", `${path(room)}/members`)).sort(byUser);
  }

  // role: owner or member.
  setMember(room, user, role) {
    return requestJSON(this.#chat, "PUT", path(room, user), { body: { Role: role } });
  }

  removeMember(room, user) {
    return requestJSON(this.#chat, "DELETE", path(room, user));
  }
}
