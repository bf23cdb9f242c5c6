// The types of the client, for the page's checked modules and for the npm package.
// The plain calls and those of raftchat-calls.js have their types there. The exempt raftchat*.js get theirs here, and
// tests/web/client-types.d.ts compares them with the sources.

import type * as api from "./protocol.js";
import type { Calls, MessageKey, Query, ResultPage } from "./raftchat-calls.js";

type Unsubscribe = () => void;
type Get = api.Answers["GET"];
type Post = api.Answers["POST"];
type Put = api.Answers["PUT"];
type LoggedIn = Omit<Post["login"], "Token">;
type Consistency = { consistency?: "linearizable" | "local"; min_index?: number };
type Cursor = Consistency & { before?: number; after?: number; around?: number; thread?: number } & Query;
type RoomQuery = Consistency & { prefix?: string; after?: string; limit?: number } & Query;
type SearchOptions = { match?: "exact" | "similar" | "fuzzy"; notes?: boolean };
type PageQuery = { limit?: number; before?: number | null; after?: number | null; order?: string };
type StoredFile = Pick<api.File, "Hash"> & Partial<api.File>;
type Bytes = Blob | ArrayBuffer | ArrayBufferView;
type Rendition = { preview?: boolean; thumbnail?: boolean };
type LinkCodes = { setup?: string; invite?: string };

/** After `login` it is that answer, which lacks `Session`, until `identify` asks again. */
export type OwnAccount = api.Account & Partial<api.Me & LoggedIn>;

export type Options = {
  /** A base URL, or several with the preferred one first. */
  nodes: string | URL | readonly (string | URL)[];
  token?: string | null;
  /** Stream only these rooms. */
  rooms?: readonly string[];
  /** With `epoch`: the `position` at which an earlier client stopped. */
  since?: number | null;
  epoch?: number | null;
  /**
   * Only on Node.js: a restarted program continues where it stopped. An event is handled once its listeners and their
   * promises have ended, and what they gave to `send` is posted or refused. Others come again.
   */
  positionFile?: string | URL | null;
  outbox?: Outbox;
  /** The node that served this page. It gets the browser's cookie instead of a token. */
  home?: string | URL | null;
  /** Stream changes to the account's rooms and role. */
  me?: boolean;
  team?: boolean;
  /** Stream changes to reactions, pins, replies and topics. */
  conversation?: boolean;
  /** Count as online, and stream who is online and who is typing. */
  presence?: boolean;
  pictures?: boolean;
  saved?: boolean;
  threads?: boolean;
  inbox?: boolean;
  ephemeral?: boolean;
  settings?: boolean;
  people?: boolean;
  /** For a bot: stream the event `click`. */
  clicks?: boolean;
  /** For a bot: serve its slash commands, which come as the event `command`. */
  commands?: boolean;
  /** Stream the event `growth`. */
  answers?: boolean;
  /** For large teams: most reactions come as the event `reacted`. */
  compact?: boolean;
  /** Seconds between heartbeats. The connection counts as dead when two are missed. */
  heartbeat?: number;
  /** "@bob" and "#general" are names like any other: see `resolveRoom`. */
  literalRooms?: boolean;
  /**
   * Asked when a node refuses the token. True: calls go on failing, and the stream waits for a login. False: the client
   * becomes a guest. The default is true on Node.js unless you listen for "account", and false elsewhere.
   */
  keepsRefusedToken?: () => boolean;
  /** Replaces the network, the clock or randomness. */
  io?: {
    fetch?(url: URL, options: RequestInit): Promise<Response>;
    WebSocket?: new (url: string) => { send(text: string): void; close(code?: number): void };
    setTimeout?(run: () => void, ms?: number): unknown;
    clearTimeout?(timer: unknown): void;
    now?(): number;
    random?(): number;
    newKey?(): string;
  };
};

/** The arguments of each event of `RaftChat.on`. A new feed needs no event: see `onFrame`. */
export type Events = {
  account: [account: OwnAccount | null, problem: Problem | null];
  allread: [upTo: number];
  changed: [room: string, message: api.Message, index: number];
  click: [click: api.Click];
  command: [command: api.UsedCommand];
  deleted: [room: string, id: number, isMoved?: boolean];
  edited: [room: string, message: api.Message];
  ephemeral: [message: api.EphemeralMessage];
  /** The stream cannot have its `rooms`. Without a listener, the problem is thrown. */
  error: [problem: Problem];
  frame: [frame: object];
  growth: [growth: api.Growth];
  heartbeat: [index: number];
  hello: [hello: api.StreamStart];
  login: [problem: Problem];
  message: [room: string, message: api.Message];
  myroom: [record: api.MyRoom, index: number];
  mysettings: [settings: api.OwnSettings];
  mythread: [thread: api.ThreadCursor];
  outbox: [entry: OutboxEntry];
  people: [changes: api.PeopleChanges];
  pictures: [pictures: api.Pictures];
  presence: [user: string, isOnline: boolean];
  public: [room: string];
  reacted: [room: string, change: api.ReactionChange, index: number];
  reset: [reset: api.StreamGap];
  role: [room: string, role: api.RoleFrame["Role"]];
  saved: [room: string, id: number, isSaved: boolean];
  settings: [room: string, settings: api.RoomSettings];
  state: [state: { name: "connecting" | "open" | "waiting" | "login" | "stopped"; node: URL; retryAt: number | null }];
  team: [team: api.TeamState];
  topic: [room: string, text: string];
  typing: [room: string, user: string];
};

