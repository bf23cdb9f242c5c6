// The engine of built-in calls, in simulated time. Its fakes change globalThis.

import assert from "node:assert/strict";
import { test } from "node:test";

import { encodingsFor, readStats, withDtx } from "../../web/calls/engine/quality.js";
import { leaveForLastPage } from "../../web/calls/engine/reload.js";
import { SignalStream } from "../../web/calls/engine/signals.js";
import { World } from "./call-fakes.mjs";

const STUN = { URLs: ["stun:s"] };
const TURN = { URLs: ["turn:t"], Username: "1:1", Credential: "old" };

const shown = (call) => call.peers.map(({ user, connection }) => `${user} ${connection}`).join(", ");
const refuse = (name) => async () => Promise.reject({ name });
const signalFrom = (from, to, signal) => to.chat.receive({ CallSignalled: { From: from.chat.id, Data: JSON.stringify(signal) } });

function assertTalking(ada, bob) {
  assert.deepEqual([shown(ada), shown(bob)], ["bob connected", "ada connected"]);
}

function seeded(seed) {
  return () => (seed = (seed * 48_271 + 11) % 2_147_483_647) / 2_147_483_647;
}

// ---- negotiation

test("three people who join at once have one connection to each other, and play each voice", async (t) => {
  const world = new World(t);
  const calls = await world.talk("ada", "bob", "cy");
  assert.deepEqual(calls.map(shown), ["bob connected, cy connected", "ada connected, cy connected", "ada connected, bob connected"]);
  assert.equal(world.connections.length, 6);
  assert.equal(world.players.filter(({ paused }) => !paused).length, 6);
  assert.deepEqual(world.connections[0].configuration.iceServers, []);
  assert.deepEqual(world.live.map(({ kind }) => kind), ["audio", "audio", "audio"]);
});

for (const seed of [1, 2, 3, 4, 5, 6]) {
  test(`signals that are lost, repeated and late still connect, also on a new network (seed ${seed})`, async (t) => {
    const [world, random] = [new World(t), seeded(seed * 7919)];
    world.delays = () => [0.7, 0.3].filter((share) => random() < share).map(() => (random() < 0.2 ? 6000 : 300) * random());
    const [ada, bob] = await world.talk("ada", "bob");
    for (let round = 0; round < 2; round += 1, world.network += 1) {
      await world.pass(1000);
      for (let s = 0; s < 90 && shown(ada) !== "bob connected"; s += 1) await world.pass(1000);
      await world.pass(7000);
      assertTalking(ada, bob);
      assert.equal(world.open.length, 2);
    }
  });
}

test("a change of network restarts ICE on the same connection", async (t) => {
  const world = new World(t);
  const [ada, bob] = await world.talk("ada", "bob");
  world.network += 1;
  await world.pass(2000);
  assertTalking(ada, bob);
  assert.equal(world.connections.length, 2);
});

test("the socket is checked when all voices stop, and not when one does", async (t) => {
  const world = new World(t);
  const [ada] = await world.talk("ada", "bob", "cy");
  const receivers = world.connections.map(({ transceivers }) => transceivers[0].receiver);
  const hear = async (some) => {
    for (let s = 0; s < 4; s += 1, await world.pass(1000)) for (const each of some) each.sources = [{ rtpTimestamp: Date.now() }];
  };
  await hear(receivers);
  await hear(receivers.filter((each) => each !== world.connectionOf(ada).transceivers[0].receiver));
  assert.deepEqual(ada.chat.wakes, []);
  await hear([]);
  assert.deepEqual(ada.chat.wakes, [true]);
});

test("a socket that may be dead is replaced once, and offers that collide are never rolled back", async (t) => {
  const world = new World(t);
  const [ada, bob] = await world.talk("ada", "bob");
  world.delays = () => [];
  world.network += 1;
  await world.pass(4000);
  assert.equal(shown(ada), "bob reconnecting");
  assert.deepEqual(ada.chat.wakes, [true]);
  // By now both have made an offer.
  world.delays = () => [1];
  await world.pass(4000);
  assertTalking(ada, bob);
  assert.deepEqual(world.connections.map(({ rollbacks }) => rollbacks), [0, 0, 0, 0]);
});

