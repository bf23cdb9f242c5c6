// The WebSocket's frames and REST's answers. `make reference` writes this file from the server's declarations.

/** By flag of `/ws`, and by name. */
export type Feeds = {
  answers: {
    Growth: GrowthFrame;
    Hint: HintFrame;
  };
  built_in_calls: {
    Call: CallFrame;
    CallJoined: CallJoinedFrame;
    CallLeft: CallLeftFrame;
    CallDropped: CallDroppedFrame;
    CallSignalled: CallSignalledFrame;
    CallRefused: CallRefusedFrame;
  };
  calls: {
    Calls: CallsFrame;
  };
  claims: {
    Claimed: ClaimedFrame;
  };
  commands: {
    Command: CommandFrame;
  };
  conversation: {
    Changed: ChangedFrame;
    Reacted: ReactedFrame;
    NoteVersion: NoteFrame;
    Topic: TopicFrame;
  };
  emoji: {
    TeamEmoji: TeamEmojiFrame;
  };
  ephemeral: {
    Ephemeral: EphemeralFrame;
  };
  focus: {
    Missed: MissedFrame;
  };
  groups: {
    Groups: GroupsFrame;
  };
  inbox: {
    AllRead: AllReadFrame;
  };
  interactions: {
    Bots: BotsFrame;
    View: ViewFrame;
    Withdrawn: WithdrawnFrame;
    Click: ClickFrame;
  };
  lines: {
    LinesVersion: LinesFrame;
  };
  previews: {
    LinkPreviews: LinkPreviewsFrame;
  };
  me: {
    MyRoom: MyRoomFrame;
    Account: AccountFrame;
  };
  rights: {
    MemberRights: MemberRightsFrame;
  };
  tasks: {
    MyTasks: MyTasksFrame;
    OpenTasks: OpenTasksFrame;
  };
  nodes: {
    Nodes: NodesFrame;
  };
  notifications: {
    Notifications: NotificationsFrame;
  };
  own_lines: {
    OwnLines: OwnLinesFrame;
  };
  settings: {
    Settings: OwnSettingsFrame | RoomSettingsFrame;
  };
  people: {
    People: PeopleFrame;
  };
  pictures: {
    Pictures: PicturesFrame;
    PicturesChanged: PicturesChangedFrame;
  };
  presence: {
    Presence: PresenceFrame;
    Present: PresentFrame;
    Typing: TypingFrame;
  };
  removals: {
    Removed: RemovedFrame;
  };
  retention: {
    Expired: ExpiredFrame;
    RetentionChanged: RetentionFrame;
  };
  saved: {
    Saved: SavedFrame;
  };
  scheduled: {
    Schedule: ScheduleFrame;
  };
  sections: {
    Sections: SectionsFrame;
  };
  team: {
    Team: TeamFrame;
  };
  threads: {
    MyThread: MyThreadFrame;
  };
  urgent: {
    UrgentRing: UrgentRingFrame;
  };
  writing: {
    Writing: WritingFrame;
  };
};

