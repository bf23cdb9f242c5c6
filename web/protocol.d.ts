// The frames of the WebSocket. `make reference` writes this file from the server's declarations.

/** By flag of `/ws`, and by name. */
export type Feeds = {
  conversation: {
    Topic: TopicFrame;
    Changed: ChangedFrame;
    Reacted: ReactedFrame;
  };
  settings: {
    Settings: RoomSettingsFrame | OwnSettingsFrame;
  };
  presence: {
    Presence: PresenceFrame;
    Present: PresentFrame;
    Typing: TypingFrame;
  };
  pictures: {
    Pictures: PicturesFrame;
    PicturesChanged: PicturesChangedFrame;
  };
  team: {
    Team: TeamFrame;
  };
  people: {
    People: PeopleFrame;
  };
  ephemeral: {
    Ephemeral: EphemeralFrame;
  };
  inbox: {
    AllRead: AllReadFrame;
  };
  threads: {
    MyThread: MyThreadFrame;
  };
  saved: {
    Saved: SavedFrame;
  };
  answers: {
    Growth: GrowthFrame;
    Hint: HintFrame;
  };
  calls: {
    Calls: CallsFrame;
  };
  claims: {
    Claimed: ClaimedFrame;
  };
  emoji: {
    TeamEmoji: TeamEmojiFrame;
  };
  focus: {
    Missed: MissedFrame;
  };
  groups: {
    Groups: GroupsFrame;
  };
  interactions: {
    Bots: BotsFrame;
    View: ViewFrame;
    Withdrawn: WithdrawnFrame;
    Click: ClickFrame;
  };
  me: {
    MyRoom: MyRoomFrame;
    Account: AccountFrame;
  };
  nodes: {
    Nodes: NodesFrame;
  };
  removals: {
    Removed: RemovedFrame;
  };
  retention: {
    Expired: ExpiredFrame;
    RetentionChanged: RetentionFrame;
  };
  scheduled: {
    Schedule: ScheduleFrame;
  };
};

export type AccountFrame = {
  Account: Me;
};

export type AckFrame = {
  Ack: string | null;
  ID: number;
  PostedAt: string;
};

export type AllReadFrame = {
  AllRead: AllReadMark;
};

export type AllReadMark = {
  UpTo: number;
};

export type BotOffers = {
  User: string;
  InvitedOnly: boolean;
  Home: boolean;
  Assistant: boolean;
  Shortcuts: BotShortcut[];
};

export type BotShortcut = {
  Label: string;
  Name: string;
  OnMessage?: boolean;
};

export type BotsFrame = {
  Bots: BotOffers[];
};

export type CallsFrame = {
  Calls: CallsState;
};

export type CallsState = {
  On: boolean;
};

export type ChangedFrame = {
  RoomName: string;
  Changed: Message;
  Index: number;
};

export type ClaimedFrame = {
  Claimed: Decision;
};

export type Click = {
  RoomName: string;
  ID: number;
  User: string;
  Block: string;
  Control: string;
  Values: string[];
  State: Record<string, Record<string, string[]>>;
};

export type ClickFrame = {
  Click: Click;
};

export type Decision = {
  ID: number;
  Notify: boolean | null;
};

export type DeletedFrame = {
  RoomName: string;
  Deleted: DeletedMessage;
  Index: number;
};

export type DeletedMessage = {
  ID: number;
};

export type EditedFrame = {
  RoomName: string;
  Edited: Message;
  Index: number;
};

export type EphemeralFrame = {
  Ephemeral: EphemeralMessage;
};

export type EphemeralMessage = {
  RoomName: string;
  User: string;
  Text: string;
  Thread?: number;
  ID?: string;
  Replaces?: boolean;
  Layout?: Layout;
  Offer?: string;
};

export type ErrorFrame = {
  Error: FrameProblem;
  Key: string | null;
  Read?: ReadMark | null;
};

export type ExpiredFrame = {
  RoomName: string;
  Expired: number;
};

export type File = {
  Hash: string;
  Name: string;
  Type: string;
  Size: number;
  Alt?: string;
  Width?: number;
  Height?: number;
  Preview?: string;
  PreviewSize?: number;
};

export type FrameProblem = {
  status: number;
  code: string;
  detail: string;
  retryable: boolean;
};

export type GroupsFrame = {
  Groups: ListVersion;
};

export type Growth = {
  RoomName: string;
  ID: number;
  Text: string;
  Whole: boolean;
};

