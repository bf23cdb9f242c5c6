// The calls of raftchat.js that do more than a plain call, but need none of the client's state. `RaftChat` inherits them.
// They are named as in the Python client, resolve to the API's JSON, and throw Problem.
// tsc finds the type of each answer by the call's method and path, in `Answers` of protocol.d.ts.

import { send } from "./raftchat-call-table.js";
import { PlainCalls } from "./raftchat-plain-calls.js";
import { randomKey } from "./raftchat-request.js";
import { pageQuery, resultPage } from "./raftchat-search.js";

/** @typedef {import("./protocol.js").Answers} Answers */
/**
 * @template {keyof Answers["GET"]} Path
 * @typedef {{ results: Answers["GET"][Path], next: number | null }} ResultPage
 */
/** @typedef {{ room: string, id: number }} MessageKey */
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
const accountPath = (/** @type {string | undefined} */ user) => (user === undefined ? "me" : userPath(user));
/** @type {(room?: string) => "retention" | "rooms/{}/retention"} */
const retentionPath = (room) => (room === undefined ? "retention" : `${roomPath(room)}/retention`);

export class Calls extends PlainCalls {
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
    return send(/** @type {any} */ (this), method, String(path), { body, query });
  }

  /**
   * Safe to repeat with the same key.
   * @template {keyof Answers["POST"]} Path
   * @param {Path} path @param {string} key @param {object} [body]
   * @returns {Promise<Answers["POST"][Path]>}
   */
  async #postOnce(path, key, body) {
    return (await send(/** @type {any} */ (this), "POST", String(path), { body, key })).json();
  }

  // ---- scheduled messages and reminders

  /**
   * @param {{ room: string, text: string, at: Date | string, replyTo?: number, threadOnly?: boolean, files?: object[], linkPreview?: string, confirm?: boolean,
   *   key?: string }} message
   */
  schedule({ room, text, at, replyTo, threadOnly, files, linkPreview, confirm, key = randomKey() }) {
    const body = { RoomName: room, Message: text, At: at, ReplyTo: replyTo, ThreadOnly: threadOnly, Files: files, LinkPreview: linkPreview, Confirm: confirm || undefined };
    return this.#postOnce("me/scheduled", key, body);
  }

  /**
   * Sets a reminder, for the time `at` or by the rule `repeat`. With `room`, it is posted there.
   * @param {{ text: string, at?: Date | string, repeat?: import("./protocol.js").Repeat, room?: string, key?: string }} note
   */
  remind({ text, at, repeat, room, key = randomKey() }) {
    return this.#postOnce(room ? `rooms/${part(room)}/reminders` : "me/reminders", key, { Message: text, At: at, Repeat: repeat });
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

  // ---- groups, the team's emoji, and calls

  /** The owners of each group, by its name. @returns {Promise<Record<string, string[]>>} */
  async groupOwners() {
    const groups = await this.#call("GET", "team/groups");
    return Object.fromEntries(groups.map(({ Name, Owners = [] }) => [Name, Owners]));
  }

  /**
   * Sets the people of a group, its owners, or both. With neither, it removes the group.
   * @param {string} name @param {string[] | null} users @param {{ owners?: string[] }} [options]
   */
  setGroup(name, users, { owners } = {}) {
    if (!users && !owners) return this.#call("DELETE", `team/groups/${part(name)}`);
    return this.#call("PUT", `team/groups/${part(name)}`, { Users: users ?? undefined, Owners: owners });
  }

  callService() {
    return this.callSettings();
  }

  /** @param {string} url With {id}. Empty: no calls. */
  setCallService(url) {
    return this.setCalls({ url });
  }

  // ---- polls; `react` with an option's emoji votes

  /** @param {{ room: string, question: string, options: string[], multiple?: boolean, replyTo?: number, threadOnly?: boolean, requireThread?: boolean, create?: boolean, key?: string }} poll */
  async postPoll({ room, question, options, multiple, replyTo, threadOnly, requireThread, create = true, key = randomKey() }) {
    if (!create) await this.topic(room);
    return this.#postOnce(`${roomPath(room)}/polls`, key, { Question: question, Options: options, Multiple: multiple, ReplyTo: replyTo, ThreadOnly: threadOnly, RequireThread: requireThread });
  }

  // ---- saved messages

  /**
   * Like `search`, for the messages that the account has saved.
   * @param {{ limit?: number, before?: number | null }} [page]
   * @returns {Promise<ResultPage<"me/saved">>}
   */
  async saved({ limit, before } = {}) {
    return resultPage(await this.#response("GET", "me/saved", undefined, pageQuery({ limit, before })));
  }

  // ---- tasks

  /**
   * The tasks that are assigned to the account, newest first. With `by: "me"`, those that it waits for.
   * @param {{ by?: "me", state?: "open" | "done", limit?: number, before?: number | null }} [page]
   * @returns {Promise<ResultPage<"me/tasks">>}
   */
  async myTasks({ by, state, limit, before } = {}) {
    const query = { ...pageQuery({ limit, before }), ...(by && { by }), ...(state && { state }) };
    return resultPage(await this.#response("GET", "me/tasks", undefined, query));
  }

  /**
   * The messages of a room that are tasks, newest first.
   * @param {string} room
   * @param {{ state?: "open" | "done", limit?: number, before?: number | null }} [page]
   * @returns {Promise<ResultPage<"rooms/{}/tasks">>}
   */
  async roomTasks(room, { state, limit, before } = {}) {
    const query = { ...pageQuery({ limit, before }), ...(state && { state }) };
    return resultPage(await this.#response("GET", `${roomPath(room)}/tasks`, undefined, query));
  }

  // ---- the inbox and threads

  /**
   * { results: [{ RoomName, Post, Reason, Read }], next, index }, newest first. `next` is the next page's `before`.
   * With `collapse`, a page leaves out a thread's older replies. `personal` keeps only direct messages and mentions of
   * one's own name. With `questions`, a thread's newest item has its first message as `Question`.
   * @param {{ unread?: boolean, collapse?: boolean, personal?: boolean, questions?: boolean, limit?: number, before?: number | null }} [page]
   * @returns {Promise<ResultPage<"me/inbox"> & { index: number }>}
   */
  async inbox({ unread, collapse, personal, questions, limit, before } = {}) {
    const query = { unread: unread || undefined, collapse, personal, questions, ...pageQuery({ limit, before }) };
    const response = await this.#response("GET", "me/inbox", undefined, query);
    return { ...(await resultPage(response)), index: indexOf(response) };
  }

  /**
   * The unread rooms with their busiest threads, starred rooms first. `next` is the next page's `before`.
   * @param {{ limit?: number, before?: number | null }} [page]
   * @returns {Promise<ResultPage<"me/inbox/rooms">>}
   */
  async unreadRooms({ limit, before } = {}) {
    return resultPage(await this.#response("GET", "me/inbox/rooms", undefined, pageQuery({ limit, before })));
  }

  /** The unread messages of the inbox; at most 100. @param {{ collapse?: boolean }} [options] Count a thread once. */
  async inboxCount({ collapse } = {}) {
    return (await this.#call("GET", "me/inbox/count", undefined, { collapse })).Unread;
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

  /** Makes an empty public room, unless it exists. @param {string} room */
  createRoom(room) {
    return this.#call("PUT", roomPath(room), { Create: true });
  }

  /** Resolves to the room's topic, which is empty if it has none. @param {string} room */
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

  /**
   * Changes what is given, as an owner or administrator. Resolves to all settings.
   * @param {string} room @param {import("./protocol.js").RoomSettingsChange} change
   */
  setRoomSettings(room, change) {
    return this.#call("PUT", `${roomPath(room)}/settings`, change);
  }

  /**
   * Whoever makes a room private owns it. Its people stay, or only those in `keep`. Only an empty room becomes public again.
   * @param {string} room @param {boolean} [isPrivate] @param {{ keep?: string[] }} [options]
   */
  setPrivate(room, isPrivate = true, { keep } = {}) {
    return this.#call("PUT", roomPath(room), { Private: isPrivate, Keep: keep });
  }

  /** An owner stays one, unless `owner` is false. @param {{ room: string, user: string, owner?: boolean }} member */
  addMember({ room, user, owner }) {
    return this.#call("PUT", `${roomPath(room)}/members/${part(user)}`, owner === undefined ? {} : { Role: owner ? "owner" : "member" });
  }

  // ---- accounts; administrators may name another `user` where it is optional

  /** The same as `findPeople`. */
  people(contains = "", limit = 100) {
    return this.findPeople(contains, limit);
  }

  /** { people, version, index }: everybody. The event `people` tells of changes. */
  async allPeople() {
    const response = await this.#response("GET", "team/people");
    const { People, Version } = await response.json();
    return { people: People, version: Version, index: indexOf(response) };
  }

  /**
   * A missing text stays, and an empty one is removed. `email` needs `user`, and `shared` if another account has it.
   * @param {{ displayName?: string, title?: string, status?: string, statusUntil?: Date | string | null, email?: string,
   *   user?: string, shared?: boolean }} profile
   */
  setProfile({ displayName, title, status, statusUntil, email, user, shared }) {
    const body = { DisplayName: displayName, Title: title, Status: status, StatusUntil: statusUntil, Email: email };
    return this.#call("PUT", `${accountPath(user)}/profile`, body, { shared });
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

  /**
   * The device ends with this login. `page`: the address of the web client, which a tap opens.
   * @param {{ endpoint?: string, keys?: Record<string, string> }} subscription For the `Key` of `pushSettings`. @param {{ page?: string }} [options]
   */
  addDevice({ endpoint, keys }, { page } = {}) {
    return this.#call("POST", "me/devices", { endpoint, keys, Page: page });
  }

  /**
   * Makes pushes wait while somebody uses this client. Repeat it every minute. `keepalive`: it outlives the page.
   * @param {boolean} [isActive] @param {{ keepalive?: boolean }} [options]
   */
  async setActive(isActive = true, { keepalive = false } = {}) {
    const options = { method: "PUT", body: JSON.stringify({ Active: isActive }), keepalive };
    await /** @type {any} */ (this).request("me/activity", {}, options);
  }

  // ---- mail

  /** @param {string} link Or the code at its end. */
  confirmMailAddress(link) {
    return this.#call("PUT", "me/mail/address", { Code: link.split("/").pop() });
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

  // ---- for administrators

  /** @param {string} name */
  renameTeam(name) {
    return this.#call("PUT", "team/profile", { Name: name });
  }

  /** In a closed team, only accounts read and post, and only administrators create or invite them. @param {boolean} closed */
  setClosed(closed) {
    return this.#call("PUT", "team/profile", { Closed: closed });
  }

  /**
   * `address`: where people reach the chat. `external`: its accounts see only `rooms`, and are disabled at `until`.
   * @param {{ expiresIn?: string | number | null, uses?: number | null, rooms?: readonly string[], address?: string, qr?: boolean,
   *   external?: boolean, until?: Date | string | null }} [options]
   */
  createInvite({ expiresIn, uses, rooms, address, qr, external, until } = {}) {
    const body = { ExpiresIn: expiresIn, Uses: uses, Rooms: rooms, Address: address, Until: until, Role: external ? "external" : undefined };
    return this.#call("POST", "invites", body, { qr });
  }

  invites() {
    return this.#call("GET", "invites", undefined, { list: true });
  }

  /** Resolves to { users, more }: a page of accounts. @param {{ contains?: string, after?: string, limit?: number }} [query] */
  async users(query = {}) {
    const response = await this.#response("GET", "users", undefined, query);
    return { users: await response.json(), more: response.headers.has("Link") };
  }

  /** @param {{ user: string, password: string, role?: "admin" | "member" | "external", until?: Date }} account */
  createUser({ user, password, role, until }) {
    return this.#call("POST", "users", { User: user, Password: password, Role: role, Until: until });
  }

  /** What an account made that gives access: one's own without `user`. @param {{ user?: string, language?: string }} [options] */
  grants({ user, language } = {}) {
    return this.#call("GET", `${accountPath(user)}/grants`, undefined, { language });
  }

  /** { User, DisplayName, MayUsePassword }, for anybody. @param {string} link Or the code at its end. */
  checkResetLink(link) {
    return this.#call("POST", "login/reset/check", { Code: link.split("/").pop() });
  }

  // ---- the cluster

  /** @param {{ id: number, url: string, learner?: boolean }} node `url` is its peer URL. */
  addNode({ id, url, learner = false }) {
    return this.#call("POST", `raft/${part(id)}`, url, { role: learner ? "learner" : "voter" });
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
}
