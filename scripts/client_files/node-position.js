// Keeps the stream's position across restarts. Python twin: src/raftchat/client/position_file.py.

import { accessSync, constants, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { setImmediate } from "node:timers/promises";
import { fileURLToPath } from "node:url";

export class PositionFile {
  #path;
  #saved = "";
  #isSaving = false;
  #running = new Set(); // promises of listeners
  #listeners = new WeakMap();
  #outboxChanged = () => {};

  constructor(path) {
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
      const { since, epoch } = JSON.parse(readFileSync(this.#path, "utf8")) ?? {};
      if (Number.isInteger(since) && (epoch === null || Number.isInteger(epoch))) return { since, epoch };
    } catch (error) {
      if (error.code === "ENOENT") return null;
      if (!(error instanceof SyntaxError)) throw error;
    }
    throw new Error(`${this.#path} holds no position of a stream: name another file, or remove it to begin anew`);
  }

  follow(chat, on) {
    const stop = on("frame", () => this.#isSaving || this.#keepUp(chat));
    // The stream goes on as a guest's, past messages that only the account would get.
    on("account", (account, problem) => !account && problem && stop());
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
    const current = () => JSON.stringify({ since: chat.position, epoch: chat.epoch });
    this.#isSaving = true;
    try {
      await null; // the other listeners of this frame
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