/** By method, and by path with `{}` for each parameter. `null`: the answer has no body. */
export type Answers = {
  DELETE: {
    "invites/{}": null;
    "me/avatar": null;
    "me/devices/{}": null;
    "me/mail/address": MyMail;
    "me/passkeys/{}": null;
    "me/saved/{}/{}": null;
    "me/scheduled/{}": null;
    "me/sections/{}": null;
    "me/sessions": null;
    "me/sessions/{}": null;
    "me/totp": null;
    "raft/{}": null;
    "retention": DryRun | null;
    "rooms/{}": DryRun | null;
    "rooms/{}/aliases/{}": null;
    "rooms/{}/hooks/{}": null;
    "rooms/{}/members/{}": null;
    "rooms/{}/messages/{}": null;
    "rooms/{}/messages/{}/link-preview": null;
    "rooms/{}/messages/{}/reactions/{}": null;
    "rooms/{}/messages/{}/task": null;
    "rooms/{}/people/{}": null;
    "rooms/{}/pins/{}": null;
    "rooms/{}/reminders/{}": null;
    "rooms/{}/retention": DryRun | null;
    "team/bots/{}": null;
    "team/emoji/{}": null;
    "team/former-domains/{}": null;
    "team/grants/{}": null;
    "team/groups/{}": null;
    "team/logo": null;
    "team/mail": null;
    "users/{}": null;
    "users/{}/avatar": null;
    "users/{}/factors": null;
    "users/{}/messages": null;
    "users/{}/sessions": null;
    "users/{}/sessions/{}": null;
    "users/{}/sign-on": null;
  };
  GET: {
    "audit": Act[];
    "hooks/outgoing": HookPolicy;
    "invites": Invite[];
    "livez": Record<string, unknown>;
    "me": Me;
    "me/devices": Device[];
    "me/factors": MyFactors;
    "me/grants": Grant[];
    "me/inbox": InboxItem[];
    "me/inbox/count": InboxCount;
    "me/inbox/rooms": UnreadRoom[];
    "me/lines": Line[];
    "me/mail": MyMail;
    "me/mentions": Found[];
    "me/people": Profile[];
    "me/presence": Person[];
    "me/profile": Profile;
    "me/rights": OwnRights;
    "me/rooms": MyRoom[];
    "me/saved": Found[];
    "me/saved/{}": number[];
    "me/scheduled": Scheduled[];
    "me/sections": Section[];
    "me/sessions": ListedSession[];
    "me/settings": OwnSettings;
    "me/sign-on": OwnSignOn;
    "me/tasks": TaskItem[];
    "me/threads/{}": MyThread[];
    "me/writing": WritingChoices;
    "openapi.json": Record<string, unknown>;
    "raft": Status;
    "raft/{}": Member;
    "readyz": Ready;
    "retention": Retention;
    "rooms": Room[] | string[];
    "rooms/{}": Message[];
    "rooms/{}/at": {
      ID: number | null;
    };
    "rooms/{}/call": RoomCall;
    "rooms/{}/commands": SlashCommand[];
    "rooms/{}/files": Message[];
    "rooms/{}/hooks": Hook[];
    "rooms/{}/lines": Line[];
    "rooms/{}/members": RoomMember[];
    "rooms/{}/members/{}": RoomMember;
    "rooms/{}/messages/{}": Message;
    "rooms/{}/messages/{}/missing": MissingPeople;
    "rooms/{}/messages/{}/moved": MovedMessage;
    "rooms/{}/messages/{}/urgent": UrgentAddressee[];
    "rooms/{}/note": Note;
    "rooms/{}/people": RoomPeople;
    "rooms/{}/pins": Message[];
    "rooms/{}/reminders": RoomReminder[];
    "rooms/{}/retention": RoomRetention;
    "rooms/{}/settings": RoomSettings;
    "rooms/{}/tasks": Message[];
    "rooms/{}/topic": Topic;
    "search": Found[];
    "team/assistants": AssistantSettings;
    "team/audit-limit": AuditLimit;
    "team/bots": Bot[];
    "team/bots/{}/status": BotStatus;
    "team/bucket": BucketStatus;
    "team/calls": CallService;
    "team/certificates": Certificates;
    "team/check": Record<string, unknown>;
    "team/default-rooms": DefaultRooms;
    "team/dns": DnsReport;
    "team/emoji": Emoji[];
    "team/factors": FactorRuleStatus;
    "team/file-texts": FileTexts;
    "team/former-domains": FormerDomain[];
    "team/groups": Group[];
    "team/health": ClusterHealth;
    "team/link-previews": LinkPreviewSettings;
    "team/mail": TeamMail;
    "team/member-rights": MemberRights;
    "team/nodes": string[];
    "team/people": {
      Version: string;
      People: Profile[];
    };
    "team/pictures": Pictures;
    "team/profile": Team;
    "team/push": TeamPush;
    "team/rooms": TeamRoom[];
    "team/settings": TeamSettings;
    "team/trash": TrashedRoom[];
    "team/usage": MonthOfUse[];
    "users": AccountWithSessions[];
    "users/{}": AccountWithSessions;
    "users/{}/availability": Availability;
    "users/{}/grants": Grant[];
    "users/{}/holdings": Holdings;
    "users/{}/hooks": AccountHook[];
    "users/{}/sessions": ListedSession[];
    "users/{}/sole-rooms": SoleRoom[];
  };
  PATCH: {
    "me/scheduled/{}": null;
    "me/sections/{}": null;
    "rooms/{}/messages/{}": Edited;
    "team/bots/{}": Bot;
  };
  POST: {
    "direct": DirectRoom;
    "files": {
      File: File;
    };
    "hooks/{}/{}": null;
    "hooks/{}/{}/{}": null;
    "invites": NewInvite | MailedInvites;
    "login": Login;
    "login/forgot": ResetAsked;
    "login/oidc": ProviderAddress;
    "login/passkey": Login;
    "login/passkey/options": PasskeyOptions;
    "login/reset": Login;
    "login/reset/check": ResetFacts;
    "login/shared": null;
    "logout": null;
    "mcp": Record<string, unknown> | Record<string, unknown>[] | null;
    "me/assistants": GivenConsent;
    "me/assistants/check": AskingAssistant;
    "me/bots/{}/home": null;
    "me/bots/{}/shortcuts": null;
    "me/bots/{}/threads": AssistantThread;
    "me/devices": Device;
    "me/devices/{}/test": PushTest;
    "me/downloads": DataDownload;
    "me/link-previews": {
      Preview: LinkPreview;
      Token: string;
    };
    "me/login-code": LoginCode;
    "me/mail/address": MyMail;
    "me/notifications": Notification;
    "me/offers": OfferResult;
    "me/page-token": PageToken;
    "me/passkeys": AddedPasskey;
    "me/passkeys/options": PasskeyOptions;
    "me/read": null;
    "me/recovery-codes": RecoveryCodes;
    "me/reminders": {
      ID: number;
    };
    "me/renew": null;
    "me/scheduled": {
      ID: number;
    };
    "me/tokens": NewToken;
    "me/totp": TotpSecret;
    "raft/join-tokens": NewJoinToken;
    "raft/transfer": null;
    "raft/turn": GrantedTurn;
    "raft/turn/release": null;
    "raft/turn/retry": null;
    "raft/{}": null;
    "raft/{}/demote": null;
    "raft/{}/promote": null;
    "rooms/{}": Posted;
    "rooms/{}/answers": Posted;
    "rooms/{}/answers/{}": null;
    "rooms/{}/calls": StartedCall;
    "rooms/{}/commands": null;
    "rooms/{}/ephemeral": null;
    "rooms/{}/hints": null;
    "rooms/{}/hooks": Hook;
    "rooms/{}/hooks/{}/retry": null;
    "rooms/{}/merge": Merged;
    "rooms/{}/messages/{}/clicks": null;
    "rooms/{}/messages/{}/missing/remind": Reminded;
    "rooms/{}/messages/{}/move": MovedMessage;
    "rooms/{}/people": AddedPeople;
    "rooms/{}/polls": PostedPoll;
    "rooms/{}/reminders": {
      ID: number;
    };
    "rooms/{}/restore": null;
    "rooms/{}/trash": null;
    "rooms/{}/typing": null;
    "team/bots": BotWithTokens;
    "team/bots/{}/tokens": BotWithTokens;
    "team/bucket/claim": null;
    "team/bucket/move-out": null;
    "team/calls/credentials": CallCredentials;
    "team/certificates/order": null;
    "team/certificates/replace": null;
    "team/check": LinkFacts;
    "team/grants/{}/confirm": null;
    "team/health/dismiss": Dismissal;
    "team/mail/links": MailedLinks;
    "team/mail/test": MailTested;
    "team/setup": null;
    "team/time/set-back": null;
    "users": Account;
    "users/{}/disable": null;
    "users/{}/enable": null;
    "users/{}/handover": Holdings;
    "users/{}/hooks/{}/take-over": null;
    "users/{}/rename": null;
    "users/{}/reset-link": ResetLink;
    "users/{}/tokens": NewToken;
  };
  PUT: {
    "hooks/outgoing": HookPolicy;
    "me/activity": null;
    "me/avatar": {
      Hash: string;
    };
    "me/mail": MyMail;
    "me/mail/address": MyMail;
    "me/password": null;
    "me/profile": Profile;
    "me/rooms/{}": MyRoom;
    "me/rooms/{}/done": null;
    "me/saved/{}/{}": null;
    "me/section-order": null;
    "me/settings": OwnSettings;
    "me/threads/{}/{}": MyThread;
    "me/totp": ConfirmedTotp;
    "me/writing": WritingChoices;
    "retention": Retention | DryRun;
    "rooms/{}": RoomPrivacy;
    "rooms/{}/hooks/{}/urgent": null;
    "rooms/{}/members/{}": RoomMember;
    "rooms/{}/messages/{}/reactions/{}": null;
    "rooms/{}/messages/{}/task": Task;
    "rooms/{}/note": Note;
    "rooms/{}/people/{}": null;
    "rooms/{}/pins/{}": null;
    "rooms/{}/polls/{}": null;
    "rooms/{}/retention": RoomRetention | DryRun;
    "rooms/{}/settings": RoomSettings;
    "rooms/{}/topic": Topic;
    "team/assistants": AssistantSettings;
    "team/audit-limit": AuditLimit;
    "team/calls": CallService;
    "team/default-rooms": DefaultRooms;
    "team/devices": Team;
    "team/emoji/{}": Emoji;
    "team/factors": FactorRuleStatus;
    "team/groups/{}": Group;
    "team/link-previews": LinkPreviewSettings;
    "team/logo": {
      Hash: string;
    };
    "team/mail": TeamMail;
    "team/member-rights": MemberRights;
    "team/profile": Team;
    "team/push": TeamPush;
    "team/settings": TeamSettings;
    "users/{}/password": null;
    "users/{}/profile": Profile;
    "users/{}/role": null;
  };
};

