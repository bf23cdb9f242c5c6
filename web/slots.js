// The places where a feature can appear. A feature adds its items when it is mounted, and the core draws what it finds.

/** @typedef {import("./protocol.js").Message} Message */
/** @typedef {import("./slot-items.js").MenuItems} MenuItems */
/** @typedef {import("./slot-items.js").Room} Room */
/** @typedef {unknown} View What `render` takes. A falsy one shows nothing. */

/** @template Item */
class Slot {
  /** @type {Item[]} */
  items = [];
  /** @type {number[]} */
  #orders = [];

  /** Adds an item behind those with a lower or the same `order`. @param {Item} item */
  add(item, order = 50) {
    const at = this.#orders.findLastIndex((other) => other <= order) + 1;
    this.#orders.splice(at, 0, order);
    this.items.splice(at, 0, item);
  }

  /** Calls each item, and returns the results. @template {unknown[]} A, R @this {Slot<(...given: A) => R>} @param {A} given */
  all(...given) {
    return this.items.map((item) => item(...given));
  }

  /** Calls the items until one has a truthy result, and returns that. @template {unknown[]} A, R @this {Slot<(...given: A) => R>} @param {A} given */
  first(...given) {
    for (const item of this.items) {
      const result = item(...given);
      if (result) return result;
    }
    return null;
  }
}

