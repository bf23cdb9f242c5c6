// Finding accounts by part of a name, and naming their browsers.

import assert from "node:assert/strict";
import { test } from "node:test";

import { AccountsApi } from "../../web/api/accounts.js";
import { PrivateApi } from "../../web/api/private.js";
import { titleOf } from "../../web/frame/rooms.js";
import { deviceText } from "../../web/text/words.js";

test("users are found on a node that ignores `contains`, also beyond its first page", async () => {
  const names = [...Array.from({ length: 1500 }, (_, n) => `A${1000 + n}`), "José Peña"];
  const api = new AccountsApi({
    async request(path, { after = "", limit }) {
      if (path !== "users") throw new Error("no such account");
      const rest = names.filter((name) => name > after).map((User) => ({ User }));
      return Response.json(rest.slice(0, limit), { headers: rest.length > limit ? { Link: "next" } : {} });
    },
  });
  assert.deepEqual(await api.search("SE PEN", 100), { users: [{ User: "José Peña" }], more: false });
  assert.deepEqual(await api.search("499", 1), { users: [{ User: "A1499" }], more: true });
  assert.deepEqual(await api.search("nobody", 100), { users: [], more: false });
  assert.equal((await api.search("", 1100)).users.length, 1100);
});

test("people are listed alphabetically, although nodes sort them by code points", async () => {
  const names = ["Ada", "Tom", "carla", "user10", "user9", "Émile"];
  const sorted = ["Ada", "carla", "Émile", "Tom", "user9", "user10"];
  const chat = { request: async (_, { limit }) => Response.json(names.slice(0, limit).map((User) => ({ User }))) };
  const namesOf = (people) => people.map(({ User }) => User);
  const accounts = new AccountsApi(chat);
  assert.deepEqual(namesOf((await accounts.search("", 100)).users), sorted);
  assert.deepEqual(await accounts.search("", 2), { users: [{ User: "Ada" }, { User: "carla" }], more: true });
  assert.deepEqual(namesOf(await accounts.people("")), sorted);
  assert.deepEqual(namesOf(await new PrivateApi(chat).members("ops")), sorted);
  assert.equal(titleOf({ name: "Ada", rooms: new Map([["dm", { direct: names.slice(0, 3) }]]) }, "dm"), "carla, Tom");
});

test("a login is named after its browser and system", () => {
  const agents = ["(Linux; Android 14) Chrome/130 Safari/537", "(Windows NT) Chrome/130 Safari/537 Edg/130", "curl/8"];
  assert.deepEqual(agents.map(deviceText), ["Chrome on Android", "Edge on Windows", "curl/8"]);
});
