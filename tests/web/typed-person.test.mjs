// Whom a typed name means.

import assert from "node:assert/strict";
import { test } from "node:test";
import { namesIn } from "../../web/members/invite-command.js";
import { people } from "../../web/state/people.js";
import { personNamed } from "../../web/state/typed-person.js";

const TEAM = [
  { User: "priya", DisplayName: "Priya Nair" }, { User: "jose", DisplayName: "José García" }, { User: "eve", DisplayName: "jose", Ambiguous: true },
  { User: "sam1", DisplayName: "Sam Lee", Ambiguous: true }, { User: "sam2", DisplayName: "Sam Lee", Ambiguous: true },
  { User: "outsider", DisplayName: "Ada King", Ambiguous: true },
  { User: "mu1", DisplayName: "Eva Müller" }, { User: "mu2", DisplayName: "Eva Mueller" },
].map((person, ID) => ({ ID, ...person }));

/** Runs a test with `TEAM` in the page's one directory, which other files' tests share. */
const testWithTeam = (name, check) => test(name, (t) => {
  people.replace(TEAM);
  t.after(() => people.replace([]));
  check();
});

testWithTeam("a name means its account, or else the only person who is shown by it", () => {
  assert.deepEqual(["Priya Nair", "@priya", "jose garcia", "Jose"].map(personNamed), ["priya", "priya", "jose", "jose"]);
});

testWithTeam("a part of a name, or a display name that may mislead, means nobody", () => {
  assert.deepEqual(["Nair", "Sam Lee", "Ada King"].map(personNamed), [undefined, undefined, undefined]);
});

testWithTeam("a spelling that fits two people means neither", () => {
  assert.equal(personNamed("eva mueller"), undefined);
});

testWithTeam("/invite takes display names", () => {
  assert.deepEqual(namesIn("Priya Nair, @José García"), { users: ["priya", "jose"], unknown: [] });
});
