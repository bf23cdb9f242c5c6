// The stream of raftchat.js: one socket at a time, resumed at the next node after the last ID. Of accounts it knows
// only the token.

import { DOUBT_MS } from "./raftchat-failover.js";
import { SocketMarks } from "./raftchat-marks.js";
import { backoffMs, nodeURL } from "./raftchat-request.js";

const SILENCE_MAX_MS = 60_000; // a node sends a heartbeat every 25 s
const BEATS_MISSED = 2.4; // two heartbeats, and time for the second to arrive
const SILENCE_MIN_MS = 12_000; // with a heartbeat each second, only a node that answers is a reason to leave sooner
const HEARTBEAT_MS = 25_000;
const OPEN_ROUND_TRIPS = 4;
const DOUBT_MAX_MS = 32_000;
const LATE_MS = 1_000;
const SLEPT_MS = 30_000;
const OPEN_TIMEOUT_MS = 8_000;
const TYPING_MS = 3_300; // nodes ignore a second frame within 3 s
const OPEN = 1;

// A ring of nodes, one of them current. home: the node that served the page, or null.
export class Nodes {
  #urls;
  #current = 0;
  #home;

  constructor(urls, home) {
    this.#urls = urls.map(nodeURL);
    if (!this.#urls.length) throw new Error("a client needs the URL of at least one node");
    this.#home = home && nodeURL(home);
  }

  get home() {
    return this.#home;
  }

  isHome(url) {
    return url.origin === this.#home?.origin;
  }

  // The home node is in the ring, but is not the current one.
  get isElsewhere() {
    return !this.isHome(this.current) && this.#urls.some((url) => this.isHome(url));
  }

  goHome() {
    this.#current = this.#urls.findIndex((url) => this.isHome(url));
  }

  get all() {
    return [...this.#urls];
  }

  get current() {
    return this.#urls[this.#current];
  }

  add(urls) {
    for (const url of urls) {
      const node = nodeURL(url);
      if (!this.#urls.some((known) => known.href === node.href)) this.#urls.push(node);
    }
  }

  // The current node stays until it is left.
  remove(isGone) {
    const { current } = this;
    this.#urls = this.#urls.filter((url) => url === current || this.isHome(url) || !isGone(url));
    this.goTo(current);
  }

  goTo(node) {
    this.#current = Math.max(0, this.#urls.indexOf(node));
  }

  next() {
    this.#current = (this.#current + 1) % this.#urls.length;
  }
}

export class Stream {
  shown = []; // rooms that the next socket gets from its start
  #io;
  #nodes;
  #filter;
  #resolve;
  #refused;
  #resolving = null; // the attempt that counts
  #query;
  #position;
  #epoch;
  #token;
  #tell;
  #closed;
  #stays;
  #marks;
  #socket = null;
  #pictures = { Logo: null, Avatars: {} };
  #greeted = null; // { socket, hello }, the latest
  #started = false;
  #barred = false;
  #failures = 0;
  #heardAt = 0;
  #typedAt = -Infinity;
  #lostAt = null; // when the first of these failures was
  #timer = 0;
  #watchdog = 0;
  #doubt;
  #expected = null; // { timer, isLate } of the frame that should come next, on this connection or a later one
  #doubtMs = DOUBT_MS; // for a new socket
  #heardFrom = null; // the latest socket that has delivered a frame

  // query: more parameters for /ws. token(): for the current node, or null. tell(event, ...details): emits.
  // closed(code, opened): the node closed the socket. stays(ms): whether to retry a node that is down for so long.
  // doubt(isSilent, round trips): a frame is late.
  // resolve(): the names of `rooms`, if some are addresses. refused(problem): every node would refuse that.
  constructor(io, nodes, { rooms, resolve, refused, query = {}, since, epoch, token, tell, closed, stays, doubt }) {
    this.#resolve = resolve;
    this.#refused = refused;
    this.#doubt = doubt;
    this.#io = io;
    this.#nodes = nodes;
    this.#filter = rooms;
    this.#query = query;
    this.#position = since;
    this.#epoch = epoch;
    this.#token = token;
    this.#tell = tell;
    this.#closed = closed;
    this.#stays = stays;
    this.#marks = new SocketMarks(io);
  }

  get position() {
    return this.#position;
  }

  get epoch() {
    return this.#epoch;
  }

  get started() {
    return this.#started;
  }

  get isBarred() {
    return this.#barred;
  }

  // Whether frames come as they should.
  get isHeard() {
    return this.#socket !== null && this.#socket === this.#heardFrom && !this.#expected?.isLate;
  }

  start(since = null) {
    this.#position ??= since;
    this.#started = true;
    this.#connect();
  }

  stop() {
    this.#started = false;
    this.hangUp();
    this.#state("stopped");
  }

  // `wake` connects again.
  hangUp() {
    this.#io.clearTimeout(this.#timer);
    this.#io.clearTimeout(this.#watchdog);
    this.#expect(null);
    const socket = this.#socket;
    this.#socket = this.#resolving = null;
    this.#marks.abandon();
    socket?.close(1000);
  }

  // Connects now. Timers stop while the machine sleeps, so a socket that looks open may be long dead.
  // afresh: the network was down, so an open socket is replaced too.
  wake(afresh = false) {
    if (!this.#started) return;
    if (this.#socket && !afresh && this.#io.now() - this.#heardAt <= SLEPT_MS) return;
    this.hangUp();
    this.#connect();
  }

  // Stops reconnecting until there is a login. Returns false if it was stopped already.
  bar() {
    const first = !this.#barred;
    this.#barred = true;
    this.hangUp();
    if (this.#started) this.#connect();
    return first;
  }

  unbar() {
    this.#barred = false;
  }

  // Adds a flag of /ws. An open socket is replaced.
  request(flag, value = true) {
    if (this.#query[flag] === value) return;
    this.#query[flag] = value;
    if (this.#socket) this.wake(true);
  }

  // Returns false unless the open socket's Hello has confirmed that flag.
  send(confirmed, frame) {
    if (this.#confirms(confirmed)) this.#socket.send(JSON.stringify(frame));
    return this.#confirms(confirmed);
  }

  #confirms(flag) {
    return Boolean(this.#greeted?.hello[flag]) && this.#greeted.socket === this.#socket;
  }

  // request(): sends it without a socket.
  typing(room, resolve, request) {
    const bySocket = this.#query.presence && this.#started;
    if (bySocket && this.#socket?.readyState !== OPEN) return;
    if (Math.abs(this.#io.now() - this.#typedAt) < TYPING_MS) return;
    this.#typedAt = this.#io.now();
    const socket = this.#socket;
    const send = (RoomName) => socket.send(JSON.stringify({ Typing: { RoomName } }));
    // After a failure, the post that follows tells why.
    if (!bySocket) request().catch(() => {});
    else if (resolve) resolve().then(send).catch(() => {});
    else send(room);
  }

  // A promise as from `SocketMarks.send`. null: this socket cannot mark that message, or would not hear the answer.
  markRead(room, id) {
    const isHeard = this.#query.me && (!this.#filter.length || this.#filter.includes(room)) && id <= this.#position;
    return isHeard && this.#confirms("Compact") ? this.#marks.send(this.#socket, room, id) : null;
  }

  // Leaves a failing node for the next.
  move() {
    const socket = this.#socket;
    if (!socket || this.#nodes.all.length < 2 || this.#stays(0)) return;
    this.#lost(socket);
    socket.close();
  }

  moveTo(node) {
    // Perhaps all nodes are slow to greet.
    if (this.#socket && this.#socket !== this.#heardFrom) this.#doubtMs = Math.min(2 * this.#doubtMs, DOUBT_MAX_MS);
    this.hangUp();
    this.#nodes.goTo(node);
    if (!this.#started) return;
    if (!this.#barred) this.#state("waiting", this.#io.now());
    this.#connect();
  }

  #expect(ms) {
    if (this.#expected) this.#io.clearTimeout(this.#expected.timer);
    const expected = (this.#expected = ms === null || !this.#query.heartbeat || this.#nodes.all.length < 2 ? null : { isLate: false });
    if (!expected) return;
    expected.timer = this.#io.setTimeout(() => {
      expected.isLate = true;
      this.#doubt(() => expected === this.#expected, this.#socket && this.#socket === this.#heardFrom ? 1 : OPEN_ROUND_TRIPS);
    }, ms);
  }

  #state(name, retryAt = null) {
    this.#tell("state", { name, node: this.#nodes.current, retryAt });
  }

  #connect() {
    if (this.#barred) return this.#state("login");
    if (this.#resolve) return this.#resolveRooms();
    const url = new URL("ws", this.#nodes.current);
    url.protocol = url.protocol === "https:" ? "wss:" : "ws:";
    for (const room of this.#filter) url.searchParams.append("room", room);
    for (const room of this.shown) url.searchParams.append("show", room);
    for (const [name, value] of Object.entries(this.#query)) if (value) url.searchParams.set(name, value);
    if (this.#position !== null) {
      url.searchParams.set("since", this.#position);
      if (this.#epoch !== null) url.searchParams.set("epoch", this.#epoch);
    } else {
      url.searchParams.set("epoch", 0);
    }
    // The stream has private rooms only if the account is known from its start.
    if (this.#token()) url.searchParams.set("login", true);
    this.#state("connecting");
    const socket = (this.#socket = new this.#io.WebSocket(url.href));
    let opened = false;
    let patience = SILENCE_MAX_MS;
    let beat = HEARTBEAT_MS;
    this.#listen(socket, OPEN_TIMEOUT_MS);
    if (!this.#expected) this.#expect(this.#doubtMs);
    socket.onopen = () => {
      if (socket !== this.#socket) return;
      opened = true;
      this.#listen(socket, SILENCE_MAX_MS);
      this.#expect(this.#doubtMs);
      const token = this.#token();
      if (token) socket.send(JSON.stringify({ Token: token }));
      this.#state("open");
    };
    socket.onmessage = (event) => {
      if (socket !== this.#socket) return;
      this.#failures = 0;
      this.#lostAt = null;
      const frame = JSON.parse(event.data);
      if (frame.Hello?.Heartbeat) {
        beat = frame.Hello.Heartbeat * 1000;
        patience = Math.max(beat * BEATS_MISSED, this.#nodes.all.length > 1 && beat === 1000 ? SILENCE_MIN_MS : 0);
      }
      this.#listen(socket, patience);
      this.#heardFrom = socket;
      this.#doubtMs = DOUBT_MS;
      this.#expect(beat + LATE_MS);
      this.#take(frame);
      this.#tell("frame", frame);
    };
    socket.onerror = () => {}; // `close` follows, but the package ws throws an error that has no listener
    socket.onclose = ({ code, reason } = {}) => {
      if (socket !== this.#socket) return;
      this.#closed(code, opened, reason);
      this.#lost(socket);
    };
  }

  async #resolveRooms() {
    this.#state("connecting");
    const attempt = (this.#resolving = this.#resolve());
    const problem = await attempt.then((rooms) => void (this.#filter = rooms), (thrown) => thrown);
    if (attempt !== this.#resolving) return;
    if (problem) return problem.passing ? this.#lost(null) : this.#refused(problem);
    this.#resolve = null;
    this.#connect();
  }

  // A dead connection can look open: silence is the only sign.
  #listen(socket, patience) {
    this.#heardAt = this.#io.now();
    this.#io.clearTimeout(this.#watchdog);
    this.#watchdog = this.#io.setTimeout(() => {
      this.#lost(socket);
      socket.close();
    }, patience);
  }

  #lost(socket) {
    if (socket !== this.#socket) return;
    this.#socket = null;
    this.#io.clearTimeout(this.#watchdog);
    this.#marks.abandon();
    if (socket === this.#heardFrom && !this.#expected?.isLate) this.#expect(DOUBT_MS);
    this.#lostAt ??= this.#io.now();
    if (!this.#stays(this.#io.now() - this.#lostAt)) this.#nodes.next();
    const delay = backoffMs(this.#failures++, this.#io.random);
    this.#state("waiting", this.#io.now() + delay);
    this.#timer = this.#io.setTimeout(() => this.#connect(), delay);
  }

  // Unknown frames are ignored.
  #take(frame) {
    if (frame.Post) {
      if (this.#position !== null && frame.Post.ID <= this.#position) return;
      this.#position = frame.Post.ID;
      this.#tell("message", frame.RoomName, frame.Post);
    } else if (frame.Edited || frame.Deleted) {
      if (this.#position !== null && frame.Index <= this.#position) return;
      this.#position = frame.Index;
      if (frame.Edited) this.#tell("edited", frame.RoomName, frame.Edited);
      else this.#tell("deleted", frame.RoomName, frame.Deleted.ID, ...(frame.Deleted.Moved ? [true] : []));
    } else if (frame.Changed) {
      // Several frames can share an index, so none is dropped as a repeat.
      this.#position = Math.max(this.#position ?? 0, frame.Index);
      this.#tell("changed", frame.RoomName, frame.Changed, frame.Index);
    } else if (frame.Reacted) {
      this.#tell("reacted", frame.RoomName, frame.Reacted, frame.AsOf);
    } else if (frame.Hello) {
      this.#greeted = { socket: this.#socket, hello: frame.Hello };
      // If the position is of an older epoch, a Reset follows. Keep that epoch until then, in case the connection
      // breaks first.
      if (this.#position === null || !this.#epoch) this.#epoch = frame.Hello.Epoch;
      this.#position ??= frame.Hello.Since;
      this.#tell("hello", frame.Hello);
    } else if (frame.Typing) {
      this.#tell("typing", frame.Typing.RoomName, frame.Typing.User);
    } else if (frame.Pictures) {
      this.#pictures = frame.Pictures;
      this.#tell("pictures", this.#pictures);
    } else if (frame.PicturesChanged) {
      const all = Object.entries({ ...this.#pictures.Avatars, ...frame.PicturesChanged.Avatars });
      const Avatars = Object.fromEntries(all.filter(([, hash]) => hash));
      this.#pictures = { ...this.#pictures, Logo: frame.PicturesChanged.Logo, Avatars };
      this.#tell("pictures", this.#pictures);
    } else if (frame.People) {
      this.#tell("people", frame.People);
    } else if (frame.Presence) {
      this.#tell("presence", frame.Presence.User, frame.Presence.Online);
    } else if (frame.Present) {
      for (const user of frame.Present.Online) this.#tell("presence", user, true);
      for (const user of frame.Present.Offline) this.#tell("presence", user, false);
    } else if (frame.Topic !== undefined) {
      this.#tell("topic", frame.RoomName, frame.Topic);
    } else if (frame.MyRoom) {
      this.#marks.answered({ room: frame.MyRoom, index: frame.Index });
      this.#tell("myroom", frame.MyRoom, frame.Index);
    } else if (frame.Error && frame.Read) {
      this.#marks.refused(frame.Read);
    } else if (frame.Settings) {
      if (frame.RoomName === undefined) this.#tell("mysettings", frame.Settings);
      else this.#tell("settings", frame.RoomName, frame.Settings);
    } else if (frame.MyThread) {
      this.#tell("mythread", frame.MyThread);
    } else if (frame.AllRead) {
      this.#tell("allread", frame.AllRead.UpTo);
    } else if (frame.Saved) {
      this.#tell("saved", frame.Saved.RoomName, frame.Saved.ID, frame.Saved.On);
    } else if (frame.Ephemeral) {
      this.#tell("ephemeral", frame.Ephemeral);
    } else if (frame.Click) {
      this.#tell("click", frame.Click);
    } else if (frame.Command) {
      this.#tell("command", frame.Command);
    } else if (frame.Growth) {
      this.#tell("growth", frame.Growth);
    } else if (frame.Team) {
      this.#tell("team", { Closed: false, ...frame.Team });
    } else if (frame.Account) {
      this.#tell("me", frame.Account);
    } else if (frame.Reset) {
      // IDs may be lower in a new epoch.
      this.#position = frame.Reset.Since ?? this.#position;
      this.#epoch = frame.Reset.Epoch ?? this.#epoch;
      this.#tell("reset", frame.Reset);
    } else if (frame.Role !== undefined) {
      this.#tell("role", frame.RoomName, frame.Role);
    } else if (frame.Private === false) {
      this.#tell("public", frame.RoomName);
    } else if (frame.Heartbeat !== undefined) {
      // Everything up to that index has been delivered.
      this.#position = Math.max(this.#position ?? 0, frame.Heartbeat);
      this.#tell("heartbeat", frame.Heartbeat);
    }
  }
}
