// Names in the paths of requests, by whichever module they are made.

import assert from "node:assert/strict";
import { test } from "node:test";

import { AccountsApi } from "../../web/api/accounts.js";
import { PrivateApi } from "../../web/api/private.js";
import { RaftChat } from "../../web/raftchat.js";
import { RoomApi } from "../../web/api/room.js";
import { World } from "./fakes.mjs";

test("a name of dots is told before a request about something else is made of it", async () => {
  const world = new World();
  const chat = new RaftChat({ nodes: ["http://a:1/"], io: world.io });
  const rooms = new RoomApi(chat);
  const privates = new PrivateApi(chat);
  const accounts = new AccountsApi(chat);
  for (const name of [".", ".."]) {
    const asked = [
      () => privates.removeMember("board", name),
      () => privates.make(name),
      () => rooms.remove(name),
      () => accounts.delete(name),
      () => chat.messages(name),
      () => chat.remove({ room: name, id: 1 }),
    ];
    for (const ask of asked) await assert.rejects(ask, { code: "invalid_path", passing: false });
  }
  assert.equal(world.requests.length, 0);
  privates.removeMember("board", "...");
  assert.equal(world.request.url.pathname, "/rooms/board/members/...");
  chat.start();
  chat.send({ room: "..", user: "ada", text: "x" });
  await world.settle();
  assert.equal(chat.entries[0].state, "failed");
  chat.stop();
});