export const slots = {
  /** @type {Slot<import("./slot-items.js").PageEntry>} The pages that are not rooms, the sections of settings included. */
  pages: new Slot(),
  /** @type {Slot<(search: import("./slot-items.js").Search) => void>} Shows all results of the quick switcher's search. */
  searchPages: new Slot(),

  // The sidebar. `store.changed("sidebar")` draws it again.

  /** @type {Slot<() => View>} Above the rooms, for an account. */
  sidebarEntries: new Slot(),
  /** @type {Slot<() => import("./slot-items.js").SidebarSection[]>} Between "Starred" and "Rooms". */
  sidebarSections: new Slot(),
  /** @type {Slot<(grip: HTMLElement) => import("./slot-items.js").SidebarDrag | null>} Lets a room's link or a section's heading be dragged. */
  sidebarDrags: new Slot(),
  /** @type {Slot<(room: string) => { icon: string, label: string } | null>} After a room's name. Only the first one is shown. */
  sidebarSigns: new Slot(),
  /** @type {Slot<() => View>} Below the rooms. Only the first one is shown. */
  sidebarOffers: new Slot(),
  /** @type {Slot<() => View>} Below the account's name. */
  accountNotes: new Slot(),
  /** @type {Slot<() => View>} Beside the account's name. */
  accountButtons: new Slot(),
  /** @type {Slot<() => MenuItems>} At the top of the main menu. */
  mainMenu: new Slot(),

  // The header. `store.changed("header")` draws it again.

  /** @type {Slot<(room: Room) => View>} Beside a room's title. */
  headerTags: new Slot(),
  /** @type {Slot<(room: Room) => View>} After a room's title and tags. Only the first one is shown. */
  headerNotes: new Slot(),
  /** @type {Slot<(shown: { hidden: boolean, partner: string }) => View>} `hidden`: no room is shown. */
  headerButtons: new Slot(),
  /** @type {Slot<(room: string) => MenuItems>} In a room's menu, under "More…" unless they have a `place`. */
  roomActions: new Slot(),
  /** @type {Slot<(parent: HTMLElement, closed: AbortSignal) => unknown>} Above the open room's pinned messages, whenever they are opened. */
  pinsHeads: new Slot(),
  /** @type {Slot<import("./slot-items.js").SideList>} What `app.beside.open(name)` shows beside the room. */
  sideLists: new Slot(),

  // Messages. `store.changed("rows")` draws them again. The topic "thread-shown" has the open thread's first message.

  /** @type {Slot<(room: string, message: Message) => MenuItems>} In a message's menu. */
  messageActions: new Slot(),
  /** @type {Slot<(message: Message, room: string) => Message | null>} A newer version to show. The same object means no change. */
  liveMessages: new Slot(),
  /** @type {Slot<(message: Partial<Message>, tabIndex: number, actions?: import("./room/actions.js").MessageActions) => View>} In place of a message's text. */
  messageBodies: new Slot(),
  /** @type {Slot<(message: Partial<Message>) => string | undefined>} In place of its stored text, where a message is quoted, found or spoken. */
  messageTexts: new Slot(),
  /** @type {Slot<(message: Message, emoji: string) => unknown>} Whether the message's body shows this reaction, which then gets no chip. */
  shownReactions: new Slot(),
  /** @type {Slot<(placed: import("./slot-items.js").Placed) => Node | null>} Controls that keep their state between draws. */
  messageControls: new Slot(),
  /** @type {Slot<(message: Partial<Message>, tabIndex: number) => View>} Below a message's text. Drawn again only when the message changes. */
  messageParts: new Slot(),
  /** @type {Slot<(message: Message, room: string, tabIndex: number) => View>} In a timeline, above a message's reactions. Drawn again only when the message changes, or an item is added. */
  messageMarks: new Slot(),
  /** @type {Slot<(timeline: import("./state/timeline.js").Timeline) => View>} Below the last message. */
  timelineFooters: new Slot(),
  /** @type {Slot<(room: string, part: import("./slot-items.js").DrawnMessages) => import("./slot-items.js").BetweenRow[]>} Between a room's messages, in order. */
  timelineRows: new Slot(),
  /** @type {Slot<(file: import("./protocol.js").File) => ((link: HTMLElement, quote?: { text: string, marked: boolean }[]) => unknown) | null>} What a click on a file does instead of downloading it. `quote`: the place to show. */
  fileOpeners: new Slot(),

  // The composer. `store.changed("composer")` draws it again.

  /** @type {Slot<import("./slot-items.js").ComposerPart>} Above the field. It is called once for each composer. */
  composerParts: new Slot(),
  /** @type {Slot<(draft: import("./slot-items.js").Draft) => View>} Beside the field. */
  composerButtons: new Slot(),
  /** @type {Slot<import("./slot-items.js").ComposerEntry>} In the menu beside the field, for accounts. */
  composerMenu: new Slot(),
  /** @type {Slot<import("./slot-items.js").SlashCommand | import("./slot-items.js").TextCommand>} For accounts. A bot that has the same command keeps it. */
  slashCommands: new Slot(),
  /** @type {Slot<import("./slot-items.js").Dialect & { isChosen(): boolean }>} Marks that the user can type instead of Markdown's. */
  dialects: new Slot(),
  /** @type {Slot<() => boolean>} Returns true to keep the draft from being sent, and then tells the user why. */
  sendChecks: new Slot(),
  /** @type {Slot<(user: string) => boolean>} Whether an account reads a public room only after it was added. */
  invitedOnly: new Slot(),

  // Notifications.

  /** @type {Slot<(notification: import("./slot-items.js").Notification) => boolean>} Returns true if it shows that one. */
  notifiers: new Slot(),
  /** @type {Slot<() => boolean>} Whether nothing may make a sound now. */
  quietTimes: new Slot(),
  /** @type {Slot<(draw: () => void) => import("./slot-items.js").Page>} On the page Notifications, for an account. */
  notificationSections: new Slot(),
  /** @type {Slot<(user: string) => View>} On the card of a person who is enabled, below their status. */
  personNotes: new Slot(),

  // The device's copy. `store.changed("cached")` saves it again.

  /** @type {Slot<{ name: string, save(): unknown, restore(saved: any): void }>} What a feature shows until a node answers. */
  deviceParts: new Slot(),

  // Logging in, and accounts.

  /** @type {Slot<{ view(): View, save(values: Record<string, string>): unknown }>} In the form of setup. `save` reports its own failure. */
  setupQuestions: new Slot(),
  /** @type {Slot<import("./slot-items.js").LoginProvider>} Only the first one is used. */
  loginProviders: new Slot(),
  /** @type {Slot<View>} At the foot of the login screen. */
  loginLinks: new Slot(),
  /** @type {Slot<() => View>} A way to reset one's own password. `store.changed("team")` draws it again. */
  forgottenPasswords: new Slot(),
  /** @type {Slot<import("./slot-items.js").SecondFactor>} Only the first one is used. */
  secondFactors: new Slot(),
  /** @type {Slot<(host: import("./slot-items.js").AccountHost) => import("./slot-items.js").Page>} On the page Account. */
  accountSections: new Slot(),
  /** @type {Slot<() => Promise<View>>} At the top of the page Users. */
  userNotes: new Slot(),
  /** @type {Slot<(user: import("./protocol.js").Answers["GET"]["users"][number]) => import("./slot-items.js").UserAction | null>} In its menus. */
  userActions: new Slot(),
  /** @type {Slot<(right: import("./slot-items.js").MemberRight) => boolean>} Whether the team gives members this right. */
  memberRights: new Slot(),
};

/** @param {string} name */
export const pageNamed = (name) => slots.pages.items.find((page) => page.name === name);