for (const side of [0, 1]) {
  test(`the other follows when side ${side} has to build a new connection`, async (t) => {
    const world = new World(t);
    const [ada, bob] = await world.talk("ada", "bob");
    world.connectionOf([ada, bob][side]).channel.onclose();
    await world.pass(5000);
    assertTalking(ada, bob);
    assert.deepEqual(world.open.map(({ number }) => number), [2, 3]);
  });
}

test("nonsense from a peer breaks at most its own connection, and cannot make many", async (t) => {
  const world = new World(t);
  const [ada, bob, cy] = await world.talk("ada", "bob", "cy");
  t.mock.method(console, "warn", () => {});
  const batch = (generation, ...items) => ({ generation, first: 0, ack: 0, items });
  for (const Data of ["", "{", "null", "7", '{"generation":1,"first":-1}', '{"generation":1,"first":0,"ack":1e9,"items":{}}']) {
    bob.chat.receive({ CallSignalled: { From: ada.chat.id, Data } });
  }
  for (const data of ["null", "[", new ArrayBuffer(1)]) world.open.forEach(({ channel }) => channel.onmessage({ data }));
  await world.pass(200);
  assert.equal(shown(bob), "ada connected, cy connected");
  const sdp = "m=audio 9\r\nm=audio 9\r\n";
  for (let generation = 2; generation < 200; generation += 1) signalFrom(ada, bob, batch(generation, null, 7, { description: { type: "offer", sdp } }));
  await world.pass(300);
  assert.ok(world.connections.length <= 8);
  assert.ok(!world.connections.some(({ remoteDescription }) => remoteDescription?.sdp === sdp));
  await world.pass(5000);
  assert.deepEqual([shown(bob), shown(cy)], ["ada connected, cy connected", "ada connected, bob connected"]);
});

test("a long row of items is sent in signals that a node takes", async (t) => {
  const [world, batches] = [new World(t), []];
  const stream = new SignalStream((batch) => batches.push(batch), () => {});
  for (let n = 0; n < 10; n += 1) stream.push({ text: "x".repeat(9000) });
  await world.pass(500);
  assert.deepEqual(batches.map(({ first, items }) => [first, items.length]), [[0, 3], [3, 3], [6, 3], [9, 1]]);
});

// ---- nodes

test("without any node the call goes on, with mute, camera, screen and goodbye", async (t) => {
  const world = new World(t);
  const [ada, bob] = await world.talk("ada", "bob");
  [ada, bob].forEach(({ chat }) => chat.disconnect());
  ada.setMuted(true);
  await Promise.all([ada.setCamera(true), ada.setScreen(true)]);
  await world.pass(40_000);
  assertTalking(ada, bob);
  const [{ isMuted, camera, screen }] = bob.peers;
  assert.deepEqual([bob.isSignalling, isMuted, Boolean(camera), Boolean(screen)], [false, true, true, true]);
  assert.deepEqual(world.connectionOf(ada).transceivers.map(({ sender }) => sender.track.enabled), [false, true, true]);
  ada.leave();
  await world.pass(500);
  assert.deepEqual([bob.peers, bob.lastDeparture, world.open], [[], { user: "ada", hungUp: true }, []]);
});

test("a new socket resumes the participation, and a connected peer stays although it is not listed", async (t) => {
  const world = new World(t);
  const [ada, bob] = await world.talk("ada", "bob");
  const ids = [ada.chat.id, bob.chat.id];
  [ada, bob].forEach(({ chat }) => chat.disconnect());
  world.listed.clear();
  ada.chat.reconnect();
  assert.deepEqual(ada.chat.sent.at(-1), { InCall: { ID: ids[0], Peers: [ids[1]] } });
  await world.pass(20_000);
  assertTalking(ada, bob);
  assert.deepEqual([ada.isSignalling, world.connections.length, ada.chat.sentOf("JoinCall").length], [true, 2, 1]);
});

test("a peer that is neither listed nor connected goes, and may come back", async (t) => {
  const world = new World(t);
  const [ada, bob] = await world.talk("ada", "bob");
  bob.chat.disconnect();
  world.network += 1;
  world.unlist(bob.chat.id);
  await world.pass(3000);
  assert.deepEqual([ada.peers, ada.lastDeparture], [[], { user: "bob", hungUp: false }]);
  bob.chat.reconnect();
  await world.pass(3000);
  assertTalking(ada, bob);
});

