// Makes the methods of the plain calls from their table, which `make reference` writes to raftchat-plain-calls.js.
// A call takes its first arguments by position or by name, and all others by name, in one object at the end.

import { isAddress, requireRoom } from "./raftchat-addresses.js";
import { randomKey, warnOfDroppedFields } from "./raftchat-request.js";

/** @typedef {import("./client.js").Chat} Chat */
/**
 * @typedef {object} Arguments
 * @property {string[]} [positional]
 * @property {Record<string, string>} [query] The API's name for each argument, as in `body`.
 * @property {Record<string, string>} [body]
 * @property {Record<string, unknown>} [defaults]
 * @property {boolean} [hasKey] It takes `key`, with which it is safe to repeat.
 * @property {boolean} [takesAddress] `room` may be "@bob" or "#general".
 */
/** @typedef {[method: string, path: string, arguments?: Arguments]} Row */

const isNamed = (/** @type {unknown} */ value) => Object.prototype.toString.call(value) === "[object Object]";

/**
 * Sends JSON, or a string as it is. Parameters that are undefined or null are left out.
 * @param {Chat} chat @param {string} method @param {string} path
 * @param {{ body?: object | string, query?: Record<string, unknown>, key?: string }} [parts] `key`: for idempotency.
 * @returns {Promise<{ headers: Headers, json(): Promise<any> }>}
 */
export async function send(chat, method, path, { body, query = {}, key } = {}) {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== null);
  const texts = given.map(([name, value]) => [name, value instanceof Date ? value.toISOString() : value]);
  const headers = key === undefined ? undefined : { "Idempotency-Key": key };
  const options = { method, headers, body: typeof body === "string" ? body : JSON.stringify(body) };
  return warnOfDroppedFields(await chat.request(path, Object.fromEntries(texts), options));
}

/** @param {Chat} chat @param {string} name @param {Row} row @param {any[]} given */
async function call(chat, name, [method, path, { positional = [], query, body, defaults, hasKey, takesAddress } = {}], given) {
  const named = isNamed(given.at(-1)) ? given.pop() : {};
  /** @type {Record<string, any>} */
  const first = Object.fromEntries(given.slice(0, positional.length).map((value, at) => [positional[at], value]));
  // Only known names are read: that is how the npm package finds the unknown ones.
  const valueOf = (/** @type {string} */ argument) =>
    [first[argument], named[argument], defaults?.[argument]].find((value) => value !== undefined);
  const fieldsOf = (/** @type {Record<string, string> | undefined} */ names) =>
    names && Object.fromEntries(Object.entries(names).map(([argument, field]) => [field, valueOf(argument)]));

  if (path.includes("{room}")) requireRoom(valueOf("room"));
  if (takesAddress && isAddress(valueOf("room") ?? "")) first.room = await chat.resolveRoom(valueOf("room"));
  const filled = path.replace(/{(\w+)}/g, (_, argument) => {
    const value = valueOf(argument) ?? "";
    if (value === "") throw new TypeError(`${name}() needs ${argument}.`);
    return encodeURIComponent(value);
  });
  const key = hasKey ? (named.key ?? randomKey()) : undefined;
  return (await send(chat, method, filled, { body: fieldsOf(body), query: fieldsOf(query), key })).json();
}

/** Returns a class with a method for each row. @param {Record<string, Row>} table */
export function classOf(table) {
  class PlainCalls {}
  for (const [name, row] of Object.entries(table)) {
    /** @this {Chat} @param {unknown[]} given */
    const value = function (...given) {
      return call(this, name, row, given);
    };
    value.argumentNames = Object.keys({ ...row[2]?.query, ...row[2]?.body }); // for the npm package's warnings
    Object.defineProperty(PlainCalls.prototype, name, { value, writable: true, configurable: true });
  }
  return PlainCalls;
}
