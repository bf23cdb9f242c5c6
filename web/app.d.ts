// The types that checked modules share: the client with its events, and the `app` that main.js composes.

import type * as frames from "./protocol.js";
import type { RaftChat } from "./raftchat.js";

/** The arguments of each event of `RaftChat.on` that checked modules use. A new feed needs no event. */
type Events = {
  message: [room: string, message: frames.Message];
  edited: [room: string, message: frames.Message];
  deleted: [room: string, id: number];
  myroom: [record: frames.MyRoom, index: number];
  hello: [hello: frames.StreamStart];
  reset: [reset: frames.StreamGap];
  login: [];
};

type Unsubscribe = () => void;

export type Chat = Omit<RaftChat, "on" | "onFrame"> & {
  on<Event extends keyof Events>(event: Event, listener: (...details: Events[Event]) => unknown): Unsubscribe;
  onFrame<Flag extends keyof frames.Feeds, Name extends keyof frames.Feeds[Flag]>(
    flag: Flag,
    name: Name,
    listener: (frame: frames.Feeds[Flag][Name]) => unknown,
  ): Unsubscribe;
};

/** Add a part here when a checked module first uses it. */
export type App = {
  store: import("./state/store.js").Store;
  chat: Chat;
  saved: import("./state/saved.js").Saved;
  session: import("./state/session.js").Session;
  threads: import("./state/threads.js").Threads;
  inbox: import("./state/inbox.js").Inbox;
  linked: import("./state/linked.js").LinkedMessages;
  commands: import("./state/commands.js").Commands;
  peopleFeed: import("./state/people-feed.js").PeopleFeed;
  signOn: import("./sign-on/provider.js").SignOn;
  beside: import("./room/side.js").SideView;
  push: ReturnType<typeof import("./push/index.js").mountPush>;
  notifier: import("./push/index.js").Notifier;
  composer: import("./room/composer.js").Composer;
  files: { avatars: Map<string, string> };
  bots: import("./bots/index.js").Bots;
  calls: ReturnType<typeof import("./calls/index.js").mountCalls>;
  find(id: string): HTMLElement;
  ask(question: string, options: object): Promise<unknown>;
  notice(text: string): void;
  editProfile(): void;
  openDirect(users: string[]): void;
  showMentions(): void;
  showSettings(): void;
  showSwitcher(query: string): void;
};
