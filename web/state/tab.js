// Tabs: this one's own name, which it keeps through a reload, and whether another is open.

const ANSWER_MS = 500;
const NAME = "raft-chat.tab";

// A duplicated tab inherits sessionStorage, and two tabs must not share a name. So the name is stored only between two
// page loads. page: the window.
export function tabName(page = globalThis) {
  const made = Array.from(crypto.getRandomValues(new Uint32Array(3)), (part) => part.toString(36)).join("");
  try {
    const storage = page.sessionStorage;
    const name = storage.getItem(NAME) ?? made;
    storage.removeItem(NAME);
    page.addEventListener("pagehide", () => storage.setItem(NAME, name));
    // The page may return from the back/forward cache.
    page.addEventListener("pageshow", () => storage.removeItem(NAME));
    return name;
  } catch {
    return made;
  }
}

export class Tabs {
  #locks;
  #channel;

  // Each tab holds a lock while it is open. Insecure origins have no locks, so there tabs answer on a channel. Either
  // may be null. name: this tab's.
  constructor({ locks, channel }, name) {
    this.#locks = locks;
    this.#channel = channel;
    if (locks) locks.request(`raft-chat.tab.${name}`, () => new Promise(() => {}));
    else channel?.addEventListener("message", ({ data }) => data.asked === name && channel.postMessage({ open: name }));
  }

  // A promise of true, false or, if that cannot be known, null.
  async isOpen(name) {
    if (this.#locks) return (await this.#locks.query()).held.some((lock) => lock.name === `raft-chat.tab.${name}`);
    if (!this.#channel) return null;
    return new Promise((resolve) => {
      const hear = ({ data }) => data.open === name && end(true);
      const end = (isOpen) => {
        clearTimeout(silence);
        this.#channel.removeEventListener("message", hear);
        resolve(isOpen);
      };
      const silence = setTimeout(() => end(false), ANSWER_MS);
      this.#channel.addEventListener("message", hear);
      this.#channel.postMessage({ asked: name });
    });
  }
}

// `Tabs` with what this browser supports.
export function browserTabs(name) {
  const channel = "BroadcastChannel" in globalThis ? new BroadcastChannel("raft-chat.tabs") : null;
  return new Tabs({ locks: navigator.locks ?? null, channel }, name);
}
