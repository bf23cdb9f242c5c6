// Requests about the cluster: its nodes and its retention policy.

import { requestJSON } from "./request.js";

export class ClusterApi {
  #chat;

  constructor(chat) {
    this.#chat = chat;
  }

  status() {
    return requestJSON(this.#chat, "GET", "raft");
  }

  add(id, url, learner) {
    return requestJSON(this.#chat, "POST", `raft/${id}`, { query: learner ? { role: "learner" } : {}, body: url });
  }

  remove(id) {
    return requestJSON(this.#chat, "DELETE", `raft/${id}`);
  }

  promote(id) {
    return requestJSON(this.#chat, "POST", `raft/${id}/promote`);
  }

  demote(id) {
    return requestJSON(this.#chat, "POST", `raft/${id}/demote`);
  }

  transfer(id) {
    return requestJSON(this.#chat, "POST", "raft/transfer", { body: { To: id } });
  }

  policy() {
    return requestJSON(this.#chat, "GET", "retention");
  }

  tryPolicy(policy) {
    return requestJSON(this.#chat, "PUT", "retention", { query: { dry_run: true }, body: policy });
  }

  setPolicy(policy) {
    return requestJSON(this.#chat, "PUT", "retention", { body: policy });
  }

  removePolicy() {
    return requestJSON(this.#chat, "DELETE", "retention");
  }
}
