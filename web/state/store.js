// The page's state and its listeners. Does not know the network or the document.

import { pageNamed, slots } from "../slots.js";
import { Timeline } from "./timeline.js";

const newRoom = () => ({
  unread: 0, // messages of others above `readID`
  some: false, // there may be more unread messages than `unread` says
  mentions: 0, // the unread messages that mention the user
  joined: true,
  starred: false,
  notify: "mentions", // all, mentions, nothing (muted)
  direct: null, // the names of a direct room's people
  topic: "",
  isTopicLive: false, // the stream has told it
  title: "", // shown instead of the name
  archived: false,
  settings: {}, // all of them, by their names in the API; a boolean that is missing is false
  areSettingsLive: false, // the stream has told the three above
  openTasks: 0,
  areTasksLive: false, // the stream has told their number
  external: false, // an external person can read it
  isNotes: false, // a direct room of the user alone
  isNew: false, // somebody else began it lately
  readID: 0,
  retention: null, // its limits, as the list has them
  expiredID: 0, // no message up to this ID is left
  firstID: 0,
  lastID: 0,
  lastAt: "",
  role: "", // owner or member of a private room; "" in a public one
});

export class Store {
  #listeners = new Map();
  #wasRefused = false;

  constructor({ user = "", owner = 0 } = {}) {
    this.page = ""; // room, cluster, account, users
    this.timeline = new Timeline(); // the main one; its room changes
    this.timeline.on((detail) => this.#timelineChanged(detail));
    this.rooms = new Map(); // name → see `newRoom`
    this.ownRooms = new Set(); // the names of the public rooms that the account owns
    this.titleChanges = 0; // lets what is derived from the rooms' titles be kept
    this.roomsAfter = null; // where the list of rooms goes on; null: it is complete
    this.outbox = new Map(); // key → unsent entry; its `seen` is the ID of a matching message in the stream
    this.inboxCount = 0; // unread messages that are meant for the account, a thread counting once; at most 100
    this.quietCount = 0; // those of them that stay in their threads, which no room counts
    this.threadNews = new Map(); // room → the mentions and direct messages among these, oldest first
    this.inboxRooms = new Map(); // room → how many unread messages of the inbox it shows
    this.online = new Set(); // names
    this.typing = new Map(); // name → { room, timer }
    this.connection = { name: "connecting", node: null, retryAt: null };
    this.other = false; // connected to another node than the page came from
    this.ready = null; // whether the node takes posts; null: not known
    this.isReachable = true; // false: the last request for `ready` got no answer, whatever the socket says
    this.user = user; // a guest's name
    this.owner = owner; // the ID of the account whose drafts and unsent messages are shown; 0: a guest's
    this.account = null; // { User, Role, … }; null: a guest
    this.isUnidentified = false; // the user was logged in last time, and no node has answered since
    this.pictureBase = ""; // as of the client
    this.ended = null; // the Problem by which a login ended, until the next one
    this.barred = false; // nothing can be read without a login
    this.team = { Name: "", Logo: null, Closed: false, KeepOnDevices: false, Mail: false };
    this.linkedID = 0; // the message that the last address of a room named, to which a login returns
    this.nodeAuth = ""; // the node's --auth: open, optional, required; "": not known yet
    this.guestAdmin = ""; // where guests administer, as of `guestAdminScope`; "" for accounts
  }

  // Listeners are called at once, in order. Returns a function that unsubscribes. The topics:
  // - page, room, rooms, messages, outbox, connection, user, account, owner, presence, typing, team, people, invites:
  //   it has changed; drafts: a composer has stored its text
  // - arrived ({ room, message, own, mentioned }), read (room), rights (room)
  // - amended ({ room, id, message }): a message has changed, or is deleted (null); typed (room): the user is writing
  // - lost (room): it was deleted, or the user may no longer read it; saved, linked: see saved.js, linked.js
  // - inbox ([{ room, message }] that have left it): its unread messages have changed; threads: see threads.js
  // - thread ({ thread, id }): a link has led to a reply that only its thread shows
  // - thread-unread ({ thread, readID }): its replies above that ID were marked as unread, here or elsewhere
  // - shown (room): some of its messages are on the screen, so the stream must bring their changes
  // - unlisted (room): the room list no longer has it; cached: see room-cache.js
  // - left (room): the user has left or deleted it here; reacted ({ room, difference }): see reactions.js
  // - resolved (room): the open room exists under this similar name
  // - sidebar, header, rows, thread-shown: see slots.js
  // - erased: what a former owner had in the browser's storage is gone
  // - logout: the user logged out; chosen: the user chose a room or page, perhaps the current one
  on(topic, listener) {
    this.#listeners.set(topic, [...(this.#listeners.get(topic) ?? []), listener]);
    return () => this.#listeners.set(topic, this.#listeners.get(topic).filter((each) => each !== listener));
  }

  #timelineChanged(detail) {
    this.changed("messages", detail);
    if (this.#wasRefused === this.timeline.refused) return;
    this.#wasRefused = this.timeline.refused;
    this.changed("rooms");
  }

  changed(topic, detail) {
    for (const listener of this.#listeners.get(topic) ?? []) listener(detail);
  }

  // The open room.
  get room() {
    return this.timeline.room;
  }

  // The name under which the user posts.
  get name() {
    return this.account?.User ?? this.user;
  }

  // The page to show: the login page if nothing else is allowed.
  get shown() {
    const { isLink, needsAccount } = pageNamed(this.page) ?? {};
    if (isLink && !needsAccount) return this.page;
    if (isLink && !this.account) return "account";
    return slots.pages.items.find((page) => page.isForced?.())?.name ?? (this.barred ? "account" : this.page);
  }

  // Whether that page is shown, or is a section of the page that is.
  shows(name) {
    const group = pageNamed(name)?.group;
    return name === this.shown || (Boolean(group) && group === pageNamed(this.shown)?.group);
  }

  // login, connecting, live, waiting (open, but the node cannot post), closed
  get state() {
    if (this.connection.name === "login") return "login";
    if (this.connection.name === "waiting" || this.connection.name === "stopped") return "closed";
    if (this.connection.name === "connecting" || this.ready === null) return "connecting";
    return this.ready ? "live" : "waiting";
  }

  // Muted rooms, and those that the user has not joined, do not count.
  get unread() {
    let sum = 0;
    for (const room of this.rooms.values()) if (room.joined && room.notify !== "nothing") sum += room.unread;
    return sum;
  }

  setPage(page) {
    this.page = page;
    this.changed("page");
  }

  setReady(ready) {
    if (ready === this.ready) return;
    this.ready = ready;
    this.changed("connection");
  }

  setReachable(isReachable) {
    if (isReachable === this.isReachable) return;
    this.isReachable = isReachable;
    this.changed("connection");
  }

  setConnection(state, other) {
    this.connection = state;
    this.other = other;
    // The next connection may find another node, or another state.
    if (state.name === "waiting") this.ready = null;
    this.changed("connection");
  }

  setUser(user) {
    this.user = user;
    this.changed("user");
  }

  setOwner(owner) {
    this.owner = owner;
    this.changed("owner");
  }

  // problem: why a login ended, if one did.
  setAccount(account, problem = null) {
    this.account = account;
    this.ended = account ? null : (problem ?? this.ended);
    if (account) this.barred = false;
    this.changed("account");
    this.changed("page");
  }

  setUnidentified(isUnidentified) {
    if (isUnidentified === this.isUnidentified) return;
    this.isUnidentified = isUnidentified;
    this.changed("identified");
  }

  setTeam(change) {
    const { auth } = this;
    this.team = { ...this.team, ...change };
    this.changed("team");
    if (auth !== this.auth) this.changed("account");
  }

  setAuth(auth) {
    this.nodeAuth = auth;
    this.changed("account");
  }

  // The mode that applies: a closed team overrides --auth.
  get auth() {
    return this.team.Closed ? "required" : this.nodeAuth;
  }

  setGuestAdmin(guestAdmin) {
    if (guestAdmin === this.guestAdmin) return;
    this.guestAdmin = guestAdmin;
    this.changed("account");
  }

  // What an ended login has left unsent in a room that a guest does not see is not for whoever sits here now.
  hidesUnsent(room) {
    return !this.account && this.owner > 0 && !this.isUnidentified && !this.rooms.has(room);
  }

  // With --auth open a name proves nothing, so there are no direct messages.
  get mayDirect() {
    return this.account !== null && this.auth !== "open";
  }

  // This guest may create the first administrator.
  get mayCreateFirstAdmin() {
    return this.guestAdmin === "here" && this.auth === "required";
  }

  // A login is required: forget what was visible.
  bar() {
    this.barred = true;
    this.rooms.clear();
    this.roomsAfter = null;
    this.changed("rooms");
    this.changed("account");
    this.changed("page");
  }

  setRoom(room) {
    this.timeline.reset(room);
    this.changed("room");
    this.changed("rooms");
    this.timeline.changed();
  }

  noteRoom(name) {
    const known = this.rooms.get(name) ?? newRoom();
    this.rooms.set(name, known);
    return known;
  }
}
