// The type of the client for checked modules: `RaftChat` with typed events, frames and answers.
// The calls of raftchat-calls.js have their types there. Those of the exempt raftchat*.js get theirs here.

import type * as api from "./protocol.js";
import type { ResultPage } from "./raftchat-calls.js";
import type { RaftChat } from "./raftchat.js";

/** The arguments of each event of `RaftChat.on` that checked modules use. A new feed needs no event. */
type Events = {
  frame: [frame: object];
  message: [room: string, message: api.Message];
  edited: [room: string, message: api.Message];
  deleted: [room: string, id: number];
  myroom: [record: api.MyRoom, index: number];
  hello: [hello: api.StreamStart];
  reset: [reset: api.StreamGap];
  state: [state: { name: string; node: URL; retryAt: number | null }];
  outbox: [entry: { state: string; room: string; ID?: number; linkPreview?: string }];
  login: [];
};

type Unsubscribe = () => void;
type Get = api.Answers["GET"];
type Post = api.Answers["POST"];
type Put = api.Answers["PUT"];
type LoggedIn = Omit<Post["login"], "Token">;

/**
 * `Class`, whose methods keep their parameters and resolve to the types that `Results` has under their names.
 * The pattern is a method, because no function type matches an untyped JavaScript method that destructures.
 */
type Resolving<Class, Results> = Omit<Class, keyof Results> & {
  [Name in keyof Results]: Name extends keyof Class
    ? Class[Name] extends { method(...given: infer Given): unknown }["method"]
      ? (...given: Given) => Promise<Results[Name]>
      : never
    : never;
};

type TeamResults = {
  profile: Get["team/profile"];
  rename: Put["team/profile"];
  setClosed: Put["team/profile"];
  check: Post["team/check"];
  invite: Post["invites"];
  invites: Get["invites"];
  revoke: null;
};

type HookResults = {
  list: Get["rooms/{}/hooks"];
  create: Post["rooms/{}/hooks"];
  remove: null;
  retry: null;
  policy: Get["hooks/outgoing"];
  setPolicy: Put["hooks/outgoing"];
};

type Results = {
  messages: { messages: Get["rooms/{}"]; hasOlder: boolean; hasNewer: boolean; index: number };
  message: Get["rooms/{}/messages/{}"];
  messageAt: Get["rooms/{}/at"]["ID"];
  search: ResultPage<"search">;
  mentions: ResultPage<"me/mentions">;
  pins: { messages: Get["rooms/{}/pins"]; index: number };
  post: Post["rooms/{}"];
  edit: api.Answers["PATCH"]["rooms/{}/messages/{}"];
  delete: null;
  remove: null;
  react: null;
  unreact: null;
  pin: null;
  unpin: null;
  claimNotification: Post["me/notifications"]["Show"];

  rooms: { rooms: api.Room[]; more: boolean; index: number };
  myRooms: { rooms: Get["me/rooms"]; more: boolean; index: number };
  setMyRoom: { room: Put["me/rooms/{}"]; index: number };
  createRoom: Put["rooms/{}"];
  direct: Post["direct"];
  setTopic: Put["rooms/{}/topic"];

  upload: Post["files"]["File"];
  download: Blob;
  setAvatar: Put["me/avatar"]["Hash"] | null;
  setLogo: Put["team/logo"]["Hash"] | null;
  setEmoji: Put["team/emoji/{}"]["Hash"] | null;

  teamProfile: TeamResults["profile"];
  renameTeam: TeamResults["rename"];
  setClosed: TeamResults["setClosed"];
  checkLink: TeamResults["check"];
  createInvite: TeamResults["invite"];
  invites: TeamResults["invites"];
  revokeInvite: TeamResults["revoke"];
  listHooks: HookResults["list"];
  createHook: HookResults["create"];
  deleteHook: HookResults["remove"];
  retryHook: HookResults["retry"];
  hookPolicy: HookResults["policy"];
  setHookPolicy: HookResults["setPolicy"];

  identify: Members["account"];
  login: LoggedIn;
  useResetLink: LoggedIn;
  register: Post["users"];
};

type Members = {
  /** After `login` it is that answer, which lacks `Session`, until `identify` asks again. */
  readonly account: (api.Account & Partial<api.Me & LoggedIn>) | null;
  team: Resolving<RaftChat["team"], TeamResults>;
  hooks: Resolving<RaftChat["hooks"], HookResults>;
  on<Event extends keyof Events>(event: Event, listener: (...details: Events[Event]) => unknown): Unsubscribe;
  onFrame<Flag extends keyof api.Feeds, Name extends keyof api.Feeds[Flag]>(
    flag: Flag,
    name: Name,
    listener: (frame: api.Feeds[Flag][Name]) => unknown,
  ): Unsubscribe;
};

export type Chat = Resolving<Omit<RaftChat, keyof Members>, Results> & Members;
