// Keeps the stream's position across restarts. Python twin: src/raftchat/client/position_file.py.
// The file names its account and rooms, because a program that moved another's position would make it miss messages.

import { accessSync, constants, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { setImmediate } from "node:timers/promises";
import { fileURLToPath } from "node:url";

export class PositionFile {
  #path;
  #rooms;
  #account = null; // { id, name }: the file's, until `claim` has succeeded
  #isClaimed = false;
  #saved = "";
  #isSaving = false;
  #running = new Set(); // promises of listeners
  #listeners = new WeakMap();
  #outboxChanged = () => {};

  constructor(path, rooms = []) {
    this.#rooms = [...new Set((typeof rooms === "string" ? [rooms] : [...rooms]).map((room) => String(room).replace(/^#/, "")))];
    this.#path = path instanceof URL ? fileURLToPath(path) : resolve(path);
    try {
      accessSync(dirname(this.#path), constants.W_OK);
    } catch (cause) {
      throw new Error(`${this.#path} cannot be written: ${cause.message}`, { cause });
    }
  }

  // { since, epoch }, or null if there is no file yet. Throws for another file.
  load() {
    try {
      const { since, epoch, rooms, account = null } = JSON.parse(readFileSync(this.#path, "utf8")) ?? {};
      if (Array.isArray(rooms) && (rooms.length !== this.#rooms.length || rooms.some((room) => !this.#rooms.includes(room)))) {
        throw this.#notOurs(`rooms: ${rooms.join(", ") || "all"}`);
      }
      this.#account = account;
      if (Number.isInteger(since) && (epoch === null || Number.isInteger(epoch))) return { since, epoch };
    } catch (error) {
      if (error.code === "ENOENT") return null;
      if (!(error instanceof SyntaxError)) throw error;
    }
    throw new Error(`${this.#path} holds no position of a stream: name another file, or remove it to begin anew`);
  }

  // Whether the file may be another account's.
  get isInDoubt() {
    return Boolean(this.#account) && !this.#isClaimed;
  }

  // Rejects if the file is another account's. If no node tells the account, the next frame asks again.
  async claim(chat) {
    const me = chat.token ? await chat.request("me").then((response) => response.json()).catch(() => null) : {};
    if (!me) return;
    const ours = { id: me.ID ?? null, name: me.User ?? null };
    // A new name keeps the ID, and an import keeps the name.
    if (this.#account && this.#account.id !== ours.id && this.#account.name !== ours.name) {
      throw this.#notOurs(`account: ${this.#account.name ?? "none"}`);
    }
    this.#account = ours;
    this.#isClaimed = true;
  }

  #notOurs(whose) {
    const advice = "give each program its own file, or remove it to begin anew";
    return new Error(`${this.#path} holds another program's position (${whose}): ${advice}`);
  }

  follow(chat, on) {
    let hasLoginEnded = false;
    on("account", (account, problem) => (hasLoginEnded = !account && Boolean(problem)));
    // A guest's stream goes past messages that only the account would get.
    const stop = on("frame", () => (hasLoginEnded && !chat.token ? stop() : this.#isSaving || this.#keepUp(chat)));
    on("outbox", () => this.#outboxChanged());
  }

  // The same listener, but its event counts as handled only when the promise that it returns has settled.
  awaiting(listener) {
    const tracked = (...details) => {
      const result = listener(...details);
      if (!(result instanceof Promise)) return;
      this.#running.add(result);
      // A rejection stays unhandled.
      result.finally(() => this.#running.delete(result));
    };
    if (!this.#listeners.has(listener)) this.#listeners.set(listener, tracked);
    return this.#listeners.get(listener);
  }

  // Saves a position once the listeners of its events have ended, and what they gave to `send` has left the outbox.
  async #keepUp(chat) {
    const current = () => JSON.stringify({ since: chat.position, epoch: chat.epoch, rooms: this.#rooms, account: this.#account });
    this.#isSaving = true;
    try {
      await null; // the other listeners of this frame
      if (this.isInDoubt) await this.claim(chat);
      if (this.isInDoubt) return;
      while (chat.position !== null && current() !== this.#saved) {
        const position = current();
        await Promise.allSettled(this.#running);
        const sent = new Set(chat.entries);
        while (chat.entries.some((entry) => entry.state === "sending" && sent.has(entry))) {
          await new Promise((wake) => (this.#outboxChanged = wake));
        }
        // By then, a listener that has failed has ended the process.
        await setImmediate();
        this.#save(position);
        // A new file is written first, so that a kill during the request loses nothing.
        if (!this.#isClaimed) await this.claim(chat);
      }
    } finally {
      this.#isSaving = false;
    }
  }

  // Replaces the file in one step, so that a kill leaves the old or the new position.
  #save(position) {
    const next = `${this.#path}.${process.pid}.new`;
    writeFileSync(next, position);
    renameSync(next, this.#path);
    this.#saved = position;
  }
}