export type OutgoingMessage = {
  /** A name, or an address such as "@bob": see `resolveRoom`. */
  room: string;
  /** With false, a post that would create its room is refused. */
  create?: boolean;
  text: string;
  /** A guest's name. An account needs none. */
  user?: string;
  replyTo?: number;
  threadOnly?: boolean;
  /** Results of `upload`, or their hashes. */
  files?: readonly (StoredFile | string)[];
  /** A bot's buttons and menus. */
  layout?: readonly object[];
  /** Makes a node of 0.6.0 refuse a reply to a deleted message, as later ones always do. */
  requireThread?: boolean;
  /** `false`: a reply with `threadOnly` marks its whole thread as read. */
  keepUnread?: boolean;
  /** The token from `fetchLinkPreview`. Or, for `send`, a link of the text: its card then follows the message. */
  linkPreview?: string;
  /** It rings through quiet times. */
  urgent?: boolean;
  /** Its readers are asked to confirm it. */
  confirm?: boolean;
  /** Such a reply marks its thread as read only if it is posted within this many milliseconds. */
  keepUnreadAfter?: number;
  /** The idempotency key. By default it is random. */
  key?: string;
};

export type OutboxEntry = OutgoingMessage & Partial<Post["rooms/{}"]> & {
  key: string;
  at: number;
  state: "sending" | "sent" | "failed" | "discarded";
  problem: (Pick<Problem, "message" | "code"> & Partial<Problem>) | null;
  /** It may have been posted. */
  unsure: boolean;
  /** It is not posted until `amend` clears this. */
  waiting?: boolean;
};

/** Stores the messages that are not sent yet. */
export interface Outbox {
  load(): OutboxEntry[];
  save(entry: OutboxEntry): void;
  remove(key: string): void;
}

export class MemoryOutbox {}
export interface MemoryOutbox extends Outbox {}

/** What calls reject with: an answer that is not 2xx, or no answer, and then `status` is 0. */
export class Problem extends Error {
  constructor(detail: string, facts?: { status?: number; code?: string; values?: Problem["values"]; retryable?: boolean; retryAfter?: number; timedOut?: boolean; cause?: unknown });
  status: number;
  /** Empty if the answer is not a node's own. */
  code: string;
  /** What the message names, such as `max_bytes` or a `cause`. */
  values: Record<string, string | number>;
  retryable: boolean;
  retryAfterMs: number;
  timedOut: boolean;
  /** Of a post: repeat it with this key, and it appears once. */
  key?: string;
  /** The node is healthy, but too many reads wait there. */
  readonly busy: boolean;
  /** Another attempt, or another node, may do better. */
  readonly passing: boolean;
}

/** A random delay before the next attempt. */
export function backoffMs(failures: number, random: () => number, min?: number, max?: number): number;
/** Splits the text of a search result into the parts that match and those that do not. */
export function markedParts(result: Pick<api.Found, "Post" | "Marks">): { text: string; marked: boolean }[];

export class RaftChat extends Calls {
  constructor(options: Options);

  /** The stream has delivered everything up to this ID. A later client takes it as `since`. */
  readonly position: number | null;
  /** Tells the listeners of `reset` that what they have read is out of date, although the stream has no gap. */
  outdate(reason: string): void;
  readonly epoch: number | null;
  readonly node: URL;
  readonly nodes: URL[];
  readonly pictureBase: string;
  /** Opens the stream, and begins to post what `send` has queued. */
  start(options?: { since?: number | null }): void;
  stop(): void;
  /** Retries now. With `afresh`, an open socket is replaced too. */
  wake(afresh?: boolean): void;
  addNodes(urls: readonly (string | URL)[]): void;
  setNodeNames(urls: readonly string[]): void;
  on<Event extends keyof Events>(event: Event, listener: (...details: Events[Event]) => unknown): Unsubscribe;
  /** Turns on a flag of /ws, and listens for its frames of that name. */
  onFrame<Flag extends keyof api.Feeds, Name extends keyof api.Feeds[Flag]>(
    flag: Flag,
    name: Name,
    listener: (frame: api.Feeds[Flag][Name]) => unknown,
  ): Unsubscribe;
  setFlag(flag: string, isOn: boolean): void;
  resumeWith(rooms: readonly string[]): void;
  /** Sends a frame if the stream's Hello has the field `confirmed`. Returns whether it did. */
  sendFrame(confirmed: string, frame: object): boolean;
  /** Sends a request to the current node. `Answer` is the type of its JSON, which is not checked. */
  request<Answer = unknown>(
    path: string,
    query?: Query,
    options?: Omit<RequestInit, "headers" | "signal"> & { headers?: Record<string, string> },
    timeoutMs?: number,
    node?: URL | null,
  ): Promise<{ status: number; headers: Headers; json(): Promise<Answer> }>;

