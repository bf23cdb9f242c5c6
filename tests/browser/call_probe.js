// Watches a page's calls from outside, by the browser's own interfaces. tests.browser.call_browsers.py runs it in the page.
/* global window, HTMLMediaElement */

const probe = (window.probe = { connections: [], tracks: [], players: new Set(), sent: [], received: [], lists: [] });

window.RTCPeerConnection = class extends window.RTCPeerConnection {
  states = [];
  samples = [];
  #settle = () => {};
  whenClosed = new Promise((resolve) => (this.#settle = resolve));

  constructor(configuration) {
    super(configuration);
    this.addEventListener("connectionstatechange", () => this.states.push(this.connectionState));
    probe.connections.push(this);
  }

  close() {
    super.close();
    this.#settle(null);
  }
};

for (const name of ["getUserMedia", "getDisplayMedia"]) {
  const ask = navigator.mediaDevices[name].bind(navigator.mediaDevices);
  navigator.mediaDevices[name] = async (wishes) => {
    const stream = await ask(wishes);
    probe.tracks.push(...stream.getTracks());
    return stream;
  };
}

const { play } = HTMLMediaElement.prototype;
HTMLMediaElement.prototype.play = function () {
  probe.players.add(this);
  return play.call(this);
};

const { send } = WebSocket.prototype;
WebSocket.prototype.send = function (text) {
  probe.sent.push(text);
  if (!(probe.losesSignals && text.startsWith('{"CallSignal"'))) send.call(this, text);
};

// The socket is open already, so its frames are taken where they are parsed.
const { parse } = window.JSON;
window.JSON.parse = (text, ...rest) => {
  if (/^\{"Call[A-Z]/.test(text)) probe.received.push(text);
  const value = parse(text, ...rest);
  if (value?.Call?.Participants) probe.lists.push(value.Call.Participants);
  return value;
};

probe.open = () => probe.connections.filter(({ signalingState }) => signalingState !== "closed");

// Firefox never settles `getStats` if the connection is closed meanwhile.
probe.stats = async (connection) => [...((await Promise.race([connection.getStats().catch(() => null), connection.whenClosed]))?.values() ?? [])];

/** What has arrived over a connection so far. */
probe.read = async (connection) => {
  const all = await probe.stats(connection);
  const [voice = {}, camera = {}, screen = {}] = connection
    .getTransceivers()
    .map(({ mid }) => all.find((each) => each.type === "inbound-rtp" && each.mid === mid));
  const pair = all.find(({ id, selected }) => selected || id === all.find(({ type }) => type === "transport")?.selectedCandidatePairId);
  const track = connection.getReceivers()[0]?.track;
  const isPlayed = [...probe.players].some((each) => !each.paused && !each.muted && each.srcObject?.getTracks().includes(track));
  return {
    at: Date.now(),
    number: probe.connections.indexOf(connection),
    sound: isPlayed ? (voice.totalAudioEnergy ?? 0) : 0,
    samples: voice.totalSamplesReceived ?? 0,
    concealed: voice.concealedSamples ?? 0,
    packets: voice.packetsReceived ?? 0,
    lost: voice.packetsLost ?? 0,
    camera: camera.framesDecoded ?? 0,
    cameraHeight: camera.frameHeight ?? 0,
    screen: screen.framesDecoded ?? 0,
    screenHeight: screen.frameHeight ?? 0,
    path: [pair?.localCandidateId, pair?.remoteCandidateId].map((id) => all.find((each) => each.id === id)?.candidateType),
    states: [...connection.states],
  };
};

probe.record = () => setInterval(() => probe.open().forEach(async (each) => each.samples.push(await probe.read(each))), 100);
