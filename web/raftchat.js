// A client of raft-chat without dependencies, for browsers and Node: several nodes, a stream that resumes by ID, posts
// that are never doubled, accounts. Does not know the page; network, clock, randomness and storage are passed in.
//
//   const chat = new RaftChat({ nodes: ["http://127.0.0.1:12380", "http://127.0.0.1:22380"] });
//   chat.on("message", (room, message) => console.log(room, message.ID, message.User, message.Message));
//   chat.on("reset", (reset) => console.log("the history has a gap", reset));
//   chat.start();
//   chat.send({ room: "general", user: "bot", text: "hello" });
//
// After `await chat.login({ user, password })`, or with `new RaftChat({ nodes, token })`, send() needs no user.

import { acceptAddresses, isAddress, requireRoom, resolveRoom } from "./raftchat-addresses.js";
import { AwaitedSends } from "./raftchat-awaiting.js";
import { BusyRetries } from "./raftchat-busy.js";
import { Calls } from "./raftchat-calls.js";
import { Failover, isNodesFault } from "./raftchat-failover.js";
import { FileCalls } from "./raftchat-files.js";
import { WayHome } from "./raftchat-home.js";
import { NodeNames } from "./raftchat-names.js";
import { PageToken } from "./raftchat-page-token.js";
import { MemoryOutbox, Posts } from "./raftchat-posts.js";
import { ask, backoffMs, Problem, randomKey, requestURL, warnOfDroppedFields } from "./raftchat-request.js";
import { markedParts, pageQuery, rankedPage, resultPage, searchQuery } from "./raftchat-search.js";
import { Nodes, Stream } from "./raftchat-stream.js";

export { backoffMs, markedParts, MemoryOutbox, Problem };

const TIMEOUT_MS = 15_000; // a node decides within 10 s
const HOME_PATIENCE_MS = 20_000; // a node that starts again is back by then
const HOME_ANSWER_MS = 3_000; // a user is waiting to log in
const SHUNNED_MS = 60_000; // browsers keep dead connections to the shared name for about so long
const POLICY_VIOLATION = 1008; // the token is missing or invalid

const indexOf = (response) => Number(response.headers.get("X-Raft-Index") ?? 0);

async function roomPage(response) {
  return { rooms: await response.json(), more: response.headers.has("Link"), index: indexOf(response) };
}

const messagePath = (room, id) => `rooms/${encodeURIComponent(room)}/messages/${id}`;

export class RaftChat extends Calls {
  #listeners = new Map();
  #nodes;
  #io;
  #stream;
  #posts;
  #awaited;
  #files;
  #busy;
  #token; // of a login of this client
  #pageToken; // of the cookie's login, for other nodes
  #wayHome;
  #failover;
  #names;
  #escapedAt = -Infinity; // when a silent node was last left
  #isIdentified = false; // a node has told who the user is
  #logins = 0; // rises with each login, logout and `identify`, which make answers under way stale
  #isForeign = false; // logged in at another node, so the home node has no cookie
  #account = null;
  #isAccountExpected = false;
  #literalRooms;
  #keepsRefusedToken;

