// The files of drafts and of the outbox: keeps their bytes, uploads them, and releases a post once its files are there.
//
// An unsent file is { Local: its ID in this browser, Name, Type, Size, Alt, KeepsLocation }. An outbox entry has them as
// `local`, and is `waiting` until its `files` have hashes. The store's topic "uploads" tells of every change. No DOM.

import { DRAFT_FILES } from "../state/draft-marks.js";
import { names, read, write } from "../state/storage.js";
import { Upload } from "./upload.js";

const UPLOADS_AT_ONCE = 2; // browsers allow six connections to a server, and the chat needs some
const YOUNG_MS = 60_000; // another tab's draft may not be visible here yet
const STORING_MS = 10_000;

// Returns a function that runs asynchronous tasks in order, at most `width` at a time.
function limiter(width) {
  const waiting = [];
  let free = width;
  return async (task) => {
    if (free) free -= 1;
    else await new Promise((resolve) => waiting.push(resolve));
    try {
      return await task();
    } finally {
      if (waiting.length) waiting.shift()();
      else free += 1;
    }
  };
}

// `crypto.randomUUID` does not exist on plain HTTP.
const newID = () => [Date.now(), ...crypto.getRandomValues(new Uint32Array(2))].join("-");

export class UnsentFiles {
  #store;
  #chat;
  #blobs;
  #io;
  #uploads = new Map(); // by ID
  #unstoredBytes = new Set(); // IDs
  #unstoredDrafts = new Map(); // what localStorage refused
  #delayed = new WeakSet(); // entries of the outbox that have waited for the network

