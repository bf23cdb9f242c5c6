// `chat.team` of raftchat.js: the team's profile, and the links by which people get in. All calls throw Problem.

export class TeamCalls {
  #chat;

  constructor(chat) {
    this.#chat = chat;
  }

  // { Name, Logo, Closed }. Needs no login.
  profile() {
    return this.#call("GET", "team/profile");
  }

  rename(name) {
    return this.#call("PUT", "team/profile", { Name: name });
  }

  // In a closed team, only accounts read and post, and only administrators create or invite them.
  setClosed(closed) {
    return this.#call("PUT", "team/profile", { Closed: closed });
  }

  // { InvitedBy, Rooms }, if `chat.register` would take this code. Of a setup link also `MayClose`.
  check({ setup, invite }) {
    return this.#call("POST", "team/check", { Setup: setup, Invite: invite });
  }

  // Makes the account that is logged in the first administrator. setup: the code at the end of the setup link.
  async setUp(setup, { closed } = {}) {
    await this.#chat.request("team/setup", {}, { method: "POST", body: JSON.stringify({ Setup: setup, Closed: closed }) });
  }

  // { ID, URL, ExpiresAt, Uses, … }. address: where people reach the chat. qr: also `QR`, rows of 0 and 1.
  // external: its accounts see only `rooms`, and are disabled at the Date `until`.
  async invite({ expiresIn, uses, rooms, address, qr = false, external = false, until } = {}) {
    const body = { ExpiresIn: expiresIn, Uses: uses, Rooms: rooms, Address: address, Until: until };
    return this.#call("POST", "invites", { ...body, ...(external && { Role: "external" }) }, { qr });
  }

  invites() {
    return this.#call("GET", "invites", undefined, { list: true });
  }

  revoke(id) {
    return this.#call("DELETE", `invites/${id}`);
  }

  async #call(method, path, body, query = {}) {
    return (await this.#chat.request(path, query, { method, body: JSON.stringify(body) })).json();
  }
}
