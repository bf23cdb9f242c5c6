// What features put into the slots of slots.js, and what the core hands them.

import type { Message, Room as ListedRoom } from "./protocol.js";
import type { Form } from "./ui/form.js";

type Falsy = false | "" | null | undefined;

/** In a room's menu, `place` "top" keeps an item out of "More…", and "header" leaves it to a wide header's button. */
export type MenuItems = ({ label: string; icon?: string; id?: string; place?: "top" | "header"; run(): unknown } | Falsy)[];

/** A room of `store.rooms`. */
export type Room = { topic?: string; archived?: boolean; openTasks?: number; direct: string[] | undefined; retention?: ListedRoom["Retention"] };

/** `enter` and `leave` are called when it appears and disappears, and both when the account changes. */
/** The messages that a room's view is about to draw. */
export type DrawnMessages = { messages: import("./protocol.js").Message[]; hasOlder: boolean; hasNewer: boolean };
/** A row that stands after the messages up to the ID `after`. */
export type BetweenRow = { key: string; after: number; date: Date; view: unknown };

export type Page = { enter(): unknown; leave(): void; view(): unknown };

/** A page of the settings that has several sections. frame/settings-navigation.js has its title and icon. */
export type PageGroup = "preferences" | "team" | "users" | "rooms" | "features" | "integrations" | "deliveries";

export type PageEntry = {
  /** Its address is #//NAME. */
  name: string;
  title: string;
  /** The settings whose navigation lists it, with that icon. */
  place?: "own" | "team";
  icon?: string;
  /** It is a section of that page, and its address scrolls there. */
  group?: PageGroup;
  needsAccount?: boolean;
  /** The navigation lists it only while this holds. */
  isListed?(): boolean;
  /** Its address is #//NAME/CODE. It needs no login; with `needsAccount`, the login is shown in its place first. */
  isLink?: boolean;
  /** Single sign-on returns to its address instead of a room. */
  outlastsSignOn?: boolean;
  /** While this holds, it is shown in place of any other page, except a link that needs no account. */
  isForced?(): boolean;
  /** It is loaded ahead, so that it opens while the node is down. */
  preloads?: boolean;
} & (
  // The page calls `draw` after each change of its state. `load` is called when it is first shown.
  { create(draw: () => void): Page } | { load(draw: () => void): Promise<Page> }
);

/** Its `rooms` leave their usual sections, unless they are starred. `buttons` stand beside its title. */
export type SidebarSection = { id: string; title: string; rooms: string[]; isCollapsed: boolean; toggle(): unknown; buttons: unknown };

/** Says what a drop on a section's element would do, if anything. */
export type SidebarDrag = (section: HTMLElement) => SidebarDrop | null;
export type SidebarDrop = { section: HTMLElement; where: "into" | "before" | "after"; run(): unknown };

/** A list beside the open room. `load` gives its class, and `notLoaded` is shown if that fails. */
export type SideList = {
  name: string;
  title: string;
  closeLabel: string;
  notLoaded?: string;
  load(): Promise<new (parent: HTMLElement, app: import("./app.js").App) => { destroy(): void }>;
};

export type Search = { text: string; chips: import("./frame/chips.js").Chip[] };

/** A message in a timeline. An ephemeral one has an `offer` in place of an ID. */
export type Placed = {
  timeline: { room: string };
  key: string | number;
  message: Pick<Message, "Layout" | "Mentions" | "Thread"> & { ID?: number };
  offer?: string;
  tabIndex: number;
};

/** Where a draft would be posted. */
export type Destination = { room: string; replyTo?: number; thread?: number; threadOnly?: boolean };

export type HandedPost = {
  post: Destination & { text: string; linkPreview?: string };
  /** Null while one is not uploaded. */
  files(): object[] | null;
  /** Empties the draft. Call it when the cluster has the post. */
  done(): void;
};

/** An option of the post, which shows as a chip while it is chosen. With `run` it is an action instead. */
export type ComposerEntry = {
  /** A chosen option gives `chat.send` this member, as `true`. */
  name: string;
  label: string;
  icon: string;
  /** Whether the menu offers it there. */
  applies?(destination: Destination): unknown;
  /** `chat.schedule` takes the option too. Otherwise "Send later" refuses it. */
  canBeScheduled?: boolean;
  /** The draft stays. Call `done` if something was posted to `destination`. */
  run?(destination: Destination, done: () => void): unknown;
};

export type ComposerHost = {
  timeline: import("./state/timeline.js").Timeline;
  prefix: string;
  draw(): void;
  focus(): void;
  destination(): Destination;
  /** The draft's options, by their names in `slots.composerMenu`. */
  options: { has(name: string): boolean; set(name: string, isOn: boolean): void };
};

export type ComposerPart = (composer: ComposerHost) => {
  /** Called at each draw, except during an edit. `place` names the draft's owner, room and thread. */
  view(text: string, place: string): unknown;
  /** What it adds to the post, as `chat.send` and `chat.schedule` take it. */
  members?(): object;
  /** Why this Markdown cannot be sent, if it cannot. The draft then stays as it is. */
  refusal?(text: string): string | Falsy;
};

export type Draft = {
  /** Keeps element IDs apart from those of other composers. */
  prefix: string;
  isSendable: boolean;
  /** Asks the questions that sending asks, and then calls `take` instead of sending. */
  handOver(take: (handed: HandedPost) => unknown): unknown;
};

/** `name` is in lower case, with its slash. `run` gets what follows it as it was typed, and calls `done` to empty the draft. */
export type SlashCommand = { name: string; icon: string; note: string; run(text: string, done: () => void, destination: Destination): unknown };

/** A command that posts a message. `rewrite` gets the Markdown that follows its name, and returns what is posted. */
export type TextCommand = Omit<SlashCommand, "run"> & { rewrite(text: string): string };

/** A set of marks to type. `fromMarkdown` returns null if they cannot express that text. */
export type Dialect = { name: string; bold: string; struck: string; toMarkdown(typed: string): string; fromMarkdown(markdown: string): string | null };

export type MemberRight = keyof import("./protocol.js").MemberRights;

/** `isPushed`: a device that gets pushes gets this one at once, so the page must not show it too. */
export type Notification = { title: string; body: string; tag: string; fragment: string; silent: boolean; isPushed?: boolean };

export type Proof = { code?: string; passkey?: object };

/** `code`: of a reset link. */
export type LoginRequest = { purpose?: "login" | "link"; code?: string; invite?: string; password?: string; factor?: () => Promise<Proof> };

export type LoginProvider = {
  /** Only administrators and external people have passwords. */
  isOnly: boolean;
  /** The provider has refused this person, who is to use a password. */
  hasRefused: boolean;
  /** `form` shows a failure below it. */
  button(form: Form, request?: LoginRequest): unknown;
};

export type SecondFactor = {
  /** The field `code`. With `orPasskey`, it says that a passkey can take its place. */
  field(form: Form, orPasskey?: boolean): unknown;
  /** The button that logs in without a password. With `explains`, it says why there is none. */
  button(form: Form, logIn: (proof: Proof) => unknown, explains: boolean): unknown;
  /** Resolves to the typed code, or else to a passkey's answer. */
  prove(code: string): Promise<Proof>;
};

/** The page Account. Its `form` shows failures. */
export type AccountHost = { form: Form; draw(): void; setHasPassword(has: boolean): void };

/** `yes` labels the menu's item and the button that confirms it. */
export type UserAction = { yes: string; question: string; explain: string; danger?: boolean; call(): Promise<unknown>; done: string };
