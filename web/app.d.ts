// The `app` that main.js composes, as checked modules see it.

import type { Chat } from "./client.js";

export type { Chat };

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