export type GrowthFrame = {
  Growth: Growth;
};

export type HeartbeatFrame = {
  Heartbeat: number;
};

export type HelloFrame = {
  Hello: StreamStart;
};

export type Hint = {
  RoomName: string;
  User: string;
  Thread?: number;
  Status?: string;
  Loading?: string[];
  Title?: string;
  Prompts?: Prompt[];
};

export type HintFrame = {
  Hint: Hint;
};

export type Layout = LayoutBlock[];

export type LayoutBlock = {
  Type: "controls" | "input" | "note" | "rule" | "text" | "unsupported";
  Name?: string;
  Text?: string;
  Controls?: LayoutControl[];
  Hint?: string;
  Optional?: boolean;
  Sends?: boolean;
  Card?: number;
};

export type LayoutControl = {
  Type: "button" | "buttons" | "checkboxes" | "date" | "datetime" | "decimal" | "email" | "integer" | "line" | "lines" | "menu" | "people" | "radios" | "rooms" | "select" | "time" | "unsupported" | "url";
  Name: string;
  Label?: string;
  Value?: string;
  URL?: string;
  Style?: "" | "danger" | "primary";
  Options?: LayoutOption[];
  Initial?: string[];
  Multiple?: boolean;
  Least?: number | null;
  Most?: number | null;
  Confirm?: LayoutQuestion | null;
  StartsHere?: boolean;
  TakesAnswer?: boolean;
};

export type LayoutOption = {
  Value: string;
  Label: string;
  Description?: string;
  Group?: string;
  URL?: string;
};

export type LayoutQuestion = {
  Title?: string;
  Text?: string;
  Yes?: string;
  No?: string;
};

export type ListVersion = {
  Version: string;
};

export type LoginFrame = {
  Login: LoginUser;
};

export type LoginUser = {
  User: string;
};

export type Me = {
  ID: number;
  User: string;
  Role: "admin" | "external" | "member";
  Disabled: boolean;
  CreatedAt: string;
  Session: Session;
  Until?: string;
  FactorRequired?: boolean;
};

export type Message = {
  ID: number;
  PostedAt: string;
  User: string;
  Message: string;
  EditedAt?: string;
  ReplyTo?: number;
  Thread?: number;
  ThreadOnly?: boolean;
  KeepUnread?: boolean;
  Mentions?: string[];
  Hook?: {
    ID: number;
    Icon?: string;
    IconURL?: string;
  };
  Scheduled?: number;
  Reminder?: {
    RoomName: string;
    ID: number;
  };
  Call?: string;
  Layout?: Layout;
  Fallback?: boolean;
  Source?: string;
  Streaming?: "open" | "ended" | "interrupted";
  Assistant?: {
    Context: string;
  };
  Guest?: boolean;
  Files?: File[];
  Pinned?: boolean;
  Replies?: number;
  LastReplyID?: number;
  Gone?: "deleted" | "expired";
  Reactions?: {
    Emoji: string;
    Count: number;
    Users: string[];
  }[];
};

export type Missed = {
  Rooms: string[];
  AsOf: number;
};

export type MissedFrame = {
  Missed: Missed;
};

export type MyRoom = {
  Name: string;
  Messages: number;
  Bytes: number;
  FirstID: number;
  LastID: number;
  LastPostedAt: string;
  Joined: boolean;
  Starred: boolean;
  Notify: "all" | "mentions" | "nothing";
  ReadID: number;
  Unread: number;
  Mentions: number;
  Direct: string[] | null;
  Title?: string;
  Archived?: boolean;
  Announcements?: boolean;
  External?: boolean;
  Retention?: RoomLimits;
  Notes?: boolean;
  New?: boolean;
  Invited?: boolean;
  Closed?: boolean;
  Topic?: string;
  Private?: boolean;
  Role?: "owner" | "member" | null;
};

export type MyRoomFrame = {
  MyRoom: MyRoom;
  Index: number;
};

export type MyThreadFrame = {
  MyThread: ThreadCursor;
};

export type NodesFrame = {
  Nodes: string[];
};

export type OwnSettings = {
  TimeZone?: string;
  QuietFrom?: string;
  QuietTo?: string;
  PausedUntil?: string | null;
  QuietDays?: ("monday" | "tuesday" | "wednesday" | "thursday" | "friday" | "saturday" | "sunday")[];
};

