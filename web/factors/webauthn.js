// The browser's side of WebAuthn. It converts the JSON itself, as Safari before 18.4 cannot.

import { t } from "../text/i18n.js";

/** @typedef {import("../app.js").Chat} Chat */

const CANCELLED = t("The passkey was not used: the request was cancelled, took too long, or found no passkey.");
const ERRORS = new Map([
  ["NotAllowedError", CANCELLED],
  ["AbortError", CANCELLED],
  ["InvalidStateError", t("This device has a passkey for your account already.")],
]);

const bytesOf = (/** @type {string} */ text) =>
  Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (character) => character.charCodeAt(0));
const textOf = (/** @type {ArrayBuffer} */ bytes) =>
  btoa(String.fromCharCode(...new Uint8Array(bytes))).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");

/** @param {Promise<any>} asked @param {string[]} fields Of its `response`. */
async function answerOf(asked, fields) {
  const { id, type, response } = await asked.catch((error) => {
    throw new Error(ERRORS.get(error.name) ?? t("The passkey does not work here: {reason}", { reason: error.message }));
  });
  return { id, rawId: id, type, response: Object.fromEntries(fields.map((name) => [name, textOf(response[name])])) };
}

/** Resolves to { ID, RecoveryCodes }. @param {Chat} chat @param {{ password: string, label: string }} given */
export async function addPasskey(chat, { password, label }) {
  /** @type {{ Options: any }} WebAuthn defines these, not the API. */
  const { Options: options } = await chat.beginPasskey(password);
  const publicKey = {
    ...options,
    challenge: bytesOf(options.challenge),
    user: { ...options.user, id: bytesOf(options.user.id) },
    excludeCredentials: options.excludeCredentials.map((/** @type {any} */ known) => ({ ...known, id: bytesOf(known.id) })),
  };
  const credential = await answerOf(navigator.credentials.create({ publicKey }), ["clientDataJSON", "attestationObject"]);
  return chat.addPasskey({ credential, label });
}

/** Lets a passkey sign a new challenge. The result is good for one login. @param {Chat} chat */
export async function askPasskey(chat) {
  /** @type {{ Options: any }} WebAuthn defines these, not the API. */
  const { Options: options } = await chat.beginPasskeyLogin();
  const publicKey = { ...options, challenge: bytesOf(options.challenge) };
  return answerOf(navigator.credentials.get({ publicKey }), ["clientDataJSON", "authenticatorData", "signature"]);
}
