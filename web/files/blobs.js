// The bytes of unsent files, in IndexedDB. It can be forbidden or full: then a file lasts only as long as the page.

import { isBorrowed, storedAs } from "../state/storage.js";

const TABLE = "blobs";

function open(name) {
  return new Promise((resolve, reject) => {
    const request = indexedDB.open(storedAs(name), 1);
    request.onupgradeneeded = () => request.result.createObjectStore(TABLE);
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

// No method rejects: each resolves to undefined if it fails.
export class StoredBlobs {
  #database = null;
  #name;

  constructor(name = "files") {
    this.#name = name;
  }

  async put(id, blob) {
    if (isBorrowed()) return undefined;
    return this.#run("readwrite", (table) => table.put(blob, id));
  }

  get(id) {
    return this.#run("readonly", (table) => table.get(id));
  }

  ids() {
    return this.#run("readonly", (table) => table.getAllKeys());
  }

  remove(id) {
    return this.#run("readwrite", (table) => table.delete(id));
  }

  async #run(mode, ask) {
    try {
      const transaction = (await (this.#database ??= open(this.#name))).transaction(TABLE, mode);
      const request = ask(transaction.objectStore(TABLE));
      // WebKit freezes a page that is left. Its uncommitted transaction would block those of all later pages.
      transaction.commit?.();
      return await new Promise((resolve, reject) => {
        transaction.oncomplete = () => resolve(request.result);
        transaction.onabort = () => reject(transaction.error);
      });
    } catch {
      // Browsers may close the connection of a tab in the background.
      this.#database = null;
      return undefined;
    }
  }
}
