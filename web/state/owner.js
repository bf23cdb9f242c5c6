// Whose drafts and unsent messages the page shows: the last account's, until it logs out. An expired login changes
// nothing. An account's are erased when it logs out or another logs in; a guest's pass to the account that logs in.

import { eraseAll, eraseOthers } from "./erasing.js";
import { read, write } from "./storage.js";

// The account's ID, for all tabs; 0: a guest's.
export const storedOwner = (otherwise = 0) => read("owner", otherwise);

export class Owner {
  #store;
  #chat;
  #outbox;

  constructor(store, chat, outbox) {
    this.#store = store;
    this.#chat = chat;
    this.#outbox = outbox;
  }

  // The user has changed. Only the tab that logs out stores 0. Others must not write back what they read: it may be
  // stale, and would undo the logout.
  changed() {
    const { account, owner } = this.#store;
    if (account) write("owner", account.ID);
    this.#become(account?.ID ?? storedOwner(owner));
  }

  // Another tab has stored a new owner. A tab that is still logged in waits for `changed`.
  follow() {
    if (!this.#store.account) this.changed();
  }

  // The user has logged out, or gives up what an ended login has left.
  leave() {
    write("owner", 0);
    this.#become(0);
    eraseAll();
    // The read marks name rooms, and a closed team has no guest who needs them.
    if (this.#store.auth === "required") write("seen", null);
    this.#store.changed("erased");
  }

  #become(owner) {
    const [store, chat, outbox] = [this.#store, this.#chat, this.#outbox];
    if (owner === store.owner) return;
    const isGuests = !store.owner;
    outbox.owner = owner;
    for (const entry of chat.entries) {
      if (isGuests) outbox.save(entry);
      else chat.discard(entry.key);
    }
    const known = new Set(chat.entries.map(({ key }) => key));
    chat.adopt(outbox.load().filter(({ key }) => !known.has(key)));
    store.setOwner(owner);
    // Last, because composers store their drafts on that topic.
    eraseOthers(owner, !isGuests);
    store.changed("erased");
  }
}
