// Requests about the cluster: its nodes and its retention policy.

import { ask } from "./request.js";

export class ClusterApi {
  #chat;

  constructor(chat) {
    this.#chat = chat;
  }

  status() {
    return ask(this.#chat, "GET", "raft");
  }

  add(id, url, learner) {
    return ask(this.#chat, "POST", `raft/${id}`, { query: learner ? { role: "learner" } : {}, body: url });
  }

  remove(id) {
    return ask(this.#chat, "DELETE", `raft/${id}`);
  }

  promote(id) {
    return ask(this.#chat, "POST", `raft/${id}/promote`);
  }

  demote(id) {
    return ask(this.#chat, "POST", `raft/${id}/demote`);
  }

  transfer(id) {
    return ask(this.#chat, "POST", "raft/transfer", { body: { To: id } });
  }

  policy() {
    return ask(this.#chat, "GET", "retention");
  }

  tryPolicy(policy) {
    return ask(this.#chat, "PUT", "retention", { query: { dry_run: true }, body: policy });
  }

  setPolicy(policy) {
    return ask(this.#chat, "PUT", "retention", { body: policy });
  }

  removePolicy() {
    return ask(this.#chat, "DELETE", "retention");
  }
}
