// What Node.js imports from the npm package: raftchat.js, with files and warnings.

import { createHash } from "node:crypto";
import fs from "node:fs";
import { basename } from "node:path";
import { fileURLToPath } from "node:url";

import WebSocket from "ws";

import { PositionFile } from "./node-position.js";
import { Unheard } from "./node-unheard.js";
import { warnOfUnknownOptions, watchingReads } from "./node-options.js";
import { Problem, RaftChat as ForBrowsers } from "./raftchat.js";

export * from "./raftchat.js";

async function opened(path) {
  if (!(await fs.promises.stat(path)).isFile()) throw new TypeError(`${path} is no regular file.`);
  return fs.openAsBlob(path);
}

export class RaftChat extends ForBrowsers {
  #position;
  #unheard;
  #starting = null;

  /** @param {import("./client.js").Options} options */
  constructor({ positionFile, ...options }) {
    const position = positionFile ? new PositionFile(positionFile, options.rooms) : null;
    // As a guest, a bot would seem to work, but miss private rooms and fail to answer.
    const keepsRefusedToken = () => !this.#unheard.has("account");
    // Node.js's own WebSocket keeps waiting for a frozen node to answer `close`, so a stopped bot would not exit.
    // That of `ws` gives up after 30 s.
    const all = { keepsRefusedToken, ...options, ...position?.load(), io: { WebSocket, ...options.io } };
    const { watched, warn } = watchingReads("new RaftChat", all);
    super(watched);
    warn();
    const on = (event, listener) => super.on(event, listener);
    position?.follow(this, on);
    if (position) this.setFlag("catch_up", true); // for nodes of 0.6.0
    this.#position = position;
    this.#unheard = new Unheard(this, on, options);
  }

  on(event, listener) {
    // The constructor of raftchat.js also listens.
    if (!(#unheard in this)) return super.on(event, listener);
    const stops = [super.on(event, this.#position?.awaiting(listener) ?? listener), this.#unheard.hears(event)];
    return () => stops.map((stop) => stop())[0];
  }

  // With another account's position file, the program fails before it gets a message.
  start(options) {
    if (!this.#position?.isInDoubt) return super.start(options);
    const starting = this.#position.claim(this).then(() => this.#starting === starting && super.start(options));
    this.#starting = starting;
  }

  stop() {
    this.#starting = null;
    super.stop();
  }

  send(message) {
    return this.#unheard.sent(super.send(message));
  }

  // Also checks a whole file against its hash. A browser could do that only with a second copy in memory.
  async download(file, options) {
    const blob = await super.download(file, options);
    if (options?.range || options?.preview || options?.thumbnail) return blob;
    const hash = createHash("sha256");
    for await (const bytes of blob.stream()) hash.update(bytes);
    if (hash.digest("hex") !== file.Hash) throw new Problem(`The bytes of "${file.Name ?? "file"}" do not match its hash.`);
    return blob;
  }

  async upload(source, options) {
    if (typeof source !== "string" && !(source instanceof URL)) return super.upload(source, options);
    const path = source instanceof URL ? fileURLToPath(source) : source;
    return super.upload(await opened(path), { ...options, name: options?.name ?? basename(path) });
  }
}

warnOfUnknownOptions(RaftChat);