test("a dropped peer is cut off at once, and no late list or signal brings it back", async (t) => {
  const world = new World(t);
  const [ada, bob] = await world.talk("ada", "bob");
  ada.chat.tell("frame", { CallDropped: { IDs: [bob.chat.id] } });
  assert.ok(world.connectionOf(ada).isClosed);
  ada.chat.receive(world.listFrame());
  await world.pass(30_000);
  assert.deepEqual([ada.peers, ada.chat.sentOf("InCall").at(-1).Peers], [[], []]);
});

test("a reload is no hanging up, and the person is shown once", async (t) => {
  const world = new World(t);
  const [ada, bob] = await world.talk("ada", "bob");
  bob.chat.disconnect();
  world.listed.delete(bob.chat.id);
  const [again] = await world.talk("bob");
  assertTalking(ada, again);
  assert.deepEqual(ada.lastDeparture, { user: "bob", hungUp: false });
  globalThis.window.dispatchEvent(new Event("pagehide"));
  assert.deepEqual([world.live, [...world.listed]], [[], []]);
});

test("after a reload, the new page leaves the call that the old page could not leave", async (t) => {
  const [world, items] = [new World(t), new Map()];
  globalThis.sessionStorage = { setItem: items.set.bind(items), getItem: items.get.bind(items), removeItem: items.delete.bind(items) };
  const [{ chat }] = await world.talk("ada");
  chat.disconnect();
  globalThis.window.dispatchEvent(new Event("pagehide"));
  assert.equal(world.listed.size, 1);
  chat.isOpen = true;
  leaveForLastPage(chat);
  assert.deepEqual([world.listed.size, items.size], [0, 0]);
});

// ---- endings

const ENDINGS = {
  "the login ends": ["logged_out", ({ chat }) => chat.tell("account", null)],
  "another account logs in": ["logged_out", ({ chat }) => chat.tell("account", { ID: "eve" })],
  "a login is required": ["logged_out", ({ chat }) => chat.tell("state", { name: "login" })],
  "the node ends it": ["moved", ({ chat }) => chat.tell("frame", { CallLeft: { RoomName: "r", ID: chat.id, Code: "moved" } })],
};
for (const [name, [code, cause]] of Object.entries(ENDINGS)) {
  test(`all devices stop when ${name}`, async (t) => {
    const world = new World(t);
    const ada = world.join("ada", { camera: true });
    await world.pass(300);
    await ada.setScreen(true);
    ada.chat.tell("account", { ID: "ada", Role: "admin" });
    ada.chat.tell("frame", { CallLeft: { RoomName: "r", ID: "earlier", Code: "moved" } });
    assert.equal(world.live.length, 3);
    cause(ada);
    await ada.setCamera(true);
    assert.deepEqual([ada.state, ada.ended.code, world.live], ["ended", code, []]);
  });
}

test("a tab that has slept does not rejoin, even if its socket is back before its timers", async (t) => {
  const world = new World(t);
  const [ada] = await world.talk("ada");
  ada.chat.disconnect();
  ada.chat.sent.length = 0;
  world.sleep(3_600_000);
  ada.chat.reconnect();
  assert.deepEqual([ada.ended.code, world.live, ada.chat.sentOf("InCall")], ["lost", [], []]);
});

test("half a minute with neither a node nor a peer ends the call", async (t) => {
  const world = new World(t);
  const [ada] = await world.talk("ada", "bob");
  ada.chat.disconnect();
  world.hasPath = false;
  await world.pass(29_000);
  assert.deepEqual([ada.state, ada.peers], ["joined", []]);
  await world.pass(2000);
  assert.equal(ada.ended.code, "lost");
});

test("a join that no node answers ends", async (t) => {
  const world = new World(t);
  const ada = world.join("ada");
  ada.chat.disconnect();
  await world.pass(16_000);
  assert.deepEqual([ada.ended.code, world.live], ["no_node", []]);
});

test("a microphone that is granted after leaving is stopped, and nothing is joined", async (t) => {
  const world = new World(t);
  world.prompt = () => new Promise((resolve) => setTimeout(resolve, 500));
  const ada = world.join("ada", { camera: true });
  ada.leave();
  await world.pass(2000);
  assert.deepEqual([world.tracks.length, world.live, ada.chat.sent], [1, [], []]);
});