  // blobs: StoredBlobs. The functions are those of lazy-pictures.js.
  constructor(store, chat, blobs, { examine, shrink }) {
    [this.#store, this.#chat, this.#blobs] = [store, chat, blobs];
    // A decoded photo takes 50 MB and more.
    const [decoding, sending] = [limiter(1), limiter(UPLOADS_AT_ONCE)];
    this.#io = {
      examine: (blob) => decoding(() => examine(blob)),
      shrink: (preview) => decoding(() => shrink(preview)),
      upload: (blob, options) => sending(() => {
        options.signal.throwIfAborted();
        return chat.upload(blob, options);
      }),
      changed: () => queueMicrotask(() => this.#advance()),
    };
    chat.on("outbox", (entry) => entry.local && this.#entryChanged(entry));
    store.on("connection", this.#io.changed);
    chat.on("hello", () => {
      for (const upload of this.#uploads.values()) {
        if (upload.problem?.passing || upload.problem?.status === 401) upload.start();
      }
    });
    // An upload counts only for the account that made it.
    store.on("owner", () => this.#uploads.forEach((upload) => upload.reset()));
    let owner = store.owner;
    store.on("erased", () => {
      // A guest's files pass to the account that logs in.
      if (owner) this.#unstoredDrafts.clear();
      this.#sweep(owner ? 0 : YOUNG_MS);
      owner = store.owner;
    });
    this.#io.changed();
    this.#sweep();
  }

  // Whether leaving the page would lose a file.
  get atRisk() {
    return this.#unstoredBytes.size > 0 || this.#unstoredDrafts.size > 0;
  }

  // Begins to upload a File. The caller puts the result into a draft.
  add(blob, more = {}, owner = this.owner) {
    const file = { Name: blob.name, Type: blob.type, Size: blob.size, ...more, Local: newID() };
    this.#unstoredBytes.add(file.Local);
    this.#blobs.put(file.Local, blob).then((stored) => this.#unstoredBytes.delete(stored));
    this.#uploads.set(file.Local, new Upload(file, blob, this.#io));
    if (owner === this.owner) this.uploadOf(file).start();
    return file;
  }

  uploadOf(file) {
    const id = file.Local;
    if (!this.#uploads.has(id)) this.#uploads.set(id, new Upload(file, this.#storedBytes(id), this.#io));
    return this.#uploads.get(id);
  }

  // Another tab lists a file in the draft before it has stored the bytes.
  async #storedBytes(id) {
    const blob = await this.#blobs.get(id);
    if (blob || Math.abs(Date.now() - parseInt(id, 10)) > STORING_MS) return blob;
    await new Promise((resolve) => setTimeout(resolve, 100));
    return this.#storedBytes(id);
  }

  get owner() {
    return this.#store.owner;
  }

  // A guest's files pass to the account that logs in, as a guest's text does.
  #draftKeys(place, account = this.owner) {
    return [account, 0].map((owner) => `${DRAFT_FILES}${owner}.${place}`);
  }

  draft(place, owner) {
    return [...new Set(this.#draftKeys(place, owner))].flatMap((key) => this.#unstoredDrafts.get(key) ?? read(key, []));
  }

  setDraft(place, files, owner) {
    const keys = this.#draftKeys(place, owner);
    for (const key of keys) {
      this.#unstoredDrafts.delete(key);
      write(key, null);
    }
    if (files.length && !write(keys[0], files)) this.#unstoredDrafts.set(keys[0], files);
    this.#store.changed("uploads");
    setTimeout(() => this.#sweep());
  }

  #entryChanged({ key, state, problem, waiting, local }) {
    // The cluster drops an upload that nobody posts within a day. "Try again" then uploads it again.
    if (state === "failed" && !waiting && problem?.code === "file_unknown") {
      for (const file of local) this.uploadOf(file).reset();
      this.#chat.amend(key, { waiting: true });
    }
    if (state === "sent" || state === "discarded") setTimeout(() => this.#sweep());
    this.#io.changed();
  }

  #advance() {
    for (const entry of this.#chat.entries) {
      if (entry.state !== "sending" || !entry.waiting) continue;
      const [files, keepsTurn] = [this.uploaded(entry.local), this.#keepsTurn(entry)];
      if (files) this.#chat.amend(entry.key, { files, waiting: false });
      else if (keepsTurn !== entry.keepsTurn) this.#chat.amend(entry.key, { keepsTurn });
    }
    this.#store.changed("uploads");
  }

  // Whether the room's later messages wait for this one's files: after an outage, so that what was written meanwhile
  // keeps its order. Otherwise a conversation goes on during an upload. Nothing waits for a file that is refused or lost.
  #keepsTurn(entry) {
    const uploads = entry.local.map((file) => this.uploadOf(file));
    const isDown = this.#store.state !== "live";
    const isOutage = (problem) => problem?.status === 0 || (problem?.passing && isDown);
    if (isDown || uploads.some(({ problem }) => isOutage(problem))) this.#delayed.add(entry);
    return this.#delayed.has(entry) && !uploads.some(({ state, problem }) => state === "failed" && !isOutage(problem));
  }

  // These unsent files as a post names them. Null until all are uploaded, which this begins.
  uploaded(local) {
    const uploads = local.map((file) => this.uploadOf(file));
    for (const upload of uploads) if (upload.state === "idle") upload.start();
    if (uploads.some((upload) => upload.state !== "done")) return null;
    return local.map(({ Local, KeepsLocation, ...file }, n) => ({ ...file, ...uploads[n].size, ...uploads[n].hashes }));
  }

  // The IDs that a draft or an unsent message names, in any tab and of any account.
  #inUse() {
    const stored = (prefix) => names(prefix).map((name) => read(name, []));
    const posts = [...stored("outbox."), ...this.#chat.entries].map(({ local = [] }) => local);
    return new Set([...stored(DRAFT_FILES), ...this.#unstoredDrafts.values(), ...posts].flat().map(({ Local }) => Local));
  }

  async #sweep(youngMs = YOUNG_MS) {
    const used = this.#inUse();
    for (const [id, upload] of this.#uploads) {
      if (used.has(id)) continue;
      upload.close();
      this.#uploads.delete(id);
      this.#unstoredBytes.delete(id);
      this.#blobs.remove(id);
    }
    for (const id of (await this.#blobs.ids()) ?? []) {
      if (!used.has(id) && Date.now() - parseInt(id, 10) >= youngMs) this.#blobs.remove(id);
    }
  }
}