  // nodes: a base URL, or several with the preferred one first.
  // rooms: stream only these. since, epoch: where the stream resumes.
  // outbox: load(), save(entry), remove(key). token: an account's token.
  // home: the node that served this page; it gets the browser's cookie instead of a token.
  // me: also stream changes to the account's rooms and role.
  // conversation: also stream changes to reactions, pins, replies and topics.
  // presence: count as online, and stream who is online and who is typing.
  // team: also stream the team's name, as the event team ({ Name }).
  // pictures: stream the hashes of the logo and the avatars.
  // settings: also stream changes to the rooms' titles, archives and announcements, and to the account's settings.
  // people: also stream the changes of `allPeople`.
  // saved: also stream what the account saves and unsaves. A reconnect does not repeat it.
  // threads, inbox: also stream the events mythread and allread. A reconnect does not repeat them.
  // ephemeral: also stream what bots show to this account alone. A reconnect does not repeat it.
  // clicks, commands: for a bot, the events click and command. answers: the event growth.
  // positionFile: only in the npm package on Node.js.
  // compact: for large teams. Most reactions come as "reacted"; with `me`, read marks go over the socket.
  // heartbeat: seconds between heartbeats; the connection counts as dead when two are missed.
  // literalRooms: "@bob" and "#general" are names like any other, as in a page that shows the list of rooms.
  // keepsRefusedToken(): if true, calls go on failing and the stream waits for a login. Otherwise the client becomes a guest.
  // io: replaces fetch, WebSocket, setTimeout, clearTimeout, now, random, newKey.
  constructor({
    nodes,
    rooms = [],
    since = null,
    epoch = null,
    outbox = new MemoryOutbox(),
    token = null,
    home = null,
    me = false,
    team = false,
    conversation = false,
    presence = false,
    pictures = false,
    saved = false,
    threads = false,
    inbox = false,
    ephemeral = false,
    settings = false,
    people = false,
    clicks = false,
    commands = false,
    answers = false,
    positionFile = null,
    compact = false,
    heartbeat = 0,
    literalRooms = false,
    keepsRefusedToken = () => false,
    io = {},
  }) {
    super();
    if (positionFile) throw new TypeError("positionFile needs the npm package on Node.js. Elsewhere, store `position` and `epoch`.");
    this.#nodes = new Nodes([nodes].flat(), home);
    this.#token = token && token.trim(); // one that was read from a file has a line end
    this.#literalRooms = literalRooms;
    this.#keepsRefusedToken = keepsRefusedToken;
    rooms = typeof rooms === "string" ? [rooms] : [...rooms];
    rooms.forEach(requireRoom);
    this.#io = {
      fetch: (...given) => fetch(...given),
      WebSocket: globalThis.WebSocket,
      setTimeout: (...given) => setTimeout(...given),
      clearTimeout: (timer) => clearTimeout(timer),
      now: () => Date.now(),
      random: Math.random,
      newKey: randomKey,
      ...io,
    };
    this.#stream = new Stream(this.#io, this.#nodes, {
      rooms,
      resolve: rooms.some(isAddress) && (() => Promise.all(rooms.map((room) => this.resolveRoom(room)))),
      refused: (problem) => (problem.status === 401 && this.#listeners.get("login")?.size ? this.#bar(problem) : this.#fail(problem)),
      query: {
        ...{ me, team, conversation, presence, pictures, people, saved, threads, inbox, ephemeral, settings },
        ...{ compact, heartbeat, interactions: clicks, commands, answers },
      },
      since,
      epoch,
      token: () => this.#tokenAt(this.node),
      tell: (event, ...details) => (event === "me" ? this.#renew(...details) : this.#relay(event, ...details)),
      // A refused handshake looks like a dead node, so ask whether the login has ended.
      closed: (code, opened, reason) => (code === POLICY_VIOLATION || (!opened && this.#account)) && this.#doubtLogin(reason),
      stays: (lostMs) => this.#isKnownHereAlone && lostMs < HOME_PATIENCE_MS,
      doubt: (isSilent, roundTrips) => this.#failover.escape(isSilent, roundTrips),
    });
    this.#names = new NodeNames(this.#io);
    this.#failover = new Failover(this.#io, {
      current: () => this.node,
      others: (own) => this.nodes.filter((node) => node !== own && this.#mayUse(node)),
      // Under the shared name, the stream and a request may be at different nodes.
      isAlive: (node) => node === this.node && this.#stream.isHeard && (this.#names.has(node) || !this.#names.urls.length),
      probe: (node) => ask(this.#io.fetch, new URL("readyz", node), null, TIMEOUT_MS),
      moveTo: (node) => {
        this.#escapedAt = this.#io.now();
        this.#stream.moveTo(node);
      },
    });
    if (this.node.protocol === "https:") this.onFrame("nodes", "Nodes", ({ Nodes }) => this.setNodeNames(Nodes));
    this.#files = new FileCalls(this, this.#io, (url) => this.#tokenAt(url));
    this.#busy = new BusyRetries(this.#io);
    this.#wayHome = new WayHome(this.#io, () => this.#goHome());
    this.#pageToken = new PageToken(this.#io, () => this.#askPageToken());
    this.#awaited = new AwaitedSends(this, this.#io, {
      start: () => this.#posts.start(),
      stop: () => this.#posts.stop(),
      isStarted: () => this.#stream.started,
    });
    this.#posts = new Posts(outbox, this.#io, {
      post: (entry) => this.#post(entry),
      tell: (entry) => this.#awaited.noteChange(entry) && this.#tell("outbox", entry),
      move: () => this.#stream.move(),
    });
  }

  // Returns a function that unsubscribes. The events and their arguments:
  // - message (room, message), edited (room, message), deleted (room, ID), outbox (entry)
  // - changed (room, the whole message, index): its reactions, pin or replies
  // - reacted (room, { ID, Emoji, Added, Removed }, index): a page that was read at that index has it already
  // - role (room, "owner", "member" or null), public (a room that was private), myroom (record, index)
  // - topic (room, text), typing (room, user), presence (user, online): after "hello", only those told anew are online
  // - pictures ({ Logo, Avatars, MaxUpload }), saved (room, ID, on), settings (room, { Title, … })
  // - people ({ Version, AsOf, Changed, Removed }); without the last two, call `allPeople` unless you have that version
  // - mysettings ({ TimeZone, QuietFrom, QuietTo, PausedUntil }): a reconnect does not repeat it
  // - mythread ({ RoomName, ID, Following, ReadID }): also before each reply in such a thread; allread (up to this ID)
  // - ephemeral ({ RoomName, User, Text, Thread })
  // - click ({ RoomName, ID, User, Control, … }), command ({ RoomName, User, Name, Text }), growth ({ RoomName, ID, Text })
  // - state ({ name, node, retryAt }), hello ({ Epoch, Since }), reset (details), heartbeat (index)
  // - error (problem): the stream cannot have its `rooms`, and waits for `wake` or a login. Without a listener, it is thrown
  // - account (account or null, the problem that ended a login), login (problem: a login is required)
  on(event, listener) {
    const listeners = this.#listeners.get(event) ?? new Set();
    this.#listeners.set(event, listeners.add(listener));
    return () => listeners.delete(listener);
  }

  // Like `on`, for the frames of this name as the node sends them. It turns on the flag of /ws that they need.
  onFrame(flag, name, listener) {
    this.#stream.request(flag);
    return this.on("frame", (frame) => name in frame && listener(frame));
  }

  // Tells the listeners of "reset" that what they have read is out of date, although the stream has no gap.
  outdate(reason) {
    this.#tell("reset", { Reason: reason, Epoch: this.epoch });
  }

  // Turns a flag of /ws on or off. An open socket is replaced.
  setFlag(flag, isOn) {
    this.#stream.request(flag, isOn);
  }

  // With the flag `focus`: further rooms whose missed frames a reconnect brings.
  resumeWith(rooms) {
    this.#stream.shown = rooms;
  }

  // Sends a frame if the stream is open and its Hello has that field, such as "Focus". Returns whether it did.
  sendFrame(confirmed, frame) {
    return this.#stream.send(confirmed, frame);
  }

  #tell(event, ...details) {
    for (const listener of this.#listeners.get(event) ?? []) listener(...details);
  }

  #fail(problem) {
    if (!this.#listeners.get("error")?.size) throw problem;
    this.#tell("error", problem);
  }

  #relay(event, ...details) {
    this.#tell(event, ...details);
    if (event !== "state" || details[0].name !== "open") return;
    if (this.#nodes.isHome(this.node)) this.#wayHome.arrived();
    else if (this.#pageToken.value) this.#wayHome.seek(this.#names.urls.length && this.#escapedAt + SHUNNED_MS - this.#io.now());
    this.#failover.arrived(this.node);
    this.#shareLogin();
    this.#posts.wake();
  }

  // The account's role or name has changed. The login and its stream go on.
  #renew(account) {
    if (account.ID !== this.#account?.ID) return;
    this.#account = { ...this.#account, Role: account.Role, User: account.User };
    this.#tell("account", this.#account, null);
  }

  // The stream has delivered everything up to this ID; null at first. A later client takes it as `since`.
  get position() {
    return this.#stream.position;
  }

  get epoch() {
    return this.#stream.epoch;
  }

  get node() {
    return this.#nodes.current;
  }

  get nodes() {
    return this.#nodes.all;
  }

  // More nodes to go to when the ones that are known fail.
  addNodes(urls) {
    this.#nodes.add(urls);
    this.#wantPageToken();
  }

  // The nodes' own URLs under --domain. The stream tells them; a page also gives those that it has stored.
  setNodeNames(urls) {
    const before = this.#names.urls;
    this.#names.set(urls);
    this.#nodes.remove((node) => !this.#names.has(node) && before.some(({ origin }) => origin === node.origin));
    if (!urls.length) return;
    const count = this.nodes.length;
    this.#nodes.add(urls);
    if (this.nodes.length > count) this.#wantPageToken();
    this.#shareLogin();
    this.#stream.request("heartbeat", 1);
  }

  // What goes in front of the path of a file that an element loads: nothing, or the URL of a node that gets the cookie.
  get pictureBase() {
    return this.#hasCookieCopy(this.node) ? this.node.href : "";
  }

  // since: where a stream without a position starts, such as the `index` of a page that was just read.
  start({ since = null } = {}) {
    if (this.#stream.started) return;
    this.#stream.start(since);
    this.#awaited.retryRefused();
    this.#posts.start();
  }

  stop() {
    this.#posts.stop();
    this.#wayHome.stop();
    this.#pageToken.drop();
    this.#stream.stop();
  }

  // Retries now. afresh: the network was down, so an open socket is replaced too.
  wake(afresh = false) {
    this.#posts.wake();
    this.#stream.wake(afresh);
    this.#wayHome.wake();
  }

  // ---- requests

  // { messages, hasOlder, hasNewer, index }. cursor: before, after or around an ID; thread, min_index, consistency.
  async messages(room, cursor = {}, limit = 50) {
    const response = await this.#open(`rooms/${encodeURIComponent(room)}`, { limit, ...cursor });
    const link = response.headers.get("Link") ?? "";
    return {
      messages: await response.json(),
      hasOlder: link.includes('rel="prev"'),
      hasNewer: link.includes('rel="next"'),
      index: indexOf(response),
    };
  }

  // { results: [{ RoomName, Post, Marks }], next }, newest first. page: limit, and before: an earlier answer's `next`,
  // which is null at the end. With order: "oldest", pass `next` as `after`. Throws Problem.
  // order: "relevance" gives a row for each conversation, the best first. Then pass `next` as `cursor`.
  // match: "similar" also finds other forms of the words, and "fuzzy" typos too.
  async search(q, page = {}) {
    const response = await this.#open("search", searchQuery(q, page));
    return page.order === "relevance" ? rankedPage(response) : resultPage(response, page.order);
  }

  // Like `search`, for the messages that mention the account.
  async mentions(page = {}) {
    return resultPage(await this.request("me/mentions", pageQuery(page)), page.order);
  }

  // The ID of the room's first message at or after a Date, or else of its last one. null: it has none.
  async messageAt(room, date) {
    const response = await this.#open(`rooms/${encodeURIComponent(room)}/at`, { time: date.toISOString() });
    return (await response.json()).ID;
  }

  // { rooms: [{ Name, Messages, FirstID, LastID, LastPostedAt, … }], more, index }.
  // query: prefix, after, limit, consistency.
  async rooms(query = {}) {
    return roomPage(await this.#open("rooms", { details: true, ...query }));
  }

  // Like `rooms`, for an account. Each room also has Joined, Starred, Notify, ReadID, Unread, Mentions and Direct.
  async myRooms(query = {}) {
    return roomPage(await this.request("me/rooms", query));
  }

  // change: any of Joined, Starred, Notify, ReadID. back: a lower ReadID counts too. keepalive: the request outlives
  // the page. Resolves to { room: as in `myRooms`, index }. Throws Problem.
  async setMyRoom(room, change, { back = false, keepalive = false } = {}) {
    const onlyReads = !back && !keepalive && Object.keys(change).join() === "ReadID";
    const sent = onlyReads && this.#stream.markRead(room, change.ReadID);
    if (sent) {
      const [account, token, epoch] = [this.#account?.ID, this.#token, this.epoch];
      const answer = await sent;
      if (answer) return answer;
      // The request tells why, or does better. But it must not mark for somebody else, or other messages.
      if (account !== this.#account?.ID || token !== this.#token || epoch !== this.epoch) {
        throw new Problem("The login or the cluster changed before the mark was confirmed.", { values: { cause: "login_or_cluster_changed" } });
      }
    }
    const options = { method: "PUT", body: JSON.stringify(change), keepalive };
    const response = await this.request(`me/rooms/${encodeURIComponent(room)}`, back ? { back } : {}, options);
    return { room: await response.json(), index: indexOf(response) };
  }

  // The name of the room that an address means: "@bob" is the direct room with bob, and "#general" is "general", unless a
  // room has exactly that name. All calls that write or read messages do this. Throws Problem.
  async resolveRoom(address) {
    requireRoom(address);
    return this.#literalRooms ? address : resolveRoom(this, address);
  }

  // Tells the room's readers that the account is typing. Call it at every key.
  typing(room) {
    requireRoom(room);
    const request = async () => this.#call("POST", `rooms/${encodeURIComponent(await this.resolveRoom(room))}/typing`);
    this.#stream.typing(room, isAddress(room) && (() => this.resolveRoom(room)), request);
  }

  // Whether this device, of all that ask, should notify of the message. ifMeant: only if it is meant for the account,
  // and this is no quiet time. Throws Problem.
  async claimNotification({ room, id, ifMeant }) {
    return (await this.#call("POST", "me/notifications", { RoomName: room, ID: id, IfMeant: ifMeant })).Show;
  }

  // Posts without the outbox of `send`: { ID, PostedAt }. Throws Problem; repeat the post with its `key`.
  post({ key = this.#io.newKey(), ...message }) {
    return this.#post({ key, ...message }).catch((problem) => Promise.reject(Object.assign(problem, { key })));
  }

  // Edits one of the user's messages: { ID, EditedAt }. Throws Problem.
  edit({ room, id, text, layout, key = this.#io.newKey() }) {
    return this.#call("PATCH", messagePath(room, id), { Message: text, Layout: layout }, { "Idempotency-Key": key });
  }

  // Adds or removes the account's reaction; idempotent. Throws Problem.
  react({ room, id, emoji, on = true }) {
    return this.#call(on ? "PUT" : "DELETE", `${messagePath(room, id)}/reactions/${encodeURIComponent(emoji)}`);
  }

  unreact(reaction) {
    return this.react({ ...reaction, on: false });
  }

  // Pins or unpins a message; idempotent. Throws Problem.
  pin({ room, id, on = true }) {
    return this.#call(on ? "PUT" : "DELETE", `rooms/${encodeURIComponent(room)}/pins/${id}`);
  }

  // The pinned messages, oldest first: { messages, index }.
  async pins(room) {
    const response = await this.#open(`rooms/${encodeURIComponent(room)}/pins`);
    return { messages: await response.json(), index: indexOf(response) };
  }

  // The response of the current node, if it is 2xx. A read that a busy node refuses is repeated. Throws Problem.
  async request(path, query = {}, options = {}, timeout = TIMEOUT_MS, node = /** @type {URL | null} */ (null)) {
    const urlAt = (base) => {
      const url = requestURL(path, base);
      for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
      return url;
    };
    if (!node && options.method === "POST" && this.#showsLogin) await this.#failover.ensureReady();
    const first = node ?? this.node;
    const url = urlAt(first);
    const logins = this.#logins;
    const isRead = (options.method ?? "GET") === "GET";
    const key = options.headers?.["Idempotency-Key"];
    const isRepeatable = isRead || Boolean(key);
    const isQueued = key && this.#posts.has(key); // the outbox repeats it
    const askAt = (base) => this.#ask(urlAt(base), base, timeout, options);
    const attempt = () => {
      if (node) return askAt(node);
      if (isRepeatable) return this.#failover.hedged(first, askAt);
      return this.#failover.watched(first, askAt(first), () => this.request("readyz").catch(() => {}));
    };
    try {
      return await (isRead ? this.#busy.run(`${logins} ${url}`, attempt) : attempt());
    } catch (problem) {
      if (problem.code === "token_invalid" && logins === this.#logins) this.#tokenRefused(problem);
      // Only the home node gets the cookie.
      const elsewhere = !this.#nodes.isHome(url) && this.#nodes.isElsewhere && !this.#token;
      if (problem.code === "login_required" && elsewhere && this.#stream.started) this.#wayHome.seek();
      // A page's login may be known to one node only, so there the stream decides when to move.
      if (!node && !this.#nodes.home && !this.#stream.isHeard && isNodesFault(problem)) {
        const leave = (failed) => !this.#stream.started && this.node === failed && this.#nodes.next();
        leave(first);
        if (!isQueued) return this.#failover.elsewhere(first, problem, isRepeatable, (other) => this.request(path, query, options, timeout, other), leave);
      }
      throw problem;
    }
  }

  // Where the browser has a copy of the cookie, a missing or expired page token is replaced first.
  async #ask(url, node, timeout, options) {
    const send = () => ask(this.#io.fetch, url, this.#tokenAt(url), timeout, options);
    if (this.#token || !this.#hasCookieCopy(node) || (this.#isIdentified && !this.#account)) return send();
    const renew = async () => {
      const token = await this.#names.pageToken(node);
      if (token) this.#pageToken.adopt(token);
      return send();
    };
    if (!this.#pageToken.value) return renew();
    return send().catch((problem) => (problem.code === "token_invalid" ? renew() : Promise.reject(problem)));
  }

  // A page of a cluster that waits for a login. It has no stream that would notice a failed node.
  get #showsLogin() {
    return this.#stream.isBarred && !this.#account && Boolean(this.#nodes.home) && this.nodes.length > 1;
  }

  #hasCookieCopy(node) {
    return Boolean(this.#nodes.home) && !this.#nodes.isHome(node) && this.#names.has(node);
  }

  // Whether the user would be the same there.
  #mayUse(node) {
    if (!this.#nodes.home || this.#nodes.isHome(node) || this.#tokenAt(node) || this.#hasCookieCopy(node)) return true;
    return this.#isIdentified && !this.#account;
  }

  #shareLogin() {
    if (!this.#account || this.#isForeign || !this.#nodes.isHome(this.node)) return;
    const login = `${this.#account.ID} ${this.#account.Session?.ID ?? this.#logins}`;
    this.#names.share(this.#nodes.home, login, () => this.#stream.started && this.#shareLogin());
  }

  #tokenAt(url) {
    return this.#nodes.isHome(url) && !this.#isForeign ? null : (this.#token ?? this.#pageToken.value);
  }

  // A request that guests may make, unless the cluster requires a login.
  async #open(path, query, options) {
    const wasGuest = !this.#account;
    try {
      return await this.request(path, query, options);
    } catch (problem) {
      // A login has overtaken the refusal, which must not lock the account out.
      if (problem.code === "login_required" && wasGuest && this.#account) return this.#open(path, query, options);
      // `all` is for administrators, so only an ordinary list shows whether guests are locked out.
      if (problem.code === "login_required" && query?.all) await this.rooms({ limit: 1 }).catch(() => {});
      else if (problem.code === "login_required") this.#bar(problem);
      throw problem;
    }
  }

  // ---- files: these try other nodes too, and throw Problem, or the reason of an aborted `signal`

  // Takes a Blob or bytes. Resolves to { Hash, Name, Type, Size }, for `files` of `send`. options: name, onProgress(sent, total), signal.
  upload(blob, options) {
    return this.#files.upload(blob, options);
  }

  // One of a message's Files, as a Blob. options: preview, thumbnail, range ([start, end], without the end), signal.
  download(file, options) {
    return this.#files.download(file, options);
  }

  // All that the account wrote and uploaded, as a Blob with a ZIP file. It needs a login. options: signal.
  downloadOwnData(options) {
    return this.#files.ownData(options);
  }

  // A room for a period, or a thread, as a Blob with a ZIP file. options: room, from, to, thread, timeZone, language, signal.
  downloadTranscript(options) {
    return this.#files.transcript(options);
  }

  // Its address at the current node, for guests and the cookie. options: preview, thumbnail, download.
  fileUrl(file, options) {
    return this.#files.url(file, options);
  }

  // A PNG, JPEG, GIF or WebP; null removes it. Resolves to its hash.
  setAvatar(blob) {
    return this.#files.setPicture("me/avatar", blob);
  }

  setLogo(blob) {
    return this.#files.setPicture("team/logo", blob);
  }

  // Like `setLogo`, for the emoji :name:.
  setEmoji(name, blob) {
    return this.#files.setPicture(`team/emoji/${encodeURIComponent(name)}`, blob);
  }

  // ---- accounts

  // { ID, User, Role, … }; null: a guest, or nobody has asked yet.
  get account() {
    return this.#account;
  }

  // The login's token, which a later client can be given.
  get token() {
    return this.#token;
  }

  // The next answer about the user causes the event "account" even if it is null, for a page that has shown a stored one.
  expectAccount() {
    this.#isAccountExpected = true;
  }

  // Ask the node: the account, or null. Throws Problem if that cannot be told.
  async identify() {
    // Earlier answers may be stale: another tab may have logged out, for example.
    const logins = ++this.#logins;
    try {
      const account = await (await this.request("me")).json();
      if (logins === this.#logins) this.#become(account);
    } catch (problem) {
      if (problem.code !== "login_required" && problem.code !== "token_invalid") throw problem;
      const isGuest = problem.code === "login_required" && logins === this.#logins;
      if (isGuest) this.#become(null, { problem: this.#account && problem });
      // A program that asks before `start` learns from the answer that it is a guest.
      else if (logins === this.#logins && !this.#stream.started) this.#token = null;
    }
    return this.#account;
  }

  // Logged in by cookie only, without a token for other nodes.
  get #isKnownHereAlone() {
    return this.#account !== null && !this.#token && !this.#pageToken.value && this.#nodes.isHome(this.node);
  }

  // After a reload there is only the cookie. Other nodes, if there are any, need a token.
  #wantPageToken() {
    const hasCookie = this.#nodes.isHome(this.node) || this.#hasCookieCopy(this.node);
    if (!this.#account || this.#token || !hasCookie || this.#nodes.all.length < 2) return;
    this.#pageToken.want();
  }

  async #askPageToken() {
    if (this.#hasCookieCopy(this.node)) return this.#names.pageToken(this.node);
    this.#shareLogin();
    const response = await this.request("me/page-token", {}, { method: "POST" }, TIMEOUT_MS, this.#nodes.home);
    return (await response.json()).Token;
  }

  // Returns to the home node, as the cookie's account or as a guest. Throws Problem if the node does not answer or, for
  // a guest, is not ready.
  async #goHome(timeout = TIMEOUT_MS) {
    const logins = this.#logins;
    const get = async (path) => (await this.request(path, {}, {}, timeout, this.#nodes.home)).json();
    const account = await get("me").catch((problem) => {
      if (problem.passing) throw problem;
      return null;
    });
    if (!account) await get("readyz");
    if (this.#token || !this.#nodes.isElsewhere) return;
    this.#nodes.goHome();
    this.#stream.hangUp();
    if (logins === this.#logins) this.#become(account);
    else this.identify().catch(() => {});
    this.wake();
  }

  // Resolves to the account. Reconnects the stream and retries posts that needed a login. Throws Problem.
  // code: of its second factor. Or passkey, also alone: the browser's answer to `beginPasskeyLogin`.
  async login({ user, password, code = "", passkey = null }) {
    if (passkey && !password) return this.#logIn("login/passkey", { Credential: passkey });
    return this.#logIn("login", { User: user, Password: password, Code: code || undefined, Passkey: passkey ?? undefined });
  }

  // Chooses a password with a reset link, or the code at its end, and logs in like `login`. All other sessions end.
  async useResetLink({ link, password, code = "", passkey = /** @type {object | null} */ (null) }) {
    const factor = { FactorCode: code || undefined, Passkey: passkey ?? undefined };
    return this.#logIn("login/reset", { Code: link.split("/").pop(), Password: password, ...factor });
  }

  async #logIn(path, body) {
    // The browser keeps only the home node's cookie: a login elsewhere would end with the next reload.
    if (this.#nodes.isElsewhere) await this.#goHome(HOME_ANSWER_MS).catch(() => {});
    if (this.#showsLogin) await this.#failover.ensureReady();
    const node = this.node;
    const options = { method: "POST", body: JSON.stringify(body) };
    const response = await this.request(path, {}, options, TIMEOUT_MS, this.#showsLogin ? node : null);
    const { Token, ...account } = await response.json();
    this.#logins += 1;
    this.#isForeign = !this.#nodes.isHome(node);
    this.#token = Token;
    this.#become(account);
    return account;
  }

  // Revokes the token on all nodes. Throws Problem; the token is then still valid.
  async logout() {
    this.#stream.hangUp();
    try {
      await this.#call("POST", "logout");
      this.#logins += 1;
      this.#become(null);
    } finally {
      this.wake();
    }
  }

  // A new account, for logging in. setup, invite: the code at the end of such a link. Throws Problem.
  // closed, with `setup`: also close or open the team, in the same step.
  async register({ user, password, setup, invite, closed }) {
    return this.#call("POST", "users", { User: user, Password: password, Setup: setup, Invite: invite, Closed: closed });
  }

  // All other logins of the account end. Throws Problem.
  async changePassword({ password, newPassword }) {
    await this.#call("PUT", "me/password", { Password: password, NewPassword: newPassword });
    this.#wantPageToken();
  }

  async #call(method, path, body, headers = {}) {
    const response = await this.request(path, {}, { method, headers, ...(body && { body: JSON.stringify(body) }) });
    return response.status === 204 ? null : warnOfDroppedFields(response).json();
  }

  // problem: why the login ended, unless the user logged out here.
  #become(account, { problem = null } = {}) {
    const changed = ["ID", "Role", "FactorRequired"].some((name) => account?.[name] !== this.#account?.[name]);
    // A page that was loaded without its host has got its token before it knew the account.
    if (account?.ID !== this.#account?.ID && this.#isIdentified) this.#pageToken.drop();
    this.#isIdentified = true;
    this.#account = account;
    if (account === null) this.#token = null;
    else if (changed) this.#wantPageToken();
    const isNews = changed || problem || this.#isAccountExpected;
    this.#isAccountExpected = false;
    if (isNews) this.#tell("account", account, problem);
    if (account === null) return;
    if (account.FactorRequired) return void this.#stream.bar();
    this.#stream.unbar();
    this.#posts.retryAs(account.User);
    // Reconnect as this account, so that the node closes the stream when the login ends.
    if (changed) this.#stream.hangUp();
    this.wake();
  }

  #tokenRefused(problem) {
    const token = this.#token;
    this.#become(null, { problem });
    if (!token || !this.#keepsRefusedToken()) return;
    this.#token = token;
    if (this.#stream.started) this.#bar(problem);
  }

  // A login is required: stop reconnecting until there is one.
  #bar(problem) {
    if (this.#stream.bar()) this.#tell("login", problem);
  }

  // A node has closed the stream, perhaps because the token is missing or invalid.
  async #doubtLogin(reason) {
    // Every node would refuse it, so the stream must not move on.
    const waits = reason === "factor_required" && this.#stream.bar();
    try {
      await this.identify();
      if (!this.#account) await this.rooms({ limit: 1 });
    } catch {
      // The requests report login problems themselves, and the stream notices all others.
      if (!waits) return;
      this.#stream.unbar();
      this.wake();
    }
  }

  // ---- posts: one after the other, in each room in the order in which they were given

  // The outbox: { key, room, user, text, at, state, problem, unsure, ID, PostedAt }.
  // state: sending, sent or failed. unsure: it may have been posted.
  get entries() {
    return this.#posts.entries;
  }

  // Queues a post and retries it until a node accepts or refuses it; see the event "outbox". Returns the entry.
  // Before `start`, awaiting the entry tries to post it for up to a minute. It throws nothing: `state` tells the outcome.
  // message: { room, text, user: optional when logged in, replyTo: an ID, threadOnly, files, layout, linkPreview: a token or a link }.
  // A reply to a deleted message fails with `message_not_found`; nodes of 0.6.0 need `requireThread` for that.
  // keepUnread: false makes a reply with `threadOnly` mark its whole thread as read.
  // keepUnreadAfter: such a reply marks its thread as read only if it is posted within this many ms.
  // create: false refuses a post that would create its room. The entry keeps other members too.
  send(message) {
    requireRoom(message?.room);
    const entry = this.#posts.send(message);
    return this.#stream.started ? entry : this.#awaited.awaitable(entry);
  }

  // Once more, under the same key, unless nodes may have forgotten it.
  retry(key) {
    this.#posts.retry(key);
  }

  // Changes an unsent entry. One with `waiting: true`, as for its files, is not posted. It holds up the later
  // ones of its room only with `keepsTurn: true`.
  amend(key, change) {
    this.#posts.amend(key, change);
  }

  // Stops retrying. A request under way may still succeed.
  discard(key) {
    this.#posts.discard(key);
  }

  // Takes over an earlier client's entries. Those whose keys may have expired wait for `retry`.
  adopt(entries) {
    this.#posts.adopt(entries);
  }

  // { ID, PostedAt }
  async #post({ key, room, user, text, replyTo, threadOnly, requireThread, files, layout, linkPreview, urgent, confirm, keepUnread, keepUnreadAfter, create = true, at = this.#io.now() }) {
    requireRoom(room);
    if (isAddress(room)) room = await this.resolveRoom(room);
    if (!create) await this.topic(room);
    const ThreadOnly = threadOnly || undefined;
    const isLate = replyTo && this.#io.now() - at >= keepUnreadAfter;
    const KeepUnread = isLate || (keepUnread ?? (ThreadOnly && keepUnreadAfter === undefined));
    const body = JSON.stringify({ Message: text, User: user, ReplyTo: replyTo, ThreadOnly, RequireThread: requireThread || undefined, KeepUnread, Files: files, Layout: layout, LinkPreview: linkPreview, Urgent: urgent || undefined, Confirm: confirm || undefined });
    const options = { method: "POST", body, headers: { "Idempotency-Key": key } };
    return warnOfDroppedFields(await this.#open(`rooms/${encodeURIComponent(room)}`, {}, options)).json();
  }
}

acceptAddresses(RaftChat.prototype);