test("a leave is delivered when the socket is back", async (t) => {
  const world = new World(t);
  const [ada] = await world.talk("ada");
  ada.chat.disconnect();
  ada.leave();
  await world.pass(3000);
  assert.equal(world.listed.size, 1);
  ada.chat.reconnect();
  assert.equal(world.listed.size, 0);
});

test("a join that is answered after leaving is undone, and the next call does not take its ID", async (t) => {
  const world = new World(t);
  const first = world.join("ada");
  await new Promise(setImmediate);
  first.leave();
  const second = world.join("ada", {}, first.chat);
  await world.pass(2500);
  assert.deepEqual([second.state, [...world.listed.keys()]], ["joined", [second.chat.sentOf("InCall")[0].ID]]);
  assert.equal(first.chat.sentOf("JoinCall").length, 2);
});

for (const [name, code] of [["NotAllowedError", "refused"], ["NotFoundError", "missing"], ["NotReadableError", "busy"]]) {
  test(`a microphone that is ${code} ends the call, and such a camera does not`, async (t) => {
    const world = new World(t);
    const [ada] = await world.talk("ada");
    world.prompt = refuse(name);
    await ada.setCamera(true);
    const [bob] = await world.talk("bob");
    assert.deepEqual([ada.state, ada.trouble, bob.ended.code, bob.chat.sent], ["joined", `camera_${code}`, `microphone_${code}`, []]);
  });
}

// ---- networks

const FAILURES = {
  no_servers: [[]],
  no_relay: [[STUN]],
  relay_unreachable: [[TURN], { iceError: { url: "turn:t", errorCode: 701 } }],
  relay_refused: [[TURN], { iceError: { url: "turn:t", errorCode: 401 } }],
  unreachable: [[TURN], { candidateType: "relay" }],
};
for (const [failure, [IceServers, circumstances]] of Object.entries(FAILURES)) {
  test(`both learn of ${failure} within 15 s, report it once, and keep trying`, async (t) => {
    const world = Object.assign(new World(t), { hasPath: false }, circumstances);
    world.configure({ IceServers });
    const calls = await world.talk("ada", "bob");
    await world.pass(11_000);
    assert.deepEqual(calls.map(({ peers: [peer] }) => [peer.connection, peer.failure]), Array(2).fill(["failed", failure]));
    await world.pass(30_000);
    assert.deepEqual([world.connections.length, ...calls.map(({ chat }) => chat.sentOf("CallFailed").length)], [6, 1, 1]);
    world.hasPath = true;
    await world.pass(500);
    assertTalking(...calls);
  });
}

test("relay only closes the direct connections at once, and new credentials close nothing", async (t) => {
  const world = new World(t);
  const [ada, bob] = await world.talk("ada", "bob");
  world.configure({ IceServers: [TURN], RelayOnly: true });
  await world.pass(100);
  assert.deepEqual(world.open.map(({ configuration }) => configuration.iceTransportPolicy), ["relay", "relay"]);
  await world.pass(1000);
  world.configure({ IceServers: [{ ...TURN, Credential: "new" }] });
  await world.pass(200);
  assertTalking(ada, bob);
  assert.deepEqual(world.open.map(({ number, configuration }) => [number, configuration.iceServers[0].credential]), [[2, "new"], [3, "new"]]);
});

test("after a reconnect nothing is signalled until the node has told its settings", async (t) => {
  const world = Object.assign(new World(t), { delays: () => [] });
  const [ada] = await world.talk("ada", "bob");
  ada.chat.disconnect();
  await world.pass(5000);
  ada.chat.sent.length = 0;
  world.take = (chat, frame) => chat.sent.push(frame);
  ada.chat.reconnect();
  await world.pass(5000);
  assert.deepEqual(ada.chat.sentOf("CallSignal"), []);
});

// ---- devices and quality

test("an unplugged microphone is replaced by the default, which is still muted", async (t) => {
  const world = new World(t);
  const [ada] = await world.talk("ada", "bob");
  await ada.chooseDevice("audioinput", "headset");
  await ada.chooseDevice("videoinput", "webcam");
  ada.setMuted(true);
  assert.deepEqual(world.live.map(({ deviceId }) => deviceId), ["", "headset"]);
  world.prompt = async ({ audio }) => audio.deviceId && Promise.reject({ name: "OverconstrainedError" });
  world.live[1].end();
  await world.pass(200);
  const { track } = world.connectionOf(ada).transceivers[0].sender;
  assert.deepEqual([track.readyState, track.enabled, ada.chosen.audioinput, ada.trouble], ["live", false, "", null]);
});

