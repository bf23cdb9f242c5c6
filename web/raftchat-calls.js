// The calls of raftchat.js that are one request each and need none of the client's state. `RaftChat` inherits them.
// They are named as in the Python client, resolve to the API's JSON, and throw Problem.
// tsc finds the type of each answer by the call's method and path, in `Answers` of protocol.d.ts.

import { randomKey, warnOfDroppedFields } from "./raftchat-request.js";
import { pageQuery, resultPage } from "./raftchat-search.js";

/** @typedef {import("./protocol.js").Answers} Answers */
/**
 * @template {keyof Answers["GET"]} Path
 * @typedef {{ results: Answers["GET"][Path], next: number | null }} ResultPage
 */
/** @typedef {{ room: string, id: number }} MessageKey */
/**
 * @typedef {{ commands?: string[], invitedOnly?: boolean, readsEmails?: boolean, home?: boolean, assistant?: boolean,
 *   shortcuts?: import("./protocol.js").BotShortcut[], manifest?: object, address?: string,
 *   requestURLs?: Partial<import("./protocol.js").BotUrls>, subscriptions?: import("./protocol.js").Bot["Subscriptions"] | null }} BotSettings
 * `manifest`: of a Slack app. `subscriptions`: the only events that the bot gets; null for all.
 */
/**
 * @typedef {{ block?: string, control?: string, values?: string[], state?: Record<string, Record<string, string[]>>,
 *   trigger?: string }} ControlUse
 */
/** @typedef {{ contains?: string, by?: string, since?: string, until?: string, before?: number }} AuditFilters */
/** @typedef {Record<string, string | number | boolean | undefined>} Query */

// For tsc, a parameter of a path is "{}", as in `Answers`.
const part = /** @type {(value: string | number) => "{}"} */ (encodeURIComponent);
const numeric = /** @type {(id: number) => "{}"} */ (/** @type {unknown} */ (Number));
const indexOf = (/** @type {{ headers: Headers }} */ response) => Number(response.headers.get("X-Raft-Index"));
/** @type {(room: string) => "rooms/{}"} */
const roomPath = (room) => `rooms/${part(room)}`;
/** @type {(user: string) => "users/{}"} */
const userPath = (user) => `users/${part(user)}`;
/** @type {(name: string) => "team/bots/{}"} */
const botPath = (name) => `team/bots/${part(name)}`;
const botBody = (/** @type {BotSettings} */ { commands, invitedOnly, readsEmails, home, assistant, shortcuts, manifest, requestURLs, address, subscriptions }) => ({
  Commands: commands, InvitedOnly: invitedOnly, ReadsEmails: readsEmails, Home: home, Assistant: assistant, Shortcuts: shortcuts, Manifest: manifest,
  RequestURLs: requestURLs, Address: address, Subscriptions: subscriptions,
});
const useBody = (/** @type {ControlUse} */ { block, control, values, state, trigger }) =>
  ({ Block: block, Control: control, Values: values, State: state, Trigger: trigger });
const accountPath = (/** @type {string | undefined} */ user) => (user === undefined ? "me" : userPath(user));
/** @type {(room?: string) => "retention" | "rooms/{}/retention"} */
const retentionPath = (room) => (room === undefined ? "retention" : `${roomPath(room)}/retention`);

export class Calls {
  /**
   * @template {keyof Answers} Method
   * @template {keyof Answers[Method]} Path
   * @param {Method} method
   * @param {Path} path
   * @param {object | string} [body] A string is sent as it is.
   * @param {Query} [query]
   * @returns {Promise<Answers[Method][Path]>}
   */
  async #call(method, path, body, query) {
    return (await this.#response(method, path, body, query)).json();
  }

