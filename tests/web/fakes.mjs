// A world for raftchat.js in which nothing happens by itself: its time, its network, its randomness. And what the page has
// around it: a cluster that answers at once, and the browser's storage.

export const ID = (n, User = "ada", Message = `m${n}`) => ({ ID: n, PostedAt: "2026-01-31T12:00:00.000Z", User, Message });

export class World {
  constructor() {
    this.time = 0;
    this.timers = new Map(); // number → { at, call }
    this.count = 0;
    this.sockets = [];
    this.requests = []; // { url, method, headers, body, answer(status, json, headers), breakOff(status), fail() }; it breaks off within the body
    this.keys = 0;
    const world = this;
    this.io = {
      now: () => world.time,
      random: () => 1,
      newKey: () => `key-${++world.keys}`,
      setTimeout: (call, delay = 0) => (world.timers.set(++world.count, { at: world.time + delay, call }), world.count),
      clearTimeout: (timer) => world.timers.delete(timer),
      fetch: (url, options) =>
        new Promise((resolve, reject) => {
          const answer = (status, value, headers = {}) =>
            resolve({ ok: status < 300, status, headers: new Headers(headers), json: async () => value });
          const json = () => Promise.reject(new TypeError("fetch failed"));
          const breakOff = (status) => resolve({ ok: status < 300, status, headers: new Headers(), json });
          const fail = () => reject(new TypeError("fetch failed"));
          world.requests.push({ url: new URL(url), ...options, answer, breakOff, fail });
        }),
      WebSocket: class {
        constructor(url) {
          this.url = new URL(url);
          this.sent = [];
          world.sockets.push(this);
        }

        send(frame) {
          this.sent.push(JSON.parse(frame));
        }

        close() {
          this.closed = true;
        }

        opens() {
          this.onopen?.();
        }

        says(frame) {
          this.onmessage?.({ data: JSON.stringify(frame) });
        }

        breaks(code = 1006) {
          this.onclose?.({ code });
        }
      },
    };
  }

  get socket() {
    return this.sockets.at(-1);
  }

  get request() {
    return this.requests.at(-1);
  }

  // Time goes on, and what is due by then happens in its order.
  async pass(delay) {
    const end = this.time + delay;
    for (;;) {
      const due = [...this.timers].filter(([, { at }]) => at <= end).sort(([, a], [, b]) => a.at - b.at)[0];
      if (!due) break;
      this.timers.delete(due[0]);
      this.time = due[1].at;
      due[1].call();
      await this.settle();
    }
    this.time = end;
    await this.settle();
  }

  // What has been resolved is heard of.
  async settle() {
    for (let n = 0; n < 20; n++) await Promise.resolve();
  }
}

// Stands for raftchat.js at a cluster of which it has heard nothing yet: a method can be replaced by one that waits.
export class FakeChat {
  constructor() {
    this.entries = [];
    this.position = null; // what the stream has told
    this.index = 0;
    this.there = new Map(); // room → { ids that are left, last: the ID of the last one, deleted or not }
  }

  // Returns its message.
  post(room, User = "ada", PostedAt = new Date().toISOString()) {
    const message = { ID: ++this.index, PostedAt, User, Message: `m${this.index}` };
    const { messages } = this.there.get(room) ?? { messages: [] };
    this.there.set(room, { messages: [...messages, message], last: message.ID });
    return message;
  }

  delete(room, id) {
    const there = this.there.get(room);
    there.messages = there.messages.filter(({ ID }) => ID !== id);
    this.index += 1;
  }

  // Returns the message as it is from then on.
  edit(room, id, Message) {
    const { messages } = this.there.get(room);
    const place = messages.findIndex(({ ID }) => ID === id);
    this.index += 1;
    const EditedAt = new Date(Date.UTC(2026, 1, 1) + this.index).toISOString();
    return (messages[place] = { ...messages[place], Message, EditedAt });
  }

  async messages(room, { before, after, around }, limit = 50) {
    const all = this.there.get(room)?.messages ?? [];
    const at = (id) => (all.findIndex(({ ID }) => ID >= id) + 1 || all.length + 1) - 1;
    let from = all.length - limit;
    if (before) from = at(before) - limit;
    if (after !== undefined) from = at(after + 1);
    if (around) from = at(around) - (limit >> 1);
    const to = Math.min(all.length, before ? at(before) : Math.max(0, from) + limit);
    from = Math.max(0, from);
    return { messages: all.slice(from, to), hasOlder: from > 0, hasNewer: to < all.length, index: this.index };
  }

  async rooms({ after = "", prefix = "", limit = 1000 } = {}) {
    const names = [...this.there.keys()].sort().filter((name) => name > after && name.startsWith(prefix));
    const rooms = names.slice(0, limit).map((Name) => {
      const { messages, last } = this.there.get(Name);
      const LastPostedAt = "2026-01-31T12:00:00.000Z";
      return { Name, Messages: messages.length, FirstID: messages[0]?.ID ?? 0, LastID: last, LastPostedAt };
    });
    return { rooms, more: names.length > limit, index: this.index };
  }
}

// What a browser keeps for all tabs of an origin; the Map that it is in.
export function fakeStorage() {
  const stored = new Map();
  globalThis.localStorage = {
    get length() {
      return stored.size;
    },
    key: (n) => [...stored.keys()][n],
    getItem: (name) => stored.get(name) ?? null,
    setItem: (name, value) => stored.set(name, value),
    removeItem: (name) => stored.delete(name),
  };
  return stored;
}
