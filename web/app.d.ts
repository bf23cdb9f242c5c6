// The `app` that main.js composes, as checked modules see it.

import type { Chat } from "./client.js";

export type { Chat };

/** Add a part of the core here when a checked module first uses it. Features add nothing: they have slots.js. */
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
  beside: import("./room/side.js").SideView;
  notifier: { state(): string; toggle(): Promise<unknown> };
  composer: import("./room/composer.js").Composer;
  files: { avatars: Map<string, string>; maxUpload: number };
  find(id: string): HTMLElement;
  titleOf(room: string): string;
  ask(question: string, options: object): Promise<unknown>;
  notice(text: string | ReturnType<typeof import("./ui/render.js").html>): void;
  browseRooms(): void;
  createRoom(name?: string): void;
  useCard(run: (card: typeof import("./people/card.js")) => unknown): void;
  editProfile(): void;
  editStatus(): void;
  editTitle(room: string): void;
  editTopic(room: string): void;
  invite(options?: { withDefaults?: boolean; addresses?: string; externalTo?: string }): void;
  jumpToDate(room?: string): void;
  /** Opens a room's members. An administrator may do so for a private room that they are not in. */
  manageMembers(room: string): void;
  newDirect(): void;
  openDirect(users: string[]): void;
  setDrawer(open: boolean): void;
  showJoined(room?: string): void;
  showMembers(): void;
  /** Opens the picker beside `opener`. `onPick` is not called if it is dismissed. */
  pickEmoji(opener: Element, onPick: (emoji: string) => void): void;
  showMentions(): void;
  showRoomMenu(opener: HTMLElement, room: string): void;
  showSettings(): void;
  showSwitcher(query?: string): void;
};
