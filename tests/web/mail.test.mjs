// Mail in the page: pasted lists of addresses, the server's URL, and invites for more addresses than one request takes.

import assert from "node:assert/strict";
import { test } from "node:test";
import { serverOf, urlOf } from "../../web/mail/server-url.js";
import { mailAll } from "../../web/team/mailed-invites.js";
import { readAddresses } from "../../web/text/address-lists.js";

test("addresses are read from lists with names, and each counts once", () => {
  const lists = [
    "ann@example.org, bo@bücher.example,",
    "ann@example.org bo@bücher.example\r\nANN@example.org\n\n",
    'Lee, Ann <ann@example.org>; "Berg, Bo (bo@old.example)" <bo@bücher.example>',
    "Ann Lee\tann@example.org\nBo Berg\tmailto:bo@bücher.example.",
    "'ann@example.org'،\u200fbo@bücher.example (Bo)",
  ];
  for (const list of lists) assert.deepEqual(readAddresses(list), { addresses: ["ann@example.org", "bo@bücher.example"], unreadable: [] }, list);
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
