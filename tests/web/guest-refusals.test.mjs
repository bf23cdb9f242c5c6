// Which refusals make the client ask a guest to log in.

import assert from "node:assert/strict";
import { test } from "node:test";

import { RaftChat } from "../../web/raftchat.js";

test("a refusal of the administrators' list of rooms asks for a login only if the chat is closed to guests", async (t) => {
  for (const isClosed of [false, true]) {
    t.mock.method(globalThis, "fetch", async (url) => {
      const isRefused = isClosed || new URL(url).searchParams.has("all");
      return isRefused ? Response.json({ status: 401, code: "login_required" }, { status: 401 }) : Response.json([]);
    });
    const chat = new RaftChat({ nodes: ["http://chat.test/"] });
    let isAsked = false;
    chat.on("login", () => (isAsked = true));
    await assert.rejects(chat.rooms({ all: true }), { code: "login_required" });
    assert.equal(isAsked, isClosed);
  }
});
