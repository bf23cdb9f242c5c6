// The types of the plain calls. `make reference` writes this file from the server's declarations.

import type * as api from "./protocol.js";

export class PlainCalls {
  /**
   * Add a passkey. `POST /me/passkeys`
   *
   * For the login that asked for the options. The account's first factor ends its other logins. The account gets a
   * direct message about it.
   */
  addPasskey(options: {
    /** The browser's `PublicKeyCredential`, as its `toJSON()` gives it. */
    credential: object;
    /** At most 255 bytes of UTF-8, without control or invisible characters. */
    label?: string;
  }): Promise<api.Answers["POST"]["me/passkeys"]>;

  /**
   * Add many people to a public or private room. `POST /rooms/{room}/people`
   *
   * For owners of the room and for administrators. If one of the people cannot be added, nobody is. More than 500
   * are added in steps of that many, so repeat a request that got no answer. Those who had left the room are added
   * again.
   */
  addPeople(room: string, options?: {
    /** Names of accounts. */
    users?: readonly string[];
    /** `true`, in place of `Users`: all enabled members and administrators. No bot or external person. */
    everybody?: boolean;
  }): Promise<api.Answers["POST"]["rooms/{}/people"]>;
  /**
   * Add many people to a public or private room. `POST /rooms/{room}/people`
   *
   * For owners of the room and for administrators. If one of the people cannot be added, nobody is. More than 500
   * are added in steps of that many, so repeat a request that got no answer. Those who had left the room are added
   * again.
   */
  addPeople(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** Names of accounts. */
    users?: readonly string[];
    /** `true`, in place of `Users`: all enabled members and administrators. No bot or external person. */
    everybody?: boolean;
  }): Promise<api.Answers["POST"]["rooms/{}/people"]>;

  /**
   * Add a colleague to a public room. `PUT /rooms/{room}/people/{user}`
   *
   * For accounts. The colleague joins the room as if by choice, and can leave it. Private rooms have
   * `/rooms/{room}/members` instead (403 `room_private`). It counts for `--post-rate`. Only its owners and
   * administrators add an external person, who can then read the room's whole history.
   */
  addPerson(room: string, user: string): Promise<api.Answers["PUT"]["rooms/{}/people/{}"]>;
  /**
   * Add a colleague to a public room. `PUT /rooms/{room}/people/{user}`
   *
   * For accounts. The colleague joins the room as if by choice, and can leave it. Private rooms have
   * `/rooms/{room}/members` instead (403 `room_private`). It counts for `--post-rate`. Only its owners and
   * administrators add an external person, who can then read the room's whole history.
   */
  addPerson(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The account's name, in any case. */
    user: string;
  }): Promise<api.Answers["PUT"]["rooms/{}/people/{}"]>;

  /**
   * Add a piece to a growing message, or end it. `POST /rooms/{room}/answers/{id}`
   *
   * For the bot that began it, on any node. Send one piece at a time. Pieces do not count for `--post-rate`. The
   * end is one edit, without `EditedAt`. An answer that gets no piece for a minute ends as `interrupted`; so does
   * one whose nodes have mostly restarted since its last piece. While the bot has a socket of Slack's Socket Mode,
   * it has five minutes. No answer stays open for more than 30 minutes.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  addToAnswer(room: string, id: number, text?: string, options?: {
    /** This piece is the last, and ends the message. */
    end?: boolean;
    /** With `End`: shown below the text. */
    layout?: api.Layout;
    /** The idempotency key. By default it is random. */
    key?: string;
  }): Promise<api.Answers["POST"]["rooms/{}/answers/{}"]>;
  /**
   * Add a piece to a growing message, or end it. `POST /rooms/{room}/answers/{id}`
   *
   * For the bot that began it, on any node. Send one piece at a time. Pieces do not count for `--post-rate`. The
   * end is one edit, without `EditedAt`. An answer that gets no piece for a minute ends as `interrupted`; so does
   * one whose nodes have mostly restarted since its last piece. While the bot has a socket of Slack's Socket Mode,
   * it has five minutes. No answer stays open for more than 30 minutes.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  addToAnswer(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The message's ID. */
    id: number;
    /** Markdown. It may be empty. All pieces together have the limits of a message. */
    text?: string;
    /** This piece is the last, and ends the message. */
    end?: boolean;
    /** With `End`: shown below the text. */
    layout?: api.Layout;
    /** The idempotency key. By default it is random. */
    key?: string;
  }): Promise<api.Answers["POST"]["rooms/{}/answers/{}"]>;

  /**
   * Ask for a download of one's own data. `POST /me/downloads`
   *
   * It needs a login. An API token gets 403 `api_token`, because the archive has messages from rooms that the
   * account may no longer read. Each worker gives an account 5 downloads an hour, and one at a time.
   */
  askForOwnData(): Promise<api.Answers["POST"]["me/downloads"]>;

  /**
   * Whether assistants can log in by OAuth. `GET /team/assistants`
   *
   * For administrators.
   */
  assistantSettings(): Promise<api.Answers["GET"]["team/assistants"]>;

  /**
   * How long the audit log keeps its records. `GET /team/audit-limit`
   *
   * For administrators.
   */
  auditLimit(): Promise<api.Answers["GET"]["team/audit-limit"]>;

  /**
   * Whether a person's notifications are paused. `GET /users/{user}/availability`
   *
   * For every account that sees this person. It does not tell when the pause ends.
   */
  availability(user: string): Promise<api.Answers["GET"]["users/{}/availability"]>;
  /**
   * Whether a person's notifications are paused. `GET /users/{user}/availability`
   *
   * For every account that sees this person. It does not tell when the pause ends.
   */
  availability(options: {
    /** The account's name, in any case. */
    user: string;
  }): Promise<api.Answers["GET"]["users/{}/availability"]>;

  /**
   * Mail a link that confirms an address as yours. `POST /me/mail/address`
   *
   * It needs a login. The link lasts a day. Until it is used, your present address stays.
   */
  beginMailAddress(email: string, options?: {
    /** 8 characters to 1 KiB of UTF-8. */
    password?: string;
  }): Promise<api.Answers["POST"]["me/mail/address"]>;
  /**
   * Mail a link that confirms an address as yours. `POST /me/mail/address`
   *
   * It needs a login. The link lasts a day. Until it is used, your present address stays.
   */
  beginMailAddress(options: {
    email: string;
    /** 8 characters to 1 KiB of UTF-8. */
    password?: string;
  }): Promise<api.Answers["POST"]["me/mail/address"]>;

  /**
   * Begin to add a passkey. `POST /me/passkeys/options`
   *
   * It needs a login and the password, which counts for `--login-attempts`. The page needs HTTPS and a host name
   * (409 `passkeys_unavailable`). Any node takes the answer, once, within 5 minutes.
   */
  beginPasskey(password: string): Promise<api.Answers["POST"]["me/passkeys/options"]>;
  /**
   * Begin to add a passkey. `POST /me/passkeys/options`
   *
   * It needs a login and the password, which counts for `--login-attempts`. The page needs HTTPS and a host name
   * (409 `passkeys_unavailable`). Any node takes the answer, once, within 5 minutes.
   */
  beginPasskey(options: {
    /** 8 characters to 1 KiB of UTF-8. */
    password: string;
  }): Promise<api.Answers["POST"]["me/passkeys/options"]>;

  /**
   * Begin to log in with a passkey. `POST /login/passkey/options`
   *
   * Any node takes the answer, once, within 5 minutes.
   */
  beginPasskeyLogin(): Promise<api.Answers["POST"]["login/passkey/options"]>;

  /**
   * Begin to set up an authenticator app. `POST /me/totp`
   *
   * It needs a login and the password, which counts for `--login-attempts`. Nothing changes until `PUT /me/totp`,
   * within 60 minutes.
   */
  beginTotp(password: string, options?: {
    /** `true`: also the QR code of `URI`. */
    qr?: boolean;
  }): Promise<api.Answers["POST"]["me/totp"]>;
  /**
   * Begin to set up an authenticator app. `POST /me/totp`
   *
   * It needs a login and the password, which counts for `--login-attempts`. Nothing changes until `PUT /me/totp`,
   * within 60 minutes.
   */
  beginTotp(options: {
    /** 8 characters to 1 KiB of UTF-8. */
    password: string;
    /** `true`: also the QR code of `URI`. */
    qr?: boolean;
  }): Promise<api.Answers["POST"]["me/totp"]>;

  /**
   * Whether a bot is connected, what waits for it, and its refused calls. `GET /team/bots/{user}/status`
   *
   * For administrators.
   */
  botStatus(name: string): Promise<api.Answers["GET"]["team/bots/{}/status"]>;
  /**
   * Whether a bot is connected, what waits for it, and its refused calls. `GET /team/bots/{user}/status`
   *
   * For administrators.
   */
  botStatus(options: {
    /** The account's name, in any case. */
    name: string;
  }): Promise<api.Answers["GET"]["team/bots/{}/status"]>;

  /**
   * The bots in order of name, without their tokens. `GET /team/bots`
   *
   * For administrators.
   */
  bots(): Promise<api.Answers["GET"]["team/bots"]>;

  /**
   * The state of the team's bucket for files. `GET /team/bucket`
   *
   * For administrators.
   */
  bucket(): Promise<api.Answers["GET"]["team/bucket"]>;

  /**
   * Get the STUN and TURN servers with credentials, to check them. `POST /team/calls/credentials`
   *
   * For administrators. Participants get theirs by the frame `CallJoined`.
   */
  callCredentials(): Promise<api.Answers["POST"]["team/calls/credentials"]>;

  /**
   * The team's settings for calls. `GET /team/calls`
   *
   * For administrators.
   */
  callSettings(): Promise<api.Answers["GET"]["team/calls"]>;

  /**
   * The certificates of `--domain`. `GET /team/certificates`
   *
   * For administrators. A node without a leader answers from what it knows.
   */
  certificates(): Promise<api.Answers["GET"]["team/certificates"]>;

  /**
   * Change a scheduled message or a reminder. `PATCH /me/scheduled/{id}`
   *
   * Fields that are left out keep their values. A message that has failed is tried again, and a repeating reminder
   * goes on. Of such a reminder, `At` moves only the next time.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  changeScheduled(id: number, options?: {
    text?: string;
    /**
     * Such as `2030-12-01T09:00:00Z`. Without an offset, it is in the account's `TimeZone`; there, an hour that
     * daylight saving skips counts as the next, and one that it repeats as the first. null: now.
     */
    at?: Date | string | null;
    /** In another room, the message is no reply any more. */
    room?: string;
    /** In place of `At`. null: only once more. */
    repeat?: {
      Every: "day" | "days" | "month" | "months" | "week" | "weeks" | "year";
      Time: string;
      TimeZone?: string;
      Days?: readonly ("friday" | "monday" | "saturday" | "sunday" | "thursday" | "tuesday" | "wednesday")[];
      Day?: number;
      Week?: -1 | 1 | 2 | 3 | 4;
      Month?: number;
      Interval?: number;
      Start?: string;
      From?: string;
    } | null;
  }): Promise<api.Answers["PATCH"]["me/scheduled/{}"]>;
  /**
   * Change a scheduled message or a reminder. `PATCH /me/scheduled/{id}`
   *
   * Fields that are left out keep their values. A message that has failed is tried again, and a repeating reminder
   * goes on. Of such a reminder, `At` moves only the next time.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  changeScheduled(options: {
    id: number;
    text?: string;
    /**
     * Such as `2030-12-01T09:00:00Z`. Without an offset, it is in the account's `TimeZone`; there, an hour that
     * daylight saving skips counts as the next, and one that it repeats as the first. null: now.
     */
    at?: Date | string | null;
    /** In another room, the message is no reply any more. */
    room?: string;
    /** In place of `At`. null: only once more. */
    repeat?: {
      Every: "day" | "days" | "month" | "months" | "week" | "weeks" | "year";
      Time: string;
      TimeZone?: string;
      Days?: readonly ("friday" | "monday" | "saturday" | "sunday" | "thursday" | "tuesday" | "wednesday")[];
      Day?: number;
      Week?: -1 | 1 | 2 | 3 | 4;
      Month?: number;
      Interval?: number;
      Start?: string;
      From?: string;
    } | null;
  }): Promise<api.Answers["PATCH"]["me/scheduled/{}"]>;

  /**
   * Rename, collapse or expand a section. `PATCH /me/sections/{id}`
   *
   * Fields that are left out keep their values. The request counts for `--post-rate`.
   */
  changeSection(id: number, options?: {
    /** From 1 to 60 characters. */
    name?: string;
    collapsed?: boolean;
  }): Promise<api.Answers["PATCH"]["me/sections/{}"]>;
  /**
   * Rename, collapse or expand a section. `PATCH /me/sections/{id}`
   *
   * Fields that are left out keep their values. The request counts for `--post-rate`.
   */
  changeSection(options: {
    /** The section's ID. */
    id: number;
    /** From 1 to 60 characters. */
    name?: string;
    collapsed?: boolean;
  }): Promise<api.Answers["PATCH"]["me/sections/{}"]>;

  /**
   * Check a setup or invite link without using it. `POST /team/check`
   *
   * Also for guests with `--auth required`. It refuses a code as `POST /users` would.
   */
  checkLink(options?: {
    /** The end of the setup link. It creates the first administrator. */
    setup?: string | null;
    /** The end of an invite link. It creates a member. */
    invite?: string | null;
  }): Promise<api.Answers["POST"]["team/check"]>;

  /**
   * Make this cluster the one that writes to the bucket. `POST /team/bucket/claim`
   *
   * For administrators. For a restored, recovered or copied cluster, after a move out, and after the bucket has
   * lost its marker. The former owner then only reads. That one first gets three minutes to answer that it still
   * runs: repeat the request while it gets `bucket_owner_asked`. `Force`: at once, also while it runs.
   */
  claimBucket(options?: {
    force?: boolean;
  }): Promise<api.Answers["POST"]["team/bucket/claim"]>;

  /**
   * Use a control of a bot's message. `POST /rooms/{room}/messages/{id}/clicks`
   *
   * For accounts that may post there. What `Layout` lacks gets 409 `not_offered`. It waits for the bot, and is
   * never kept for later: 409 `bot_offline` or `bot_silent`. A repeated request counts again. It counts for
   * `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  click(room: string, id: number, options?: {
    /** The `Name` of the block. */
    block?: string;
    /** The `Name` of the control. */
    control?: string;
    /** What was chosen or typed. A button needs none. */
    values?: readonly string[];
    /** The values of the controls, by block and name. */
    state?: Record<string, Record<string, readonly string[]>>;
    /** A random name. A form that the bot opens in return comes as a `View` frame with this `Trigger`. */
    trigger?: string;
  }): Promise<api.Answers["POST"]["rooms/{}/messages/{}/clicks"]>;
  /**
   * Use a control of a bot's message. `POST /rooms/{room}/messages/{id}/clicks`
   *
   * For accounts that may post there. What `Layout` lacks gets 409 `not_offered`. It waits for the bot, and is
   * never kept for later: 409 `bot_offline` or `bot_silent`. A repeated request counts again. It counts for
   * `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  click(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The message's ID. */
    id: number;
    /** The `Name` of the block. */
    block?: string;
    /** The `Name` of the control. */
    control?: string;
    /** What was chosen or typed. A button needs none. */
    values?: readonly string[];
    /** The values of the controls, by block and name. */
    state?: Record<string, Record<string, readonly string[]>>;
    /** A random name. A form that the bot opens in return comes as a `View` frame with this `Trigger`. */
    trigger?: string;
  }): Promise<api.Answers["POST"]["rooms/{}/messages/{}/clicks"]>;

  /**
   * Close a poll, or reopen it. `PUT /rooms/{room}/polls/{id}`
   *
   * For its author, the room's owners and administrators. It is an edit that sets `Closed` in `Poll`. From then
   * on, to give or take back a vote answers `poll_closed`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  closePoll(room: string, id: number, options?: {
    /** `false` reopens the poll. */
    closed?: boolean;
  }): Promise<api.Answers["PUT"]["rooms/{}/polls/{}"]>;
  /**
   * Close a poll, or reopen it. `PUT /rooms/{room}/polls/{id}`
   *
   * For its author, the room's owners and administrators. It is an edit that sets `Closed` in `Poll`. From then
   * on, to give or take back a vote answers `poll_closed`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  closePoll(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The message's ID. */
    id: number;
    /** `false` reopens the poll. */
    closed?: boolean;
  }): Promise<api.Answers["PUT"]["rooms/{}/polls/{}"]>;

  /**
   * The slash commands of a room. `GET /rooms/{room}/commands`
   *
   * For accounts. Those of the enabled bots that can read the room, connected or not.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  commands(room: string): Promise<api.Answers["GET"]["rooms/{}/commands"]>;
  /**
   * The slash commands of a room. `GET /rooms/{room}/commands`
   *
   * For accounts. Those of the enabled bots that can read the room, connected or not.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  commands(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
  }): Promise<api.Answers["GET"]["rooms/{}/commands"]>;

  /**
   * Confirm a suspended grant. `POST /team/grants/{id}/confirm`
   *
   * It then works again. An API token may not do this. Members confirm their own hooks, passkeys, mail address and
   * sign-on, and administrators any grant.
   */
  confirmGrant(id: string): Promise<api.Answers["POST"]["team/grants/{}/confirm"]>;
  /**
   * Confirm a suspended grant. `POST /team/grants/{id}/confirm`
   *
   * It then works again. An API token may not do this. Members confirm their own hooks, passkeys, mail address and
   * sign-on, and administrators any grant.
   */
  confirmGrant(options: {
    /** The grant's ID. */
    id: string;
  }): Promise<api.Answers["POST"]["team/grants/{}/confirm"]>;

  /**
   * Turn the authenticator app on, with its first code. `PUT /me/totp`
   *
   * It replaces an earlier app. The account's first factor ends its other logins. The account gets a direct
   * message about it. From then on `POST /login` needs `Code`. Each code works once. After 10 wrong ones in a row,
   * each further one waits longer, from a minute to an hour (429 `too_many_codes`).
   */
  confirmTotp(code: string, options?: {
    /** Unused recovery codes stay valid, and the answer then has no new ones. False replaces them. */
    keepRecoveryCodes?: boolean;
  }): Promise<api.Answers["PUT"]["me/totp"]>;
  /**
   * Turn the authenticator app on, with its first code. `PUT /me/totp`
   *
   * It replaces an earlier app. The account's first factor ends its other logins. The account gets a direct
   * message about it. From then on `POST /login` needs `Code`. Each code works once. After 10 wrong ones in a row,
   * each further one waits longer, from a minute to an hour (429 `too_many_codes`).
   */
  confirmTotp(options: {
    code: string;
    /** Unused recovery codes stay valid, and the answer then has no new ones. False replaces them. */
    keepRecoveryCodes?: boolean;
  }): Promise<api.Answers["PUT"]["me/totp"]>;

  /**
   * Create a bot. `POST /team/bots`
   *
   * For administrators. An API token may not do this. The tokens are shown only once, and do not expire. A bot is
   * an account without a password, so its name must be free (409 `name_taken`). A team has at most 1,000 (409
   * `too_many_bots`).
   */
  createBot(name: string, options?: {
    /**
     * Its program is called at these, as by Slack, once `PUT /hooks/outgoing` allows their origins. Those that are
     * left out stay. `{}` removes them all, and so does `{"Commands":{}}`. An API token may not set them.
     */
    requestURLs?: api.BotUrlsChange;
    /**
     * Its slash commands. A command is a slash and 1 to 32 lower-case letters, digits, hyphens or underscores, such
     * as /deploy. Only one bot can have each (409 `command_taken`).
     */
    commands?: readonly string[];
    /** It is only in the public rooms that it was added to, or has joined. */
    invitedOnly?: boolean;
    /** Slack's API shows it everybody's e-mail address, and finds people by it. */
    readsEmails?: boolean;
    /** It shows a home to each person who asks. */
    home?: boolean;
    /** Each conversation in its direct rooms is a thread. */
    assistant?: boolean;
    shortcuts?: readonly api.BotShortcut[];
    /** The only events that it gets, by HTTP and by Socket Mode. null: all, as at first. */
    subscriptions?: readonly ("app_home_opened" | "app_mention" | "assistant_thread_context_changed" | "assistant_thread_started" | "channel_created" | "member_joined_channel" | "message.channels" | "message.groups" | "message.im" | "message.mpim" | "reaction_added" | "reaction_removed" | "team_join")[] | null;
    /**
     * Of a Slack app, as an object. It sets `Commands`, `Home`, `Assistant` and `Shortcuts`, unless they are given.
     * One that is not for Socket Mode sets `RequestURLs` too. Its events become the `Subscriptions` of a new bot or
     * of one that has some, unless it is for Socket Mode and the bot has no URL for events.
     */
    manifest?: {
      display_information: object;
    };
    /**
     * Where its program reaches the chat, for `SLACK_API_URL` and `response_url`. An API token cannot set it. With
     * the first `RequestURLs`, the default is where this request went.
     */
    address?: string;
  }): Promise<api.Answers["POST"]["team/bots"]>;
  /**
   * Create a bot. `POST /team/bots`
   *
   * For administrators. An API token may not do this. The tokens are shown only once, and do not expire. A bot is
   * an account without a password, so its name must be free (409 `name_taken`). A team has at most 1,000 (409
   * `too_many_bots`).
   */
  createBot(options: {
    /** At most 255 bytes of UTF-8. */
    name: string;
    /**
     * Its program is called at these, as by Slack, once `PUT /hooks/outgoing` allows their origins. Those that are
     * left out stay. `{}` removes them all, and so does `{"Commands":{}}`. An API token may not set them.
     */
    requestURLs?: api.BotUrlsChange;
    /**
     * Its slash commands. A command is a slash and 1 to 32 lower-case letters, digits, hyphens or underscores, such
     * as /deploy. Only one bot can have each (409 `command_taken`).
     */
    commands?: readonly string[];
    /** It is only in the public rooms that it was added to, or has joined. */
    invitedOnly?: boolean;
    /** Slack's API shows it everybody's e-mail address, and finds people by it. */
    readsEmails?: boolean;
    /** It shows a home to each person who asks. */
    home?: boolean;
    /** Each conversation in its direct rooms is a thread. */
    assistant?: boolean;
    shortcuts?: readonly api.BotShortcut[];
    /** The only events that it gets, by HTTP and by Socket Mode. null: all, as at first. */
    subscriptions?: readonly ("app_home_opened" | "app_mention" | "assistant_thread_context_changed" | "assistant_thread_started" | "channel_created" | "member_joined_channel" | "message.channels" | "message.groups" | "message.im" | "message.mpim" | "reaction_added" | "reaction_removed" | "team_join")[] | null;
    /**
     * Of a Slack app, as an object. It sets `Commands`, `Home`, `Assistant` and `Shortcuts`, unless they are given.
     * One that is not for Socket Mode sets `RequestURLs` too. Its events become the `Subscriptions` of a new bot or
     * of one that has some, unless it is for Socket Mode and the bot has no URL for events.
     */
    manifest?: {
      display_information: object;
    };
    /**
     * Where its program reaches the chat, for `SLACK_API_URL` and `response_url`. An API token cannot set it. With
     * the first `RequestURLs`, the default is where this request went.
     */
    address?: string;
  }): Promise<api.Answers["POST"]["team/bots"]>;

  /**
   * Create an incoming or outgoing hook. `POST /rooms/{room}/hooks`
   *
   * For accounts that may write in the room, but not with an API token. A hook ends with its room, its creator's
   * account, or that account's membership. Limits: 500 a room, 5000 an account, 50,000 in all, 200 of them
   * outgoing. For an outgoing hook, the leader posts `{"RoomName","Post"}` of each new message to `Target`, in
   * order, signed as Standard Webhooks. Without a 2xx in 15 s it repeats the message with the same `webhook-id`,
   * after 1 s to 300 s; later messages wait. 410, or 1,000 failures, stop the hook. Deleted messages are not sent.
   * All hooks together send at most 100 requests a second.
   */
  createHook(room: string, label?: string, options?: {
    /** The receiver's URL. Missing: an incoming hook. */
    target?: string;
    /** Outgoing: send only messages that begin with it, in any case. */
    word?: string;
    /**
     * Incoming: a group of at most 10 people. A firing alert of Alertmanager or Grafana whose `severity` is
     * `critical` or `page` is an urgent message for them, at most once in 4 hours. Empty: none.
     */
    urgentFor?: string;
  }): Promise<api.Answers["POST"]["rooms/{}/hooks"]>;
  /**
   * Create an incoming or outgoing hook. `POST /rooms/{room}/hooks`
   *
   * For accounts that may write in the room, but not with an API token. A hook ends with its room, its creator's
   * account, or that account's membership. Limits: 500 a room, 5000 an account, 50,000 in all, 200 of them
   * outgoing. For an outgoing hook, the leader posts `{"RoomName","Post"}` of each new message to `Target`, in
   * order, signed as Standard Webhooks. Without a 2xx in 15 s it repeats the message with the same `webhook-id`,
   * after 1 s to 300 s; later messages wait. 410, or 1,000 failures, stop the hook. Deleted messages are not sent.
   * All hooks together send at most 100 requests a second.
   */
  createHook(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** At most 255 bytes of UTF-8, without control or invisible characters. */
    label?: string;
    /** The receiver's URL. Missing: an incoming hook. */
    target?: string;
    /** Outgoing: send only messages that begin with it, in any case. */
    word?: string;
    /**
     * Incoming: a group of at most 10 people. A firing alert of Alertmanager or Grafana whose `severity` is
     * `critical` or `page` is an urgent message for them, at most once in 4 hours. Empty: none.
     */
    urgentFor?: string;
  }): Promise<api.Answers["POST"]["rooms/{}/hooks"]>;

  /**
   * A token with which a server joins. `POST /raft/join-tokens`
   *
   * For administrators. Not with an API token. It works once, within an hour, and while its maker is an
   * administrator. Whoever uses it gets the cluster key and all messages.
   */
  createJoinToken(options?: {
    /** A member that is down. It is removed when the server joins with its id, unless it is up again by then. */
    replace?: number;
  }): Promise<api.Answers["POST"]["raft/join-tokens"]>;

  /**
   * Create a code for one login where your passkey does not work. `POST /me/login-code`
   *
   * It needs a login and the password, which counts for `--login-attempts`. The code works once as `Code` of `POST
   * /login`, within 10 minutes. It replaces an earlier one.
   */
  createLoginCode(password: string): Promise<api.Answers["POST"]["me/login-code"]>;
  /**
   * Create a code for one login where your passkey does not work. `POST /me/login-code`
   *
   * It needs a login and the password, which counts for `--login-attempts`. The code works once as `Code` of `POST
   * /login`, within 10 minutes. It replaces an earlier one.
   */
  createLoginCode(options: {
    /** 8 characters to 1 KiB of UTF-8. */
    password: string;
  }): Promise<api.Answers["POST"]["me/login-code"]>;

  /**
   * Create a password reset link. `POST /users/{user}/reset-link`
   *
   * For administrators. An API token may not do this. The link is shown only once, and begins as that of an
   * invite. The old password works until it is used. It ends with the account's next link or password, when the
   * account is disabled, when its creator is reset or stops being an administrator, and at a restore.
   */
  createResetLink(user: string, options?: {
    /** The URL of the web client, with which the link begins. */
    address?: string;
    /** Missing: 7d. */
    expiresIn?: string | number | null;
  }): Promise<api.Answers["POST"]["users/{}/reset-link"]>;
  /**
   * Create a password reset link. `POST /users/{user}/reset-link`
   *
   * For administrators. An API token may not do this. The link is shown only once, and begins as that of an
   * invite. The old password works until it is used. It ends with the account's next link or password, when the
   * account is disabled, when its creator is reset or stops being an administrator, and at a restore.
   */
  createResetLink(options: {
    /** The account's name, in any case. */
    user: string;
    /** The URL of the web client, with which the link begins. */
    address?: string;
    /** Missing: 7d. */
    expiresIn?: string | number | null;
  }): Promise<api.Answers["POST"]["users/{}/reset-link"]>;

  /**
   * The rooms in which new people start. `GET /team/default-rooms`
   *
   * For administrators. A room leaves the list when it becomes private or is removed for good.
   */
  defaultRooms(): Promise<api.Answers["GET"]["team/default-rooms"]>;

  /**
   * Delete a message. `DELETE /rooms/{room}/messages/{id}`
   *
   * For its author, for owners of a private room, and for administrators. 204 also if there is no such message.
   * The message still counts for `MaxMessages` and `MaxBytes` until retention would have removed it. The old text
   * usually leaves each disk after three times `--delete-grace`. Like all removed text, it leaves after 24 times
   * that period at the latest. Backups keep it.
   *
   * Deletions count towards `--post-rate`. Their number has no limit.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  delete(room: string, id: number): Promise<api.Answers["DELETE"]["rooms/{}/messages/{}"]>;
  /**
   * Delete a message. `DELETE /rooms/{room}/messages/{id}`
   *
   * For its author, for owners of a private room, and for administrators. 204 also if there is no such message.
   * The message still counts for `MaxMessages` and `MaxBytes` until retention would have removed it. The old text
   * usually leaves each disk after three times `--delete-grace`. Like all removed text, it leaves after 24 times
   * that period at the latest. Backups keep it.
   *
   * Deletions count towards `--post-rate`. Their number has no limit.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  delete(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The message's ID. */
    id: number;
  }): Promise<api.Answers["DELETE"]["rooms/{}/messages/{}"]>;

  /**
   * Delete a bot. `DELETE /team/bots/{user}`
   *
   * For administrators. Its name and its commands are free again. Its messages stay.
   */
  deleteBot(name: string): Promise<api.Answers["DELETE"]["team/bots/{}"]>;
  /**
   * Delete a bot. `DELETE /team/bots/{user}`
   *
   * For administrators. Its name and its commands are free again. Its messages stay.
   */
  deleteBot(options: {
    /** The account's name, in any case. */
    name: string;
  }): Promise<api.Answers["DELETE"]["team/bots/{}"]>;

  /**
   * Remove a hook. `DELETE /rooms/{room}/hooks/{id}`
   *
   * For its creator, the room's owners and administrators.
   */
  deleteHook(room: string, id: number): Promise<api.Answers["DELETE"]["rooms/{}/hooks/{}"]>;
  /**
   * Remove a hook. `DELETE /rooms/{room}/hooks/{id}`
   *
   * For its creator, the room's owners and administrators.
   */
  deleteHook(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    id: number;
  }): Promise<api.Answers["DELETE"]["rooms/{}/hooks/{}"]>;

  /**
   * Remove a room and all its messages. `DELETE /rooms/{room}`
   *
   * For administrators. Owners may remove their private room, too. The room's policy goes as well. 204 also if
   * there is no such room. A later room of this name has higher IDs. WebSockets that watch it stay open. The name
   * of a private room stays private: posts are refused until somebody creates the room again, or an administrator
   * makes it public.
   */
  deleteRoom(room: string, options?: {
    /** `true`: change nothing, and show what would be removed now. Owners see only what their room's policy removes. */
    dryRun?: boolean;
  }): Promise<api.Answers["DELETE"]["rooms/{}"]>;
  /**
   * Remove a room and all its messages. `DELETE /rooms/{room}`
   *
   * For administrators. Owners may remove their private room, too. The room's policy goes as well. 204 also if
   * there is no such room. A later room of this name has higher IDs. WebSockets that watch it stay open. The name
   * of a private room stays private: posts are refused until somebody creates the room again, or an administrator
   * makes it public.
   */
  deleteRoom(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** `true`: change nothing, and show what would be removed now. Owners see only what their room's policy removes. */
    dryRun?: boolean;
  }): Promise<api.Answers["DELETE"]["rooms/{}"]>;

  /**
   * Delete a scheduled message or a reminder. `DELETE /me/scheduled/{id}`
   *
   * After 204 it will not be posted.
   */
  deleteScheduled(id: number): Promise<api.Answers["DELETE"]["me/scheduled/{}"]>;
  /**
   * Delete a scheduled message or a reminder. `DELETE /me/scheduled/{id}`
   *
   * After 204 it will not be posted.
   */
  deleteScheduled(options: {
    id: number;
  }): Promise<api.Answers["DELETE"]["me/scheduled/{}"]>;

  /**
   * Remove a section. `DELETE /me/sections/{id}`
   *
   * The account stays in the section's rooms. 204 also if there is no such section.
   */
  deleteSection(id: number): Promise<api.Answers["DELETE"]["me/sections/{}"]>;
  /**
   * Remove a section. `DELETE /me/sections/{id}`
   *
   * The account stays in the section's rooms. 204 also if there is no such section.
   */
  deleteSection(options: {
    /** The section's ID. */
    id: number;
  }): Promise<api.Answers["DELETE"]["me/sections/{}"]>;

  /**
   * Delete an account. `DELETE /users/{user}`
   *
   * For administrators. An API token cannot do this to an administrator. The name is free again. Messages stay
   * under the name but belong to nobody: later owners of the name cannot edit them. The account leaves its private
   * rooms. Rooms without another member are removed (`GET /users/{user}/sole-rooms`). `GET /users/{user}/grants`
   * tells what else stops, and what goes on working.
   */
  deleteUser(user: string, options?: {
    /**
     * `true`: also if that erases private rooms with messages, which otherwise gets 409 `has_sole_rooms`. The
     * account's notes and direct rooms need no such consent.
     */
    deleteRooms?: boolean;
  }): Promise<api.Answers["DELETE"]["users/{}"]>;
  /**
   * Delete an account. `DELETE /users/{user}`
   *
   * For administrators. An API token cannot do this to an administrator. The name is free again. Messages stay
   * under the name but belong to nobody: later owners of the name cannot edit them. The account leaves its private
   * rooms. Rooms without another member are removed (`GET /users/{user}/sole-rooms`). `GET /users/{user}/grants`
   * tells what else stops, and what goes on working.
   */
  deleteUser(options: {
    /** The account's name, in any case. */
    user: string;
    /**
     * `true`: also if that erases private rooms with messages, which otherwise gets 409 `has_sole_rooms`. The
     * account's notes and direct rooms need no such consent.
     */
    deleteRooms?: boolean;
  }): Promise<api.Answers["DELETE"]["users/{}"]>;

  /**
   * Disable an account and delete all its messages. `DELETE /users/{user}/messages`
   *
   * For administrators. For spam. It covers all rooms, private ones too, and what the account's hooks posted. The
   * answer comes at once. The leader then deletes, and a new leader continues. `GET /users/{user}` has
   * `DeletingMessages` until it is done. It cannot be stopped or undone. An API token cannot do this to an
   * administrator.
   */
  deleteUserMessages(user: string): Promise<api.Answers["DELETE"]["users/{}/messages"]>;
  /**
   * Disable an account and delete all its messages. `DELETE /users/{user}/messages`
   *
   * For administrators. For spam. It covers all rooms, private ones too, and what the account's hooks posted. The
   * answer comes at once. The leader then deletes, and a new leader continues. `GET /users/{user}` has
   * `DeletingMessages` until it is done. It cannot be stopped or undone. An API token cannot do this to an
   * administrator.
   */
  deleteUserMessages(options: {
    /** The account's name, in any case. */
    user: string;
  }): Promise<api.Answers["DELETE"]["users/{}/messages"]>;

  /**
   * A voter becomes a learner. `POST /raft/{id}/demote`
   *
   * For administrators. A leader hands over first.
   */
  demoteNode(id: number, options?: {
    /** Go ahead although the other voters lack files. Those that only this member has may be lost. */
    force?: boolean;
  }): Promise<api.Answers["POST"]["raft/{}/demote"]>;
  /**
   * A voter becomes a learner. `POST /raft/{id}/demote`
   *
   * For administrators. A leader hands over first.
   */
  demoteNode(options: {
    /** The member's number. */
    id: number;
    /** Go ahead although the other voters lack files. Those that only this member has may be lost. */
    force?: boolean;
  }): Promise<api.Answers["POST"]["raft/{}/demote"]>;

  /** The devices that get the account's pushes. `GET /me/devices` */
  devices(): Promise<api.Answers["GET"]["me/devices"]>;

  /**
   * Find or open the room for direct messages with these people. `POST /direct`
   *
   * For 1 to 9 people, you included. It is a private room without an owner. Nobody joins or leaves it, and it
   * never becomes public (403 `room_direct`). Administrators can list it, remove it and set its retention, but not
   * read it. One account can open 50,000 (409 `too_many_private_rooms`). A read-only token finds only a room that
   * is open already.
   */
  direct(users: readonly string[]): Promise<api.Answers["POST"]["direct"]>;
  /**
   * Find or open the room for direct messages with these people. `POST /direct`
   *
   * For 1 to 9 people, you included. It is a private room without an owner. Nobody joins or leaves it, and it
   * never becomes public (403 `room_direct`). Administrators can list it, remove it and set its retention, but not
   * read it. One account can open 50,000 (409 `too_many_private_rooms`). A read-only token finds only a room that
   * is open already.
   */
  direct(options: {
    /** Your own name is optional. With only your own name, the room is your notes. */
    users: readonly string[];
  }): Promise<api.Answers["POST"]["direct"]>;

  /**
   * Disable an account. `POST /users/{user}/disable`
   *
   * For administrators. All its sessions end, it cannot log in, and its hooks are suspended. `GET
   * /users/{user}/grants` tells what else stops, and what goes on working. Administrators are told if it leaves
   * anything behind that `POST /users/{user}/handover` would hand over.
   */
  disableUser(user: string): Promise<api.Answers["POST"]["users/{}/disable"]>;
  /**
   * Disable an account. `POST /users/{user}/disable`
   *
   * For administrators. All its sessions end, it cannot log in, and its hooks are suspended. `GET
   * /users/{user}/grants` tells what else stops, and what goes on working. Administrators are told if it leaves
   * anything behind that `POST /users/{user}/handover` would hand over.
   */
  disableUser(options: {
    /** The account's name, in any case. */
    user: string;
  }): Promise<api.Answers["POST"]["users/{}/disable"]>;

  /**
   * Dismiss a hint or a problem that is intended. `POST /team/health/dismiss`
   *
   * For administrators. It holds for all of them, until the next restore, and turns nothing on. Only
   * `paused_since_recover` has an effect: retention and the trash remove messages again.
   */
  dismissHealth(code: "backups_on_same_disk" | "backups_outlive_files" | "bucket_versioned" | "calls_failing" | "clock_not_synchronized" | "history_ended" | "metrics_public" | "no_alarm" | "off_since_restore" | "offsite_ended" | "offsite_lacks_files" | "paused_since_recover" | "proxy_misconfigured"): Promise<api.Answers["POST"]["team/health/dismiss"]>;
  /**
   * Dismiss a hint or a problem that is intended. `POST /team/health/dismiss`
   *
   * For administrators. It holds for all of them, until the next restore, and turns nothing on. Only
   * `paused_since_recover` has an effect: retention and the trash remove messages again.
   */
  dismissHealth(options: {
    code: "backups_on_same_disk" | "backups_outlive_files" | "bucket_versioned" | "calls_failing" | "clock_not_synchronized" | "history_ended" | "metrics_public" | "no_alarm" | "off_since_restore" | "offsite_ended" | "offsite_lacks_files" | "paused_since_recover" | "proxy_misconfigured";
  }): Promise<api.Answers["POST"]["team/health/dismiss"]>;

  /**
   * The DNS records of `--domain`, and which to add, change or delete. `GET /team/dns`
   *
   * For administrators. It makes the check of health at once, and needs no leader. That takes some seconds if an
   * address is silent, and up to a minute if DNS is.
   */
  dns(): Promise<api.Answers["GET"]["team/dns"]>;

  /**
   * Stop serving and renewing a former domain and its nodes' names. `DELETE /team/former-domains/{domain}`
   *
   * For administrators. Refused until all running nodes serve the new domain.
   */
  dropFormerDomain(name: string): Promise<api.Answers["DELETE"]["team/former-domains/{}"]>;
  /**
   * Stop serving and renewing a former domain and its nodes' names. `DELETE /team/former-domains/{domain}`
   *
   * For administrators. Refused until all running nodes serve the new domain.
   */
  dropFormerDomain(options: {
    /** A `Name` from `GET /team/former-domains`. */
    name: string;
  }): Promise<api.Answers["DELETE"]["team/former-domains/{}"]>;

  /**
   * The team's own emoji. `GET /team/emoji`
   *
   * Texts and reactions have them as `:name:`.
   */
  emoji(): Promise<api.Answers["GET"]["team/emoji"]>;

  /**
   * Enable an account. `POST /users/{user}/enable`
   *
   * For administrators. It can log in again. An API token cannot do this to an administrator.
   */
  enableUser(user: string): Promise<api.Answers["POST"]["users/{}/enable"]>;
  /**
   * Enable an account. `POST /users/{user}/enable`
   *
   * For administrators. It can log in again. An API token cannot do this to an administrator.
   */
  enableUser(options: {
    /** The account's name, in any case. */
    user: string;
  }): Promise<api.Answers["POST"]["users/{}/enable"]>;

  /**
   * Of whom the team requires a second factor. `GET /team/factors`
   *
   * For administrators.
   */
  factorRule(): Promise<api.Answers["GET"]["team/factors"]>;

  /** Your second factors. `GET /me/factors` */
  factors(): Promise<api.Answers["GET"]["me/factors"]>;

  /**
   * Fetch the preview of a link, to post it with a message. `POST /me/link-previews`
   *
   * For accounts. Post `Token` as `LinkPreview` within 1d, through any node. The node waits 5 s for the page,
   * follows 5 redirects or refreshes, and reads the first 2.0 MiB. A picture above 2.0 MiB is left out. Each
   * worker fetches 20 links a minute for an account, 3 of them at once.
   */
  fetchLinkPreview(url: string): Promise<api.Answers["POST"]["me/link-previews"]>;
  /**
   * Fetch the preview of a link, to post it with a message. `POST /me/link-previews`
   *
   * For accounts. Post `Token` as `LinkPreview` within 1d, through any node. The node waits 5 s for the page,
   * follows 5 redirects or refreshes, and reads the first 2.0 MiB. A picture above 2.0 MiB is left out. Each
   * worker fetches 20 links a minute for an account, 3 of them at once.
   */
  fetchLinkPreview(options: {
    /** The link, exactly as the message's text has it. */
    url: string;
  }): Promise<api.Answers["POST"]["me/link-previews"]>;

  /**
   * How many files were read for search. `GET /team/file-texts`
   *
   * For administrators. A file counts once for each message that shows it. All numbers are 0 while `SearchInFiles`
   * of `/team/settings` is off.
   */
  fileTexts(): Promise<api.Answers["GET"]["team/file-texts"]>;

  /**
   * Find people by a part of their name, display name or title. `GET /me/people`
   *
   * For every account. Disabled accounts are left out. External people find those in their rooms.
   */
  findPeople(contains?: string, limit?: number): Promise<api.Answers["GET"]["me/people"]>;
  /**
   * Find people by a part of their name, display name or title. `GET /me/people`
   *
   * For every account. Disabled accounts are left out. External people find those in their rooms.
   */
  findPeople(options?: {
    /** Only accounts whose name, display name or title contains this, in any case and with any accents. */
    contains?: string;
    /** How many at most. More than 1000 means 1000. */
    limit?: number;
  }): Promise<api.Answers["GET"]["me/people"]>;

  /**
   * Ask for a reset link by mail. `POST /login/forgot`
   *
   * Only a confirmed address gets the link, which lasts a day. An account that must use single sign-on gets a mail
   * that says so. An account gets at most 5 such mails a day, and no new link within 5 minutes. A client can ask
   * 10 times at once, and then once a minute.
   */
  forgotPassword(user: string): Promise<api.Answers["POST"]["login/forgot"]>;
  /**
   * Ask for a reset link by mail. `POST /login/forgot`
   *
   * Only a confirmed address gets the link, which lasts a day. An account that must use single sign-on gets a mail
   * that says so. An account gets at most 5 such mails a day, and no new link within 5 minutes. A client can ask
   * 10 times at once, and then once a minute.
   */
  forgotPassword(options: {
    /** An account's name, or its confirmed address. */
    user: string;
  }): Promise<api.Answers["POST"]["login/forgot"]>;

  /**
   * The former values of `--domain` that are still served, and who uses them. `GET /team/former-domains`
   *
   * For administrators. A node without a leader answers from what it knows.
   */
  formerDomains(): Promise<api.Answers["GET"]["team/former-domains"]>;

  /**
   * Free a former title of a room. `DELETE /rooms/{room}/aliases/{title}`
   *
   * For the room's owners, and administrators who can read it. Links and programs that use this title no longer
   * reach the room, and any room can take it. 204 also if it is none of the room's `Aliases`.
   */
  freeTitle(room: string, title: string): Promise<api.Answers["DELETE"]["rooms/{}/aliases/{}"]>;
  /**
   * Free a former title of a room. `DELETE /rooms/{room}/aliases/{title}`
   *
   * For the room's owners, and administrators who can read it. Links and programs that use this title no longer
   * reach the room, and any room can take it. 204 also if it is none of the room's `Aliases`.
   */
  freeTitle(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** In any letter case. Write `-` for a `/`. */
    title: string;
  }): Promise<api.Answers["DELETE"]["rooms/{}/aliases/{}"]>;

  /**
   * Show a status, or suggest prompts. `POST /rooms/{room}/hints`
   *
   * For bots. It reaches the sockets with `answers=true` that are open. It counts for `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  giveHint(room: string, options?: {
    /** A message of the thread. 0: the room itself. */
    thread?: number;
    /** Until the bot posts there, for two minutes at most. */
    status?: string;
    /** Shown in turn, in place of `Status`. */
    loading?: readonly string[];
    /** Stands above `Prompts`. */
    title?: string;
    prompts?: readonly api.Prompt[];
  }): Promise<api.Answers["POST"]["rooms/{}/hints"]>;
  /**
   * Show a status, or suggest prompts. `POST /rooms/{room}/hints`
   *
   * For bots. It reaches the sockets with `answers=true` that are open. It counts for `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  giveHint(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** A message of the thread. 0: the room itself. */
    thread?: number;
    /** Until the bot posts there, for two minutes at most. */
    status?: string;
    /** Shown in turn, in place of `Status`. */
    loading?: readonly string[];
    /** Stands above `Prompts`. */
    title?: string;
    prompts?: readonly api.Prompt[];
  }): Promise<api.Answers["POST"]["rooms/{}/hints"]>;

  /**
   * The team's groups. `GET /team/groups`
   *
   * For every account. External people get an empty list.
   */
  groups(): Promise<api.Answers["GET"]["team/groups"]>;

  /**
   * Hand over what an account alone looks after. `POST /users/{user}/handover`
   *
   * For administrators. An API token may not do this. Call it before disabling the account, so that its hooks miss
   * no post. Nobody is added to a private room: what is in a room where the successor cannot read or post goes to
   * another owner, or else to the private room's longest-standing member. Whoever gets something is told. Hooks
   * keep their URLs and secrets, so an outgoing one is stopped until somebody retries it. After a failure, repeat
   * the request to hand over the rest.
   */
  handOver(user: string, to: string): Promise<api.Answers["POST"]["users/{}/handover"]>;
  /**
   * Hand over what an account alone looks after. `POST /users/{user}/handover`
   *
   * For administrators. An API token may not do this. Call it before disabling the account, so that its hooks miss
   * no post. Nobody is added to a private room: what is in a room where the successor cannot read or post goes to
   * another owner, or else to the private room's longest-standing member. Whoever gets something is told. Hooks
   * keep their URLs and secrets, so an outgoing one is stopped until somebody retries it. After a failure, repeat
   * the request to hand over the rest.
   */
  handOver(options: {
    /** The account's name, in any case. */
    user: string;
    /** The successor's name. */
    to: string;
  }): Promise<api.Answers["POST"]["users/{}/handover"]>;

  /**
   * Whether the cluster is healthy, and what to do if not. `GET /team/health`
   *
   * Open until there is an administrator, then for administrators. The status is 200 whatever the verdict. A node
   * without a leader answers from what it knows.
   */
  health(): Promise<api.Answers["GET"]["team/health"]>;

  /**
   * What an account alone looks after: rooms, groups, hooks, reminders and open tasks. `GET
   * /users/{user}/holdings`
   *
   * For administrators. It leaves out private reminders, scheduled messages, the tasks and reminders of direct
   * rooms, and hooks that a reset has suspended. None of these is handed over.
   */
  holdings(user: string, options?: {
    /** A successor, to see who would get what. */
    to?: string;
  }): Promise<api.Answers["GET"]["users/{}/holdings"]>;
  /**
   * What an account alone looks after: rooms, groups, hooks, reminders and open tasks. `GET
   * /users/{user}/holdings`
   *
   * For administrators. It leaves out private reminders, scheduled messages, the tasks and reminders of direct
   * rooms, and hooks that a reset has suspended. None of these is handed over.
   */
  holdings(options: {
    /** The account's name, in any case. */
    user: string;
    /** A successor, to see who would get what. */
    to?: string;
  }): Promise<api.Answers["GET"]["users/{}/holdings"]>;

  /**
   * Whether outgoing hooks send, and where they may. `GET /hooks/outgoing`
   *
   * For administrators.
   */
  hookPolicy(): Promise<api.Answers["GET"]["hooks/outgoing"]>;

  /**
   * Who entered or left a private room, and what was moved or merged. `GET /rooms/{room}/lines`
   *
   * A private or direct room gets a line whenever somebody can newly read it: as a member, by an outgoing hook, or
   * by a token, password or reset link of a member's account. Lines are no messages. They last as long as their
   * room, and nobody can delete one.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  lines(room: string, options?: {
    /** How many at most. More than 500 means 500. */
    limit?: number;
    /** Only lines with a lower ID. An answer has all those of its last ID, even beyond `limit`. */
    before?: number;
  }): Promise<api.Answers["GET"]["rooms/{}/lines"]>;
  /**
   * Who entered or left a private room, and what was moved or merged. `GET /rooms/{room}/lines`
   *
   * A private or direct room gets a line whenever somebody can newly read it: as a member, by an outgoing hook, or
   * by a token, password or reset link of a member's account. Lines are no messages. They last as long as their
   * room, and nobody can delete one.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  lines(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** How many at most. More than 500 means 500. */
    limit?: number;
    /** Only lines with a lower ID. An answer has all those of its last ID, even beyond `limit`. */
    before?: number;
  }): Promise<api.Answers["GET"]["rooms/{}/lines"]>;

  /**
   * Whether links get previews, and which internal ones. `GET /team/link-previews`
   *
   * For administrators.
   */
  linkPreviewSettings(): Promise<api.Answers["GET"]["team/link-previews"]>;

  /**
   * A room's hooks, with their last deliveries or requests. `GET /rooms/{room}/hooks`
   *
   * For accounts that see the room, and for administrators who would if it were not in the trash.
   */
  listHooks(room: string): Promise<api.Answers["GET"]["rooms/{}/hooks"]>;
  /**
   * A room's hooks, with their last deliveries or requests. `GET /rooms/{room}/hooks`
   *
   * For accounts that see the room, and for administrators who would if it were not in the trash.
   */
  listHooks(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
  }): Promise<api.Answers["GET"]["rooms/{}/hooks"]>;

  /**
   * Mail a personal link to everybody who cannot log in yet. `POST /team/mail/links`
   *
   * For administrators. An API token may not do this. Each enabled account without a password or single sign-on
   * gets a reset link for 30 days at the address in its profile, unless a mailed one is still valid. So the
   * request can be repeated. You get a direct message about each address that is refused.
   */
  mailLinks(options?: {
    /** The language of the mails, such as `de`. Missing: your own. */
    language?: string;
    /** Only say who would get a mail. */
    dryRun?: boolean;
  }): Promise<api.Answers["POST"]["team/mail/links"]>;

  /**
   * The mail server, and how sending goes. `GET /team/mail`
   *
   * For administrators.
   */
  mailSettings(): Promise<api.Answers["GET"]["team/mail"]>;

  /**
   * Mark everything as read, in all rooms and threads. `POST /me/read`
   *
   * Not with a token that is limited to rooms. It counts for `--post-rate`.
   */
  markAllRead(options?: {
    /** Only up to this ID, such as the `X-Raft-Index` of a list. */
    upTo?: number;
  }): Promise<api.Answers["POST"]["me/read"]>;

  /**
   * Mark a room's items in the inbox as done, and leave the room unread. `PUT /me/rooms/{room}/done`
   *
   * They count as read in the inbox, and leave the room's `Mentions`. Replies with `ThreadOnly` are not affected.
   * It counts for `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  markDone(room: string, doneId: number): Promise<api.Answers["PUT"]["me/rooms/{}/done"]>;
  /**
   * Mark a room's items in the inbox as done, and leave the room unread. `PUT /me/rooms/{room}/done`
   *
   * They count as read in the inbox, and leave the room's `Mentions`. Replies with `ThreadOnly` are not affected.
   * It counts for `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  markDone(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The ID of the last message that is done. A lower one undoes the mark. */
    doneId: number;
  }): Promise<api.Answers["PUT"]["me/rooms/{}/done"]>;

  /** The account and the session of the token. `GET /me` */
  me(): Promise<api.Answers["GET"]["me"]>;

  /**
   * One member of a private room, or one owner of a public one. `GET /rooms/{room}/members/{user}`
   *
   * An account that is not in the room: 404 `not_a_member`.
   */
  member(room: string, user: string): Promise<api.Answers["GET"]["rooms/{}/members/{}"]>;
  /**
   * One member of a private room, or one owner of a public one. `GET /rooms/{room}/members/{user}`
   *
   * An account that is not in the room: 404 `not_a_member`.
   */
  member(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The account's name, in any case. */
    user: string;
  }): Promise<api.Answers["GET"]["rooms/{}/members/{}"]>;

  /**
   * What members may do. `GET /team/member-rights`
   *
   * For administrators. All switches are off at first.
   */
  memberRights(): Promise<api.Answers["GET"]["team/member-rights"]>;

  /**
   * The members of a private room, or the owners of a public one. `GET /rooms/{room}/members`
   *
   * For its members and for administrators. For others there is no such room. Administrators can also do this
   * while the room is in the trash.
   */
  members(room: string): Promise<api.Answers["GET"]["rooms/{}/members"]>;
  /**
   * The members of a private room, or the owners of a public one. `GET /rooms/{room}/members`
   *
   * For its members and for administrators. For others there is no such room. Administrators can also do this
   * while the room is in the trash.
   */
  members(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
  }): Promise<api.Answers["GET"]["rooms/{}/members"]>;

  /**
   * Merge a room into another. `POST /rooms/{room}/merge`
   *
   * For who owns or administers both rooms, and is a member of this one if it is private. Its people and bots join
   * the other room, with their stars and sections. Its hooks move, and so does its place among the default rooms.
   * Its invites follow as far as their creators may grant that, and to a private room only from a private one. It
   * keeps its messages, name and titles, and is archived with a line that leads on. If more people would read
   * something private, it needs `ShowToMore` (409 `merge_shows_more`). After an interruption, repeat the request.
   */
  mergeRoom(room: string, into: string, options?: {
    /** `true`: change nothing. */
    dryRun?: boolean;
    /** Merge although there are `NewReaders`. */
    showToMore?: boolean;
  }): Promise<api.Answers["POST"]["rooms/{}/merge"]>;
  /**
   * Merge a room into another. `POST /rooms/{room}/merge`
   *
   * For who owns or administers both rooms, and is a member of this one if it is private. Its people and bots join
   * the other room, with their stars and sections. Its hooks move, and so does its place among the default rooms.
   * Its invites follow as far as their creators may grant that, and to a private room only from a private one. It
   * keeps its messages, name and titles, and is archived with a line that leads on. If more people would read
   * something private, it needs `ShowToMore` (409 `merge_shows_more`). After an interruption, repeat the request.
   */
  mergeRoom(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The room that remains. */
    into: string;
    /** `true`: change nothing. */
    dryRun?: boolean;
    /** Merge although there are `NewReaders`. */
    showToMore?: boolean;
  }): Promise<api.Answers["POST"]["rooms/{}/merge"]>;

  /**
   * One message. `GET /rooms/{room}/messages/{id}`
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  message(room: string, id: number): Promise<api.Answers["GET"]["rooms/{}/messages/{}"]>;
  /**
   * One message. `GET /rooms/{room}/messages/{id}`
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  message(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The message's ID. */
    id: number;
  }): Promise<api.Answers["GET"]["rooms/{}/messages/{}"]>;

  /**
   * Who has not confirmed a message, or not voted in a poll. `GET /rooms/{room}/messages/{id}/missing`
   *
   * For the message's author, the room's owners and administrators. The people who are in the room now are asked,
   * also those who joined after the message. Bots, disabled accounts and the author are not.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  missing(room: string, id: number): Promise<api.Answers["GET"]["rooms/{}/messages/{}/missing"]>;
  /**
   * Who has not confirmed a message, or not voted in a poll. `GET /rooms/{room}/messages/{id}/missing`
   *
   * For the message's author, the room's owners and administrators. The people who are in the room now are asked,
   * also those who joined after the message. Bots, disabled accounts and the author are not.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  missing(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The message's ID. */
    id: number;
  }): Promise<api.Answers["GET"]["rooms/{}/messages/{}/missing"]>;

  /**
   * Move a message with its replies to another room or thread. `POST /rooms/{room}/messages/{id}/move`
   *
   * For its author, the room's owners and administrators, if they can read it and may write at the target. As its
   * author alone, you take other people's replies only to a room that they can read and you do not own. Nothing
   * moves into or out of a direct room. Each message gets a new ID and `Moved`, and keeps its author, files,
   * reactions, pin, saved marks and followers. Nobody is notified, and no hook or bot is called. A later reply to
   * an old ID is posted at the new place. Repeating the request is safe. It counts for `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  move(room: string, id: number, options?: {
    /** The room to move it to. The default is its own. */
    toRoom?: string | null;
    /** A message in that room, whose thread it joins. Without it, it becomes a first message. */
    replyTo?: number | null;
    /** Agrees that people can read it who could not before. Without it: 409 `move_shows_more`. */
    showToMore?: boolean;
  }): Promise<api.Answers["POST"]["rooms/{}/messages/{}/move"]>;
  /**
   * Move a message with its replies to another room or thread. `POST /rooms/{room}/messages/{id}/move`
   *
   * For its author, the room's owners and administrators, if they can read it and may write at the target. As its
   * author alone, you take other people's replies only to a room that they can read and you do not own. Nothing
   * moves into or out of a direct room. Each message gets a new ID and `Moved`, and keeps its author, files,
   * reactions, pin, saved marks and followers. Nobody is notified, and no hook or bot is called. A later reply to
   * an old ID is posted at the new place. Repeating the request is safe. It counts for `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  move(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The message's ID. */
    id: number;
    /** The room to move it to. The default is its own. */
    toRoom?: string | null;
    /** A message in that room, whose thread it joins. Without it, it becomes a first message. */
    replyTo?: number | null;
    /** Agrees that people can read it who could not before. Without it: 409 `move_shows_more`. */
    showToMore?: boolean;
  }): Promise<api.Answers["POST"]["rooms/{}/messages/{}/move"]>;

  /**
   * Let all nodes keep all files again. `POST /team/bucket/move-out`
   *
   * For administrators. The nodes fetch the files in the background. A cluster that only reads the bucket may do
   * so too. `Force`: also if a disk is too small, or the bucket cannot be read now.
   */
  moveOutOfBucket(options?: {
    force?: boolean;
  }): Promise<api.Answers["POST"]["team/bucket/move-out"]>;

  /**
   * Where a moved message is now. `GET /rooms/{room}/messages/{id}/moved`
   *
   * 404 if it was not moved, is gone, or is in a room that the caller cannot read.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  moved(room: string, id: number): Promise<api.Answers["GET"]["rooms/{}/messages/{}/moved"]>;
  /**
   * Where a moved message is now. `GET /rooms/{room}/messages/{id}/moved`
   *
   * 404 if it was not moved, is gone, or is in a room that the caller cannot read.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  moved(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The message's ID. */
    id: number;
  }): Promise<api.Answers["GET"]["rooms/{}/messages/{}/moved"]>;

  /** Your mail address and settings. `GET /me/mail` */
  myMail(): Promise<api.Answers["GET"]["me/mail"]>;

  /**
   * What the team's switches for members let the account do, and what it owns. `GET /me/rights`
   *
   * For external people and bots, all are off. Administrators may do all of it either way.
   */
  myRights(): Promise<api.Answers["GET"]["me/rights"]>;

  /**
   * The note of a room. `GET /rooms/{room}/note`
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  note(room: string): Promise<api.Answers["GET"]["rooms/{}/note"]>;
  /**
   * The note of a room. `GET /rooms/{room}/note`
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  note(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
  }): Promise<api.Answers["GET"]["rooms/{}/note"]>;

  /**
   * Who is online. `GET /me/presence`
   *
   * For every account. An account is online while it has a WebSocket with `presence=true` on any node, and at
   * least 3 s longer; up to 10 s more if that node fails.
   */
  online(): Promise<api.Answers["GET"]["me/presence"]>;

  /**
   * Begin a conversation with an assistant, or return to one. `POST /me/bots/{user}/threads`
   *
   * A conversation is a thread in your direct room with the bot. It counts for `--post-rate`.
   */
  openAssistantThread(bot: string, options?: {
    /** The room that you come from. The bot is told if it can read that too. */
    context?: string;
    /** The conversation to which you return. Without it, one begins. */
    thread?: number | null;
  }): Promise<api.Answers["POST"]["me/bots/{}/threads"]>;
  /**
   * Begin a conversation with an assistant, or return to one. `POST /me/bots/{user}/threads`
   *
   * A conversation is a thread in your direct room with the bot. It counts for `--post-rate`.
   */
  openAssistantThread(options: {
    /** The account's name, in any case. */
    bot: string;
    /** The room that you come from. The bot is told if it can read that too. */
    context?: string;
    /** The conversation to which you return. Without it, one begins. */
    thread?: number | null;
  }): Promise<api.Answers["POST"]["me/bots/{}/threads"]>;

  /**
   * Ask a bot for its home. `POST /me/bots/{user}/home`
   *
   * It comes as a `View` frame. It waits for the bot, and is never kept for later: 409 `bot_offline` or
   * `bot_silent`. A repeated request counts again. It counts for `--post-rate`.
   */
  openBotHome(bot: string): Promise<api.Answers["POST"]["me/bots/{}/home"]>;
  /**
   * Ask a bot for its home. `POST /me/bots/{user}/home`
   *
   * It comes as a `View` frame. It waits for the bot, and is never kept for later: 409 `bot_offline` or
   * `bot_silent`. A repeated request counts again. It counts for `--post-rate`.
   */
  openBotHome(options: {
    /** The account's name, in any case. */
    bot: string;
  }): Promise<api.Answers["POST"]["me/bots/{}/home"]>;

  /**
   * Order the certificates that are missing or due, now. `POST /team/certificates/order`
   *
   * For administrators. It ends the pause after a restore, and those after failed attempts. Let's Encrypt allows
   * five failures an hour for a name.
   */
  orderCertificates(): Promise<api.Answers["POST"]["team/certificates/order"]>;

  /**
   * Put the sections in an order. `PUT /me/section-order`
   *
   * It sets their `Position`. Sections that are left out lose theirs, and the page shows them last, by name. The
   * request counts for `--post-rate`.
   */
  orderSections(sectionIds: readonly number[]): Promise<api.Answers["PUT"]["me/section-order"]>;
  /**
   * Put the sections in an order. `PUT /me/section-order`
   *
   * It sets their `Position`. Sections that are left out lose theirs, and the page shows them last, by name. The
   * request counts for `--post-rate`.
   */
  orderSections(options: {
    /** The IDs of sections, from top to bottom. Unknown ones are skipped. */
    sectionIds: readonly number[];
  }): Promise<api.Answers["PUT"]["me/section-order"]>;

  /**
   * Who has had a way into one's own account, or has entered one's private rooms as an administrator. `GET
   * /me/lines`
   *
   * They last as long as the account, and cannot be deleted or marked as read.
   */
  ownLines(options?: {
    /** How many at most. More than 500 means 500. */
    limit?: number;
    /** Only lines with a lower ID. An answer has all those of its last ID, even beyond `limit`. */
    before?: number;
  }): Promise<api.Answers["GET"]["me/lines"]>;

  /**
   * The hashes of the logo and of all avatars. `GET /team/pictures`
   *
   * `GET /files/{hash}/{name}` serves them, under any name.
   */
  pictures(options?: {
    /** `true`: adds `Thumbnails`, and leaves `Avatars` empty. */
    limits?: boolean;
  }): Promise<api.Answers["GET"]["team/pictures"]>;

  /**
   * Show a message to one person. `POST /rooms/{room}/ephemeral`
   *
   * For bots. It comes as an `Ephemeral` frame of `/ws`, and is not stored. It counts for `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  postEphemeral(room: string, user: string, text: string, options?: {
    /** A message of the thread in which it should appear. */
    thread?: number | null;
  }): Promise<api.Answers["POST"]["rooms/{}/ephemeral"]>;
  /**
   * Show a message to one person. `POST /rooms/{room}/ephemeral`
   *
   * For bots. It comes as an `Ephemeral` frame of `/ws`, and is not stored. It counts for `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  postEphemeral(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The account that sees it. It must be able to read the room. */
    user: string;
    /** Markdown, with the limits of a message. */
    text: string;
    /** A message of the thread in which it should appear. */
    thread?: number | null;
  }): Promise<api.Answers["POST"]["rooms/{}/ephemeral"]>;

  /** The account's profile. `GET /me/profile` */
  profile(): Promise<api.Answers["GET"]["me/profile"]>;

  /**
   * A learner becomes a voter. `POST /raft/{id}/promote`
   *
   * For administrators.
   */
  promoteNode(id: number): Promise<api.Answers["POST"]["raft/{}/promote"]>;
  /**
   * A learner becomes a voter. `POST /raft/{id}/promote`
   *
   * For administrators.
   */
  promoteNode(options: {
    /** The member's number. */
    id: number;
  }): Promise<api.Answers["POST"]["raft/{}/promote"]>;

  /**
   * The key with which a browser subscribes to pushes. `GET /team/push`
   *
   * For accounts. Only administrators get `Contact`, `Allowed` and `Services`.
   */
  pushSettings(): Promise<api.Answers["GET"]["team/push"]>;

  /**
   * Remind those who have not confirmed a message, or not voted in a poll. `POST
   * /rooms/{room}/messages/{id}/missing/remind`
   *
   * For the message's author, the room's owners and administrators. Each gets one direct message in their
   * language, whose `Reminder` leads to the message. That is possible once in 60 minutes for a message (409
   * `reminded_recently`), and 10 times in 24 hours for an account (409 `reminded_too_often`). So a repeated
   * request reminds nobody twice.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  remindMissing(room: string, id: number): Promise<api.Answers["POST"]["rooms/{}/messages/{}/missing/remind"]>;
  /**
   * Remind those who have not confirmed a message, or not voted in a poll. `POST
   * /rooms/{room}/messages/{id}/missing/remind`
   *
   * For the message's author, the room's owners and administrators. Each gets one direct message in their
   * language, whose `Reminder` leads to the message. That is possible once in 60 minutes for a message (409
   * `reminded_recently`), and 10 times in 24 hours for an account (409 `reminded_too_often`). So a repeated
   * request reminds nobody twice.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  remindMissing(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The message's ID. */
    id: number;
  }): Promise<api.Answers["POST"]["rooms/{}/messages/{}/missing/remind"]>;

  /**
   * Remove an account's avatar. `DELETE /users/{user}/avatar`
   *
   * For administrators.
   */
  removeAvatar(user: string): Promise<api.Answers["DELETE"]["users/{}/avatar"]>;
  /**
   * Remove an account's avatar. `DELETE /users/{user}/avatar`
   *
   * For administrators.
   */
  removeAvatar(options: {
    /** The account's name, in any case. */
    user: string;
  }): Promise<api.Answers["DELETE"]["users/{}/avatar"]>;

  /**
   * Stop the pushes to a device. `DELETE /me/devices/{id}`
   *
   * 204 also if the account has no such device.
   */
  removeDevice(id: number): Promise<api.Answers["DELETE"]["me/devices/{}"]>;
  /**
   * Stop the pushes to a device. `DELETE /me/devices/{id}`
   *
   * 204 also if the account has no such device.
   */
  removeDevice(options: {
    /** The device's ID. */
    id: number;
  }): Promise<api.Answers["DELETE"]["me/devices/{}"]>;

  /**
   * Remove all second factors of somebody who has lost their device. `DELETE /users/{user}/factors`
   *
   * For administrators. An API token may not do this. The account's logins end, and its password alone lets it in
   * again. It gets a direct message about it.
   */
  removeFactors(user: string): Promise<api.Answers["DELETE"]["users/{}/factors"]>;
  /**
   * Remove all second factors of somebody who has lost their device. `DELETE /users/{user}/factors`
   *
   * For administrators. An API token may not do this. The account's logins end, and its password alone lets it in
   * again. It gets a direct message about it.
   */
  removeFactors(options: {
    /** The account's name, in any case. */
    user: string;
  }): Promise<api.Answers["DELETE"]["users/{}/factors"]>;

  /**
   * Remove the preview of a link from a message. `DELETE /rooms/{room}/messages/{id}/link-preview`
   *
   * Only the author may. It counts as an edit, unless the preview has not come yet. The answer is 204 also if
   * there was no preview.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  removeLinkPreview(room: string, id: number): Promise<api.Answers["DELETE"]["rooms/{}/messages/{}/link-preview"]>;
  /**
   * Remove the preview of a link from a message. `DELETE /rooms/{room}/messages/{id}/link-preview`
   *
   * Only the author may. It counts as an edit, unless the preview has not come yet. The answer is 204 also if
   * there was no preview.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  removeLinkPreview(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The message's ID. */
    id: number;
  }): Promise<api.Answers["DELETE"]["rooms/{}/messages/{}/link-preview"]>;

  /**
   * Remove your confirmed address, and so get no mail at all. `DELETE /me/mail/address`
   *
   * It needs a login. The address is told.
   */
  removeMailAddress(): Promise<api.Answers["DELETE"]["me/mail/address"]>;

  /**
   * Remove the mail server, with its password and the mails that wait. `DELETE /team/mail`
   *
   * For administrators. An API token may not do this, because the mail server sees reset links. People's addresses
   * stay confirmed.
   */
  removeMailServer(): Promise<api.Answers["DELETE"]["team/mail"]>;

  /**
   * Remove an account from a private room, or leave it. `DELETE /rooms/{room}/members/{user}`
   *
   * For owners of the room and for administrators; else 403 `owner_only`. Everybody may leave, except the last
   * owner. Within a second, all nodes stop showing the room to the former member. Administrators can also do this
   * while the room is in the trash.
   */
  removeMember(room: string, user: string): Promise<api.Answers["DELETE"]["rooms/{}/members/{}"]>;
  /**
   * Remove an account from a private room, or leave it. `DELETE /rooms/{room}/members/{user}`
   *
   * For owners of the room and for administrators; else 403 `owner_only`. Everybody may leave, except the last
   * owner. Within a second, all nodes stop showing the room to the former member. Administrators can also do this
   * while the room is in the trash.
   */
  removeMember(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The account's name, in any case. */
    user: string;
  }): Promise<api.Answers["DELETE"]["rooms/{}/members/{}"]>;

  /**
   * Remove a member. `DELETE /raft/{id}`
   *
   * For administrators. The node ends with exit code 0, and does not start again as that member. A leader hands
   * over first.
   */
  removeNode(id: number, options?: {
    /** Go ahead although the other voters lack files. Those that only this member has may be lost. */
    force?: boolean;
  }): Promise<api.Answers["DELETE"]["raft/{}"]>;
  /**
   * Remove a member. `DELETE /raft/{id}`
   *
   * For administrators. The node ends with exit code 0, and does not start again as that member. A leader hands
   * over first.
   */
  removeNode(options: {
    /** The member's number. */
    id: number;
    /** Go ahead although the other voters lack files. Those that only this member has may be lost. */
    force?: boolean;
  }): Promise<api.Answers["DELETE"]["raft/{}"]>;

  /**
   * Remove a passkey. `DELETE /me/passkeys/{id}`
   *
   * It needs a login and the password, which counts for `--login-attempts`. Recovery codes end with the last
   * factor. The account gets a direct message about it.
   */
  removePasskey(id: number, password: string): Promise<api.Answers["DELETE"]["me/passkeys/{}"]>;
  /**
   * Remove a passkey. `DELETE /me/passkeys/{id}`
   *
   * It needs a login and the password, which counts for `--login-attempts`. Recovery codes end with the last
   * factor. The account gets a direct message about it.
   */
  removePasskey(options: {
    /** The passkey's ID. */
    id: number;
    /** 8 characters to 1 KiB of UTF-8. */
    password: string;
  }): Promise<api.Answers["DELETE"]["me/passkeys/{}"]>;

  /**
   * Take a public room away from an external person or a bot. `DELETE /rooms/{room}/people/{user}`
   *
   * For administrators, also while the room is in the trash. Its owners may remove an external person. Other
   * people leave by themselves (409 `not_external`).
   */
  removePerson(room: string, user: string): Promise<api.Answers["DELETE"]["rooms/{}/people/{}"]>;
  /**
   * Take a public room away from an external person or a bot. `DELETE /rooms/{room}/people/{user}`
   *
   * For administrators, also while the room is in the trash. Its owners may remove an external person. Other
   * people leave by themselves (409 `not_external`).
   */
  removePerson(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The account's name, in any case. */
    user: string;
  }): Promise<api.Answers["DELETE"]["rooms/{}/people/{}"]>;

  /**
   * Make a task a plain message again. `DELETE /rooms/{room}/messages/{id}/task`
   *
   * 204 also if there is no such task. It counts for `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  removeTask(room: string, id: number): Promise<api.Answers["DELETE"]["rooms/{}/messages/{}/task"]>;
  /**
   * Make a task a plain message again. `DELETE /rooms/{room}/messages/{id}/task`
   *
   * 204 also if there is no such task. It counts for `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  removeTask(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The message's ID. */
    id: number;
  }): Promise<api.Answers["DELETE"]["rooms/{}/messages/{}/task"]>;

  /**
   * Turn the authenticator app off. `DELETE /me/totp`
   *
   * It needs a login and the password, which counts for `--login-attempts`. Recovery codes end with the last
   * factor. The account gets a direct message about it.
   */
  removeTotp(password: string): Promise<api.Answers["DELETE"]["me/totp"]>;
  /**
   * Turn the authenticator app off. `DELETE /me/totp`
   *
   * It needs a login and the password, which counts for `--login-attempts`. Recovery codes end with the last
   * factor. The account gets a direct message about it.
   */
  removeTotp(options: {
    /** 8 characters to 1 KiB of UTF-8. */
    password: string;
  }): Promise<api.Answers["DELETE"]["me/totp"]>;

  /**
   * Rename an account. `POST /users/{user}/rename`
   *
   * For administrators. Its messages and the mentions of it show the new name at once. Logins, tokens and rooms
   * stay, and the person is told. A former name stays reserved and leads to the account: in paths, at login, in a
   * mention, and as `User` of a post. An account keeps at most 20.
   *
   * The leader then amends the stored messages. A stream tells them as `Changed`, and no hook or bot is called.
   * Until that is done, `GET /users/{user}` has `Renaming`, and the account cannot be deleted (409
   * `account_busy`).
   */
  renameUser(user: string, name: string): Promise<api.Answers["POST"]["users/{}/rename"]>;
  /**
   * Rename an account. `POST /users/{user}/rename`
   *
   * For administrators. Its messages and the mentions of it show the new name at once. Logins, tokens and rooms
   * stay, and the person is told. A former name stays reserved and leads to the account: in paths, at login, in a
   * mention, and as `User` of a post. An account keeps at most 20.
   *
   * The leader then amends the stored messages. A stream tells them as `Changed`, and no hook or bot is called.
   * Until that is done, `GET /users/{user}` has `Renaming`, and the account cannot be deleted (409
   * `account_busy`).
   */
  renameUser(options: {
    /** The account's name, in any case. */
    user: string;
    /** At most 255 bytes of UTF-8. */
    name: string;
  }): Promise<api.Answers["POST"]["users/{}/rename"]>;

  /**
   * Replace both tokens of a bot, and its signing secret if it has one. `POST /team/bots/{user}/tokens`
   *
   * For administrators. An API token may not do this. The tokens are shown only once, and do not expire. The old
   * ones end at once, and their sockets are closed.
   */
  renewBotTokens(name: string): Promise<api.Answers["POST"]["team/bots/{}/tokens"]>;
  /**
   * Replace both tokens of a bot, and its signing secret if it has one. `POST /team/bots/{user}/tokens`
   *
   * For administrators. An API token may not do this. The tokens are shown only once, and do not expire. The old
   * ones end at once, and their sockets are closed.
   */
  renewBotTokens(options: {
    /** The account's name, in any case. */
    name: string;
  }): Promise<api.Answers["POST"]["team/bots/{}/tokens"]>;

  /**
   * Replace all certificates and their keys, now. `POST /team/certificates/replace`
   *
   * For administrators. The leader orders them after the answer, and `GET /team/certificates` shows how far it is.
   * Without `Revoke`, the old ones stay valid until they expire. It also ends the pause after a restore. Let's
   * Encrypt issues five certificates a week for a name.
   */
  replaceCertificates(options?: {
    /** For stolen keys: also change the ACME account, and revoke each certificate once it is replaced. */
    revoke?: boolean;
  }): Promise<api.Answers["POST"]["team/certificates/replace"]>;

  /**
   * Replace your recovery codes. `POST /me/recovery-codes`
   *
   * It needs a login and the password, which counts for `--login-attempts`. The account gets a direct message
   * about it.
   */
  replaceRecoveryCodes(password: string): Promise<api.Answers["POST"]["me/recovery-codes"]>;
  /**
   * Replace your recovery codes. `POST /me/recovery-codes`
   *
   * It needs a login and the password, which counts for `--login-attempts`. The account gets a direct message
   * about it.
   */
  replaceRecoveryCodes(options: {
    /** 8 characters to 1 KiB of UTF-8. */
    password: string;
  }): Promise<api.Answers["POST"]["me/recovery-codes"]>;

  /**
   * Require a second factor of administrators, of everybody, or of nobody. `PUT /team/factors`
   *
   * For administrators. An API token may not do this. It holds at once: until such an account has a factor, its
   * logins by password can only set one up (403 `factor_required`). API tokens, bots and logins by single sign-on
   * go on working.
   */
  requireFactor(required: "administrators" | "everybody" | "nobody"): Promise<api.Answers["PUT"]["team/factors"]>;
  /**
   * Require a second factor of administrators, of everybody, or of nobody. `PUT /team/factors`
   *
   * For administrators. An API token may not do this. It holds at once: until such an account has a factor, its
   * logins by password can only set one up (403 `factor_required`). API tokens, bots and logins by single sign-on
   * go on working.
   */
  requireFactor(options: {
    /** Who needs a second factor beside a password. */
    required: "administrators" | "everybody" | "nobody";
  }): Promise<api.Answers["PUT"]["team/factors"]>;

  /**
   * Restore a room from the trash. `POST /rooms/{room}/restore`
   *
   * For administrators. It has its messages, members, settings and hooks again. 204 also if the room exists
   * outside the trash.
   */
  restoreRoom(room: string): Promise<api.Answers["POST"]["rooms/{}/restore"]>;
  /**
   * Restore a room from the trash. `POST /rooms/{room}/restore`
   *
   * For administrators. It has its messages, members, settings and hooks again. 204 also if the room exists
   * outside the trash.
   */
  restoreRoom(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
  }): Promise<api.Answers["POST"]["rooms/{}/restore"]>;

  /**
   * Retry a failing or stopped hook now. `POST /rooms/{room}/hooks/{id}/retry`
   *
   * For its creator, the room's owners and administrators.
   */
  retryHook(room: string, id: number): Promise<api.Answers["POST"]["rooms/{}/hooks/{}/retry"]>;
  /**
   * Retry a failing or stopped hook now. `POST /rooms/{room}/hooks/{id}/retry`
   *
   * For its creator, the room's owners and administrators.
   */
  retryHook(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    id: number;
  }): Promise<api.Answers["POST"]["rooms/{}/hooks/{}/retry"]>;

  /**
   * Revoke a grant. `DELETE /team/grants/{id}`
   *
   * An API token may not do this. Members revoke their own tokens, hooks, invites and sign-on. Administrators
   * revoke any grant, also after its maker was deleted. A bot loses its tokens or its request URLs, and an account
   * is disabled.
   */
  revokeGrant(id: string): Promise<api.Answers["DELETE"]["team/grants/{}"]>;
  /**
   * Revoke a grant. `DELETE /team/grants/{id}`
   *
   * An API token may not do this. Members revoke their own tokens, hooks, invites and sign-on. Administrators
   * revoke any grant, also after its maker was deleted. A bot loses its tokens or its request URLs, and an account
   * is disabled.
   */
  revokeGrant(options: {
    /** The grant's ID. */
    id: string;
  }): Promise<api.Answers["DELETE"]["team/grants/{}"]>;

  /**
   * Revoke an invite. `DELETE /invites/{id}`
   *
   * For administrators. With `Invites` of `/team/member-rights`, also for members and their own invites.
   */
  revokeInvite(id: number): Promise<api.Answers["DELETE"]["invites/{}"]>;
  /**
   * Revoke an invite. `DELETE /invites/{id}`
   *
   * For administrators. With `Invites` of `/team/member-rights`, also for members and their own invites.
   */
  revokeInvite(options: {
    /** The invite's ID. */
    id: number;
  }): Promise<api.Answers["DELETE"]["invites/{}"]>;

  /**
   * Who is in a room's built-in call. `GET /rooms/{room}/call`
   *
   * For accounts. The flag `built_in_calls` of `/ws` streams the changes.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  roomCall(room: string): Promise<api.Answers["GET"]["rooms/{}/call"]>;
  /**
   * Who is in a room's built-in call. `GET /rooms/{room}/call`
   *
   * For accounts. The flag `built_in_calls` of `/ws` streams the changes.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  roomCall(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
  }): Promise<api.Answers["GET"]["rooms/{}/call"]>;

  /**
   * Who is in a room. `GET /rooms/{room}/people`
   *
   * For accounts. Those who joined a public room, or the members of a private one, without disabled accounts.
   * Somebody whom a mention brought to the room counts after reading it.
   */
  roomPeople(room: string, options?: {
    /** How many at most. More than 10000 means 10000. */
    limit?: number;
    /** Only names greater than this. */
    after?: string;
  }): Promise<api.Answers["GET"]["rooms/{}/people"]>;
  /**
   * Who is in a room. `GET /rooms/{room}/people`
   *
   * For accounts. Those who joined a public room, or the members of a private one, without disabled accounts.
   * Somebody whom a mention brought to the room counts after reading it.
   */
  roomPeople(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** How many at most. More than 10000 means 10000. */
    limit?: number;
    /** Only names greater than this. */
    after?: string;
  }): Promise<api.Answers["GET"]["rooms/{}/people"]>;

  /**
   * The reminders that a room will get. `GET /rooms/{room}/reminders`
   *
   * For accounts that may read the room, except external people. A reminder is left out while whoever set it may
   * not post there.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  roomReminders(room: string): Promise<api.Answers["GET"]["rooms/{}/reminders"]>;
  /**
   * The reminders that a room will get. `GET /rooms/{room}/reminders`
   *
   * For accounts that may read the room, except external people. A reminder is left out while whoever set it may
   * not post there.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  roomReminders(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
  }): Promise<api.Answers["GET"]["rooms/{}/reminders"]>;

  /** A room's settings, such as its title. `GET /rooms/{room}/settings` */
  roomSettings(room: string): Promise<api.Answers["GET"]["rooms/{}/settings"]>;
  /** A room's settings, such as its title. `GET /rooms/{room}/settings` */
  roomSettings(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
  }): Promise<api.Answers["GET"]["rooms/{}/settings"]>;

  /**
   * Use a slash command. `POST /rooms/{room}/commands`
   *
   * For accounts. Nothing is posted, and the text is not stored. The bot may answer with a message, or with an
   * `Ephemeral` frame of `/ws`. A repeated request runs the command again. It counts for `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  runCommand(room: string, command: string, text?: string, options?: {
    /** A message of the thread in which the bot's answers should appear. */
    thread?: number | null;
    /** A random name. A form that the bot opens in return comes as a `View` frame with this `Trigger`. */
    trigger?: string;
  }): Promise<api.Answers["POST"]["rooms/{}/commands"]>;
  /**
   * Use a slash command. `POST /rooms/{room}/commands`
   *
   * For accounts. Nothing is posted, and the text is not stored. The bot may answer with a message, or with an
   * `Ephemeral` frame of `/ws`. A repeated request runs the command again. It counts for `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  runCommand(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The command's name with its slash, such as `/deploy`. */
    command: string;
    /** What was typed after it. It has the limits of a message, but may be empty. */
    text?: string;
    /** A message of the thread in which the bot's answers should appear. */
    thread?: number | null;
    /** A random name. A form that the bot opens in return comes as a `View` frame with this `Trigger`. */
    trigger?: string;
  }): Promise<api.Answers["POST"]["rooms/{}/commands"]>;

  /**
   * Save a message for later. `PUT /me/saved/{room}/{id}`
   *
   * It stays on the list until it is removed, or the account may no longer read it. Repeating it changes nothing.
   * It counts for `--post-rate`. The body is optional.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  save(room: string, id: number, options?: {
    /**
     * Then a direct message reminds you of it. Such as `2030-12-01T09:00:00Z`. Without an offset, it is in the
     * account's `TimeZone`; there, an hour that daylight saving skips counts as the next, and one that it repeats as
     * the first. null removes the reminder.
     */
    remindAt?: Date | string | null;
  }): Promise<api.Answers["PUT"]["me/saved/{}/{}"]>;
  /**
   * Save a message for later. `PUT /me/saved/{room}/{id}`
   *
   * It stays on the list until it is removed, or the account may no longer read it. Repeating it changes nothing.
   * It counts for `--post-rate`. The body is optional.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  save(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The message's ID. */
    id: number;
    /**
     * Then a direct message reminds you of it. Such as `2030-12-01T09:00:00Z`. Without an offset, it is in the
     * account's `TimeZone`; there, an hour that daylight saving skips counts as the next, and one that it repeats as
     * the first. null removes the reminder.
     */
    remindAt?: Date | string | null;
  }): Promise<api.Answers["PUT"]["me/saved/{}/{}"]>;

  /**
   * Which messages of a room the account has saved. `GET /me/saved/{room}`
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  savedIn(room: string): Promise<api.Answers["GET"]["me/saved/{}"]>;
  /**
   * Which messages of a room the account has saved. `GET /me/saved/{room}`
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  savedIn(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
  }): Promise<api.Answers["GET"]["me/saved/{}"]>;

  /**
   * The sections into which the account has sorted its rooms. `GET /me/sections`
   *
   * `Section` in `PUT /me/rooms/{room}` creates one. It stays until it is removed, also without rooms.
   */
  sections(): Promise<api.Answers["GET"]["me/sections"]>;

  /**
   * Turn OAuth for assistants on or off. `PUT /team/assistants`
   *
   * For administrators. While it is on, `/.well-known/oauth-authorization-server` lists OAuth's endpoints. Turning
   * it off disconnects all assistants that have logged in that way.
   */
  setAssistantSettings(oauth: boolean): Promise<api.Answers["PUT"]["team/assistants"]>;
  /**
   * Turn OAuth for assistants on or off. `PUT /team/assistants`
   *
   * For administrators. While it is on, `/.well-known/oauth-authorization-server` lists OAuth's endpoints. Turning
   * it off disconnects all assistants that have logged in that way.
   */
  setAssistantSettings(options: {
    /** Whether assistants can log in by OAuth. */
    oauth: boolean;
  }): Promise<api.Answers["PUT"]["team/assistants"]>;

  /**
   * Set how long the audit log keeps its records. `PUT /team/audit-limit`
   *
   * For administrators. Older records are removed soon afterwards, and do not come back.
   */
  setAuditLimit(maxDays: number | null): Promise<api.Answers["PUT"]["team/audit-limit"]>;
  /**
   * Set how long the audit log keeps its records. `PUT /team/audit-limit`
   *
   * For administrators. Older records are removed soon afterwards, and do not come back.
   */
  setAuditLimit(options: {
    /** Records that are older than this many days are removed. `null`: they stay. */
    maxDays: number | null;
  }): Promise<api.Answers["PUT"]["team/audit-limit"]>;

  /**
   * Set a bot's slash commands, options, subscriptions and request URLs, or disable or enable it. `PATCH
   * /team/bots/{user}`
   *
   * For administrators. Fields that are left out keep their values.
   */
  setBot(name: string, options?: {
    /**
     * Its program is called at these, as by Slack, once `PUT /hooks/outgoing` allows their origins. Those that are
     * left out stay. `{}` removes them all, and so does `{"Commands":{}}`. An API token may not set them.
     */
    requestURLs?: api.BotUrlsChange;
    /** Its tokens do not work meanwhile. */
    disabled?: boolean;
    /**
     * Its slash commands. A command is a slash and 1 to 32 lower-case letters, digits, hyphens or underscores, such
     * as /deploy. Only one bot can have each (409 `command_taken`).
     */
    commands?: readonly string[];
    /** It is only in the public rooms that it was added to, or has joined. */
    invitedOnly?: boolean;
    /** Slack's API shows it everybody's e-mail address, and finds people by it. */
    readsEmails?: boolean;
    /** It shows a home to each person who asks. */
    home?: boolean;
    /** Each conversation in its direct rooms is a thread. */
    assistant?: boolean;
    shortcuts?: readonly api.BotShortcut[];
    /** The only events that it gets, by HTTP and by Socket Mode. null: all, as at first. */
    subscriptions?: readonly ("app_home_opened" | "app_mention" | "assistant_thread_context_changed" | "assistant_thread_started" | "channel_created" | "member_joined_channel" | "message.channels" | "message.groups" | "message.im" | "message.mpim" | "reaction_added" | "reaction_removed" | "team_join")[] | null;
    /**
     * Of a Slack app, as an object. It sets `Commands`, `Home`, `Assistant` and `Shortcuts`, unless they are given.
     * One that is not for Socket Mode sets `RequestURLs` too. Its events become the `Subscriptions` of a new bot or
     * of one that has some, unless it is for Socket Mode and the bot has no URL for events.
     */
    manifest?: {
      display_information: object;
    };
    /**
     * Where its program reaches the chat, for `SLACK_API_URL` and `response_url`. An API token cannot set it. With
     * the first `RequestURLs`, the default is where this request went.
     */
    address?: string;
  }): Promise<api.Answers["PATCH"]["team/bots/{}"]>;
  /**
   * Set a bot's slash commands, options, subscriptions and request URLs, or disable or enable it. `PATCH
   * /team/bots/{user}`
   *
   * For administrators. Fields that are left out keep their values.
   */
  setBot(options: {
    /** The account's name, in any case. */
    name: string;
    /**
     * Its program is called at these, as by Slack, once `PUT /hooks/outgoing` allows their origins. Those that are
     * left out stay. `{}` removes them all, and so does `{"Commands":{}}`. An API token may not set them.
     */
    requestURLs?: api.BotUrlsChange;
    /** Its tokens do not work meanwhile. */
    disabled?: boolean;
    /**
     * Its slash commands. A command is a slash and 1 to 32 lower-case letters, digits, hyphens or underscores, such
     * as /deploy. Only one bot can have each (409 `command_taken`).
     */
    commands?: readonly string[];
    /** It is only in the public rooms that it was added to, or has joined. */
    invitedOnly?: boolean;
    /** Slack's API shows it everybody's e-mail address, and finds people by it. */
    readsEmails?: boolean;
    /** It shows a home to each person who asks. */
    home?: boolean;
    /** Each conversation in its direct rooms is a thread. */
    assistant?: boolean;
    shortcuts?: readonly api.BotShortcut[];
    /** The only events that it gets, by HTTP and by Socket Mode. null: all, as at first. */
    subscriptions?: readonly ("app_home_opened" | "app_mention" | "assistant_thread_context_changed" | "assistant_thread_started" | "channel_created" | "member_joined_channel" | "message.channels" | "message.groups" | "message.im" | "message.mpim" | "reaction_added" | "reaction_removed" | "team_join")[] | null;
    /**
     * Of a Slack app, as an object. It sets `Commands`, `Home`, `Assistant` and `Shortcuts`, unless they are given.
     * One that is not for Socket Mode sets `RequestURLs` too. Its events become the `Subscriptions` of a new bot or
     * of one that has some, unless it is for Socket Mode and the bot has no URL for events.
     */
    manifest?: {
      display_information: object;
    };
    /**
     * Where its program reaches the chat, for `SLACK_API_URL` and `response_url`. An API token cannot set it. With
     * the first `RequestURLs`, the default is where this request went.
     */
    address?: string;
  }): Promise<api.Answers["PATCH"]["team/bots/{}"]>;

  /**
   * Choose the team's meeting service, or set up built-in calls. `PUT /team/calls`
   *
   * For administrators. What is left out stays as it is. The service must open a meeting for any new name, as
   * Jitsi Meet does.
   */
  setCalls(options?: {
    /**
     * The meeting service's URL, such as `https://meet.example.org/{id}`. Each call puts 128 random bits in place of
     * `{id}`. Empty: there is none.
     */
    url?: string;
    /** Up to 8 people can talk in the page itself. */
    builtIn?: boolean;
    /** STUN and TURN servers for built-in calls, such as `turn:turn.example.org:3478`. */
    servers?: readonly string[];
    /** coturn's `static-auth-secret`. It replaces a fixed login. No answer, backup or export has it. */
    secret?: string;
    /** Built-in calls go only through a TURN server, so participants do not learn each other's addresses. */
    relayOnly?: boolean;
    /** The name of a fixed login at the TURN servers, as hosted services have. A new one needs `Password`. */
    username?: string;
    /** The fixed login's password. Whoever joins a call gets it. No backup or export has it. */
    password?: string;
  }): Promise<api.Answers["PUT"]["team/calls"]>;

  /**
   * Choose the rooms in which new people start. `PUT /team/default-rooms`
   *
   * For administrators. It applies to accounts that are created afterwards, and to external people who become
   * members. They also join the rooms of their invite. Bots and existing members keep their rooms.
   */
  setDefaultRooms(rooms: readonly string[] | null): Promise<api.Answers["PUT"]["team/default-rooms"]>;
  /**
   * Choose the rooms in which new people start. `PUT /team/default-rooms`
   *
   * For administrators. It applies to accounts that are created afterwards, and to external people who become
   * members. They also join the rooms of their invite. Bots and existing members keep their rooms.
   */
  setDefaultRooms(options: {
    /** Public rooms. `null`: new people start in all public rooms. An empty list: in none. */
    rooms: readonly string[] | null;
  }): Promise<api.Answers["PUT"]["team/default-rooms"]>;

  /**
   * Change the allow list, or turn outgoing hooks on or off. `PUT /hooks/outgoing`
   *
   * For administrators. Fields that are left out keep their values.
   */
  setHookPolicy(options?: {
    /** False after a restore. Turning it on skips unsent messages, and resumes incoming hooks. */
    enabled?: boolean;
    /**
     * Origins of receivers (`https://bot.example.org`), at first none. A name that leads to an internal address also
     * needs that address or its network (10.0.0.0/24).
     */
    allowed?: readonly string[];
    /** Entries to add to `Allowed`. Unlike a whole list, this undoes no other request. */
    allow?: readonly string[];
    /** Entries to remove from `Allowed`. Unlike a whole list, this undoes no other request. */
    deny?: readonly string[];
  }): Promise<api.Answers["PUT"]["hooks/outgoing"]>;

  /**
   * Choose the group that an incoming hook's critical alerts ring. `PUT /rooms/{room}/hooks/{id}/urgent`
   *
   * For its creator, the room's owners and administrators.
   */
  setHookUrgency(room: string, id: number, options: {
    /**
     * Incoming: a group of at most 10 people. A firing alert of Alertmanager or Grafana whose `severity` is
     * `critical` or `page` is an urgent message for them, at most once in 4 hours. Empty: none.
     */
    urgentFor: string;
  }): Promise<api.Answers["PUT"]["rooms/{}/hooks/{}/urgent"]>;
  /**
   * Choose the group that an incoming hook's critical alerts ring. `PUT /rooms/{room}/hooks/{id}/urgent`
   *
   * For its creator, the room's owners and administrators.
   */
  setHookUrgency(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    id: number;
    /**
     * Incoming: a group of at most 10 people. A firing alert of Alertmanager or Grafana whose `severity` is
     * `critical` or `page` is an urgent message for them, at most once in 4 hours. Empty: none.
     */
    urgentFor: string;
  }): Promise<api.Answers["PUT"]["rooms/{}/hooks/{}/urgent"]>;

  /**
   * Allow or forbid that the web client keeps recent messages on people's devices. `PUT /team/devices`
   *
   * For administrators. It sets one field of `PUT /team/settings`, and answers with the team's profile.
   */
  setKeepOnDevices(keep: boolean): Promise<api.Answers["PUT"]["team/devices"]>;
  /**
   * Allow or forbid that the web client keeps recent messages on people's devices. `PUT /team/devices`
   *
   * For administrators. It sets one field of `PUT /team/settings`, and answers with the team's profile.
   */
  setKeepOnDevices(options: {
    /** The web client may keep recent messages on people's devices. At first `true`. */
    keep: boolean;
  }): Promise<api.Answers["PUT"]["team/devices"]>;

  /**
   * Turn previews of links on or off, or allow internal sites. `PUT /team/link-previews`
   *
   * For administrators. Fields that are left out keep their values. Messages keep their previews, but those that
   * were only fetched so far can no longer be posted.
   */
  setLinkPreviewSettings(options?: {
    /** Whether links get previews. False at first, and after a restore or an import. */
    on?: boolean;
    /**
     * Origins of the intranet (`https://wiki.example.org`), and the networks that their names lead to (10.0.0.0/24).
     * Every member can read the titles, descriptions and pictures there. The list of hooks does not count.
     */
    allowed?: readonly string[];
    /** Entries to add to `Allowed`. Unlike a whole list, this undoes no other request. */
    allow?: readonly string[];
    /** Entries to remove from `Allowed`. Unlike a whole list, this undoes no other request. */
    deny?: readonly string[];
  }): Promise<api.Answers["PUT"]["team/link-previews"]>;

  /**
   * Set the mail server, or change how it is used. `PUT /team/mail`
   *
   * For administrators. An API token may not do this, because the mail server sees reset links. The first request
   * needs `URL` and `From`, and turns mail on. Later, fields that are left out keep their values. The password is
   * kept outside the log, so no backup or export has it.
   */
  setMailSettings(options?: {
    /** The sender's address. Its name is the team's. */
    sender?: string;
    /**
     * `smtp://user:password@host:587`, which needs STARTTLS except to loopback, or `smtps://…:465`. It may end with
     * `?tls=off` for a relay with a private address and no login, or with `?tenant=ID&client_id=ID` for OAuth at
     * Microsoft 365, where the password is the client secret. Another URL needs the password again.
     */
    url?: string;
    /** In place of one in `URL`, and not percent-encoded. */
    password?: string;
    /** The web client's URL, for links. At first that of `--domain`, `--public-urls` or this request. */
    address?: string;
    /** False after a restore. Messages from while it is off are not mailed, unless it was suspended. */
    on?: boolean;
    /** False: mails name only the writer and the room of a message. */
    texts?: boolean;
    /** The most mails in a minute. At first 60. With Microsoft 365, it is at most 30. */
    perMinute?: number;
  }): Promise<api.Answers["PUT"]["team/mail"]>;

  /**
   * Let members invite people or add emoji. `PUT /team/member-rights`
   *
   * For administrators. Fields that are left out keep their values. An API token may not turn on `Invites`,
   * because it may not invite.
   */
  setMemberRights(options?: {
    /** `false` also revokes all invites of members. */
    invites?: boolean;
    emoji?: boolean;
  }): Promise<api.Answers["PUT"]["team/member-rights"]>;

  /** Turn mails about what you missed on or off. `PUT /me/mail` */
  setMyMail(missed: boolean): Promise<api.Answers["PUT"]["me/mail"]>;
  /** Turn mails about what you missed on or off. `PUT /me/mail` */
  setMyMail(options: {
    /** Mentions and direct messages that stay unread are mailed. */
    missed: boolean;
  }): Promise<api.Answers["PUT"]["me/mail"]>;

  /**
   * Write, change or remove the note of a room. `PUT /rooms/{room}/note`
   *
   * For every account that may begin a message there. Changes to different lines are merged, and lines that two
   * people add at one place are both kept. If both changed the same line, nothing is saved (409 `note_conflict`).
   * A change that the note already has is not made again, so a request can be repeated.
   *
   * A note notifies nobody, and earlier versions are not kept. It outlasts retention, and ends with its room.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  setNote(room: string, text: string, options?: {
    /** The `Text` that you read and then changed. What others have changed since is kept. */
    base?: string;
    /** `true`, in place of `Base`: replace the note, whatever it says now. */
    overwrite?: boolean;
  }): Promise<api.Answers["PUT"]["rooms/{}/note"]>;
  /**
   * Write, change or remove the note of a room. `PUT /rooms/{room}/note`
   *
   * For every account that may begin a message there. Changes to different lines are merged, and lines that two
   * people add at one place are both kept. If both changed the same line, nothing is saved (409 `note_conflict`).
   * A change that the note already has is not made again, so a request can be repeated.
   *
   * A note notifies nobody, and earlier versions are not kept. It outlasts retention, and ends with its room.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  setNote(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The new Markdown, at most 16,384 bytes of UTF-8. Empty: no note. */
    text: string;
    /** The `Text` that you read and then changed. What others have changed since is kept. */
    base?: string;
    /** `true`, in place of `Base`: replace the note, whatever it says now. */
    overwrite?: boolean;
  }): Promise<api.Answers["PUT"]["rooms/{}/note"]>;

  /**
   * Set the password of an account. `PUT /users/{user}/password`
   *
   * For administrators. All its sessions end. From feature level 7 on, its other grants are suspended. `GET
   * /users/{user}/grants` tells what else stops, and what goes on working. An API token cannot do this to an
   * administrator.
   */
  setPassword(user: string, password: string): Promise<api.Answers["PUT"]["users/{}/password"]>;
  /**
   * Set the password of an account. `PUT /users/{user}/password`
   *
   * For administrators. All its sessions end. From feature level 7 on, its other grants are suspended. `GET
   * /users/{user}/grants` tells what else stops, and what goes on working. An API token cannot do this to an
   * administrator.
   */
  setPassword(options: {
    /** The account's name, in any case. */
    user: string;
    /** 8 characters to 1 KiB of UTF-8. */
    password: string;
  }): Promise<api.Answers["PUT"]["users/{}/password"]>;

  /**
   * Turn pushes on or off, or set their contact and the allowed services. `PUT /team/push`
   *
   * For administrators. Fields that are left out keep their values.
   */
  setPushSettings(options?: {
    /** False after a restore. Turning it on skips unsent messages. */
    on?: boolean;
    /** The operator's address, for push services. Empty: the domain of the device's page. */
    contact?: string;
    /**
     * Origins of push services, as for outgoing hooks; a host may begin with `*.`. At first those of Apple, Google,
     * Microsoft and Mozilla.
     */
    allowed?: readonly string[];
  }): Promise<api.Answers["PUT"]["team/push"]>;

  /**
   * Change the role of an account. `PUT /users/{user}/role`
   *
   * For administrators. An API token cannot give `admin`. The last administrator stays one (409 `last_admin`).
   * `external` needs a closed team (409 `team_not_closed`). The account keeps its private rooms and loses the
   * public ones, and its hooks are suspended.
   */
  setRole(user: string, role: "admin" | "external" | "member", options?: {
    /**
     * For the role `external`: when the account is disabled. null: never. Such as `2030-12-01T09:00:00Z`. Without an
     * offset, it is in the account's `TimeZone`; there, an hour that daylight saving skips counts as the next, and
     * one that it repeats as the first. Missing: an external account keeps its end.
     */
    until?: Date | string | null;
  }): Promise<api.Answers["PUT"]["users/{}/role"]>;
  /**
   * Change the role of an account. `PUT /users/{user}/role`
   *
   * For administrators. An API token cannot give `admin`. The last administrator stays one (409 `last_admin`).
   * `external` needs a closed team (409 `team_not_closed`). The account keeps its private rooms and loses the
   * public ones, and its hooks are suspended.
   */
  setRole(options: {
    /** The account's name, in any case. */
    user: string;
    role: "admin" | "external" | "member";
    /**
     * For the role `external`: when the account is disabled. null: never. Such as `2030-12-01T09:00:00Z`. Without an
     * offset, it is in the account's `TimeZone`; there, an hour that daylight saving skips counts as the next, and
     * one that it repeats as the first. Missing: an external account keeps its end.
     */
    until?: Date | string | null;
  }): Promise<api.Answers["PUT"]["users/{}/role"]>;

  /**
   * Change the account's settings. `PUT /me/settings`
   *
   * Fields that are left out keep their values. Other accounts see only the time zone.
   */
  setSettings(options?: {
    /** An IANA name, such as Europe/Berlin. Empty: none. */
    timeZone?: string;
    /** Such as `19:00`, in `TimeZone` or else UTC. From then until `QuietTo`, nothing rings. */
    quietFrom?: string;
    /** When the quiet hours end. If it or `QuietFrom` is empty, there are none. */
    quietTo?: string;
    /** Nothing rings before this time. null: no pause. */
    pausedUntil?: Date | string | null;
    /** Nothing rings on these days, in `TimeZone`. Answers leave it out if there are none. */
    quietDays?: readonly ("monday" | "tuesday" | "wednesday" | "thursday" | "friday" | "saturday" | "sunday")[];
    /**
     * At most 50 words or phrases, of up to 50 characters and without commas. A later message that has one reaches
     * the account as `@all` would. Case does not matter, and `*` at an end stands for any letters. Plurals and other
     * forms count too, unless the keyword stands in quotation marks. Its accents matter there, and in short words.
     */
    keywords?: readonly string[];
    /** Which messages notify in rooms without their own choice, except direct ones. At first `mentions`. */
    notify?: "all" | "mentions" | "nothing";
    /** A mention by name reaches the account in muted rooms too. */
    nameInMuted?: boolean;
    /** The sound of notifications. Only an open page plays `chime`. At first `system`. */
    sound?: "chime" | "none" | "system";
    /**
     * The language of the web client, pushes and notices, such as `de`. `/web/languages.json` lists those with a
     * translation. Empty, or any other: the browser's. Bots always get English.
     */
    language?: string;
    /** The language of pushes and notices without `Language`. The web client sets it to the browser's. */
    browserLanguage?: string;
    /**
     * Whose urgent messages ring through quiet times and muted rooms. `people`: not those of hooks, bots, assistants
     * and API tokens. A refused one arrives as a usual message, and its writer is told. At first `everybody`.
     */
    urgentFrom?: "everybody" | "nobody" | "people";
  }): Promise<api.Answers["PUT"]["me/settings"]>;

  /**
   * Make a message a task, or change its task. `PUT /rooms/{room}/messages/{id}/task`
   *
   * For a message that is no reply, and for every account that may post in the room. What is left out stays. A few
   * seconds later, a direct message tells a new assignee, or those who wait that it is done. It counts for
   * `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  setTask(room: string, id: number, options?: {
    /** A new task is `open`. */
    state?: "done" | "open";
    /** An account that can read the room. null or empty: nobody. */
    assignee?: string | null;
    /** The present assignee. Without it, changing somebody else's assignment gets 409 `task_taken`. */
    replaces?: string | null;
  }): Promise<api.Answers["PUT"]["rooms/{}/messages/{}/task"]>;
  /**
   * Make a message a task, or change its task. `PUT /rooms/{room}/messages/{id}/task`
   *
   * For a message that is no reply, and for every account that may post in the room. What is left out stays. A few
   * seconds later, a direct message tells a new assignee, or those who wait that it is done. It counts for
   * `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  setTask(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The message's ID. */
    id: number;
    /** A new task is `open`. */
    state?: "done" | "open";
    /** An account that can read the room. null or empty: nobody. */
    assignee?: string | null;
    /** The present assignee. Without it, changing somebody else's assignment gets 409 `task_taken`. */
    replaces?: string | null;
  }): Promise<api.Answers["PUT"]["rooms/{}/messages/{}/task"]>;

  /**
   * Change the team's settings. `PUT /team/settings`
   *
   * For administrators. Fields that are left out keep their values.
   */
  setTeamSettings(options?: {
    /** The web client may keep recent messages on people's devices. At first `true`. */
    keepOnDevices?: boolean;
    /**
     * The text of documents is read, so that search finds it. Turning this off erases what was read, and turning it
     * on reads all files again. At first `true`.
     */
    searchInFiles?: boolean;
  }): Promise<api.Answers["PUT"]["team/settings"]>;

  /**
   * Set the chat's time back to that of the servers' clocks. `POST /team/time/set-back`
   *
   * For administrators. For the health problem `log_time_ahead`, and only if the clocks are right: later dates of
   * accounts, members, invites and logins are moved back for good.
   */
  setTimeBack(): Promise<api.Answers["POST"]["team/time/set-back"]>;

  /**
   * Set or remove the topic of a room. `PUT /rooms/{room}/topic`
   *
   * For every account that may post there. The topic ends with its room, or when a private room becomes public.
   */
  setTopic(room: string, text: string): Promise<api.Answers["PUT"]["rooms/{}/topic"]>;
  /**
   * Set or remove the topic of a room. `PUT /rooms/{room}/topic`
   *
   * For every account that may post there. The topic ends with its room, or when a private room becomes public.
   */
  setTopic(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** One line of at most 1,000 bytes of UTF-8. Empty: none. */
    text: string;
  }): Promise<api.Answers["PUT"]["rooms/{}/topic"]>;

  /**
   * Make one's own account the first administrator. `POST /team/setup`
   *
   * With a login, not an API token. It closes the team, unless `Closed` is false. `POST /users` takes the same
   * code for a new account.
   */
  setUpTeam(setup: string, options?: {
    /** Only invited people get in: every node acts as with `--auth required`, whatever its own `--auth`. */
    closed?: boolean;
  }): Promise<api.Answers["POST"]["team/setup"]>;
  /**
   * Make one's own account the first administrator. `POST /team/setup`
   *
   * With a login, not an API token. It closes the team, unless `Closed` is false. `POST /users` takes the same
   * code for a new account.
   */
  setUpTeam(options: {
    /** The end of the setup link. */
    setup: string;
    /** Only invited people get in: every node acts as with `--auth required`, whatever its own `--auth`. */
    closed?: boolean;
  }): Promise<api.Answers["POST"]["team/setup"]>;

  /**
   * Choose Markdown's or Slack's marks for the web client. `PUT /me/writing`
   *
   * Texts in the API are Markdown with either choice.
   */
  setWritingMarks(marks: "markdown" | "slack"): Promise<api.Answers["PUT"]["me/writing"]>;
  /**
   * Choose Markdown's or Slack's marks for the web client. `PUT /me/writing`
   *
   * Texts in the API are Markdown with either choice.
   */
  setWritingMarks(options: {
    /** With `slack`, the web client converts `*bold*` and `~struck~` to Markdown. */
    marks: "markdown" | "slack";
  }): Promise<api.Answers["PUT"]["me/writing"]>;

  /**
   * The account's settings. `GET /me/settings`
   *
   * `Keywords` and each field after it is left out while it has its default, unless that is `true`.
   */
  settings(): Promise<api.Answers["GET"]["me/settings"]>;

  /**
   * The private rooms whose only member is this account. `GET /users/{user}/sole-rooms`
   *
   * For administrators. Deleting the account removes them with their messages, also from the trash.
   */
  soleRooms(user: string): Promise<api.Answers["GET"]["users/{}/sole-rooms"]>;
  /**
   * The private rooms whose only member is this account. `GET /users/{user}/sole-rooms`
   *
   * For administrators. Deleting the account removes them with their messages, also from the trash.
   */
  soleRooms(options: {
    /** The account's name, in any case. */
    user: string;
  }): Promise<api.Answers["GET"]["users/{}/sole-rooms"]>;

  /**
   * Begin a message that grows. `POST /rooms/{room}/answers`
   *
   * For bots. It posts a message whose `Streaming` is `open`, and notifies as any other. Sockets with
   * `answers=true` get its further text. A bot has at most 100 open answers.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  startAnswer(room: string, text?: string, options?: {
    /** An ID is an index in the Raft log, so IDs are unique, ascending and the same on all nodes. */
    replyTo?: number | null;
    threadOnly?: boolean;
    /** Refuses a `ReplyTo` that is 0, empty or false. One whose message is gone is always refused. */
    requireThread?: boolean;
    /** The idempotency key. By default it is random. */
    key?: string;
  }): Promise<api.Answers["POST"]["rooms/{}/answers"]>;
  /**
   * Begin a message that grows. `POST /rooms/{room}/answers`
   *
   * For bots. It posts a message whose `Streaming` is `open`, and notifies as any other. Sockets with
   * `answers=true` get its further text. A bot has at most 100 open answers.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  startAnswer(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** Markdown. It may be empty. All pieces together have the limits of a message. */
    text?: string;
    /** An ID is an index in the Raft log, so IDs are unique, ascending and the same on all nodes. */
    replyTo?: number | null;
    threadOnly?: boolean;
    /** Refuses a `ReplyTo` that is 0, empty or false. One whose message is gone is always refused. */
    requireThread?: boolean;
    /** The idempotency key. By default it is random. */
    key?: string;
  }): Promise<api.Answers["POST"]["rooms/{}/answers"]>;

  /**
   * Start a call. `POST /rooms/{room}/calls`
   *
   * For accounts. It posts a message whose `Call` is a new meeting's URL. In a direct room, that rings.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  startCall(room: string, options?: {
    /** The idempotency key. By default it is random. */
    key?: string;
  }): Promise<api.Answers["POST"]["rooms/{}/calls"]>;
  /**
   * Start a call. `POST /rooms/{room}/calls`
   *
   * For accounts. It posts a message whose `Call` is a new meeting's URL. In a direct room, that rings.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  startCall(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The idempotency key. By default it is random. */
    key?: string;
  }): Promise<api.Answers["POST"]["rooms/{}/calls"]>;

  /**
   * The members, and what this node knows of them. `GET /raft`
   *
   * Open until there is an administrator, then for administrators. The node asks the others, for at most 500ms,
   * for what only they know.
   */
  status(): Promise<api.Answers["GET"]["raft"]>;

  /**
   * Stop a room's reminder. `DELETE /rooms/{room}/reminders/{id}`
   *
   * For accounts that may post in the room, except external people. Whoever set it is told who stopped it, and
   * keeps it with the `Error` `stopped`. Your own is deleted.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  stopRoomReminder(room: string, id: number): Promise<api.Answers["DELETE"]["rooms/{}/reminders/{}"]>;
  /**
   * Stop a room's reminder. `DELETE /rooms/{room}/reminders/{id}`
   *
   * For accounts that may post in the room, except external people. Whoever set it is told who stopped it, and
   * keeps it with the `Error` `stopped`. Your own is deleted.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  stopRoomReminder(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    id: number;
  }): Promise<api.Answers["DELETE"]["rooms/{}/reminders/{}"]>;

  /**
   * Make a hook of this account your own. `POST /users/{user}/hooks/{id}/take-over`
   *
   * For administrators. An API token may not do this. In a private room, you must be a member. The hook keeps its
   * URL and its secret, which its creator may still know.
   */
  takeOverHook(user: string, id: number): Promise<api.Answers["POST"]["users/{}/hooks/{}/take-over"]>;
  /**
   * Make a hook of this account your own. `POST /users/{user}/hooks/{id}/take-over`
   *
   * For administrators. An API token may not do this. In a private room, you must be a member. The hook keeps its
   * URL and its secret, which its creator may still know.
   */
  takeOverHook(options: {
    /** The account's name, in any case. */
    user: string;
    id: number;
  }): Promise<api.Answers["POST"]["users/{}/hooks/{}/take-over"]>;

  /**
   * The team's name and logo, and whether it is closed. `GET /team/profile`
   *
   * Also for guests with `--auth required`: the login page shows them.
   */
  teamProfile(): Promise<api.Answers["GET"]["team/profile"]>;

  /**
   * All rooms, with their owners and figures. `GET /team/rooms`
   *
   * For administrators. Private rooms are included. Direct rooms and the trash are not.
   */
  teamRooms(): Promise<api.Answers["GET"]["team/rooms"]>;

  /**
   * The team's settings. `GET /team/settings`
   *
   * For administrators. `GET /team/profile` shows some of them to everybody.
   */
  teamSettings(): Promise<api.Answers["GET"]["team/settings"]>;

  /**
   * Push a test to a device, and tell what its service answered. `POST /me/devices/{id}/test`
   *
   * At most once in 2 s, also in quiet hours. 404 and 410 remove the device.
   */
  testDevice(id: number): Promise<api.Answers["POST"]["me/devices/{}/test"]>;
  /**
   * Push a test to a device, and tell what its service answered. `POST /me/devices/{id}/test`
   *
   * At most once in 2 s, also in quiet hours. 404 and 410 remove the device.
   */
  testDevice(options: {
    /** The device's ID. */
    id: number;
  }): Promise<api.Answers["POST"]["me/devices/{}/test"]>;

  /**
   * Send a test mail, and wait for the mail server's answer. `POST /team/mail/test`
   *
   * For administrators. An API token may not do this, because the mail server sees reset links. The node that is
   * asked sends it. A failure is 409 `mail_not_sent`, with the reason.
   */
  testMail(to?: string): Promise<api.Answers["POST"]["team/mail/test"]>;
  /**
   * Send a test mail, and wait for the mail server's answer. `POST /team/mail/test`
   *
   * For administrators. An API token may not do this, because the mail server sees reset links. The node that is
   * asked sends it. A failure is 409 `mail_not_sent`, with the reason.
   */
  testMail(options?: {
    /** The address that gets the test. Missing: your own. */
    to?: string;
  }): Promise<api.Answers["POST"]["team/mail/test"]>;

  /**
   * Hand leadership over. `POST /raft/transfer`
   *
   * For administrators. `{"To":2}` names the voter. With `{}`, or without a body, it is the most up-to-date voter.
   */
  transferLeadership(to?: number): Promise<api.Answers["POST"]["raft/transfer"]>;
  /**
   * Hand leadership over. `POST /raft/transfer`
   *
   * For administrators. `{"To":2}` names the voter. With `{}`, or without a body, it is the most up-to-date voter.
   */
  transferLeadership(options?: {
    /** The number of the voter that is to lead. 0: the most up-to-date one. */
    to?: number;
  }): Promise<api.Answers["POST"]["raft/transfer"]>;

  /**
   * The deleted rooms that can be restored. `GET /team/trash`
   *
   * For administrators.
   */
  trash(): Promise<api.Answers["GET"]["team/trash"]>;

  /**
   * Delete a room so that it can be restored. `POST /rooms/{room}/trash`
   *
   * For administrators. Owners may delete their private room, too. For 7 days, the room is hidden from everybody,
   * and posts to its name get 403 `room_in_trash`. Retention still applies to it. Then it is removed as by `DELETE
   * /rooms/{room}`, which also removes it from the trash at once. Not for direct rooms.
   */
  trashRoom(room: string): Promise<api.Answers["POST"]["rooms/{}/trash"]>;
  /**
   * Delete a room so that it can be restored. `POST /rooms/{room}/trash`
   *
   * For administrators. Owners may delete their private room, too. For 7 days, the room is hidden from everybody,
   * and posts to its name get 403 `room_in_trash`. Retention still applies to it. Then it is removed as by `DELETE
   * /rooms/{room}`, which also removes it from the trash at once. Not for direct rooms.
   */
  trashRoom(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
  }): Promise<api.Answers["POST"]["rooms/{}/trash"]>;

  /**
   * Unlink an account from its single sign-on identity. `DELETE /users/{user}/sign-on`
   *
   * For administrators. An API token may not do this. Its logins through the provider end. If that person signs on
   * again, they get a new account, unless this one is external.
   */
  unlinkUser(user: string): Promise<api.Answers["DELETE"]["users/{}/sign-on"]>;
  /**
   * Unlink an account from its single sign-on identity. `DELETE /users/{user}/sign-on`
   *
   * For administrators. An API token may not do this. Its logins through the provider end. If that person signs on
   * again, they get a new account, unless this one is external.
   */
  unlinkUser(options: {
    /** The account's name, in any case. */
    user: string;
  }): Promise<api.Answers["DELETE"]["users/{}/sign-on"]>;

  /**
   * Unpin a message. `DELETE /rooms/{room}/pins/{id}`
   *
   * For every account that may write in the room. Repeating it changes nothing. It counts for `--post-rate`. 204
   * also if there is no such message.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  unpin(room: string, id: number): Promise<api.Answers["DELETE"]["rooms/{}/pins/{}"]>;
  /**
   * Unpin a message. `DELETE /rooms/{room}/pins/{id}`
   *
   * For every account that may write in the room. Repeating it changes nothing. It counts for `--post-rate`. 204
   * also if there is no such message.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  unpin(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The message's ID. */
    id: number;
  }): Promise<api.Answers["DELETE"]["rooms/{}/pins/{}"]>;

  /**
   * Remove a message from the saved list. `DELETE /me/saved/{room}/{id}`
   *
   * 204 also if it was not saved.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  unsave(room: string, id: number): Promise<api.Answers["DELETE"]["me/saved/{}/{}"]>;
  /**
   * Remove a message from the saved list. `DELETE /me/saved/{room}/{id}`
   *
   * 204 also if it was not saved.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  unsave(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The message's ID. */
    id: number;
  }): Promise<api.Answers["DELETE"]["me/saved/{}/{}"]>;

  /**
   * Who has seen an urgent message. `GET /rooms/{room}/messages/{id}/urgent`
   *
   * For its writer. A hook's message: for all who read the room, except external people. The list is empty if the
   * message is not urgent, is from before an import or a restore, or is not among the newest 1,000.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  urgentAddressees(room: string, id: number): Promise<api.Answers["GET"]["rooms/{}/messages/{}/urgent"]>;
  /**
   * Who has seen an urgent message. `GET /rooms/{room}/messages/{id}/urgent`
   *
   * For its writer. A hook's message: for all who read the room, except external people. The list is empty if the
   * message is not urgent, is from before an import or a restore, or is not among the newest 1,000.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  urgentAddressees(options: {
    /** Its name, or one of its `Aliases`. */
    room: string;
    /** The message's ID. */
    id: number;
  }): Promise<api.Answers["GET"]["rooms/{}/messages/{}/urgent"]>;

  /**
   * Active people and messages by month. `GET /team/usage`
   *
   * For administrators. Counting begins with version 0.7.0. A month's messages are counted from the moment at
   * which the first person is active in it.
   */
  usage(): Promise<api.Answers["GET"]["team/usage"]>;

  /**
   * Use a bot's form, home or ephemeral message. `POST /me/offers`
   *
   * It waits for the bot, and is never kept for later: 409 `bot_offline` or `bot_silent`. A repeated request
   * counts again. It counts for `--post-rate`.
   */
  useOffer(offer: string, options?: {
    operation?: "click" | "close" | "submit";
    /** The `Name` of the block. */
    block?: string;
    /** The `Name` of the control. */
    control?: string;
    /** What was chosen or typed. A button needs none. */
    values?: readonly string[];
    /** The values of the controls, by block and name. */
    state?: Record<string, Record<string, readonly string[]>>;
    /** A random name. A form that the bot opens in return comes as a `View` frame with this `Trigger`. */
    trigger?: string;
  }): Promise<api.Answers["POST"]["me/offers"]>;
  /**
   * Use a bot's form, home or ephemeral message. `POST /me/offers`
   *
   * It waits for the bot, and is never kept for later: 409 `bot_offline` or `bot_silent`. A repeated request
   * counts again. It counts for `--post-rate`.
   */
  useOffer(options: {
    /** The `Offer` that came in a `View` or an `Ephemeral` frame. */
    offer: string;
    operation?: "click" | "close" | "submit";
    /** The `Name` of the block. */
    block?: string;
    /** The `Name` of the control. */
    control?: string;
    /** What was chosen or typed. A button needs none. */
    values?: readonly string[];
    /** The values of the controls, by block and name. */
    state?: Record<string, Record<string, readonly string[]>>;
    /** A random name. A form that the bot opens in return comes as a `View` frame with this `Trigger`. */
    trigger?: string;
  }): Promise<api.Answers["POST"]["me/offers"]>;

  /**
   * Use a bot's shortcut. `POST /me/bots/{user}/shortcuts`
   *
   * The `Bots` frame lists them. It waits for the bot, and is never kept for later: 409 `bot_offline` or
   * `bot_silent`. A repeated request counts again. It counts for `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  useShortcut(bot: string, name: string, options?: {
    /** An ID is an index in the Raft log, so IDs are unique, ascending and the same on all nodes. */
    id?: number | null;
    /** With `ID`, for a shortcut on messages. */
    room?: string;
    /** A random name. A form that the bot opens in return comes as a `View` frame with this `Trigger`. */
    trigger?: string;
  }): Promise<api.Answers["POST"]["me/bots/{}/shortcuts"]>;
  /**
   * Use a bot's shortcut. `POST /me/bots/{user}/shortcuts`
   *
   * The `Bots` frame lists them. It waits for the bot, and is never kept for later: 409 `bot_offline` or
   * `bot_silent`. A repeated request counts again. It counts for `--post-rate`.
   *
   * `room` may be an address, such as `@bob` or `#general`.
   */
  useShortcut(options: {
    /** The account's name, in any case. */
    bot: string;
    name: string;
    /** An ID is an index in the Raft log, so IDs are unique, ascending and the same on all nodes. */
    id?: number | null;
    /** With `ID`, for a shortcut on messages. */
    room?: string;
    /** A random name. A form that the bot opens in return comes as a `View` frame with this `Trigger`. */
    trigger?: string;
  }): Promise<api.Answers["POST"]["me/bots/{}/shortcuts"]>;

  /**
   * One account. `GET /users/{user}`
   *
   * For administrators.
   */
  user(user: string): Promise<api.Answers["GET"]["users/{}"]>;
  /**
   * One account. `GET /users/{user}`
   *
   * For administrators.
   */
  user(options: {
    /** The account's name, in any case. */
    user: string;
  }): Promise<api.Answers["GET"]["users/{}"]>;

  /**
   * The hooks of an account, in all rooms. `GET /users/{user}/hooks`
   *
   * For administrators. They are suspended while the account is disabled, and end when it is deleted.
   */
  userHooks(user: string): Promise<api.Answers["GET"]["users/{}/hooks"]>;
  /**
   * The hooks of an account, in all rooms. `GET /users/{user}/hooks`
   *
   * For administrators. They are suspended while the account is disabled, and end when it is deleted.
   */
  userHooks(options: {
    /** The account's name, in any case. */
    user: string;
  }): Promise<api.Answers["GET"]["users/{}/hooks"]>;

  /** Which marks the account types in the web client. `GET /me/writing` */
  writingMarks(): Promise<api.Answers["GET"]["me/writing"]>;
}