  readonly entries: OutboxEntry[];
  /**
   * Queues a post and, after `start`, repeats it until a node accepts or refuses it. The event `outbox` tells which.
   * Before `start`, awaiting the entry tries to post it for up to a minute. It never rejects: `state` tells the outcome.
   * A message that is not posted stays for `start`. If Node.js ends before that, its exit code is 1.
   */
  send(message: OutgoingMessage & { waiting?: boolean }): OutboxEntry;
  retry(key: string): void;
  amend(key: string, change: Partial<OutboxEntry>): void;
  discard(key: string): void;
  adopt(entries: Iterable<OutboxEntry>): void;

  /** Posts without the outbox, at one node after the other. It is safe to repeat with the same `key`. */
  post(message: OutgoingMessage): Promise<Post["rooms/{}"]>;
  edit(change: MessageKey & { text: string; layout?: readonly object[]; key?: string }): Promise<api.Answers["PATCH"]["rooms/{}/messages/{}"]>;
  react(reaction: MessageKey & { emoji: string; on?: boolean }): Promise<null>;
  unreact(reaction: MessageKey & { emoji: string }): Promise<null>;
  pin(message: MessageKey & { on?: boolean }): Promise<null>;
  typing(room: string): void;
  claimNotification(message: MessageKey & { ifMeant?: boolean }): Promise<Post["me/notifications"]["Show"]>;

  messages(room: string, cursor?: Cursor, limit?: number): Promise<{ messages: Get["rooms/{}"]; hasOlder: boolean; hasNewer: boolean; index: number }>;
  messageAt(room: string, date: Date): Promise<Get["rooms/{}/at"]["ID"]>;
  /** Finds messages, newest first. For more, pass `next` as `before`; with `order: "oldest"`, as `after`. */
  search(query: string, page?: PageQuery & SearchOptions & { order?: "newest" | "oldest" }): Promise<ResultPage<"search">>;
  /** Finds conversations, the most relevant first. For more, pass `next` as `cursor`. */
  search(
    query: string,
    page: PageQuery & SearchOptions & { order: "relevance"; cursor?: string | null },
  ): Promise<Omit<ResultPage<"search">, "next"> & { next: string | null }>;
  mentions(page?: PageQuery): Promise<ResultPage<"me/mentions">>;
  pins(room: string): Promise<{ messages: Get["rooms/{}/pins"]; index: number }>;

  rooms(query?: RoomQuery): Promise<{ rooms: api.Room[]; more: boolean; index: number }>;
  myRooms(query?: RoomQuery): Promise<{ rooms: Get["me/rooms"]; more: boolean; index: number }>;
  setMyRoom(room: string, change: api.MyRoomChange, options?: { back?: boolean; keepalive?: boolean }): Promise<{ room: Put["me/rooms/{}"]; index: number }>;
  /**
   * The name of the room that an address means: "@bob" is the direct room with bob, and "#general" is "general", unless
   * a room has exactly that name. All calls that write or read messages do this.
   */
  resolveRoom(address: string): Promise<string>;

  /** A string or a URL is the path of a file, and works only on Node.js. */
  upload(source: Bytes | string | URL, options?: { name?: string; onProgress?(sent: number, total: number): void; signal?: AbortSignal }): Promise<Post["files"]["File"]>;
  download(file: StoredFile, options?: Rendition & { range?: readonly [start: number, end: number]; signal?: AbortSignal }): Promise<Blob>;
  /** A ZIP file with all that the account wrote and uploaded. It needs the token of a login. */
  downloadOwnData(options?: { signal?: AbortSignal }): Promise<Blob>;
  /** A ZIP file with web pages of a room or a thread. `from` and `to` are days or times, and both are included. */
  downloadTranscript(options: { room: string; from?: string | Date; to?: string | Date; thread?: number; timeZone?: string; language?: string; signal?: AbortSignal }): Promise<Blob>;
  fileUrl(file: StoredFile, options?: Rendition & { download?: boolean }): string;
  setAvatar(picture: Bytes | null): Promise<Put["me/avatar"]["Hash"] | null>;
  setLogo(picture: Bytes | null): Promise<Put["team/logo"]["Hash"] | null>;
  setEmoji(name: string, picture: Bytes | null): Promise<Put["team/emoji/{}"]["Hash"] | null>;

  readonly account: OwnAccount | null;
  readonly token: string | null;
  /** The next answer about the user causes the event "account", even if it is null. */
  expectAccount(): void;
  identify(): Promise<OwnAccount | null>;
  /** Logs in. `code` is that of a second factor, and `passkey` the browser's answer to `beginPasskeyLogin`. */
  login(proof: { user: string; password: string; code?: string } | { passkey: object }): Promise<LoggedIn>;
  useResetLink(reset: { link: string; password: string; code?: string; passkey?: object | null }): Promise<LoggedIn>;
  logout(): Promise<void>;
  register(account: LinkCodes & { user: string; password: string; closed?: boolean }): Promise<Post["users"]>;
  changePassword(change: { password: string; newPassword: string }): Promise<void>;
}

export type { RaftChat as Chat };
