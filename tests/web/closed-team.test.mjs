// Closing the team with raftchat.js.

import assert from "node:assert/strict";
import { test } from "node:test";

import { RaftChat } from "../../web/raftchat.js";

async function setUp(facts, sent) {
  const fetch = async ({ pathname }, { body }) => {
    if (pathname === "/users") sent.push(JSON.parse(body).Closed);
    return new Response(JSON.stringify(facts));
  };
  const chat = new RaftChat({ nodes: ["http://node.test"], io: { fetch } });
  await chat.register({ user: "ada", password: "correct horse", setup: "code", closed: true });
}

test("setup of a closed team is sent only if all nodes know how to close it", async () => {
  const sent = [];
  await assert.rejects(setUp({ InvitedBy: "" }, sent), { code: "upgrade_pending" });
  await assert.rejects(setUp({ MayClose: false }, sent), { code: "upgrade_pending" });
  assert.deepEqual(sent, []);
  await setUp({ MayClose: true }, sent);
  assert.deepEqual(sent, [true]);
});
