// The sentences of the audit log's page.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { sentenceOf } from "../../web/settings/audit-sentences.js";

const said = (What, Of, more = {}) => sentenceOf({ By: "ada", What, Of, ...more }).map((part) => (part.name ? `[${part.name}]` : part)).join("");

test("a record is a sentence that keeps its names apart", () => {
  for (const [found, expected] of [
    [said("room member", "board bob"), "[ada] made [bob] a member of the room [board]."],
    [said("room owner", "a b {by}", { Values: { RoomName: "a", User: "b {by}" } }), "[ada] made [b {by}] an owner of the room [a]."],
    [said("remove from room", "a b c"), "[ada] removed somebody from a room: [a b c]."],
    [said("delete message", "a b 7"), "[ada] deleted message [7] in the room [a b]."],
    [said("set retention", "", { By: "" }), "Somebody on the server set retention limits for all rooms."],
    [said("register by invite 3", "bob"), "[bob] joined with invite [3] from [ada]."],
    [said("name and close team", "Acme"), "[ada] named the team [Acme] and closed the team to guests."],
    [
      said("move sign-on from R and D and role admin by sign-on", "ada"),
      "[ada] moved their single sign-on from the account [R and D] to [ada] and became an administrator through single sign-on.",
    ],
    [said("paint shed", "red"), "[ada] took the action “[paint shed]” on [red]."],
  ]) assert.equal(found, expected);
});

test("each action that the server's code names in a call of `audit` has its own wording", () => {
  const root = new URL("../../src/raftchat/", import.meta.url);
  const sources = readdirSync(root, { recursive: true }).filter((name) => name.endsWith(".py")).map((name) => readFileSync(new URL(name, root), "utf8"));
  const actions = sources.flatMap((source) => [...source.matchAll(/audit(?:_removal)?\([\w\s.,]*\s"([a-z][^"]*)"/g)].map((found) => found[1]));
  assert.ok(actions.length > 25);
  assert.deepEqual(actions.filter((what) => said(what, "hall 7").includes("took the action")), [], "add these to web/settings/audit-sentences.js");
});