export type OwnSettingsFrame = {
  Settings: OwnSettings;
};

export type PeopleChanges = {
  Version: string;
  AsOf: number;
  All?: Profile[];
  Changed?: Profile[];
  Removed?: string[];
};

export type PeopleFrame = {
  People: PeopleChanges;
};

export type PictureChanges = {
  Logo: string | null;
  Avatars: Record<string, string | null>;
};

export type Pictures = {
  Logo: string | null;
  Avatars: Record<string, string>;
  MaxUpload: number;
};

export type PicturesChangedFrame = {
  PicturesChanged: PictureChanges;
};

export type PicturesFrame = {
  Pictures: Pictures;
};

export type PostFrame = {
  RoomName: string;
  Post: Message;
};

export type PresenceChange = {
  User: string;
  Online: boolean;
};

export type PresenceChanges = {
  Online: string[];
  Offline: string[];
};

export type PresenceFrame = {
  Presence: PresenceChange;
};

export type PresentFrame = {
  Present: PresenceChanges;
};

export type Profile = {
  ID: number;
  User: string;
  Role: "admin" | "member" | "external";
  DisplayName?: string;
  Title?: string;
  Status?: string;
  StatusUntil?: string;
  TimeZone?: string;
  Email?: string;
  Disabled?: boolean;
  Bot?: boolean;
  Ambiguous?: boolean;
};

export type Prompt = {
  Label: string;
  Text: string;
};

export type PublicFrame = {
  RoomName: string;
  Private: boolean;
};

export type ReactedFrame = {
  RoomName: string;
  Reacted: ReactionChange;
  AsOf: number;
};

export type ReactionChange = {
  ID: number;
  Emoji: string;
  Added: string[];
  Removed: string[];
};

export type ReadMark = {
  RoomName: string;
  ID: number;
};

export type RemovedFrame = {
  RoomName: string;
  Removed: boolean;
};

export type ResetFrame = {
  Reset: StreamGap;
};

export type RetentionFrame = {
  RetentionChanged: boolean;
  RoomName?: string;
};

export type RoleFrame = {
  RoomName: string;
  Role: "member" | "owner" | null;
};

export type RoomLimits = {
  MaxAge?: number;
  MaxMessages?: number;
  MaxBytes?: number;
  MaxFileBytes?: number;
  Shared?: ("messages" | "files" | "rooms")[];
};

export type RoomSettings = {
  Title: string;
  Archived: boolean;
  Announcements: boolean;
};

export type RoomSettingsFrame = {
  RoomName: string;
  Settings: RoomSettings;
};

export type SavedChange = {
  RoomName: string;
  ID: number;
  On: boolean;
};

export type SavedFrame = {
  Saved: SavedChange;
};

export type ScheduleChange = {
  ID: number;
};

export type ScheduleFrame = {
  Schedule: ScheduleChange;
};

export type Session = {
  ID: number;
  Kind: "api" | "login";
  Label: string;
  Rooms: string[] | null;
  CreatedAt: string;
  ExpiresAt: string;
  Current: boolean;
  ReadOnly: boolean;
};

export type StreamGap = {
  Reason: "ahead" | "epoch" | "trimmed";
  Since: number;
  Epoch: number;
};

export type StreamStart = {
  Epoch: number;
  Since: number;
  Heartbeat?: number;
  Ready?: boolean;
  Compact?: boolean;
  Focus?: boolean;
  Claims?: boolean;
};

export type TeamEmojiFrame = {
  TeamEmoji: ListVersion;
};

export type TeamFrame = {
  Team: TeamState;
};

export type TeamState = {
  Name: string;
  Closed?: boolean;
};

export type ThreadCursor = {
  RoomName: string;
  ID: number;
  Following: boolean;
  ReadID: number;
  Back?: boolean;
};

export type TopicFrame = {
  RoomName: string;
  Topic: string;
};

export type TypingFrame = {
  Typing: Typist;
};

export type Typist = {
  RoomName: string;
  User: string;
};

export type View = {
  ID: string;
  User: string;
  Operation: "home" | "open" | "push" | "update";
  Trigger: string;
  Title: string;
  Submit: string;
  Close: string;
  ClosesAll: boolean;
  TellsOfClosing: boolean;
  Layout: Layout;
  Offer: string;
};

export type ViewFrame = {
  View: View;
};

export type WithdrawnFrame = {
  Withdrawn: string;
};
