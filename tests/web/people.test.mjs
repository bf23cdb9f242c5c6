// Finding accounts by part of a name, and naming their browsers.

import assert from "node:assert/strict";
import { test } from "node:test";

import { titleOf } from "../../web/frame/rooms.js";
import { RaftChat } from "../../web/raftchat.js";
import { allUsers, findPeople, roomMembers } from "../../web/state/lookups.js";
import { deviceText } from "../../web/text/words.js";

const client = (overrides) => Object.assign(new RaftChat({ nodes: ["http://a:1/"] }), overrides);

test("all users are loaded, also beyond the first page", async () => {
  const names = [...Array.from({ length: 1500 }, (_, n) => `A${1000 + n}`), "José Peña"];
  const chat = client({
    async request(path, { after = "", contains = "", limit }) {
      if (path !== "users") throw new Error("no such account");
      const rest = names.filter((name) => name > after && name.includes(contains)).map((User) => ({ User }));
      return Response.json(rest.slice(0, limit), { headers: rest.length > limit ? { Link: "next" } : {} });
    },
  });
  assert.deepEqual((await allUsers(chat)).map(({ User }) => User), names);
});

test("people are listed alphabetically, although nodes sort them by code points", async () => {
  const names = ["Ada", "Tom", "carla", "user10", "user9", "Émile"];
  const sorted = ["Ada", "carla", "Émile", "Tom", "user9", "user10"];
  const chat = client({ request: async (_, { limit }) => Response.json(names.slice(0, limit).map((User) => ({ User }))) });
  const namesOf = (people) => people.map(({ User }) => User);
  assert.deepEqual(namesOf(await findPeople(chat, "")), sorted);
  assert.deepEqual(namesOf(await roomMembers(chat, "ops")), sorted);
  assert.equal(titleOf({ name: "Ada", rooms: new Map([["dm", { direct: names.slice(0, 3) }]]) }, "dm"), "carla, Tom");
});

test("a login is named after its browser and system", () => {
  const agents = ["(Linux; Android 14) Chrome/130 Safari/537", "(Windows NT) Chrome/130 Safari/537 Edg/130", "curl/8"];
  assert.deepEqual(agents.map(deviceText), ["Chrome on Android", "Edge on Windows", "curl/8"]);
});
