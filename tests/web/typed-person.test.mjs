// Whom a typed name means.

import assert from "node:assert/strict";
import { test } from "node:test";
import { namesIn } from "../../web/members/invite-command.js";
import { people } from "../../web/state/people.js";
import { personNamed } from "../../web/state/typed-person.js";

people.replace([
  { User: "priya", DisplayName: "Priya Nair" }, { User: "jose", DisplayName: "José García" }, { User: "eve", DisplayName: "jose", Ambiguous: true },
  { User: "sam1", DisplayName: "Sam Lee", Ambiguous: true }, { User: "sam2", DisplayName: "Sam Lee", Ambiguous: true },
  { User: "outsider", DisplayName: "Ada King", Ambiguous: true },
].map((person, ID) => ({ ID, ...person })));

test("a name means its account, or else the only person who is shown by it", () => {
  assert.deepEqual(["Priya Nair", "@priya", "jose garcia", "Jose"].map(personNamed), ["priya", "priya", "jose", "jose"]);
});

test("a part of a name, or a display name that may mislead, means nobody", () => {
  assert.deepEqual(["Nair", "Sam Lee", "Ada King"].map(personNamed), [undefined, undefined, undefined]);
});

test("/invite takes display names", () => {
  assert.deepEqual(namesIn("Priya Nair, @José García"), { users: ["priya", "jose"], unknown: [] });
});
