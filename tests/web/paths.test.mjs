// Names in the paths of requests, by whichever module they are made.

import assert from "node:assert/strict";
import { test } from "node:test";

import { RaftChat } from "../../web/raftchat.js";
import { World } from "./fakes.mjs";

test("a name of dots is told before a request about something else is made of it", async () => {
  const world = new World();
  const chat = new RaftChat({ nodes: ["http://a:1/"], io: world.io });
  for (const name of [".", ".."]) {
    const asked = [
      () => chat.removeMember({ room: "board", user: name }),
      () => chat.setPrivate(name),
      () => chat.deleteRoom(name),
      () => chat.deleteUser(name),
      () => chat.messages(name),
      () => chat.delete({ room: name, id: 1 }),
    ];
    for (const ask of asked) await assert.rejects(ask, { code: "invalid_path", passing: false });
  }
  assert.equal(world.requests.length, 0);
  chat.removeMember({ room: "board", user: "..." });
  assert.equal(world.request.url.pathname, "/rooms/board/members/...");
  chat.start();
  chat.send({ room: "..", user: "ada", text: "x" });
  await world.settle();
  assert.equal(chat.entries[0].state, "failed");
  chat.stop();
});
