// Tries the team's STUN and TURN servers from this browser. It needs no microphone.

import { configurationOf, isRefusal, isRelay, partsOf } from "./servers.js";

const GATHER_MS = 6000;
const TRAFFIC_MS = 6000;

/** @typedef {import("./servers.js").IceServer} IceServer */
/** @typedef {{ result: "ok" | "unreachable" | "refused" | "no_traffic", address?: string }} Outcome */

/**
 * One result for each URL. For TURN, "ok" means that data went through the relay. `address` is the relay's, or for STUN
 * this browser's own.
 * @param {import("./servers.js").Settings} settings @returns {Promise<({ url: string } & Outcome)[]>}
 */
export async function checkServers({ IceServers = [] }) {
  const check = async (/** @type {IceServer} */ server, /** @type {string} */ url) => {
    const outcome = await (isRelay(url) ? checkRelay({ ...server, URLs: [url] }) : checkStun(url)).catch(() => null);
    return { url, ...(outcome ?? { result: /** @type {const} */ ("unreachable") }) };
  };
  const results = await Promise.all(IceServers.flatMap((server) => server.URLs.map((url) => check(server, url))));
  // Without NAT, a browser drops STUN's answer as an address that it has already. A relay's answer shows that the port works.
  const answering = results.filter(({ result }) => result !== "unreachable").map(({ url }) => stunOf(url));
  return results.map((each) => (answering.includes(each.url) ? { ...each, result: "ok" } : each));
}

/** The URL for STUN at a relay's UDP port. Null for any other URL. @param {string} url */
function stunOf(url) {
  const host = /^turn:([^?]+)(\?transport=udp)?$/i.exec(url)?.[1];
  return host ? `stun:${host}` : null;
}

/** One end of a connection that knows one server. */
class Probe {
  wasRefused = false;

  /** @param {IceServer} server */
  constructor(server) {
    this.type = isRelay(server.URLs[0]) ? "relay" : "srflx";
    this.rtc = new RTCPeerConnection(configurationOf({ IceServers: [server], RelayOnly: this.type === "relay" }));
    this.channel = this.rtc.createDataChannel("check", { negotiated: true, id: 0 });
    this.rtc.onicecandidateerror = (event) => (this.wasRefused ||= isRefusal(event));
  }

  /** Makes its offer or answer. Resolves to the address that the server gave, or to null. @returns {Promise<string | null>} */
  gather() {
    return new Promise((resolve, reject) => {
      setTimeout(resolve, GATHER_MS, null);
      this.rtc.onicecandidate = ({ candidate }) => {
        if (!candidate) resolve(null);
        else if (partsOf(candidate).type === this.type) resolve(partsOf(candidate).address);
      };
      this.rtc.setLocalDescription().catch(reject);
    });
  }

  /** Takes the other end's description, and the candidates that it finds later. @param {Probe} other */
  meet(other) {
    other.rtc.onicecandidate = ({ candidate }) => candidate && this.rtc.addIceCandidate(candidate).catch(() => {});
    return this.rtc.setRemoteDescription(/** @type {RTCSessionDescription} */ (other.rtc.localDescription));
  }
}

/** @param {string} url @returns {Promise<Outcome>} */
async function checkStun(url) {
  const probe = new Probe({ URLs: [url] });
  const address = await probe.gather().finally(() => probe.rtc.close());
  return address ? { result: "ok", address } : { result: "unreachable" };
}

/** @param {IceServer} server @returns {Promise<Outcome>} */
async function checkRelay(server) {
  const [near, far] = [new Probe(server), new Probe(server)];
  try {
    const address = await near.gather();
    if (!address) return { result: near.wasRefused || (await answersStun(server.URLs[0])) ? "refused" : "unreachable" };
    await far.meet(near);
    if (!(await far.gather())) return { result: "refused", address };
    const hasArrived = new Promise((resolve) => {
      setTimeout(resolve, TRAFFIC_MS, false);
      near.channel.onopen = () => near.channel.send("check");
      far.channel.onmessage = () => resolve(true);
    });
    await near.meet(far);
    return { result: (await hasArrived) ? "ok" : "no_traffic", address };
  } finally {
    near.rtc.close();
    far.rtc.close();
  }
}

/** Not all browsers tell of a refusal. But a relay that answers STUN on the same port was reached. @param {string} url */
async function answersStun(url) {
  const stun = stunOf(url);
  return stun !== null && (await checkStun(stun)).result === "ok";
}
