// The sentences of the audit log's page.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { sentenceOf } from "../../web/settings/audit-sentences.js";
import { valueText } from "../../web/settings/audit-values.js";
import { dateText } from "../../web/ui/element.js";

const said = (What, Of, more = {}) => sentenceOf({ By: "ada", What, Of, ...more }).map((part) => (part.name ? `[${part.name}]` : part)).join("");

test("a record is a sentence that keeps its names apart", () => {
  for (const [found, expected] of [
    [said("room member", "board bob"), "[ada] made [bob] a member of the room [board]."],
    [said("room owner", "a b {by}", { Values: { RoomName: "a", User: "b {by}" } }), "[ada] made [b {by}] an owner of the room [a]."],
    [said("remove from room", "a b c"), "[ada] removed somebody from a room: [a b c]."],
    [said("delete message", "a b 7"), "[ada] asked to delete message [7] in the room [a b]."],
    [said("set retention", "", { By: "" }), "Somebody on the server asked to set retention limits for all rooms."],
    [said("set retention", "", { By: "", From: "root on server 2" }), "The system user root on server 2 asked to set retention limits for all rooms."],
    [said("register by invite 3", "bob"), "[bob] joined with invite [3] from [ada]."],
    [said("name and close team", "Acme"), "[ada] named the team [Acme]. [ada] closed the team to guests."],
    [
      said("move sign-on from R and D and role admin by sign-on", "ada"),
      "[ada] moved their single sign-on from the account [R and D] to [ada]. [ada] became an administrator through single sign-on.",
    ],
    [said("role member and end token 7 of R and D, 9 of cy", "bob"), "[ada] made [bob] a member. These API tokens were ended: [7 of R and D, 9 of cy]."],
    [said("turn pushes", "off"), "[ada] asked to turn push notifications off."],
    [said("require second factor of everybody", ""), "[ada] required two-step login for everyone."],
    [said("mail reset link", "bob"), "[ada] had a reset link mailed to [bob]."],
    [said("get reset link by mail", "ada"), "Somebody asked for a reset link by mail for the account [ada]."],
    [said("log in by reset link", "bob"), "[bob] logged in with a reset link from [ada]."],
    [said("log in by reset link", "ada"), "[ada] logged in with a reset link."],
    [said("set title, announcements on", "hall"), "[ada] asked to change the title of the room [hall]. [ada] asked to limit the room [hall] to announcements."],
    [said("keep on devices off", ""), "[ada] forbade keeping messages on people's devices."],
    [said("set announcements", "hall"), "[ada] asked to change the setting “[Announcements only]” of the room [hall]."],
    [said("paint shed", "red"), "[ada] asked for the action “[paint shed]” on [red]."],
  ]) assert.equal(found, expected);
});

/** The actions that the Python files in a folder name literally, in their calls of `audit`. */
function auditedIn(folder) {
  const root = new URL(`../../src/raftchat/${folder}/`, import.meta.url);
  const sources = readdirSync(root, { recursive: true }).filter((name) => name.endsWith(".py")).map((name) => readFileSync(new URL(name, root), "utf8"));
  return sources.flatMap((source) => [...source.matchAll(/audit(?:_removal)?\([\w\s.,]*\s"([a-z][^"]*)"/g)].map((found) => found[1]));
}

test("an action that a route records before it can be refused is worded as a request", () => {
  const actions = [...auditedIn("server"), "archive room", "retry hook", "set logo", "remove member"];
  assert.ok(actions.length > 25);
  const wrong = actions.filter((what) => !said(what, what.startsWith("turn ") ? "on" : "hall 7").startsWith("[ada] asked to "));
  assert.deepEqual(wrong, [], 'word these with "asked to" in web/settings/audit-sentences.js');
});

test("an action that the state records with its change is worded as done", () => {
  const actions = auditedIn("chat");
  assert.ok(actions.length > 5);
  assert.deepEqual(actions.filter((what) => said(what, "hall 7").includes("asked")), [], "word these as done in web/settings/audit-sentences.js");
});

test("access that ends at midnight is shown by its last day, as in the list of users", () => {
  const [end, lastDay] = [new Date(2030, 3, 1).toISOString(), dateText(new Date(2030, 2, 31))];
  assert.equal(said(`role external until ${end}`, "eve"), `[ada] made [eve] an external person until [${lastDay}].`);
  assert.equal(valueText("Until", end), lastDay);
});