export type Account = {
  ID: number;
  User: string;
  Role: "admin" | "external" | "member";
  Disabled: boolean;
  CreatedAt: string;
};

export type AccountFrame = {
  Account: Me;
};

export type AccountHook = {
  ID: number;
  RoomName: string;
  Label: string;
  Target: string | null;
  MayTake: boolean;
};

export type AccountWithSessions = {
  ID: number;
  User: string;
  Role: "admin" | "external" | "member";
  Disabled: boolean;
  CreatedAt: string;
  Sessions: number;
  DisplayName?: string;
  Title?: string;
  Status?: string;
  Email?: string;
  ConfirmedEmail?: string;
  Bot?: boolean;
  DeletingMessages?: boolean;
  Renaming?: RenameProgress;
  FormerNames?: string[];
  Until?: string;
  Rooms?: string[];
  RoomsInTrash?: string[];
  SecondFactor?: boolean;
  LastActiveOn?: string;
};

export type AckFrame = {
  Ack: string | null;
  ID: number;
  PostedAt: string;
};

export type Act = {
  ID: number;
  At: string;
  By: string;
  From: string;
  What: string;
  Of: string;
  Detail?: string;
  Values?: Record<string, string | number | boolean | string[] | null>;
};

export type ActiveThread = {
  ID: number;
  ReadID: number;
  NewReplies: number;
  LastReply: Message;
  Question?: Message;
};

export type AddedPasskey = {
  ID: number;
  RecoveryCodes?: string[];
};

export type AddedPeople = {
  Added: number;
};

export type Admission = {
  RoomName: string;
  ID: string;
  IceServers: IceServer[];
  RelayOnly: boolean;
};

export type AllReadFrame = {
  AllRead: AllReadMark;
};

export type AllReadMark = {
  UpTo: number;
};

export type AskingAssistant = {
  Name: string;
  Host: string;
  Local: boolean;
  DenyURL: string;
};

export type AssistantNetwork = {
  Network: string;
  LastAt: string;
};

export type AssistantSettings = {
  OAuth: boolean;
  URL: string;
  Connected: number;
};

export type AssistantThread = {
  RoomName: string;
  ID: number;
};

export type AuditLimit = {
  MaxDays: number | null;
  Paused: boolean;
};

export type Availability = {
  Paused: boolean;
  NotRung?: "limit" | "no_device" | "refuses";
};

export type Bot = {
  ID: number;
  Name: string;
  Commands: string[];
  Disabled: boolean;
  HasTokens: boolean;
  CreatedAt: string;
  InvitedOnly: boolean;
  ReadsEmails: boolean;
  Home: boolean;
  Assistant: boolean;
  Shortcuts: BotShortcut[];
  Subscriptions?: ("app_home_opened" | "app_mention" | "assistant_thread_context_changed" | "assistant_thread_started" | "channel_created" | "member_joined_channel" | "message.channels" | "message.groups" | "message.im" | "message.mpim" | "reaction_added" | "reaction_removed" | "team_join")[];
  RequestURLs?: BotUrls;
  Address?: string;
  SigningSecret?: string;
  Warning?: string;
};

