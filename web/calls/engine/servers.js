// The team's STUN and TURN servers: their form for the browser, and what they say about a connection that failed.

/** @typedef {import("../../protocol.js").IceServer} IceServer */
/** @typedef {{ IceServers?: IceServer[], RelayOnly?: boolean }} Settings */
/** @typedef {"no_servers" | "no_relay" | "relay_unreachable" | "relay_refused" | "unreachable"} Failure */

export const isRelay = (/** @type {string} */ url) => /^turns?:/i.test(url);

export const urlsOf = (/** @type {Settings} */ { IceServers = [] }) => IceServers.flatMap(({ URLs }) => URLs);

/** @param {Settings} settings @returns {RTCConfiguration} */
export function configurationOf({ IceServers = [], RelayOnly }) {
  return {
    iceServers: IceServers.map(({ URLs, Username, Credential }) => ({ urls: URLs, ...(Username && { username: Username, credential: Credential }) })),
    iceTransportPolicy: RelayOnly ? "relay" : "all",
    bundlePolicy: "max-bundle", // one port, and so one allocation at the relay, for each peer
  };
}

/** Older versions of Firefox give only the text. @param {RTCIceCandidate} candidate */
export function partsOf({ candidate }) {
  const [, , , , address, , , type] = candidate.split(" ");
  return { address, type };
}

/** Codes from 700 on are the browser's own, for a server that did not answer. @param {RTCPeerConnectionIceErrorEvent} event */
export const isRefusal = ({ url, errorCode }) => isRelay(url) && errorCode >= 400 && errorCode < 600;

/** @param {Settings} settings @param {{ hasRelay: boolean, wasRefused: boolean }} gathered @returns {Failure} */
export function failureOf(settings, { hasRelay, wasRefused }) {
  const urls = urlsOf(settings);
  if (!urls.length) return "no_servers";
  if (!urls.some(isRelay)) return "no_relay";
  if (hasRelay) return "unreachable";
  return wasRefused ? "relay_refused" : "relay_unreachable";
}
