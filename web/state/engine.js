// Builds the client, the store and the session, and connects them to each other and to the browser's events.

import { RaftChat } from "../raftchat.js";
import { CacheRefresh } from "./cache-refresh.js";
import { Commands } from "./commands.js";
import { Focus } from "./focus.js";
import { Inbox } from "./inbox.js";
import { LinkedMessages } from "./linked.js";
import { orphanAdopter, StoredOutbox } from "./outbox.js";
import { Owner, storedOwner } from "./owner.js";
import { people } from "./people.js";
import { PeopleFeed } from "./people-feed.js";
import { Prefetched } from "./prefetched.js";
import { followPresence, followTopics } from "./presence.js";
import { ReadMarks } from "./read-marks.js";
import { Readiness } from "./readiness.js";
import { followRetention } from "./retention.js";
import { guestAdminScope } from "./rights.js";
import { followSettings } from "./room-settings.js";
import { Saved } from "./saved.js";
import { Session } from "./session.js";
import { read, storedAs, write } from "./storage.js";
import { Store } from "./store.js";
import { browserTabs, tabName } from "./tab.js";
import { followTeamLists } from "./team-lists.js";
import { Threads } from "./threads.js";

const HEARTBEAT_S = 5;
const READY_TIMEOUT_MS = 5000;
const IDENTIFY_AGAIN_MS = 2000;
const LOOK_MS = 60_000;
const START_MS = 5000; // the stream waits no longer for the first answers

export class Engine {
  #base;
  #page;
  #owner;
  #prefetched;
  #readiness;
  #takeOver;
  #isIdentified = false; // and the stream has not broken since

