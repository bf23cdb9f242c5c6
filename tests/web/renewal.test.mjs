// A page that is used extends its login, and offers a renewal only if the server has not made one.

import assert from "node:assert/strict";
import { test } from "node:test";

import { keepAlive } from "../../web/state/keep-alive.js";
import { Renewal } from "../../web/sign-on/renewal.js";

const HOUR_MS = 3_600_000;

function browser() {
  const world = { hour: 0, ends: 24, asked: 0 };
  const seconds = (hour) => Math.max(0, hour - world.hour) * 3600;
  const renewal = new Renewal(async () => {
    world.asked += 1;
    if (world.isDown) throw new Error("down");
    return { RenewIn: world.byPassword ? null : seconds(world.ends - 12), ExpiresIn: seconds(world.ends) };
  }, () => world.hour * HOUR_MS);
  const at = async (hour, change = {}) => {
    Object.assign(world, { hour }, change);
    await renewal.tick();
    return renewal.endsAt / HOUR_MS;
  };
  return { world, renewal, at };
}

test("a login that the server renews gets no offer", async () => {
  const { world, at } = browser();
  assert.deepEqual([await at(0), await at(11), await at(12, { ends: 36 }), world.asked], [0, 0, 0, 2]);
});

test("the offer comes at half time, returns after Later, and goes with the renewal", async () => {
  const { renewal, at } = browser();
  assert.deepEqual([await at(12, { isDown: true }), await at(12, { isDown: false })], [0, 24]);
  renewal.postpone();
  assert.deepEqual([await at(17), await at(18), await at(18, { ends: 42 })], [0, 24, 0]);
});

test("a login by password gets no offer", async () => {
  assert.equal(await browser().at(13, { byPassword: true }), 0);
});

test("use is reported once an hour, and again after a passing failure", async () => {
  let hour;
  const reported = [];
  const use = keepAlive({ account: { Session: { CreatedAt: "1970-01-01T00:00:00Z" } } }, async () => {
    if (reported.push(hour) === 1) throw Object.assign(new Error("down"), { passing: true });
  }, () => hour * HOUR_MS);
  for (hour of [0.5, 2, 2.1, 2.2, 4]) await use();
  assert.deepEqual(reported, [2, 2.1, 4]);
});
