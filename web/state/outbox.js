// Unsent messages, stored in the browser so that they survive a reload, a crash and a failed node.
//
// Tabs share the storage, so each entry names its tab, and a tab takes over only what no open tab sends. If two should
// ever send the same entry all the same, its key makes it one message.

import { t } from "../text/i18n.js";
import { coalesced } from "./coalesce.js";
import { unclaimed } from "./migration.js";
import { names, read, write } from "./storage.js";

const PREFIX = "outbox.";
const ORPHAN_MS = 30_000;
const OFFERED = "offered"; // keys of what was offered already
const MAYBE_OTHER_CHAT =
  t("It was written before an update, perhaps for another chat at this address. Send it if it belongs here.");

export class StoredOutbox {
  #tab;
  #order = 0;

  // tab: this tab's name, the same after a reload. owner: the account's ID, or 0 for a guest. Everyone sees guests'
  // entries; another account's are not seen.
  constructor(tab, owner = 0) {
    this.#tab = tab;
    this.owner = owner;
  }

  load() {
    return this.#stored((entry) => entry.tab === this.#tab);
  }

  // Entries of tabs that are not open; isOpen(tab): a promise of true, false or, if that cannot be known, null.
  async orphans(isOpen, now = Date.now()) {
    const offered = read(OFFERED, []);
    const old = unclaimed(PREFIX).filter((entry) => !offered.includes(entry.key));
    const others = [...this.#stored((entry) => entry.tab !== this.#tab), ...old];
    const tabs = [...new Set(others.map(({ tab }) => tab))];
    const ask = async (tab) => [tab, tab !== this.#tab && (await isOpen(tab))];
    const open = new Map(await Promise.all(tabs.map(ask)));
    const isLeft = ({ tab, at }) => open.get(tab) === false || (open.get(tab) === null && now - at > ORPHAN_MS);
    // Their owner may have logged out meanwhile.
    const found = others.filter((entry) => this.#isOurs(entry) && isLeft(entry));
    // Only the author knows which cluster it was for, so it waits for a retry.
    const isOld = new Set(old);
    const offer = (entry) => ({ ...entry, state: "failed", problem: { message: MAYBE_OTHER_CHAT } });
    const taken = found.map((entry) => (isOld.has(entry) ? offer(entry) : entry));
    for (const entry of taken) this.save(entry);
    const keys = found.filter((entry) => isOld.has(entry)).map(({ key }) => key);
    if (keys.length) write(OFFERED, [...offered, ...keys]);
    return taken;
  }

  save(entry) {
    // `seen` and `unsure` hold only for this load of the page.
    const { key, problem, seen, unsure, ...kept } = entry;
    const known = read(PREFIX + key, null);
    const isKnown = known?.tab === this.#tab;
    const order = isKnown ? known.order : (this.#order = Math.max(this.#order + 1, Date.now() * 1000));
    const why = problem && { message: problem.message, status: problem.status, code: problem.code, values: problem.values };
    write(PREFIX + key, { ...kept, key, problem: why, order, tab: this.#tab, owner: this.owner });
  }

  remove(key) {
    if (this.#isOurs(read(PREFIX + key, {}))) write(PREFIX + key, null);
  }

  #isOurs({ owner = 0 }) {
    return owner === 0 || owner === this.owner;
  }

  #stored(wanted) {
    const entries = names(PREFIX).map((name) => read(name, null));
    return entries.filter((entry) => entry && this.#isOurs(entry) && wanted(entry)).sort((a, b) => a.order - b.order);
  }
}

// Returns a function that makes `chat` adopt the entries of closed tabs. isOpen: see `Tabs`.
export function orphanAdopter(outbox, chat, isOpen) {
  return coalesced(async () => chat.adopt(await outbox.orphans(isOpen)));
}