  /**
   * @template {keyof Answers} Method
   * @template {keyof Answers[Method]} Path
   * @param {Method} method @param {Path} path @param {object | string} [body] @param {Query} [query]
   * @returns {Promise<{ headers: Headers, json(): Promise<Answers[Method][Path]> }>}
   */
  #response(method, path, body, query = {}) {
    const given = Object.fromEntries(Object.entries(query).filter(([, value]) => value !== undefined));
    const options = { method, body: typeof body === "string" ? body : JSON.stringify(body) };
    return /** @type {any} */ (this).request(path, given, options);
  }

  /**
   * Safe to repeat with the same key.
   * @template {keyof Answers["POST"]} Path
   * @param {Path} path @param {string} key @param {object} [body]
   * @returns {Promise<Answers["POST"][Path]>}
   */
  async #postOnce(path, key, body) {
    const options = { method: "POST", body: JSON.stringify(body), headers: { "Idempotency-Key": key } };
    return warnOfDroppedFields(await /** @type {any} */ (this).request(path, {}, options)).json();
  }

  // ---- scheduled messages and reminders

  /**
   * @param {{ room: string, text: string, at: Date | string, replyTo?: number, threadOnly?: boolean, files?: object[], linkPreview?: string,
   *   key?: string }} message
   */
  schedule({ room, text, at, replyTo, threadOnly, files, linkPreview, key = randomKey() }) {
    const body = { RoomName: room, Message: text, At: at, ReplyTo: replyTo, ThreadOnly: threadOnly, Files: files, LinkPreview: linkPreview };
    return this.#postOnce("me/scheduled", key, body);
  }

  /**
   * Sets a reminder, for the time `at` or by the rule `repeat`. With `room`, it is posted there.
   * @param {{ text: string, at?: Date | string, repeat?: import("./protocol.js").Repeat, room?: string, key?: string }} note
   */
  remind({ text, at, repeat, room, key = randomKey() }) {
    return this.#postOnce(room ? `rooms/${part(room)}/reminders` : "me/reminders", key, { Message: text, At: at, Repeat: repeat });
  }

  /** @param {string} room */
  roomReminders(room) {
    return this.#call("GET", `rooms/${part(room)}/reminders`);
  }

  /** @param {{ room: string, id: number }} reminder */
  stopRoomReminder({ room, id }) {
    return this.#call("DELETE", `rooms/${part(room)}/reminders/${part(id)}`);
  }

  /** Lists the account's scheduled messages and reminders. With `failed`, only those that could not be posted. */
  async scheduled({ failed = false, language = "" } = {}) {
    /** @type {import("./protocol.js").Scheduled[]} */
    const found = [];
    for (let hasMore = true; hasMore; ) {
      const response = await this.#response("GET", "me/scheduled", undefined, { after: found.at(-1)?.ID, failed: failed || undefined, language: language || undefined });
      found.push(...(await response.json()));
      hasMore = response.headers.has("Link");
    }
    return found;
  }

  /**
   * Changes the given fields of a scheduled message or a reminder. `at: null` is now, and `repeat: null` ends a repetition.
   * @param {{ id: number, text?: string, at?: Date | string | null, repeat?: import("./protocol.js").Repeat | null, room?: string }} change
   */
  changeScheduled({ id, text, at, repeat, room }) {
    return this.#call("PATCH", `me/scheduled/${part(id)}`, { Message: text, At: at, Repeat: repeat, RoomName: room });
  }

  /** @param {number} id */
  deleteScheduled(id) {
    return this.#call("DELETE", `me/scheduled/${part(id)}`);
  }

  // ---- groups, the team's emoji, and calls

  groups() {
    return this.#call("GET", "team/groups");
  }

  /** Null removes it. @param {string} name @param {string[] | null} users */
  setGroup(name, users) {
    return this.#call(users ? "PUT" : "DELETE", `team/groups/${part(name)}`, users ? { Users: users } : undefined);
  }

  emoji() {
    return this.#call("GET", "team/emoji");
  }

  /** Its `Token` is for `linkPreview` of `send` and `schedule`. @param {string} url As the message's text has it. */
  fetchLinkPreview(url) {
    return this.#call("POST", "me/link-previews", { URL: url });
  }

  /** @param {MessageKey} message */
  removeLinkPreview({ room, id }) {
    return this.#call("DELETE", `${roomPath(room)}/messages/${numeric(id)}/link-preview`);
  }

  linkPreviewSettings() {
    return this.#call("GET", "team/link-previews");
  }

  /** @param {{ on?: boolean, allowed?: string[] }} change */
  setLinkPreviewSettings({ on, allowed }) {
    return this.#call("PUT", "team/link-previews", { On: on, Allowed: allowed });
  }

  /** Allows or forbids that the page keeps recent messages on people's devices. @param {boolean} keep */
  setKeepOnDevices(keep) {
    return this.#call("PUT", "team/devices", { KeepOnDevices: keep });
  }

  defaultRooms() {
    return this.#call("GET", "team/default-rooms");
  }

  /** Chooses the public rooms in which new people start. @param {string[] | null} rooms Null: all of them. */
  setDefaultRooms(rooms) {
    return this.#call("PUT", "team/default-rooms", { Rooms: rooms });
  }

  memberRights() {
    return this.#call("GET", "team/member-rights");
  }

  /** Sets what members may do. `invites: false` revokes their invites. @param {{ rooms?: boolean, invites?: boolean, emoji?: boolean }} change */
  setMemberRights({ rooms, invites, emoji }) {
    return this.#call("PUT", "team/member-rights", { Rooms: rooms, Invites: invites, Emoji: emoji });
  }

  /** What the team's switches for members let this account do. */
  myRights() {
    return this.#call("GET", "me/rights");
  }

  /** Which marks the account types in the page. Texts of this client are Markdown with either choice. */
  writingMarks() {
    return this.#call("GET", "me/writing");
  }

  /** @param {"markdown" | "slack"} marks */
  setWritingMarks(marks) {
    return this.#call("PUT", "me/writing", { Marks: marks });
  }

  assistantSettings() {
    return this.#call("GET", "team/assistants");
  }

  /** @param {{ oauth: boolean }} settings Off disconnects all assistants that have logged in by OAuth. */
  setAssistantSettings({ oauth }) {
    return this.#call("PUT", "team/assistants", { OAuth: oauth });
  }

  callService() {
    return this.#call("GET", "team/calls");
  }

  /** @param {string} url With {id}. Empty: no calls. */
  setCallService(url) {
    return this.#call("PUT", "team/calls", { URL: url });
  }

  callSettings() {
    return this.callService();
  }

  /**
   * What is left out stays. `secret` is the TURN server's `static-auth-secret`.
   * @param {{ url?: string, builtIn?: boolean, servers?: string[], secret?: string, relayOnly?: boolean }} settings
   */
  setCalls({ url, builtIn, servers, secret, relayOnly }) {
    return this.#call("PUT", "team/calls", { URL: url, BuiltIn: builtIn, Servers: servers, Secret: secret, RelayOnly: relayOnly });
  }

  /** The STUN and TURN servers with short-lived credentials, for an administrator's check. */
  callCredentials() {
    return this.#call("POST", "team/calls/credentials");
  }

  /** Who is in the room's built-in call. @param {string} room */
  roomCall(room) {
    return this.#call("GET", `${roomPath(room)}/call`);
  }

  /** @param {string} room */
  startCall(room) {
    return this.#postOnce(`${roomPath(room)}/calls`, randomKey());
  }

  // ---- polls; `react` with an option's emoji votes

  /** @param {{ room: string, question: string, options: string[], multiple?: boolean, replyTo?: number, threadOnly?: boolean, requireThread?: boolean, create?: boolean, key?: string }} poll */
  async postPoll({ room, question, options, multiple, replyTo, threadOnly, requireThread, create = true, key = randomKey() }) {
    if (!create) await this.topic(room);
    return this.#postOnce(`${roomPath(room)}/polls`, key, { Question: question, Options: options, Multiple: multiple, ReplyTo: replyTo, ThreadOnly: threadOnly, RequireThread: requireThread });
  }

  /** Ends the voting, or reopens it. @param {{ room: string, id: number, closed?: boolean }} poll */
  closePoll({ room, id, closed = true }) {
    return this.#call("PUT", `${roomPath(room)}/polls/${part(id)}`, { Closed: closed });
  }

  // ---- sections; `setMyRoom` with `Section` creates and fills them

  sections() {
    return this.#call("GET", "me/sections");
  }

  /** Renames, collapses or expands a section. @param {{ id: number, name?: string, collapsed?: boolean }} change */
  changeSection({ id, name, collapsed }) {
    return this.#call("PATCH", `me/sections/${numeric(id)}`, { Name: name, Collapsed: collapsed });
  }

  /** Gives these sections the positions 1, 2, …, and takes those of all others. @param {number[]} ids */
  orderSections(ids) {
    return this.#call("PUT", "me/section-order", { Sections: ids });
  }

  /** @param {number} id */
  deleteSection(id) {
    return this.#call("DELETE", `me/sections/${numeric(id)}`);
  }

  // ---- slash commands

  /** @param {string} room */
  commands(room) {
    return this.#call("GET", `${roomPath(room)}/commands`);
  }

  /**
   * An answer for this account alone comes as the event "ephemeral".
   * @param {{ room: string, command: string, text?: string, thread?: number, trigger?: string }} use
   */
  runCommand({ room, command, text = "", thread, trigger }) {
    return this.#call("POST", `${roomPath(room)}/commands`, { Command: command, Text: text, Thread: thread, Trigger: trigger });
  }

  /**
   * As a bot, show a message to one reader of the room. It is not stored.
   * @param {{ room: string, user: string, text: string, thread?: number }} message
   */
  postEphemeral({ room, user, text, thread }) {
    return this.#call("POST", `${roomPath(room)}/ephemeral`, { User: user, Text: text, Thread: thread });
  }

  // ---- using what a bot offers; each call waits for the bot

  /** @param {MessageKey & ControlUse} use */
  click(use) {
    const { room, id } = use;
    return this.#call("POST", `${roomPath(room)}/messages/${part(id)}/clicks`, useBody(use));
  }

  /**
   * In a form, a home or an ephemeral message.
   * @param {{ offer: string, operation?: "click" | "submit" | "close" } & ControlUse} use
   */
  useOffer(use) {
    const { offer, operation } = use;
    return this.#call("POST", "me/offers", { Offer: offer, Operation: operation, ...useBody(use) });
  }

  /** @param {{ bot: string, name: string, room?: string, id?: number, trigger?: string }} use `id`: of a message. */
  useShortcut({ bot, name, room, id, trigger }) {
    return this.#call("POST", `me/bots/${part(bot)}/shortcuts`, { Name: name, RoomName: room, ID: id, Trigger: trigger });
  }

  /** It comes as a `View` frame. @param {string} bot */
  openBotHome(bot) {
    return this.#call("POST", `me/bots/${part(bot)}/home`);
  }

  /** @param {{ bot: string, context?: string, thread?: number }} visit */
  openAssistantThread({ bot, context, thread }) {
    return this.#call("POST", `me/bots/${part(bot)}/threads`, { Context: context, Thread: thread });
  }

  // ---- for bots: answers that grow

  /** @param {{ room: string, text?: string, replyTo?: number, threadOnly?: boolean, requireThread?: boolean, key?: string }} answer */
  startAnswer({ room, text, replyTo, threadOnly, requireThread, key = randomKey() }) {
    return this.#postOnce(`${roomPath(room)}/answers`, key, { Text: text, ReplyTo: replyTo, ThreadOnly: threadOnly, RequireThread: requireThread });
  }

  /** One piece at a time. @param {MessageKey & { text?: string, end?: boolean, layout?: object[], key?: string }} piece */
  addToAnswer({ room, id, text, end, layout, key = randomKey() }) {
    return this.#postOnce(`${roomPath(room)}/answers/${part(id)}`, key, { Text: text, End: end, Layout: layout });
  }

  /** @param {{ room: string, thread?: number, status?: string, prompts?: import("./protocol.js").Prompt[] }} hint */
  giveHint({ room, thread, status, prompts }) {
    return this.#call("POST", `${roomPath(room)}/hints`, { Thread: thread, Status: status, Prompts: prompts });
  }

  // ---- saved messages

  /** `remindAt: null` removes its reminder. @param {MessageKey & { remindAt?: Date | string | null }} message */
  save({ room, id, remindAt }) {
    return this.#call("PUT", `me/saved/${part(room)}/${part(id)}`, remindAt === undefined ? undefined : { RemindAt: remindAt });
  }

  /** @param {MessageKey} message */
  unsave({ room, id }) {
    return this.#call("DELETE", `me/saved/${part(room)}/${part(id)}`);
  }

  /**
   * Like `search`, for the messages that the account has saved.
   * @param {{ limit?: number, before?: number | null }} [page]
   * @returns {Promise<ResultPage<"me/saved">>}
   */
  async saved({ limit, before } = {}) {
    return resultPage(await this.#response("GET", "me/saved", undefined, pageQuery({ limit, before })));
  }

  /** The IDs that the account has saved there, ascending. @param {string} room */
  savedIn(room) {
    return this.#call("GET", `me/saved/${part(room)}`);
  }

  // ---- the inbox and threads

  /**
   * { results: [{ RoomName, Post, Reason, Read }], next, index }, newest first. `next` is the next page's `before`.
   * With `collapse`, a page leaves out a thread's older replies.
   * @param {{ unread?: boolean, collapse?: boolean, limit?: number, before?: number | null }} [page]
   * @returns {Promise<ResultPage<"me/inbox"> & { index: number }>}
   */
  async inbox({ unread, collapse, limit, before } = {}) {
    const query = { unread: unread || undefined, collapse, ...pageQuery({ limit, before }) };
    const response = await this.#response("GET", "me/inbox", undefined, query);
    return { ...(await resultPage(response)), index: indexOf(response) };
  }

  /** The unread messages of the inbox; at most 100. @param {{ collapse?: boolean }} [options] Count a thread once. */
  async inboxCount({ collapse } = {}) {
    return (await this.#call("GET", "me/inbox/count", undefined, { collapse })).Unread;
  }

  /** Marks a room's items of the inbox as read, and leaves the room unread. @param {string} room @param {number} doneId */
  markDone(room, doneId) {
    return this.#call("PUT", `me/rooms/${part(room)}/done`, { DoneID: doneId });
  }

  /** In all rooms and threads. @param {{ upTo?: number }} [options] Such as the `index` of `inbox`. */
  markAllRead({ upTo } = {}) {
    return this.#call("POST", "me/read", undefined, { up_to: upTo });
  }

  /** @param {string} room @param {number[]} ids Of first messages; at most 100. @param {Query} [query] consistency */
  async myThreads(room, ids, query = {}) {
    const response = await this.#response("GET", `me/threads/${part(room)}`, undefined, { ids: ids.join(), ...query });
    return { threads: await response.json(), index: indexOf(response) };
  }

  /**
   * Follows or leaves the thread of a message, or marks its replies as read.
   * @param {MessageKey & { following?: boolean, readId?: number, back?: boolean }} change `back`: a lower mark.
   */
  async setThread({ room, id, following, readId, back }) {
    const body = { Following: following, ReadID: readId };
    const response = await this.#response("PUT", `me/threads/${part(room)}/${part(id)}`, body, { back });
    return { thread: await response.json(), index: indexOf(response) };
  }

  // ---- rooms

  /** Empty if the room has none. @param {string} room */
  async topic(room) {
    return (await this.#call("GET", `${roomPath(room)}/topic`)).Topic;
  }

  /**
   * { results, next }: the messages of a room that have `Files`, newest first. `next` is the `before` of the next page.
   * @param {string} room
   * @param {{ limit?: number, before?: number | null }} [page]
   * @returns {Promise<ResultPage<"rooms/{}/files">>}
   */
  async roomFiles(room, { limit, before } = {}) {
    return resultPage(await this.#response("GET", `${roomPath(room)}/files`, undefined, pageQuery({ limit, before })));
  }

  /** @param {string} room */
  roomSettings(room) {
    return this.#call("GET", `${roomPath(room)}/settings`);
  }

  /**
   * Changes what is given, as an owner or administrator. Resolves to all settings.
   * @param {string} room @param {{ Title?: string, Archived?: boolean, Announcements?: boolean }} change
   */
  setRoomSettings(room, change) {
    return this.#call("PUT", `${roomPath(room)}/settings`, change);
  }

  /**
   * One page of those who joined a public room, or are in a private one.
   * @param {string} room @param {{ limit?: number, after?: string }} [page]
   */
  roomPeople(room, { limit, after } = {}) {
    return this.#call("GET", `${roomPath(room)}/people`, undefined, { limit, after });
  }

  /** Makes a colleague join a public room. @param {{ room: string, user: string }} person */
  addPerson({ room, user }) {
    return this.#call("PUT", `${roomPath(room)}/people/${part(user)}`);
  }

  /** Takes a public room away from an external person or a bot. @param {{ room: string, user: string }} who */
  removePerson({ room, user }) {
    return this.#call("DELETE", `${roomPath(room)}/people/${part(user)}`);
  }

  /** Removes a room and all its messages. @param {string} room @param {{ dryRun?: boolean }} [options] */
  deleteRoom(room, { dryRun } = {}) {
    return this.#call("DELETE", roomPath(room), undefined, { dry_run: dryRun });
  }

  /** Deletes a room so that an administrator can restore it for seven days. @param {string} room */
  trashRoom(room) {
    return this.#call("POST", `${roomPath(room)}/trash`);
  }

  /** @param {string} room */
  restoreRoom(room) {
    return this.#call("POST", `${roomPath(room)}/restore`);
  }

  /** The deleted rooms that can be restored, the latest first. */
  trash() {
    return this.#call("GET", "team/trash");
  }

  /**
   * Whoever makes a room private owns it. Its people stay, or only those in `keep`. Only an empty room becomes public again.
   * @param {string} room @param {boolean} [isPrivate] @param {{ keep?: string[] }} [options]
   */
  setPrivate(room, isPrivate = true, { keep } = {}) {
    return this.#call("PUT", roomPath(room), { Private: isPrivate, Keep: keep });
  }

  /** @param {string} room */
  members(room) {
    return this.#call("GET", `${roomPath(room)}/members`);
  }

  /** @param {{ room: string, user: string }} member */
  member({ room, user }) {
    return this.#call("GET", `${roomPath(room)}/members/${part(user)}`);
  }

  /** An owner stays one, unless `owner` is false. @param {{ room: string, user: string, owner?: boolean }} member */
  addMember({ room, user, owner }) {
    return this.#call("PUT", `${roomPath(room)}/members/${part(user)}`, owner === undefined ? {} : { Role: owner ? "owner" : "member" });
  }

  /** @param {{ room: string, user: string }} member */
  removeMember({ room, user }) {
    return this.#call("DELETE", `${roomPath(room)}/members/${part(user)}`);
  }

  // ---- accounts; administrators may name another `user` where it is optional

  me() {
    return this.#call("GET", "me");
  }

  /** The profiles of those whose name, display name or title contains this text. */
  people(contains = "", limit = 100) {
    return this.#call("GET", "me/people", undefined, { contains, limit });
  }

  /** As `people`. @param {string} [contains] @param {number} [limit] */
  findPeople(contains, limit) {
    return this.people(contains, limit);
  }

  /** { people, version, index }: everybody. The event `people` tells of changes. */
  async allPeople() {
    const response = await this.#response("GET", "team/people");
    const { People, Version } = await response.json();
    return { people: People, version: Version, index: indexOf(response) };
  }

  profile() {
    return this.#call("GET", "me/profile");
  }

  /**
   * A missing text stays, and an empty one is removed. `email` needs `user`.
   * @param {{ displayName?: string, title?: string, status?: string, statusUntil?: Date | string | null, email?: string,
   *   user?: string }} profile
   */
  setProfile({ displayName, title, status, statusUntil, email, user }) {
    const body = { DisplayName: displayName, Title: title, Status: status, StatusUntil: statusUntil, Email: email };
    return this.#call("PUT", `${accountPath(user)}/profile`, body);
  }

  /** { TimeZone, QuietFrom, QuietTo, PausedUntil }, and the other settings unless they have their defaults. */
  settings() {
    return this.#call("GET", "me/settings");
  }

  /**
   * What is missing stays. Quiet hours are times such as "19:00", or empty. `pausedUntil: null` ends a pause.
   * @param {{ timeZone?: string, quietFrom?: string, quietTo?: string, quietDays?: string[],
   *   pausedUntil?: Date | string | null, keywords?: string[], notify?: "all" | "mentions" | "nothing",
   *   nameInMuted?: boolean, sound?: "system" | "chime" | "none", language?: string, browserLanguage?: string }} settings
   */
  async setSettings({ timeZone, quietFrom, quietTo, quietDays, pausedUntil, keywords, notify, nameInMuted, sound, language, browserLanguage }) {
    const body = { TimeZone: timeZone, QuietFrom: quietFrom, QuietTo: quietTo, QuietDays: quietDays, PausedUntil: pausedUntil };
    const newer = { Keywords: keywords, Notify: notify, NameInMuted: nameInMuted, Sound: sound, Language: language, BrowserLanguage: browserLanguage };
    return this.#call("PUT", "me/settings", { ...body, ...newer });
  }

  /** [{ User }] of the accounts that have a stream with `presence`. */
  online() {
    return this.#call("GET", "me/presence");
  }

  /** The hashes of the logo and the avatars. */
  pictures() {
    return this.#call("GET", "team/pictures");
  }

  /**
   * An API token. Only this answer has its secret, `Token`.
   * @param {{ label?: string, rooms?: string[], expiresIn?: string | number, readOnly?: boolean, user?: string }} [token]
   */
  async createToken({ label, rooms, expiresIn, readOnly, user } = {}) {
    const body = { Label: label, Rooms: rooms, ExpiresIn: expiresIn, ReadOnly: readOnly };
    return this.#call("POST", `${accountPath(user)}/tokens`, body);
  }

  /** Logins and API tokens. @param {{ user?: string }} [whose] */
  sessions({ user } = {}) {
    return this.#call("GET", `${accountPath(user)}/sessions`);
  }

  /** @param {{ id: number, user?: string }} session */
  revokeSession({ id, user }) {
    return this.#call("DELETE", `${accountPath(user)}/sessions/${numeric(id)}`);
  }

  /** Without `user`, the current login stays. @param {{ user?: string }} [whose] */
  revokeSessions({ user } = {}) {
    return this.#call("DELETE", `${accountPath(user)}/sessions`);
  }

  // ---- pushes

  /** The browsers that get the account's pushes, the oldest first. */
  devices() {
    return this.#call("GET", "me/devices");
  }

  /**
   * The device ends with this login. `page`: the address of the web client, which a tap opens.
   * @param {{ endpoint?: string, keys?: Record<string, string> }} subscription For the `Key` of `pushSettings`. @param {{ page?: string }} [options]
   */
  addDevice({ endpoint, keys }, { page } = {}) {
    return this.#call("POST", "me/devices", { endpoint, keys, Page: page });
  }

  /** @param {number} id */
  removeDevice(id) {
    return this.#call("DELETE", `me/devices/${numeric(id)}`);
  }

  /** Pushes a test. { Status, Error } tell what the device's service answered. @param {number} id */
  testDevice(id) {
    return this.#call("POST", `me/devices/${numeric(id)}/test`);
  }

  /**
   * Makes pushes wait while somebody uses this client. Repeat it every minute. `keepalive`: it outlives the page.
   * @param {boolean} [isActive] @param {{ keepalive?: boolean }} [options]
   */
  async setActive(isActive = true, { keepalive = false } = {}) {
    const options = { method: "PUT", body: JSON.stringify({ Active: isActive }), keepalive };
    await /** @type {any} */ (this).request("me/activity", {}, options);
  }

  /** { Key, On }. Administrators also get Contact, Allowed and Services. */
  pushSettings() {
    return this.#call("GET", "team/push");
  }

  /** For administrators. What is missing stays. @param {{ on?: boolean, contact?: string, allowed?: string[] }} change */
  setPushSettings({ on, contact, allowed }) {
    return this.#call("PUT", "team/push", { On: on, Contact: contact, Allowed: allowed });
  }

  // ---- mail

  /** The account's confirmed address, and whether unread messages are mailed there. */
  myMail() {
    return this.#call("GET", "me/mail");
  }

  /** @param {{ missed: boolean }} change */
  setMyMail({ missed }) {
    return this.#call("PUT", "me/mail", { Missed: missed });
  }

  /** Mails the link that confirms an address. The profile's address needs no password. @param {string} email @param {{ password?: string }} [options] */
  beginMailAddress(email, { password } = {}) {
    return this.#call("POST", "me/mail/address", { Email: email, Password: password });
  }

  /** @param {string} link Or the code at its end. */
  confirmMailAddress(link) {
    return this.#call("PUT", "me/mail/address", { Code: link.split("/").pop() });
  }

  removeMailAddress() {
    return this.#call("DELETE", "me/mail/address");
  }

  /** Asks for a reset link by mail. The answer is the same for any name. @param {string} user Or a confirmed address. */
  forgotPassword(user) {
    return this.#call("POST", "login/forgot", { User: user });
  }

  /**
   * Mails each of at most 100 addresses an invite for one person. `Unsent` has those that got none.
   * @param {string[]} addresses
   * @param {{ expiresIn?: string | number, rooms?: string[], external?: boolean, until?: Date, language?: string }} [options]
   */
  async mailInvites(addresses, { expiresIn, rooms, external, until, language } = {}) {
    const body = { Mail: addresses, Uses: 1, ExpiresIn: expiresIn, Rooms: rooms, Role: external ? "external" : undefined, Until: until, Language: language };
    return /** @type {import("./protocol.js").MailedInvites} */ (await this.#call("POST", "invites", body));
  }

  /** For administrators, like the following: the mail server, and how sending goes. */
  mailSettings() {
    return this.#call("GET", "team/mail");
  }

  /**
   * What is missing stays. `address`: of the web client, for links.
   * @param {{ url?: string, password?: string, sender?: string, address?: string, on?: boolean, texts?: boolean, perMinute?: number }} change
   */
  setMailSettings({ url, password, sender, address, on, texts, perMinute }) {
    return this.#call("PUT", "team/mail", { URL: url, Password: password, From: sender, Address: address, On: on, Texts: texts, PerMinute: perMinute });
  }

  removeMailServer() {
    return this.#call("DELETE", "team/mail");
  }

  /** Waits for the mail server. A refusal is the problem `mail_not_sent`. @param {{ to?: string }} [options] */
  testMail({ to } = {}) {
    return this.#call("POST", "team/mail/test", { To: to });
  }

  /** Mails a personal link to everybody who cannot log in yet. @param {{ language?: string, dryRun?: boolean }} [options] */
  mailLinks({ language, dryRun } = {}) {
    return this.#call("POST", "team/mail/links", { Language: language, DryRun: dryRun });
  }

  // ---- for administrators

  /** { users, more } @param {{ contains?: string, after?: string, limit?: number }} [query] */
  async users(query = {}) {
    const response = await this.#response("GET", "users", undefined, query);
    return { users: await response.json(), more: response.headers.has("Link") };
  }

  /** @param {string} user */
  user(user) {
    return this.#call("GET", userPath(user));
  }

  /** @param {{ user: string, password: string, role?: "admin" | "member" | "external", until?: Date }} account */
  createUser({ user, password, role, until }) {
    return this.#call("POST", "users", { User: user, Password: password, Role: role, Until: until });
  }

  /** `deleteRooms`: also if that erases some of `soleRooms`. @param {string} user @param {{ deleteRooms?: boolean }} [options] */
  deleteUser(user, { deleteRooms } = {}) {
    return this.#call("DELETE", userPath(user), undefined, { delete_rooms: deleteRooms });
  }

  /** @param {string} user */
  disableUser(user) {
    return this.#call("POST", `${userPath(user)}/disable`);
  }

  /** Disables the account, and has all its messages deleted. @param {string} user */
  deleteUserMessages(user) {
    return this.#call("DELETE", `${userPath(user)}/messages`);
  }

  /** What an account made that gives access: one's own without `user`. @param {{ user?: string, language?: string }} [options] */
  grants({ user, language } = {}) {
    return this.#call("GET", `${accountPath(user)}/grants`, undefined, { language });
  }

  /** @param {string} id Of one of `grants`. */
  revokeGrant(id) {
    return this.#call("DELETE", `team/grants/${part(id)}`);
  }

  /** Lets a grant work again that a reset has suspended. @param {string} id Of one of `grants`. */
  confirmGrant(id) {
    return this.#call("POST", `team/grants/${part(id)}/confirm`);
  }

  /** The private rooms that `deleteUser` would remove. @param {string} user */
  soleRooms(user) {
    return this.#call("GET", `${userPath(user)}/sole-rooms`);
  }

  /** @param {string} user */
  userHooks(user) {
    return this.#call("GET", `${userPath(user)}/hooks`);
  }

  /** @param {{ user: string, id: number }} hook One of `userHooks`. */
  takeOverHook({ user, id }) {
    return this.#call("POST", `${userPath(user)}/hooks/${numeric(id)}/take-over`);
  }

  /** @param {string} user */
  enableUser(user) {
    return this.#call("POST", `${userPath(user)}/enable`);
  }

  /**
   * An external account keeps its end, unless `until` is another one or null.
   * @param {string} user @param {"admin" | "member" | "external"} role @param {{ until?: Date | null }} [options]
   */
  setRole(user, role, { until } = {}) {
    return this.#call("PUT", `${userPath(user)}/role`, { Role: role, Until: until });
  }

  /** @param {string} user @param {string} password */
  setPassword(user, password) {
    return this.#call("PUT", `${userPath(user)}/password`, { Password: password });
  }

  /**
   * { URL, ExpiresAt } of a link into the account. `address`: of the web client.
   * @param {string} user
   * @param {{ expiresIn?: string | number, address?: string }} [options]
   */
  createResetLink(user, { expiresIn, address } = {}) {
    return this.#call("POST", `${userPath(user)}/reset-link`, { ExpiresIn: expiresIn, Address: address });
  }

  /** { User, DisplayName, MayUsePassword }, for anybody. @param {string} link Or the code at its end. */
  checkResetLink(link) {
    return this.#call("POST", "login/reset/check", { Code: link.split("/").pop() });
  }

  /** Separates an account from its person at the provider of single sign-on. @param {string} user */
  unlinkUser(user) {
    return this.#call("DELETE", `${userPath(user)}/sign-on`);
  }

  /** @param {string} user */
  removeAvatar(user) {
    return this.#call("DELETE", `${userPath(user)}/avatar`);
  }

  // ---- bots

  /** In order of name. */
  bots() {
    return this.#call("GET", "team/bots");
  }

  /** @param {{ name: string } & BotSettings} bot */
  createBot(bot) {
    return this.#call("POST", "team/bots", { Name: bot.name, ...botBody(bot) });
  }

  /** Changes what is given. @param {{ name: string, disabled?: boolean } & BotSettings} bot */
  setBot(bot) {
    return this.#call("PATCH", botPath(bot.name), { ...botBody(bot), Disabled: bot.disabled });
  }

  /** @param {string} name */
  botStatus(name) {
    return this.#call("GET", `${botPath(name)}/status`);
  }

  /** The old tokens end at once. @param {string} name */
  renewBotTokens(name) {
    return this.#call("POST", `${botPath(name)}/tokens`);
  }

  /** @param {string} name */
  deleteBot(name) {
    return this.#call("DELETE", botPath(name));
  }

  // ---- the cluster

  /** Members, leader and term. */
  status() {
    return this.#call("GET", "raft");
  }

  /** The cluster's verdict, and its problems with their remedies. */
  health() {
    return this.#call("GET", "team/health");
  }

  /** Dismisses a hint or a problem that `health` marks as `Dismissible`. @param {string} code */
  dismissHealth(code) {
    return this.#call("POST", "team/health/dismiss", { Code: code });
  }

  /** Sets the chat's time back to the servers' clocks, for good. Only for `log_time_ahead` with right clocks. */
  setTimeBack() {
    return this.#call("POST", "team/time/set-back");
  }

  /** The state of the bucket for files, with its problems. */
  bucket() {
    return this.#call("GET", "team/bucket");
  }

  /** Makes this cluster the one that writes to the bucket. `force`: also while its owner still runs. */
  claimBucket({ force = false } = {}) {
    return this.#call("POST", "team/bucket/claim", { Force: force });
  }

  /** Lets all nodes fetch all files again. `force`: also if a disk is too small, or the bucket fails. */
  moveOutOfBucket({ force = false } = {}) {
    return this.#call("POST", "team/bucket/move-out", { Force: force });
  }

  /** @param {{ id: number, url: string, learner?: boolean }} node `url` is its peer URL. */
  addNode({ id, url, learner = false }) {
    return this.#call("POST", `raft/${part(id)}`, url, { role: learner ? "learner" : "voter" });
  }

  /**
   * Its `Token` lets one server join, within an hour.
   * @param {{ replace?: number }} [options] `replace`: a member that is down, whose place the server takes.
   */
  async createJoinToken({ replace } = {}) {
    return this.#call("POST", "raft/join-tokens", undefined, { replace });
  }

  /** Those of --domain, with their expiry and the last error. */
  certificates() {
    return this.#call("GET", "team/certificates");
  }

  /** Ends the pause after a restore, and those after failed attempts. */
  orderCertificates() {
    return this.#call("POST", "team/certificates/order");
  }

  /**
   * Begins to replace all certificates and their keys. The old ones stay valid, unless `revoke` is set.
   * @param {{ revoke?: boolean }} [options]
   */
  replaceCertificates({ revoke } = {}) {
    return this.#call("POST", "team/certificates/replace", { Revoke: revoke });
  }

  /** Checks the DNS records of --domain, and tells which to add, change or delete. */
  dns() {
    return this.#call("GET", "team/dns");
  }

  /** The former values of --domain that are still served, and who uses them. */
  formerDomains() {
    return this.#call("GET", "team/former-domains");
  }

  /** Stops serving and renewing a former domain. @param {string} name */
  dropFormerDomain(name) {
    return this.#call("DELETE", `team/former-domains/${part(name)}`);
  }

  /** @param {number} id @param {{ force?: boolean }} [options] */
  removeNode(id, { force } = {}) {
    return this.#call("DELETE", `raft/${part(id)}`, undefined, { force });
  }

  /** @param {number} id */
  promoteNode(id) {
    return this.#call("POST", `raft/${part(id)}/promote`);
  }

  /** @param {number} id @param {{ force?: boolean }} [options] */
  demoteNode(id, { force } = {}) {
    return this.#call("POST", `raft/${part(id)}/demote`, undefined, { force });
  }

  /** @param {number} [to] Without it, the most up-to-date voter. */
  transferLeadership(to) {
    return this.#call("POST", "raft/transfer", { To: to });
  }

  /** The policy of the cluster, or of one room. @param {{ room?: string }} [options] */
  retention({ room } = {}) {
    return this.#call("GET", retentionPath(room));
  }

  /** @param {object} policy Such as { MaxAge: "30d" }. Other limits stay; null removes one. @param {{ room?: string, dryRun?: boolean }} [options] */
  setRetention(policy, { room, dryRun } = {}) {
    return this.#call("PUT", retentionPath(room), policy, { dry_run: dryRun });
  }

  /** @param {{ room?: string, dryRun?: boolean }} [options] */
  deleteRetention({ room, dryRun } = {}) {
    return this.#call("DELETE", retentionPath(room), undefined, { dry_run: dryRun });
  }

  /** The newest acts of administrators and owners. @param {AuditFilters} [filters] */
  audit(limit = 100, filters = {}) {
    return this.#call("GET", "audit", undefined, { limit, ...filters });
  }

  /** @param {AuditFilters} [filters] @returns {Promise<Blob>} All that match, as CSV. */
  async auditFile(filters = {}) {
    return /** @type {Blob} */ (/** @type {unknown} */ (await this.#call("GET", "audit", undefined, { ...filters, format: "csv" })));
  }

  /** Records a download of one's own data in the audit log. A browser can then open `me/downloads/{ID}`. */
  askForOwnData() {
    return this.#call("POST", "me/downloads");
  }

  auditLimit() {
    return this.#call("GET", "team/audit-limit");
  }

  /** Older records are removed for good. @param {number | null} maxDays null keeps all. */
  setAuditLimit(maxDays) {
    return this.#call("PUT", "team/audit-limit", { MaxDays: maxDays });
  }

  // ---- second factors

  factors() {
    return this.#call("GET", "me/factors");
  }

  /** { Secret, URI }. Nothing changes until `confirmTotp`. @param {string} password @param {{ qr?: boolean }} [options] */
  beginTotp(password, { qr } = {}) {
    return this.#call("POST", "me/totp", { Password: password }, { qr });
  }

  /**
   * { RecoveryCodes }, which is empty if the account has unused ones. With `keepRecoveryCodes: false`, it replaces them.
   * @param {string} code @param {{ keepRecoveryCodes?: boolean }} [options]
   */
  confirmTotp(code, { keepRecoveryCodes } = {}) {
    return this.#call("PUT", "me/totp", { Code: code, KeepRecoveryCodes: keepRecoveryCodes });
  }

  /** @param {string} password */
  removeTotp(password) {
    return this.#call("DELETE", "me/totp", { Password: password });
  }

  /** { Options }, for `navigator.credentials.create`. @param {string} password */
  beginPasskey(password) {
    return this.#call("POST", "me/passkeys/options", { Password: password });
  }

  /** @param {{ credential: object, label?: string }} passkey */
  addPasskey({ credential, label }) {
    return this.#call("POST", "me/passkeys", { Credential: credential, Label: label });
  }

  /** @param {number} id @param {string} password */
  removePasskey(id, password) {
    return this.#call("DELETE", `me/passkeys/${part(id)}`, { Password: password });
  }

  /** { Options }, for `navigator.credentials.get`. `login` takes the answer. */
  beginPasskeyLogin() {
    return this.#call("POST", "login/passkey/options");
  }

  /** @param {string} password */
  replaceRecoveryCodes(password) {
    return this.#call("POST", "me/recovery-codes", { Password: password });
  }

  /** { Code }, for one login where a passkey does not work. @param {string} password */
  createLoginCode(password) {
    return this.#call("POST", "me/login-code", { Password: password });
  }

  /** { Required, Missing } */
  factorRule() {
    return this.#call("GET", "team/factors");
  }

  /** @param {string} required nobody, administrators or everybody. */
  requireFactor(required) {
    return this.#call("PUT", "team/factors", { Required: required });
  }

  /** For somebody who has lost their device. @param {string} user */
  removeFactors(user) {
    return this.#call("DELETE", `${userPath(user)}/factors`);
  }
}
