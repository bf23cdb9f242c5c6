// The service worker, this browser as a device, and what the page tells of its use.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { runInNewContext } from "node:vm";

import { reportActivity } from "../../web/push/activity.js";
import { Device } from "../../web/push/device.js";
import { Store } from "../../web/state/store.js";

const HOME = "https://chat.example.org/team/";
const [ADA, BEN] = [{ ID: 1, User: "Ada" }, { ID: 2, User: "Ben" }];

// `windows`: the addresses of those that are open.
function serviceWorker(windows = []) {
  const [listeners, done, shown] = [{}, [], []];
  const client = (url) => ({ url, postMessage: ({ open }) => done.push(`go ${open}`), focus: () => done.push(`focus ${url}`) });
  runInNewContext(readFileSync(new URL("../../web/service-worker.js", import.meta.url), "utf8"), {
    addEventListener: (name, listener) => (listeners[name] = listener),
    registration: { scope: HOME, showNotification: (title, options) => shown.push({ title, ...options, close() {} }) },
    navigator: { setAppBadge: async (count) => done.push(`badge ${count}`) },
    clients: { matchAll: async () => windows.map(client), openWindow: (url) => done.push(`open ${url}`) },
  });
  const fire = (name, event) => new Promise((waitUntil) => listeners[name]({ ...event, waitUntil }));
  const push = (text) => fire("push", { data: text && { json: () => JSON.parse(text) } });
  return { listeners, done, shown, push, tap: () => fire("notificationclick", { notification: shown[0] }) };
}

const declared = (navigate, more) =>
  JSON.stringify({ web_push: 8030, notification: { title: "Ada", body: "hi", tag: "message-7", navigate }, ...more });

test("the worker shows a push with its tag and number", async () => {
  const { done, shown, push } = serviceWorker();
  await push(declared(`${HOME}#/ops/7`, { app_badge: 3 }));
  assert.deepEqual([shown[0].title, shown[0].body, shown[0].tag, done], ["Ada", "hi", "message-7", ["badge 3"]]);
});

test("an outage's alarm stays on the screen, leaves the badge alone, and opens the chat", async () => {
  const { done, shown, push, tap } = serviceWorker();
  const notification = { title: "Nobody can post", body: "why", tag: "outage-1", navigate: HOME, requireInteraction: true };
  await push(JSON.stringify({ web_push: 8030, notification }));
  await tap();
  assert.deepEqual([shown[0].title, shown[0].requireInteraction, done], ["Nobody can post", true, [`open ${HOME}`]]);
});

test("a push that cannot be read is shown too", async () => {
  const { shown, push } = serviceWorker();
  for (const text of [null, "{", "null", "{}"]) await push(text);
  assert.deepEqual(shown.map(({ title }) => title), Array(4).fill("New message"));
});

for (const [what, link, windows, expected] of [
  ["uses the window that is there", `${HOME}#/ops/7`, [`${HOME}files/a`, `${HOME}#/b`], ["go #/ops/7", `focus ${HOME}#/b`]],
  ["leaves another cluster's window alone", `${HOME}#/ops/7`, [`${HOME}other/#/b`], [`open ${HOME}#/ops/7`]],
  ["never opens another site", "https://elsewhere.example.org/#/ops/7", [], [`open ${HOME}`]],
]) {
  test(`a tap ${what}`, async () => {
    const { done, push, tap } = serviceWorker(windows);
    await push(declared(link));
    await tap();
    assert.deepEqual(done, expected);
  });
}

function device() {
  const [stored, done, store] = [new Map(), [], new Store()];
  globalThis.localStorage = {
    getItem: (name) => stored.get(name) ?? null,
    setItem: (name, text) => stored.set(name, text),
    removeItem: (name) => stored.delete(name),
  };
  globalThis.Notification = { permission: "granted" };
  const chat = {
    listed: [{ Current: true }],
    devices: async () => chat.listed,
    pushSettings: async () => ({ Key: "k", On: true }),
    addDevice: async () => done.push(`add ${store.name}`),
  };
  const browser = { subscribe: async () => ({}), unsubscribe: async () => done.push("unsubscribe") };
  const start = () => new Device(store, chat, async () => browser);
  store.setAccount(ADA);
  return { done, store, chat, browser, start };
}

test("the subscription is sent once at each start, and again after a failure", async () => {
  const { done, chat, start } = device();
  await start().refresh();
  assert.deepEqual(done, []);
  await start().turnOn();
  const [next, { addDevice }] = [start(), chat];
  chat.addDevice = () => Promise.reject(new Error("down"));
  await next.refresh();
  assert.equal(next.problem.message, "down");
  chat.addDevice = addDevice;
  await Promise.all([next.refresh(), next.refresh()]);
  assert.deepEqual([done, next.problem], [["add Ada", "add Ada"], null]);
  await next.refresh({ mayBeLost: true });
  assert.equal(done.length, 3);
});

test("a subscription that the cluster has dropped is replaced, and is off for as long as that fails", async () => {
  const { done, chat, browser, start } = device();
  await start().turnOn();
  const [next, { subscribe }] = [start(), browser];
  chat.listed = [{ Current: false }];
  browser.subscribe = () => Promise.reject(new Error("no answer"));
  await next.refresh();
  assert.deepEqual([next.isOn, next.loss], [false, "device"]);
  browser.subscribe = subscribe;
  await next.refresh();
  assert.deepEqual([done, next.isOn, next.loss], [["add Ada", "unsubscribe", "add Ada"], true, ""]);
});

test("the team's switch, the permission and an expired login are losses, but a node that is down and a logout are not", async () => {
  const { store, chat, start } = device();
  const [own, losses] = [start(), []];
  await own.turnOn();
  for (const happen of [
    () => (chat.pushSettings = () => Promise.reject(new Error("down"))),
    () => (chat.pushSettings = async () => ({ Key: "k", On: false })),
    () => (globalThis.Notification.permission = "default"),
    () => store.setAccount(null),
    () => own.loginEnded({ byLogout: true }),
  ]) {
    await happen();
    await own.refresh({ mayBeLost: true });
    losses.push(own.loss);
  }
  assert.deepEqual(losses, ["", "team", "permission", "login", ""]);
});

test("a second account ends the first one's subscription, and gets none unasked", async () => {
  const { done, store, start } = device();
  await start().turnOn();
  store.setAccount(BEN);
  await start().refresh();
  assert.deepEqual([done, start().isOn], [["add Ada", "unsubscribe"], false]);
});

test("a subscription that is ready only after another login is not given to that account", async () => {
  const { done, store, browser, start } = device();
  browser.subscribe = async () => store.setAccount(BEN) ?? {};
  await assert.rejects(start().turnOn());
  assert.deepEqual([done, start().isOn], [[], false]);
});

test("use is told at its start, every minute, and at its end", ({ mock }) => {
  mock.timers.enable({ apis: ["setTimeout"] });
  const [store, told] = [new Store(), []];
  const attention = { isAttentive: true, on: (listener) => (attention.changed = listener) };
  const after = (isAttentive, ms) => {
    Object.assign(attention, { isAttentive }).changed();
    mock.timers.tick(ms);
    return told.splice(0);
  };
  reportActivity(store, { setActive: async (isActive) => told.push(isActive) }, attention);
  assert.deepEqual(after(true, 60_000), [], "a guest");
  store.setAccount(ADA);
  assert.deepEqual([after(true, 1000), after(true, 60_000), after(false, 120_000)], [[true], [true], [false]]);
  assert.deepEqual([after(true, 500), after(false, 120_000)], [[], []], "a glance");
});
