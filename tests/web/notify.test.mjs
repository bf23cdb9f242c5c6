// Notifications in browsers that have them, and in those that only seem to.

import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

import { mountNotify } from "../../web/frame/notify.js";
import { Store } from "../../web/state/store.js";
import { Threads } from "../../web/state/threads.js";

const MESSAGE = { ID: 7, User: "Ada", Message: "hello" };
let told = [];

globalThis.window = globalThis;
globalThis.addEventListener ??= () => {};
delete globalThis.BroadcastChannel;
Object.defineProperty(globalThis, "navigator", { value: {}, configurable: true });
beforeEach(() => {
  told = [];
  const stored = new Map();
  globalThis.localStorage = { getItem: (name) => stored.get(name) ?? null, setItem: stored.set.bind(stored) };
});

// works: whether one can be made; with Chrome on Android none can, whatever is permitted.
function shown({ works, permission = "default", claimNotification }) {
  globalThis.Notification = class extends EventTarget {
    static permission = permission;

    static requestPermission = async () => (Notification.permission = "granted");

    constructor(title, options) {
      super();
      if (!works) throw new TypeError("Failed to construct 'Notification': Illegal constructor.");
      if (Notification.permission === "granted") told.push(`${title}: ${options.body}`);
    }
  };
  globalThis.document = { hidden: true, addEventListener() {} };
  const store = new Store();
  const notices = [];
  const chat = { on() {}, onFrame() {}, sendFrame: () => false, claimNotification };
  const notifier = mountNotify({ store, chat, threads: new Threads(store, chat), notice: (text) => notices.push(text) });
  const arrive = () => store.changed("arrived", { room: "ops", message: MESSAGE, own: false, mentioned: true });
  return { ...notifier, store, notices, arrive };
}

test("a hidden tab notifies once notifications are turned on", async () => {
  const { state, toggle, arrive } = shown({ works: true });
  arrive();
  await toggle();
  arrive();
  assert.deepEqual([told, state()], [["Ada in ops: hello"], "on"]);
});

test("the notification of an assistant's post says so beside the author", async () => {
  const { store, toggle } = shown({ works: true });
  await toggle();
  store.changed("arrived", { room: "ops", message: { ...MESSAGE, ByAssistant: true }, own: false, mentioned: true });
  assert.deepEqual(told, ["Ada (via assistant) in ops: hello"]);
});

for (const [why, answer, readID, count] of [
  ["it is the first to ask", async () => true, 0, 1],
  ["no node answers", () => Promise.reject(new Error("down")), 0, 1],
  ["another device was first", async () => false, 0, 0],
  ["the message is read meanwhile", async () => true, MESSAGE.ID, 0],
]) {
  test(`an account's device shows ${count} if ${why}`, async ({ mock }) => {
    mock.timers.enable({ apis: ["setTimeout"] });
    const { store, toggle, arrive } = shown({ works: true, claimNotification: answer });
    store.setAccount({ ID: 1, User: "me" });
    await toggle();
    arrive();
    store.noteRoom("ops").readID = readID;
    mock.timers.tick(5000);
    await new Promise(setImmediate);
    assert.equal(told.length, count);
  });
}

for (const [declined, count] of [["me", 0], ["ben", 1]]) {
  test(`a group's missed call that ${declined} has declined shows ${count}`, async ({ mock }) => {
    mock.timers.enable({ apis: ["setTimeout"] });
    const { store, toggle } = shown({ works: true, claimNotification: async () => true });
    store.setAccount({ ID: 1, User: "me" });
    await toggle();
    const message = { ...MESSAGE, BuiltInCall: { State: "missed", Declined: [declined] } };
    store.changed("arrived", { room: "ops", message, own: false, mentioned: true });
    mock.timers.tick(5000);
    await new Promise(setImmediate);
    assert.equal(told.length, count);
  });
}

test("where none can be made, that is said before a permission is asked for", async () => {
  const { state, toggle, notices, arrive } = shown({ works: false });
  await toggle();
  assert.equal(state(), "unavailable");
  assert.equal(notices.length, 1);
  assert.equal(Notification.permission, "default");
  arrive();
});

test("where none can be made though they are permitted, the message arrives all the same", () => {
  localStorage.setItem("raft-chat.notify", "true");
  const { state, arrive } = shown({ works: false, permission: "granted" });
  arrive();
  assert.equal(state(), "unavailable");
});
