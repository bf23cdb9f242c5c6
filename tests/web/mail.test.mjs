// Mail in the page: pasted lists of addresses, the server's URL, and invites for more addresses than one request takes.

import assert from "node:assert/strict";
import { test } from "node:test";
import { serverOf, urlOf } from "../../web/mail/server-url.js";
import { mailAll } from "../../web/team/mailed-invites.js";
import { readAddresses } from "../../web/text/address-lists.js";
import lists from "../support/address_lists.json" with { type: "json" };

test("addresses are read from lists with names, and no name or part of an address is dropped", () => {
  for (const [text, addresses, unreadable] of lists) assert.deepEqual(readAddresses(String(text)), { addresses, unreadable }, String(text));
});

test("a mistyped address is reported instead of being taken for a name", () => {
  for (const entry of ["bo", "bo.example.org", "bo@example", "bo @example.org", "bö@example.org", "Bo <bo.example.org>", "bo.example.org cy@example.org"]) {
    assert.deepEqual(readAddresses(`ann@example.org, ${entry}`), { addresses: ["ann@example.org"], unreadable: [entry] });
    assert.deepEqual(readAddresses(`${entry}\nAnn <ann@example.org>`).unreadable, [entry]);
  }
  for (const entry of ["bo.example.org", "Bo <bo.example.org>"]) assert.deepEqual(readAddresses(`${entry}, Ann <ann@example.org>`).unreadable, [entry]);
});

test("the form gives a server's URL back unchanged, and refuses a host with a port", () => {
  for (const url of ["smtp://chat%40example.org@mail.example.org:587", "smtps://[::1]:465"]) assert.equal(urlOf(serverOf(url)), url);
  for (const url of ["smtp://relay.internal:25?tls=off", "smtp://chat@mail.example.org:587?tenant=example.org&client_id=1-a"]) assert.equal(urlOf(serverOf(url)), url);
  assert.equal(urlOf({ ...serverOf(""), host: "mail.example.org:587" }), null);
});

test("invites go in requests of 100, and a failure names all who got none", async () => {
  const addresses = Array.from({ length: 350 }, (_, n) => `${n}@example.org`);
  /** @type {number[]} */
  const sizes = [];
  const mailInvites = async (/** @type {string[]} */ batch) => {
    if (sizes.push(batch.length) > 2) throw Object.assign(new Error("Full."), { code: "mail_queue_full" });
    const Unsent = [{ Mail: batch[0], Code: "too_many_mails", Detail: "Tomorrow." }];
    return { Invites: /** @type {any[]} */ (batch.slice(1).map((Mail) => ({ Mail }))), Unsent, IsDelayed: false };
  };
  const { sent, unsent } = await mailAll({ mailInvites }, addresses, {});
  assert.deepEqual([sizes, sent.length], [[100, 100, 100], 198]);
  assert.deepEqual([...unsent], [["Tomorrow.", [addresses[0], addresses[100]]], ["Full.", addresses.slice(200)]]);
  await assert.rejects(mailAll({ mailInvites }, addresses, {}), { code: "mail_queue_full" });
});
