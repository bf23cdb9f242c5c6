// What a participant sends to each peer, and how well a connection does. In a mesh, each peer costs an encoder and a copy.

/** The first row whose `peers` is not exceeded applies. `lines`: of the picture's shorter side. */
const CAMERA = [
  { peers: 1, lines: 720, maxFramerate: 30, maxBitrate: 1_500_000 },
  { peers: 2, lines: 480, maxFramerate: 24, maxBitrate: 700_000 },
  { peers: 4, lines: 360, maxFramerate: 20, maxBitrate: 350_000 },
  { peers: Infinity, lines: 180, maxFramerate: 15, maxBitrate: 150_000 },
];
/** A screen keeps its resolution, so that text stays legible. */
const SCREEN = [
  { peers: 1, maxFramerate: 15, maxBitrate: 2_000_000 },
  { peers: 3, maxFramerate: 10, maxBitrate: 1_000_000 },
  { peers: Infinity, maxFramerate: 5, maxBitrate: 500_000 },
];
const POOR_LOSS = 0.08;
const POOR_ROUND_TRIP_S = 0.8;
const PACKETS_MIN = 20; // silence sends too few to tell

/** @typedef {{ voice: MediaStreamTrack | null, camera: MediaStreamTrack | null, screen: MediaStreamTrack | null }} Tracks */
/** @typedef {Record<keyof Tracks, RTCRtpEncodingParameters>} Encodings */

/**
 * @param {number} peers @param {{ width?: number, height?: number }} picture The camera's.
 * @param {boolean} isScreenShown Cameras are small beside a screen.
 * @returns {Encodings}
 */
export function encodingsFor(peers, { width = 0, height = 0 }, isScreenShown) {
  const rowOf = (/** @type {{ peers: number }[]} */ rows, /** @type {number} */ count) => rows.findIndex((row) => count <= row.peers);
  const camera = CAMERA[rowOf(CAMERA, isScreenShown ? Math.max(peers + 2, 4) : peers)];
  const screen = SCREEN[rowOf(SCREEN, peers)];
  const scaleResolutionDownBy = Math.max(1, Math.min(width, height) / camera.lines);
  return {
    voice: { priority: "high", networkPriority: "high" },
    camera: { priority: "very-low", maxBitrate: camera.maxBitrate, maxFramerate: camera.maxFramerate, scaleResolutionDownBy },
    screen: { priority: "low", maxBitrate: screen.maxBitrate, maxFramerate: screen.maxFramerate },
  };
}

/** Lets Opus pause in silence. An encoder takes that from the other side's description. @param {string} sdp */
export function withDtx(sdp) {
  const opus = /^a=rtpmap:(\d+) opus\//im.exec(sdp)?.[1];
  return opus ? sdp.replace(new RegExp(`^a=fmtp:${opus} (?!.*usedtx)`, "m"), "$&usedtx=1;") : sdp;
}

/** @typedef {{ isRelayed: boolean, isPoor: boolean, received: number, lost: number }} Reading The counts are the voice's packets. */

/** @param {RTCStatsReport} report @param {Reading | null} before @returns {Reading} */
export function readStats(report, before) {
  const byId = /** @type {Map<string, any>} */ (/** @type {unknown} */ (report));
  const all = [...byId.values()];
  const pair = byId.get(all.find(({ type }) => type === "transport")?.selectedCandidatePairId) ?? all.find(({ selected }) => selected);
  const ends = [pair?.localCandidateId, pair?.remoteCandidateId].map((id) => byId.get(id));
  const { packetsReceived: received = 0, packetsLost: lost = 0 } = all.find(({ type, kind }) => type === "inbound-rtp" && kind === "audio") ?? {};
  const newlyLost = lost - (before?.lost ?? lost);
  const expected = newlyLost + received - (before?.received ?? received);
  const isPoor = (expected >= PACKETS_MIN && newlyLost > POOR_LOSS * expected) || pair?.currentRoundTripTime > POOR_ROUND_TRIP_S;
  return { isRelayed: ends.some((end) => end?.candidateType === "relay" || end?.relayProtocol), isPoor, received, lost };
}