export type BotHttpStatus = {
  State: string;
  Detail: string;
  NotAllowed: string[];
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

export type BotSocketCounts = {
  SocketMode: number;
  Interactions: number;
  Other: number;
};

export type BotStatus = {
  Connected: boolean;
  Waiting: number;
  Unacknowledged: number;
  Refused: RefusedCall[];
  Sockets: BotSocketCounts;
  Warnings: string[];
  HTTP?: BotHttpStatus;
  SuspendedFor?: string;
};

export type BotUrls = {
  Events?: string;
  Interactivity?: string;
  Commands?: Record<string, string>;
};

export type BotUrlsChange = {
  Events?: string;
  Interactivity?: string;
  Commands?: Record<string, string>;
};

export type BotWithTokens = {
  ID: number;
  Name: string;
  Commands: string[];
  Disabled: boolean;
  HasTokens: boolean;
  CreatedAt: string;
  InvitedOnly: boolean;
  ReadsEmails: boolean;
  Home: boolean;
  Assistant: boolean;
  Shortcuts: BotShortcut[];
  Subscriptions?: ("app_home_opened" | "app_mention" | "assistant_thread_context_changed" | "assistant_thread_started" | "channel_created" | "member_joined_channel" | "message.channels" | "message.groups" | "message.im" | "message.mpim" | "reaction_added" | "reaction_removed" | "team_join")[];
  RequestURLs?: BotUrls;
  Address?: string;
  SigningSecret?: string;
  Warning?: string;
  Token: string;
  AppToken: string;
};

export type BotsFrame = {
  Bots: BotOffers[];
};

export type BucketMember = {
  ID: number;
  Answers: boolean;
  Bucket: MemberBucket | null;
  MissingFiles: number | null;
  HasMovedOut: boolean;
};

export type BucketStatus = {
  URL: string;
  OwnURL: string;
  Team: string;
  State: "claimed_by_another" | "in_use" | "moved_out" | "moving_in" | "moving_out" | "unclaimed" | "unused";
  Files: number;
  Bytes: number;
  WaitingFiles: number;
  WaitingBytes: number;
  LostFiles: number;
  KeepMs: number;
  Node: number;
  Members: BucketMember[];
  Problems: HealthProblem[];
};

export type CallCredentials = {
  IceServers: IceServer[];
  RelayOnly: boolean;
};

export type CallDroppedFrame = {
  CallDropped: DroppedPeers;
};

export type CallEnd = {
  RoomName: string;
  ID: string;
  Code: string;
  Detail: string;
};

export type CallFrame = {
  RoomName: string;
  Call: RoomCall;
};

export type CallJoinedFrame = {
  CallJoined: Admission;
};

export type CallLeftFrame = {
  CallLeft: CallEnd;
};

export type CallParticipant = {
  ID: string;
  User: string;
};

export type CallRefusal = {
  Code: string;
  Detail: string;
};

export type CallRefusedFrame = {
  CallRefused: CallRefusal;
};

export type CallService = {
  URL: string;
  BuiltIn?: boolean;
  Servers?: string[];
  HasSecret?: boolean;
  RelayOnly?: boolean;
  Username?: string;
};

export type CallSignalledFrame = {
  CallSignalled: IncomingSignal;
};

export type CallsFrame = {
  Calls: CallsState;
};

export type CallsState = {
  On: boolean;
  BuiltIn?: boolean;
};

export type Certificates = {
  Paused: boolean;
  Names: NamedCertificate[];
  Revoking: PendingRevocation[];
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

export type ClusterHealth = {
  Verdict: "critical" | "ok" | "warning";
  Survives: number;
  Problems: HealthProblem[];
  Hints: HealthHint[];
  Backups: LastBackup[];
  PublicAccess: PublicAccess;
};

export type CommandFrame = {
  Command: UsedCommand;
};

export type ConfirmedTotp = {
  RecoveryCodes: string[];
  EndedRecoveryCodes: number;
};

export type DataDownload = {
  ID: number;
  ExpiresAt: string;
};

export type Decision = {
  ID: number;
  Notify: boolean | null;
};

export type DefaultRooms = {
  Rooms: string[] | null;
  Skipped: string[];
};

export type DeletedFrame = {
  RoomName: string;
  Deleted: DeletedMessage;
  Index: number;
};

export type DeletedMessage = {
  ID: number;
  Moved?: boolean;
};

export type Delivery = {
  MessageID: number;
  TriedAt: string;
  Attempts: number;
  Status: number | null;
  Error: string | null;
};

export type Device = {
  ID: number;
  Service: string;
  Login: string;
  Current: boolean;
  CreatedAt: string;
  TriedAt: string | null;
  Error: string;
};

export type DirectRoom = {
  Name: string;
  Direct: string[];
};

export type Dismissal = {
  Code: "backups_on_same_disk" | "backups_outlive_files" | "bucket_versioned" | "calls_failing" | "clock_not_synchronized" | "history_ended" | "metrics_public" | "no_alarm" | "off_since_restore" | "offsite_ended" | "offsite_lacks_files" | "paused_since_recover" | "proxy_misconfigured";
};

export type DnsRecord = {
  Name: string;
  Type: "A" | "AAAA" | null;
  Action: "add" | "change" | "check" | "delete" | "keep";
  Address: string | null;
  NewAddress: string | null;
  Node: number | null;
  Note: string;
};

export type DnsReport = {
  Domain: string | null;
  Verdict: "ok" | "unknown" | "wrong";
  Records: DnsRecord[];
  Problems: string[];
  Notes: string[];
  PublicAccess: PublicAccess;
};

export type DroppedPeers = {
  IDs: string[];
};

export type DryRun = {
  Messages: number;
  Bytes: number;
  Rooms: {
    Name: string;
    Messages: number;
    Bytes: number;
    Removed: boolean;
    Pinned?: number;
    OpenTasks?: number;
    ThreadStarts?: number;
    WithFiles?: number;
    SavedByYou?: number;
  }[];
  Truncated: boolean;
  Pinned?: number;
  OpenTasks?: number;
  ThreadStarts?: number;
  WithFiles?: number;
  SavedByYou?: number;
  FileBytes?: number;
  RemovalHeldBack?: RemovalHeldBack;
};

export type Edited = {
  ID: number;
  EditedAt: string;
};

export type EditedFrame = {
  RoomName: string;
  Edited: Message;
  Index: number;
};

export type Emoji = {
  Name: string;
  Hash: string;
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

export type FactorRuleStatus = {
  Required: "administrators" | "everybody" | "nobody";
  Missing: string[];
};

export type FailedRead = {
  TimeMs: number;
  File: string;
  UntilMs: number;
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
  Thumbnail?: string;
  ThumbnailSize?: number;
  DurationMs?: number;
  Waveform?: number[];
};

export type FileTexts = {
  Searchable: number;
  Waiting: number;
  WithoutText: number;
  IsListing: boolean;
};

export type FormerDomain = {
  Name: string;
  Watched: boolean;
  Users: FormerDomainUser[];
};

export type FormerDomainUser = {
  Kind: "bot" | "browser" | "hook" | "passkey" | "program" | "push";
  Name: string;
  Room: string | null;
  Text: string;
  LastSeenAt: string | null;
};

export type Found = {
  RoomName: string;
  Post: Message;
  Marks: number[][];
  RemindAt?: string;
  Corrections?: Record<string, string>;
  IsNote?: boolean;
  InFiles?: {
    Hash: string;
    Name: string;
    Passage: string;
    Marks: number[][];
  }[];
  Conversation?: FoundConversation;
  Lacks?: string[];
};

export type FoundConversation = {
  ID: number;
  Replies: number;
  Posts: FoundPost[];
};

export type FoundPost = {
  Post: Message;
  Marks: number[][];
  InFiles?: {
    Hash: string;
    Name: string;
    Passage: string;
    Marks: number[][];
  }[];
};

export type FrameProblem = {
  status: number;
  code: string;
  detail: string;
  retryable: boolean;
  values?: Record<string, unknown>;
};

export type GivenConsent = {
  URL: string;
};

export type Grant = {
  ID: string;
  Kind: "account" | "bot" | "hook" | "invite" | "mail" | "mail-server" | "passkey" | "request-urls" | "reset-link" | "sign-on" | "token";
  Description: string;
  CreatedAt: string | null;
  StoppedBy: ("delete" | "demote" | "disable" | "reset")[];
  Orphaned: boolean;
  Suspended?: boolean;
  SuspendedByReset?: boolean;
};

export type GrantedTurn = {
  UsableMs: number;
};

export type Group = {
  Name: string;
  Users: string[];
  Owners?: string[];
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

export type HealthHint = {
  Code: string;
  Detail: string;
  Remedy: string;
  Dismissible: boolean;
};

export type HealthProblem = {
  Code: string;
  Node: number | null;
  Since: string;
  Detail: string;
  Remedy: string;
  Dismissible: boolean;
};

export type HeartbeatFrame = {
  Heartbeat: number;
};

export type HeldInRoom = {
  RoomName: string;
  Private: boolean;
  InTrash: boolean;
  Owner: boolean;
  Hooks: number;
  Reminders: number;
  Tasks: number;
  To?: string;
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

export type Holdings = {
  Rooms: HeldInRoom[];
  Groups: string[];
};

export type Hook = {
  ID: number;
  Label: string;
  CreatedBy: string | null;
  CreatedAt: string;
  Status: "active" | "suspended" | "off" | "not_allowed" | "stopped";
  URL?: string;
  Secret?: string;
  Target?: string;
  Word?: string;
  UrgentFor?: string;
  Deliveries?: Delivery[];
  WaitsFor?: number;
  Requests?: HookRequests[];
};

export type HookPolicy = {
  Allowed: string[];
  Enabled: boolean;
};

export type HookRequests = {
  Result: "posted" | "refused" | "repeated" | "skipped";
  Detail: string;
  Count: number;
  LastAt: string;
};

export type IceServer = {
  URLs: string[];
  Username?: string;
  Credential?: string;
};

export type InboxCount = {
  Unread: number;
};

export type InboxItem = {
  RoomName: string;
  Post: Message;
  Reason: "direct" | "mention" | "keyword" | "reply";
  Read: boolean;
  Personal?: boolean;
  AboutOwnTask?: boolean;
  TaskReopened?: boolean;
  Question?: Message;
};

export type IncomingSignal = {
  From: string;
  User: string;
  Data: string;
};

export type Invite = {
  ID: number;
  By: string;
  CreatedAt: string;
  ExpiresAt: string;
  Uses: number | null;
  Used: number;
  Rooms: string[];
  State: "valid" | "expired" | "used up" | "void";
  Role?: "external" | "member";
  Until?: string;
  Mail?: string;
  Users?: string[];
  MailWaits?: boolean;
};

export type Keyword = {
  Text: string;
  After: number;
  Patterns: KeywordPattern[];
};

export type KeywordPattern = {
  Phrases: string[];
  Literal: string;
  Part?: string;
};

export type LastBackup = {
  Node: number;
  Time: string;
  Index: number;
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

export type Line = {
  ID: number;
  Kind: string;
  At: string;
  By?: string;
  AsAdmin?: boolean;
  Users?: (string | null)[];
  Count?: number;
  Target?: string;
  TargetID?: number;
};

export type LinesFrame = {
  RoomName: string;
  LinesVersion: number;
};

export type LinkFacts = {
  InvitedBy: string;
  Rooms: string[];
  MayClose?: boolean;
  External?: boolean;
  Until?: string;
  DefaultRooms?: string[];
};

export type LinkPreview = {
  URL: string;
  Host: string;
  Title: string;
  Description?: string;
  Picture?: {
    Hash: string;
    Size: number;
    Width: number;
    Height: number;
  };
};

export type LinkPreviewSettings = {
  On: boolean;
  Allowed: string[];
};

export type LinkPreviewsFrame = {
  LinkPreviews: LinkPreviewsState;
};

export type LinkPreviewsState = {
  On: boolean;
};

export type ListVersion = {
  Version: string;
};

export type ListedSession = {
  ID: number;
  Kind: "api" | "login";
  Label: string;
  Rooms: string[] | null;
  CreatedAt: string;
  ExpiresAt: string;
  Current: boolean;
  ReadOnly: boolean;
  CreatedBy?: string;
  Networks?: AssistantNetwork[];
};

export type Login = {
  ID: number;
  User: string;
  Role: "admin" | "external" | "member";
  Disabled: boolean;
  CreatedAt: string;
  Token: string;
  ExpiresAt: string;
  FactorRequired?: boolean;
  StartRoom?: string;
  SuspendedGrants?: number;
};

export type LoginCode = {
  Code: string;
  ExpiresAt: string;
};

export type LoginFrame = {
  Login: LoginUser;
};

export type LoginUser = {
  User: string;
};

export type MailTested = {
  To: string;
};

export type MailedInvites = {
  Invites: Invite[];
  Unsent: UnsentInvite[];
  IsDelayed: boolean;
};

export type MailedLinks = {
  Users: string[];
  WithoutAddress: string[];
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
  StartRoom?: string;
  SuspendedGrants?: number;
  PasswordKnown?: boolean;
};

export type Member = {
  ID: number;
  URL?: string;
  Role: "voter" | "learner";
  Promoting?: boolean;
  Leader?: boolean;
  Connected?: boolean;
  FeatureLevel?: number | null;
  State?: string;
  InflightBytes?: number;
  MatchIndex?: number;
  Lag?: number;
  LastContactMs?: number | null;
  CaughtUp?: boolean;
  Rounds?: number;
  Recovering?: boolean;
  Files?: {
    Count?: number;
    Bytes?: number;
    Missing?: number | null;
    Gone?: number;
    GoneOfMessages?: number;
    CompleteIndex?: number;
    Unused?: number;
    CheckedIndex?: number;
    FetchedBytes?: number;
    Error?: string;
  };
  Options?: {
    Auth?: string;
    Cluster?: string;
    SignOn?: string;
    Domain?: string;
    Shared?: string;
  };
  Version?: string;
  TimeMs?: number;
  Disk?: MemberDisk;
  Damage?: MemberDamage;
  FailedRead?: FailedRead;
  Stuck?: string;
  Backup?: MemberBackup;
  Certificates?: Record<string, number>;
  StalledThread?: string;
  Crashes?: {
    Count?: number;
    Last?: string;
  };
  FlushingMs?: number;
  Ping?: MemberPing;
  Bucket?: MemberBucket;
  MissedOptions?: string[];
  DnsCommand?: {
    Fault?: string;
  };
  ReplacedCode?: string;
  ClockUnsynchronized?: boolean;
  RoundTripsMs?: Record<string, number>;
  OldUpgradeBackups?: string;
  Upgrade?: MemberUpgrade;
  Offsite?: MemberOffsite;
  InternalError?: {
    Summary?: string;
    AgoMs?: number;
  };
  DiskFull?: boolean;
  Waiting?: string;
  Contradicts?: string;
  RejectsLeader?: string;
  DiffersIn?: "cluster" | "key";
  CalledBy?: string;
  OtherHistories?: OtherHistory[];
  RemovalHeldBack?: RemovalHeldBack;
  Snapshot?: {
    SentBytes?: number;
    TotalBytes?: number;
  };
};

export type MemberBackup = {
  TimeMs?: number;
  Index?: number;
  FailedMs?: number;
  Error?: string;
  Stale?: boolean;
  Incomplete?: boolean;
  SameDisk?: boolean;
  OtherDiskMs?: number;
  OldestMs?: number;
  KeptMs?: number;
};

export type MemberBucket = {
  URL: string;
  KeepMs?: number;
  CacheBytes?: number;
  CacheMaxBytes?: number;
  FetchedBytes?: number;
  CopiedBytes?: number;
  Failures?: number;
  Fault?: string;
  Error?: string;
  Team?: string | null;
  Claim?: string;
  Period?: number;
  TimeMs?: number;
  Epoch?: number;
  IsVersioned?: boolean;
  IsUnrenewed?: boolean;
};

export type MemberDamage = {
  Files?: number;
  Reason?: string;
};

export type MemberDisk = {
  FreeBytes: number;
  SizeBytes: number;
  BytesPerDay: number;
  ReserveBytes?: number;
  UploadMaxBytes?: number;
  LacksInodes?: boolean;
};

export type MemberOffsite = {
  ExpectedMs?: number;
  StartedMs?: number;
  TimeMs?: number;
  FailedMs?: number;
  Error?: string;
  Output?: string;
  TurnedOff?: boolean;
};

export type MemberPing = {
  Configured?: boolean;
  Paused?: boolean;
  Error?: string;
};

export type MemberRights = {
  Invites: boolean;
  Emoji: boolean;
};

export type MemberRightsFrame = {
  MemberRights: MemberRights;
  OwnRooms: string[];
};

export type MemberUpgrade = {
  Version: string;
  SinceMs: number;
  Stage: string;
  Reason: string;
};

export type Merged = {
  RoomName: string;
  People: number;
  NewReaders: number;
  PeopleLeft: number;
  Hooks: number;
  HooksLeft: number;
  HooksRefused: number;
  TokensLeft: number;
  ScheduledLeft: number;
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
  Urgent?: boolean;
  NotUrgent?: string;
  Hook?: {
    ID: number;
    Icon?: string;
    IconURL?: string;
    Mail?: {
      From: string;
      Keys: string[];
      Automatic?: boolean;
      QuotedLines?: number;
    };
  };
  Scheduled?: number;
  Reminder?: {
    RoomName: string;
    ID: number;
  };
  Call?: string;
  BuiltInCall?: {
    State: "open" | "ended" | "missed" | "declined";
    People?: string[];
    Seconds?: number;
    Declined?: string[];
  };
  Poll?: {
    Question: string;
    Options: {
      Emoji: string;
      Text: string;
    }[];
    Multiple: boolean;
    Closed?: boolean;
  };
  Confirm?: boolean;
  LinkPreview?: LinkPreview;
  PreviewRequested?: string;
  Files?: File[];
  Layout?: Layout;
  Fallback?: boolean;
  Source?: string;
  Streaming?: "open" | "ended" | "interrupted";
  Assistant?: {
    Context: string;
  };
  Moved?: {
    PostedAt: string;
    ID?: number;
  };
  ByAssistant?: boolean;
  Bot?: boolean;
  NoAccount?: boolean;
  Guest?: boolean;
  Task?: Task;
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

export type MissingPeople = {
  Asked: number;
  Missing: string[];
  RemindedAt?: string;
};

export type MonthOfUse = {
  Month: string;
  ActivePeople: number;
  Messages: number;
};

export type MovedMessage = {
  RoomName: string;
  ID: number;
  Thread: number;
  Left: number;
};

export type MyFactors = {
  TOTP: boolean;
  Passkeys: Passkey[];
  RecoveryCodesLeft: number;
  Required: boolean;
  HasPassword: boolean;
};

export type MyMail = {
  On: boolean;
  IsDelayed: boolean;
  Confirmed: string;
  Unconfirmed: string;
  Suggested: string;
  NeedsPassword: boolean;
  Missed: boolean;
  Error: string;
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
  Section?: string;
  Unread: number;
  Mentions: number;
  Direct: string[] | null;
  Title?: string;
  Archived?: boolean;
  Announcements?: boolean;
  TaskPerThread?: boolean;
  Aliases?: string[];
  External?: boolean;
  Retention?: RoomLimits;
  Notes?: boolean;
  New?: boolean;
  DoneID?: number;
  Invited?: boolean;
  Closed?: boolean;
  Topic?: string;
  OpenTasks?: number;
  NoteVersion?: number;
  LinesVersion?: number;
  Private?: boolean;
  Role?: "owner" | "member" | null;
};

export type MyRoomChange = {
  Joined?: boolean;
  Starred?: boolean;
  Notify?: "all" | "mentions" | "nothing";
  ReadID?: number;
  Section?: string;
};

export type MyRoomFrame = {
  MyRoom: MyRoom;
  Index: number;
};

export type MyTasksFrame = {
  MyTasks: TaskCounts;
};

export type MyThread = {
  RoomName: string;
  ID: number;
  Following: boolean;
  ReadID: number;
  Unread: number;
  Replies: number;
  LastReplyAt: string | null;
  People: string[];
};

export type MyThreadFrame = {
  MyThread: ThreadCursor;
};

export type NamedCertificate = {
  Name: string;
  ExpiresAt: string | null;
  NextAttemptAt: string | null;
  Error: string;
  Replacing: boolean;
};

export type NewInvite = {
  ID: number;
  By: string;
  CreatedAt: string;
  ExpiresAt: string;
  Uses: number | null;
  Used: number;
  Rooms: string[];
  State: "valid" | "expired" | "used up" | "void";
  Role?: "external" | "member";
  Until?: string;
  Mail?: string;
  Users?: string[];
  MailWaits?: boolean;
  URL: string;
  QR?: string[];
};

export type NewJoinToken = {
  Token: string;
  ExpiresAt: string;
  LocalOnly: boolean;
  Replaces: number;
  Down: number[];
  Voters: number;
  Node: number;
  DnsSteps: string[];
};

export type NewToken = {
  ID: number;
  Kind: "api" | "login";
  Label: string;
  Rooms: string[] | null;
  CreatedAt: string;
  ExpiresAt: string;
  Current: boolean;
  ReadOnly: boolean;
  Token: string;
};

export type NodesFrame = {
  Nodes: string[];
};

export type Note = {
  Text: string;
  Version: number;
  User?: string;
  ChangedAt?: string;
};

export type NoteFrame = {
  RoomName: string;
  NoteVersion: number;
};

export type Notification = {
  Show: boolean;
};

export type NotificationChoices = {
  Keywords: Keyword[];
  Notify: "all" | "mentions" | "nothing";
  NameInMuted: boolean;
  Sound: "chime" | "none" | "system";
  Language: string;
  BrowserLanguage: string;
};

export type NotificationsFrame = {
  Notifications: NotificationChoices;
};

export type OfferResult = {
  Mistakes: Record<string, string>;
  Closes: "" | "all" | "form";
};

export type OpenTasksFrame = {
  RoomName: string;
  OpenTasks: number;
};

export type OtherHistory = {
  Epoch: number;
  Node: number;
  URL: string;
  Presence: string;
  Holds?: string | null;
  Posts?: number;
  After?: number;
  DataDir?: string;
  IsCountStale?: boolean;
  OwnHolds?: string | null;
};

export type OwnLinesFrame = {
  OwnLines: Line[];
};

export type OwnRights = {
  Invites: boolean;
  Emoji: boolean;
  OwnRooms: string[];
  OwnEmoji: string[];
};

export type OwnSettings = {
  TimeZone?: string;
  QuietFrom?: string;
  QuietTo?: string;
  PausedUntil?: string | null;
  QuietDays?: ("monday" | "tuesday" | "wednesday" | "thursday" | "friday" | "saturday" | "sunday")[];
  Keywords?: string[];
  Notify?: "all" | "mentions" | "nothing";
  NameInMuted?: boolean;
  Sound?: "chime" | "none" | "system";
  Language?: string;
  BrowserLanguage?: string;
  UrgentFrom?: "everybody" | "nobody" | "people";
};

export type OwnSettingsFrame = {
  Settings: OwnSettings;
};

export type OwnSignOn = {
  Linked: boolean;
  HasPassword: boolean;
  RenewIn: number | null;
  ExpiresIn: number;
  NotRenewed: number | null;
};

export type PageToken = {
  Token: string;
  ExpiresAt: string;
};

export type Passkey = {
  ID: number;
  Label: string;
  Site: string;
  CreatedAt: string;
  UsedAt: string | null;
};

export type PasskeyOptions = {
  Options: Record<string, unknown>;
};

export type PendingRevocation = {
  Name: string | null;
  Error: string;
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

export type Person = {
  User: string;
};

export type PictureChanges = {
  Logo: string | null;
  Avatars: Record<string, string | null>;
};

export type Pictures = {
  Logo: string | null;
  Avatars: Record<string, string>;
  MaxUpload: number;
  Thumbnails?: boolean;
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

export type Posted = {
  ID: number;
  PostedAt: string;
};

export type PostedPoll = {
  ID: number;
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
  Mailed?: "confirmation" | "personal link" | "not yet" | "failed";
  Disabled?: boolean;
  Bot?: boolean;
  Ambiguous?: boolean;
};

export type Prompt = {
  Label: string;
  Text: string;
};

export type ProviderAddress = {
  URL: string;
};

export type PublicAccess = {
  State: "blocked" | "confirmed" | "unchecked";
  Detail: string;
  LastVisitor: string | null;
};

export type PublicFrame = {
  RoomName: string;
  Private: boolean;
};

export type PushService = {
  Origin: string;
  Devices: number;
  Failing: number;
  Error: string;
  FailedAt: string | null;
};

export type PushTest = {
  Status: number;
  Error: string;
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

export type Ready = {
  Ready: true;
  Leader: number;
  Term: number;
  CommitIndex: number;
  AppliedIndex: number;
  DiskFull: boolean;
};

export type RecoveryCodes = {
  RecoveryCodes: string[];
};

export type RefusedCall = {
  At: string;
  Call: string;
  Error: string;
  Detail: string;
};

export type Reminded = {
  Count: number;
};

export type RemovalHeldBack = {
  Reason: string;
  Until: string | null;
};

export type RemovedFrame = {
  RoomName: string;
  Removed: boolean;
};

export type RenameProgress = {
  Amended: number;
};

export type Repeat = {
  Every: "day" | "days" | "month" | "months" | "week" | "weeks" | "year";
  Time: string;
  TimeZone?: string;
  Days?: ("friday" | "monday" | "saturday" | "sunday" | "thursday" | "tuesday" | "wednesday")[];
  Day?: number;
  Week?: -1 | 1 | 2 | 3 | 4;
  Month?: number;
  Interval?: number;
  Start?: string;
};

export type ResetAsked = {
  IsDelayed: boolean;
};

export type ResetFacts = {
  User: string;
  DisplayName: string;
  MayUsePassword: boolean;
  SecondFactor?: boolean;
  Mailed?: boolean;
};

export type ResetFrame = {
  Reset: StreamGap;
};

export type ResetLink = {
  URL: string;
  ExpiresAt: string;
};

export type Retention = {
  MaxAge: number | null;
  MaxMessages: number | null;
  MaxBytes: number | null;
  MaxRooms: number | null;
  EmptyRoomAge: number | null;
  MaxFileBytes?: number;
  RemovalHeldBack?: RemovalHeldBack;
};

export type RetentionFrame = {
  RetentionChanged: boolean;
  RoomName?: string;
};

export type RoleFrame = {
  RoomName: string;
  Role: "member" | "owner" | null;
};

export type Room = {
  Name: string;
  Messages: number;
  Bytes: number;
  FirstID: number;
  LastID: number;
  LastPostedAt: string;
  Title?: string;
  Archived?: boolean;
  Announcements?: boolean;
  TaskPerThread?: boolean;
  Aliases?: string[];
  External?: boolean;
  Retention?: RoomLimits;
  Notes?: boolean;
  New?: boolean;
  DoneID?: number;
  Invited?: boolean;
  Closed?: boolean;
  Topic?: string;
  OpenTasks?: number;
  NoteVersion?: number;
  LinesVersion?: number;
  Direct?: string[] | null;
  Private?: boolean;
  Role?: "owner" | "member" | null;
};

export type RoomCall = {
  Participants: CallParticipant[];
  Ringing: string[];
  Declined: string[];
  StartedAt?: string;
};

export type RoomLimits = {
  MaxAge?: number;
  MaxMessages?: number;
  MaxBytes?: number;
  MaxFileBytes?: number;
  Shared?: ("messages" | "files" | "rooms")[];
};

export type RoomMember = {
  User: string;
  Role: "member" | "owner";
  Since: string;
};

export type RoomPeople = {
  Count: number;
  Users: string[];
};

export type RoomPrivacy = {
  Name: string;
  Private: boolean;
  Role?: "member" | "owner";
  Kept?: number;
};

export type RoomReminder = {
  ID: number;
  User: string;
  At: string;
  Message: string;
  Repeat?: Repeat;
};

export type RoomRetention = {
  MaxAge: number | null;
  MaxMessages: number | null;
  MaxBytes: number | null;
  Effective: {
    MaxAge: number | null;
    MaxMessages: number | null;
    MaxBytes: number | null;
    MaxFileBytes?: number;
  };
  MaxFileBytes?: number;
  RemovalHeldBack?: RemovalHeldBack;
};

export type RoomSettings = {
  Title: string;
  Archived: boolean;
  Announcements: boolean;
  TaskPerThread?: boolean;
};

export type RoomSettingsChange = {
  Title?: string;
  Archived?: boolean;
  Announcements?: boolean;
  TaskPerThread?: boolean;
};

export type RoomSettingsFrame = {
  RoomName: string;
  Settings: RoomSettings;
  Aliases: string[];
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

export type Scheduled = {
  ID: number;
  Kind: "message" | "reminder";
  At: string;
  Message: string;
  RoomName?: string;
  SavedID?: number;
  ForRoom?: boolean;
  Repeat?: Repeat;
  ReplyTo?: number;
  ThreadOnly?: boolean;
  Confirm?: boolean;
  Files?: File[];
  LinkPreview?: LinkPreview;
  Layout?: Layout;
  Fallback?: boolean;
  Source?: string;
  Error?: string;
  ErrorDetail?: string;
};

export type Section = {
  ID: number;
  Name: string;
  Collapsed: boolean;
  Rooms: string[];
  Position?: number;
};

export type SectionsFrame = {
  Sections: SectionsVersion;
};

export type SectionsVersion = {
  Version: string;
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

export type SlashCommand = {
  Command: string;
  Bot: string;
};

export type SoleRoom = {
  RoomName: string;
  Messages: number;
  Direct: boolean;
};

export type StartedCall = {
  ID: number;
  URL: string;
};

export type Status = {
  ID: number;
  Role: "follower" | "precandidate" | "candidate" | "leader" | "learner";
  Term: number;
  Leader: number;
  CommitIndex: number;
  FirstIndex?: number;
  LastIndex?: number;
  DurableIndex?: number;
  MembersAt?: number;
  Epoch?: number;
  FeatureLevel?: number;
  LeaderContactMs?: number | null;
  ProgressFrom?: number | null;
  DiskFull?: boolean;
  Members: Member[];
  Closed?: boolean;
  Turn?: {
    Node?: number;
    Since?: string;
    Version?: string;
  };
  ClusterID?: string;
  Incarnation?: string;
  Recovery?: {
    Reason?: string;
    Waiting?: string;
  } | null;
  Log?: {
    Segments?: number;
    Bytes?: number;
  };
  Files?: {
    Count?: number;
    Bytes?: number;
    Missing?: number | null;
    Gone?: number;
    GoneOfMessages?: number;
    CompleteIndex?: number;
    Unused?: number;
    CheckedIndex?: number;
    FetchedBytes?: number;
    Error?: string;
  };
  CatchUp?: {
    From?: number;
    ReceivedBytes?: number;
    TotalBytes?: number;
  } | null;
  Store?: {
    SnapshotIndex?: number;
    AppliedIndex?: number;
    Lag?: number;
    SearchLag?: number;
    LiveBytes?: number;
    TableBytes?: number;
    VacuumBacklog?: number;
    DamagedFiles?: number;
    RetiredBytes?: number;
  };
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
  BuiltInCalls?: boolean;
  Urgent?: boolean;
  Behind?: boolean;
};

export type Task = {
  State: "open" | "done";
  Assignee?: string;
  By?: string;
};

export type TaskCounts = {
  ForMe: number;
  Waiting: number;
};

export type TaskItem = {
  RoomName: string;
  Post: Message;
};

export type Team = {
  Name: string;
  Logo: string | null;
  Closed: boolean;
  Mail?: boolean;
  KeepOnDevices: boolean;
};

export type TeamEmojiFrame = {
  TeamEmoji: ListVersion;
};

export type TeamFrame = {
  Team: TeamState;
};

export type TeamMail = {
  URL: string;
  NeedsPassword: boolean;
  From: string;
  Address: string;
  On: boolean;
  Suspended: boolean;
  Texts: boolean;
  PerMinute: number;
  Waiting: number;
  SentAt: string | null;
  Error: string;
  FailedAt: string | null;
  Confirmed: number;
  WithoutLink: number;
};

export type TeamPush = {
  Key: string;
  On: boolean;
  Contact?: string;
  Allowed?: string[];
  Services?: PushService[];
};

export type TeamRoom = {
  Name: string;
  Private: boolean;
  Archived: boolean;
  Announcements: boolean;
  Owners: string[];
  People: number;
  Messages: number;
  Title?: string;
  LastActiveOn?: string;
};

export type TeamSettings = {
  KeepOnDevices: boolean;
  SearchInFiles?: boolean;
};

export type TeamState = {
  Name: string;
  Closed?: boolean;
  Mail?: boolean;
  KeepOnDevices?: boolean;
};

export type ThreadCursor = {
  RoomName: string;
  ID: number;
  Following: boolean;
  ReadID: number;
  Back?: boolean;
};

export type Topic = {
  Topic: string;
};

export type TopicFrame = {
  RoomName: string;
  Topic: string;
};

export type TotpSecret = {
  Secret: string;
  URI: string;
  QR: string[];
};

export type TrashedRoom = {
  Name: string;
  Private: boolean;
  Messages: number;
  DeletedAt: string;
  DeletedBy: string | null;
  ExpiresAt: string;
  People: TrashedRoomPerson[];
};

export type TrashedRoomPerson = {
  User: string;
  Owner?: boolean;
  External?: boolean;
  Bot?: boolean;
};

export type TypingFrame = {
  Typing: Typist;
};

export type Typist = {
  RoomName: string;
  User: string;
};

export type UnreadRoom = {
  RoomName: string;
  Unread: number;
  Mentions: number;
  ReadID: number;
  DoneID: number;
  UpTo: number;
  Personal: Message[];
  ByName: number[];
  Threads: ActiveThread[];
  MoreThreads: number;
  Latest: Message[];
};

export type UnsentInvite = {
  Mail: string;
  Code: string;
  Detail: string;
  Values?: Record<string, unknown>;
};

export type UrgentAddressee = {
  User: string;
  State: "limit" | "no_device" | "refuses" | "ringing" | "seen" | "unseen";
};

export type UrgentRing = {
  RoomName: string;
  Post: Message;
};

export type UrgentRingFrame = {
  UrgentRing: UrgentRing;
};

export type UsedCommand = {
  RoomName: string;
  User: string;
  Name: string;
  Text: string;
  Thread?: number;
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

export type WritingChoices = {
  Marks: "markdown" | "slack";
};

export type WritingFrame = {
  Writing: WritingChoices;
};