  // base: the URL of the page's node. page: the window.
  constructor(base, page) {
    const tab = tabName(page);
    const tabs = browserTabs(tab);
    const outbox = new StoredOutbox(tab, storedOwner());
    const streamed = { me: true, team: true, pictures: true, presence: true, conversation: true };
    this.#prefetched = new Prefetched(base, page);
    const io = { fetch: this.#prefetched.fetch };
    this.chat = new RaftChat({ nodes: [base], outbox, home: base, heartbeat: HEARTBEAT_S, compact: true, literalRooms: true, io, ...streamed });
    // Before any request, which may have to be repeated at one of them.
    this.chat.setNodeNames(read("nodes", []));
    this.store = new Store({ user: read("user", ""), owner: storedOwner() });
    this.session = new Session(this.store, this.chat, new ReadMarks(), () => this.#readiness.checkReady());
    this.saved = new Saved(this.store, this.chat, this.session.conversation);
    this.linked = new LinkedMessages(this.store, this.chat);
    this.commands = new Commands(this.store, this.chat);
    this.peopleFeed = new PeopleFeed(this.store, this.chat, people);
    this.#base = base;
    this.#page = page;
    this.#owner = new Owner(this.store, this.chat, outbox);
    this.#takeOver = orphanAdopter(outbox, this.chat, (other) => tabs.isOpen(other));
    this.#readiness = new Readiness(() => this.#isReady(), (ready) => this.session.setReady(ready));
    this.#followStream();
    // These two hear of a frame after the session has put it into the store.
    this.threads = new Threads(this.store, this.chat);
    this.inbox = new Inbox(this.store, this.chat, this.threads, () => this.session.loadRooms());
    followPresence(this.store, this.chat);
    this.focus = new Focus(this.store, this.chat, this.session);
    new CacheRefresh(this.store, this.chat, this.session);
    followTopics(this.store, this.chat);
    followSettings(this.store, this.chat);
    followRetention(this.store, this.chat, this.session);
    followTeamLists(this.store, this.chat);
    this.chat.onFrame("removals", "Removed", ({ RoomName }) => this.session.roomRemoved(RoomName));
    this.#followLogin();
    this.#followBrowser();
  }

  // The account, the room list and the open room are requested side by side. The stream then starts where they were
  // read, so nothing is fetched twice. settings: the content of web/settings.json.
  async start({ Nodes = [], Auth = "" }) {
    const { chat, session, store } = this;
    const wasAccount = read("login", 0) !== 0;
    const timeout = new Promise((resolve) => setTimeout(resolve, START_MS));
    chat.addNodes(Nodes);
    const identified = Promise.race([this.#identify(), timeout]);
    store.setUnidentified(wasAccount);
    store.setAuth(Auth);
    this.#takeOver();
    identified.then((account) => {
      if (!store.barred) this.#findGuestAdmin();
      if (account === null && wasAccount) write("login", 0);
    });
    const since = await Promise.race([session.start(identified, wasAccount), timeout]);
    this.#prefetched.close();
    chat.start({ since });
  }

  #followStream() {
    const { chat, session, store } = this;
    chat.on("message", (room, message) => session.receive(room, message));
    chat.on("edited", (room, message) => session.edited(room, message, chat.position));
    chat.on("changed", (room, message, index) => session.changed(room, message, index));
    chat.on("reacted", (room, difference, index) => session.reacted(room, difference, index));
    chat.on("deleted", (room, id) => session.deleted(room, id));
    chat.on("outbox", (entry) => session.outboxChanged(entry));
    chat.on("role", (room, role) => session.roleChanged(room, role));
    chat.on("public", (room) => session.roomOpened(room));
    chat.on("myroom", (record, index) => session.recordChanged(record, index));
    chat.on("frame", ({ Nodes }) => Nodes && write("nodes", Nodes));
    chat.on("reset", (reset) => session.reset(reset));
    chat.on("hello", (hello) => {
      if (!hello.Ready) this.#readiness.checkReady();
      session.opened(hello);
      this.#takeOver();
      // A resumed stream does not repeat a change of role.
      if (!this.#isIdentified || hello.Behind) this.#identify();
    });
    chat.on("state", (state) => {
      if (store.connection.name === "open" || state.name === "waiting") this.#isIdentified = false;
      store.setConnection(state, state.node.href !== this.#base.href);
      if (state.name !== "open") session.closed();
      if (state.name === "waiting") session.refresh();
    });
  }

  #followLogin() {
    const { chat, session, store } = this;
    chat.on("account", (account, problem) => {
      session.accountChanged(account, problem);
      if (account?.FactorRequired) session.bar();
      this.#owner.changed();
      this.#findGuestAdmin();
      // Tabs share the cookie: this makes the others ask who they are now.
      write("login", account?.ID ?? 0);
    });
    chat.on("login", () => {
      session.bar();
      this.#findGuestAdmin();
    });
    store.on("user", () => write("user", store.user));
    store.on("logout", () => this.#owner.leave());
  }

  #followBrowser() {
    const { chat, session } = this;
    const page = this.#page;
    const look = () => {
      session.refreshRooms();
      this.#takeOver();
    };
    page.addEventListener("storage", ({ key }) => {
      if (key === storedAs("login")) this.#identify();
      else if (key === storedAs("owner")) this.#owner.follow();
      else if (key === storedAs("seen") || key?.startsWith(storedAs("changes."))) session.readElsewhere();
    });
    // A machine that wakes up fires any of online, focus and visibilitychange.
    page.addEventListener("online", () => chat.wake(true));
    // Asked, not assumed: a node on the same machine needs no network.
    page.addEventListener("offline", () => this.#readiness.checkReady());
    page.addEventListener("focus", () => chat.wake());
    page.addEventListener("pagehide", () => session.leave());
    page.document.addEventListener("visibilitychange", () => {
      // Phones end a hidden page without another event.
      if (page.document.hidden) return session.leave();
      chat.wake();
      return look();
    });
    // No event tells a visible tab that another tab was closed.
    setInterval(() => page.document.hidden || look(), LOOK_MS);
  }

  async #isReady() {
    const problem = await this.chat.request("readyz", {}, {}, READY_TIMEOUT_MS).then(() => null, (error) => error);
    this.store.setReachable(!problem || Boolean(problem.status));
    return !problem;
  }

  #identify() {
    this.#isIdentified = true;
    const identified = this.chat.identify();
    // A closed stream asks again when it opens.
    const again = () => this.store.isUnidentified && this.store.connection.name === "open" && this.#identify();
    identified.then(() => this.store.setUnidentified(false), () => setTimeout(again, IDENTIFY_AGAIN_MS));
    return identified.catch(() => (this.#isIdentified = false));
  }

  // Guests can administer only on a node's own machine. Elsewhere that matters to those who cannot get in, and
  // before setup, which names the team.
  async #findGuestAdmin() {
    const { chat, store } = this;
    const isNear = /^(localhost|127\..*|\[::1\])$/.test(this.#base.hostname);
    const guestAdmin = !store.account && (isNear || store.barred || !store.team.Name) ? await guestAdminScope(chat) : "";
    store.setGuestAdmin(store.account ? "" : guestAdmin);
  }
}