test("whoever chooses a microphone that does not start is told that the earlier one is still on", async (t) => {
  const world = new World(t);
  const [ada] = await world.talk("ada");
  world.prompt = async ({ audio }) => audio.deviceId?.exact === "busy" && Promise.reject({ name: "NotReadableError" });
  await ada.chooseDevice("audioinput", "busy");
  assert.deepEqual([ada.trouble, ada.chosen.audioinput, world.live.length], ["microphone_kept", "", 1]);
  await ada.chooseDevice("audioinput", "headset");
  assert.equal(ada.trouble, null);
});

test("a second click while the camera starts keeps it off", async (t) => {
  const world = new World(t);
  const [ada] = await world.talk("ada");
  world.prompt = () => new Promise((resolve) => setTimeout(resolve, 1000));
  ada.setCamera(true);
  assert.equal(ada.self.isCameraOn, true);
  ada.setCamera(!ada.self.isCameraOn);
  await world.pass(1500);
  assert.deepEqual([ada.self.isCameraOn, world.live.map(({ kind }) => kind)], [false, ["audio"]]);
  world.prompt = () => Promise.reject({ name: "NotAllowedError" });
  await ada.setCamera(true);
  assert.equal(ada.self.isCameraOn, false);
});

test("without any microphone the call goes on, and takes one that is plugged in", async (t) => {
  const world = new World(t);
  const [ada, bob] = await world.talk("ada", "bob");
  world.prompt = refuse("NotFoundError");
  world.live[0].end();
  await world.pass(200);
  assert.deepEqual([ada.trouble, bob.peers[0].isMuted], ["microphone_lost", true]);
  world.prompt = async () => {};
  world.devices.dispatchEvent(new Event("devicechange"));
  await world.pass(200);
  assert.deepEqual([ada.trouble, bob.peers[0].isMuted], [null, false]);
});

test("both sides see a microphone that the system takes away, until it is back or a click opens it again", async (t) => {
  const world = new World(t);
  const [ada, bob] = await world.talk("ada", "bob");
  const seen = async () => {
    await world.pass(200);
    return [ada.trouble, ada.self.isSilent, bob.peers[0].isMuted, bob.peers[0].hasLostVoice];
  };
  const [microphone] = world.live;
  for (const recover of [() => microphone.setMuted(false), () => ada.setMuted(false)]) {
    microphone.setMuted(true);
    assert.deepEqual(await seen(), ["microphone_taken", true, true, true]);
    recover();
    assert.deepEqual(await seen(), [null, false, false, false]);
  }
  ada.setMuted(true);
  world.live.at(-1).setMuted(true);
  assert.deepEqual(await seen(), [null, true, true, false], "who has muted themselves misses nothing");
});

test("a camera that the system takes away leaves no frozen picture", async (t) => {
  const world = new World(t);
  const [ada, bob] = await world.talk("ada", "bob");
  await ada.setCamera(true);
  for (const isTaken of [true, false]) {
    world.live.at(-1).setMuted(isTaken);
    await world.pass(200);
    assert.equal(bob.peers[0].camera === null, isTaken);
  }
});

test("a call holds the screen awake until it ends, also after the page was hidden", async (t) => {
  const world = new World(t);
  const [ada] = await world.talk("ada");
  const held = () => world.wakeLocks.filter(({ released }) => !released).length;
  const show = () => globalThis.document.dispatchEvent(new Event("visibilitychange"));
  assert.equal(held(), 1);
  world.wakeLocks[0].release();
  show();
  await world.pass(100);
  assert.equal(held(), 1);
  show();
  ada.leave();
  show();
  await world.pass(100);
  assert.deepEqual([held(), world.wakeLocks.length], [0, 3]);
});

test("later joiners play on the chosen speaker, although only a click may choose one", async (t) => {
  const world = new World(t);
  const [ada] = await world.talk("ada");
  world.click(() => ada.chooseDevice("audiooutput", "headset"));
  await world.talk("bob", "cy");
  assert.equal(world.players.filter(({ paused, sinkId }) => !paused && sinkId === "headset").length, 2);
  assert.equal(ada.trouble, null);
});

