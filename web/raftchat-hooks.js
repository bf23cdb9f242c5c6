// Requests about webhooks: `chat.hooks`. All throw Problem.

const path = (room) => `rooms/${encodeURIComponent(room)}/hooks`;

export class Hooks {
  #chat;

  constructor(chat) {
    this.#chat = chat;
  }

  async #ask(method, to, body) {
    const response = await this.#chat.request(to, {}, { method, ...(body && { body: JSON.stringify(body) }) });
    return response.status === 204 ? null : response.json();
  }

  // [{ ID, Label, CreatedBy, CreatedAt, Status }]. Outgoing ones also have Target, Word and Deliveries, and
  // incoming ones Requests.
  list(room) {
    return this.#ask("GET", path(room));
  }

  // An incoming hook with its URL, or with `target` an outgoing one with its Secret. Neither is shown again.
  create({ room, label, target, word }) {
    return this.#ask("POST", path(room), { Label: label, Target: target, Word: word });
  }

  remove({ room, id }) {
    return this.#ask("DELETE", `${path(room)}/${id}`);
  }

  // Lets a failing or stopped hook try again now.
  retry({ room, id }) {
    return this.#ask("POST", `${path(room)}/${id}/retry`);
  }

  // For administrators: { Allowed, Enabled } of all outgoing hooks.
  policy() {
    return this.#ask("GET", "hooks/outgoing");
  }

  setPolicy({ allowed, enabled }) {
    return this.#ask("PUT", "hooks/outgoing", { Allowed: allowed, Enabled: enabled });
  }
}
