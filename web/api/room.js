// Requests about one room: its details, its retention policy, and deleting it.

import { requestJSON } from "./request.js";

const path = (room) => `rooms/${encodeURIComponent(room)}`;
const retention = (room) => `${path(room)}/retention`;

export class RoomApi {
  #chat;

  constructor(chat) {
    this.#chat = chat;
  }

  // { Name, Messages, Bytes, FirstID, …, Private and Role if it is private }; null if no such room is visible.
  // all: private rooms of others too, for administrators.
  async facts(room, { all = false } = {}) {
    // A name sorts first among the names that start with it.
    const { rooms } = await this.#chat.rooms({ prefix: room, limit: 1, ...(all && { all }) });
    return rooms[0]?.Name === room ? rooms[0] : null;
  }

  policy(room) {
    return requestJSON(this.#chat, "GET", retention(room));
  }

  tryPolicy(room, policy) {
    return requestJSON(this.#chat, "PUT", retention(room), { query: { dry_run: true }, body: policy });
  }

  setPolicy(room, policy) {
    return requestJSON(this.#chat, "PUT", retention(room), { body: policy });
  }

  removePolicy(room) {
    return requestJSON(this.#chat, "DELETE", retention(room));
  }

  // Deletes the room and its messages.
  remove(room) {
    return requestJSON(this.#chat, "DELETE", path(room));
  }
}