test("the chosen speaker serves any number of people who come and go", async (t) => {
  const world = new World(t);
  const [ada] = await world.talk("ada");
  world.click(() => ada.chooseDevice("audiooutput", "headset"));
  for (let visit = 0; visit < 9; visit++) {
    const [visitor] = await world.talk(`visitor-${visit}`);
    assert.deepEqual([ada.peers.length, ada.trouble], [1, null]);
    visitor.leave();
    await world.pass(1000);
  }
});

test("a speaker that the browser refuses is told, and taken at the next click", async (t) => {
  const world = new World(t);
  const [ada] = await world.talk("ada", "bob");
  ada.chooseDevice("audiooutput", "headset");
  await world.pass(200);
  assert.equal(ada.trouble, "speaker_blocked");
  world.click();
  await world.pass(200);
  assert.deepEqual([ada.trouble, world.players.filter(({ paused, sinkId }) => !paused && sinkId).length], [null, 1]);
});

test("the browser's own button stops a screen, and a camera that is turned off while it opens stays off", async (t) => {
  const world = new World(t);
  const [ada, bob] = await world.talk("ada", "bob");
  await ada.setScreen(true);
  world.live.at(-1).end();
  await Promise.all([ada.setCamera(true), ada.setCamera(false)]);
  await world.pass(200);
  assert.deepEqual([ada.self.screen, ada.self.camera, bob.peers[0].screen, ada.trouble, world.live.length], [null, null, null, null, 2]);
});

test("sound that the browser blocks is told, and plays after a click", async (t) => {
  const world = Object.assign(new World(t), { blocksSound: true });
  const [ada] = await world.talk("ada", "bob");
  assert.equal(ada.trouble, "playback_blocked");
  world.blocksSound = false;
  globalThis.window.dispatchEvent(new Event("click"));
  assert.deepEqual([ada.trouble, world.players.some(({ paused }) => paused)], [null, false]);
});

test("a peer speaks while loud packets come, and the page is told only of changes", async (t) => {
  const world = new World(t);
  const [ada] = await world.talk("ada", "bob");
  const before = ada.changes;
  world.connectionOf(ada).transceivers[0].receiver.sources = [{ audioLevel: 0.3, rtpTimestamp: 1 }];
  await world.pass(300);
  assert.equal(ada.peers[0].isSpeaking, true);
  await world.pass(5000);
  assert.deepEqual([ada.peers[0].isSpeaking, ada.changes - before], [false, 2]);
});

test("the camera gets smaller as people join, and larger when they leave", async (t) => {
  const world = new World(t);
  const [ada] = await world.talk("ada", "bob");
  await ada.setCamera(true);
  const { sender } = world.connectionOf(ada).transceivers[1];
  const others = await world.talk("cy", "di");
  assert.equal(sender.encodings[0].scaleResolutionDownBy, 2);
  others.forEach((call) => call.leave());
  await world.pass(200);
  assert.equal(sender.encodings[0].scaleResolutionDownBy, 1);
});

test("cameras cost at most 1.5 Mbit/s of upload, and neither voice nor screen is scaled down", () => {
  for (let peers = 1; peers <= 7; peers += 1) {
    const { voice, camera, screen } = encodingsFor(peers, { width: 720, height: 1280 }, false);
    assert.ok(peers * camera.maxBitrate <= 1_500_000);
    assert.deepEqual([voice.maxBitrate, screen.scaleResolutionDownBy], [undefined, undefined]);
  }
});

test("Opus is told once to pause in silence", () => {
  const sdp = "a=rtpmap:109 opus/48000/2\r\na=fmtp:10 x=1\r\na=fmtp:109 stereo=1\r\n";
  assert.equal(withDtx(withDtx(sdp)), sdp.replace("stereo", "usedtx=1;stereo"));
});

test("a connection is poor while it loses packets, and relayed if either end is", () => {
  const report = (packetsReceived, packetsLost) =>
    new Map([
      ["pair", { selected: true, localCandidateId: "near", remoteCandidateId: "far" }],
      ["far", { candidateType: "relay" }],
      ["voice", { type: "inbound-rtp", kind: "audio", packetsReceived, packetsLost }],
    ]);
  const poor = readStats(report(200, 50), readStats(report(100, 0), null));
  assert.deepEqual([poor.isPoor, poor.isRelayed, readStats(report(350, 51), poor).isPoor], [true, true, false]);
});
