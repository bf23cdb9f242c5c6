// One unsent file on its way to the cluster: its bytes, its preview, its progress, and retries.

import { backoffMs } from "../raftchat-request.js";
import { t } from "../text/i18n.js";
import { notLoadedText } from "../ui/not-loaded.js";
import { isCommonPicture } from "./kinds.js";

const LOST = t("This browser no longer has the file. Attach it again.");
const RETRIES_MAX = 2; // each tries every node; then it waits for the user, or for a new connection

export class Upload {
  state = "idle"; // idle, sending, done, failed
  progress = 0; // from 0 to 1
  problem = null; // of the last attempt
  thumbnail = ""; // an object URL
  size = {}; // { Width, Height } of a picture or video
  located = null; // the Blob as it was attached, if it tells where it was taken
  isUnreadable = false; // it is a picture, but only to programs other than this browser
  hashes = null; // { Hash, Size, Preview, Thumbnail } once it is done
  original; // a promise of the Blob as it was attached
  #name;
  #io;
  #prepared;
  #attempt = null;

  // bytes: a promise of the Blob, or of nothing. io: examine(blob), shrink(preview), upload(blob, options), changed().
  constructor(file, bytes, io) {
    this.#name = file.Name;
    this.original = bytes;
    this.#io = io;
    this.#prepared = this.#prepare(file, bytes);
  }

  async #prepare(file, bytes) {
    const original = await bytes;
    if (!original) {
      this.#set({ state: "failed", problem: new Error(LOST) });
      return {};
    }
    const again = () => this.#prepare(file, original);
    const { isPhoto, withoutLocation } = await import("./location.js").catch(() => ({}));
    // Nothing is sent before it has been searched for a location.
    if (!withoutLocation) return { again };
    const isPicture = isPhoto({ name: file.Name, type: original.type });
    // If it cannot be read, its upload fails too, and says so.
    const cleaned = await withoutLocation(original).catch(() => null);
    const blob = file.KeepsLocation ? original : (cleaned ?? original);
    const examined = await this.#io.examine(blob);
    const { preview, ...size } = examined ?? {};
    Object.assign(this, { located: cleaned && original, isUnreadable: Boolean(examined) && isPicture && !size.Width });
    const shown = preview ?? (size.Width && isCommonPicture(file) && blob);
    this.#set({ size, thumbnail: shown ? URL.createObjectURL(shown) : "" });
    // Offline, the code that examines may be missing. Each attempt to send then asks for it again.
    return { blob, preview, again: !examined && again };
  }

  #set(change) {
    Object.assign(this, change);
    this.#io.changed();
  }

  async start() {
    if (this.state === "sending" || this.state === "done") return;
    const { signal } = (this.#attempt = new AbortController());
    this.#set({ state: "sending", progress: 0, problem: null });
    for (let failures = 0; !signal.aborted; failures++) {
      try {
        const hashes = await this.#send(signal);
        if (!signal.aborted) this.#set({ state: "done", problem: null, hashes });
        return;
      } catch (problem) {
        if (signal.aborted) return;
        const goesOn = problem.passing && failures < RETRIES_MAX;
        this.#set({ state: goesOn ? "sending" : "failed", progress: 0, problem });
        if (!goesOn) return;
        const delay = Math.max(problem.retryAfterMs, backoffMs(failures + 1, Math.random));
        await new Promise((resolve) => setTimeout(resolve, delay));
      }
    }
  }

  async #send(signal) {
    this.#prepared = this.#prepared.then((prepared) => (prepared.again ? prepared.again() : prepared));
    const { blob, preview, again } = await this.#prepared;
    // Like a failure of the network, so that it is tried again.
    if (!blob && again) throw Object.assign(new Error(notLoadedText()), { status: 0, passing: true, retryAfterMs: 0 });
    if (!blob) throw new Error(LOST);
    const { upload, shrink } = this.#io;
    const onProgress = (sent, total) => this.#set({ progress: total ? sent / total : 1, problem: null });
    // The small ones go first, so that their failure does not repeat the large one.
    const Preview = preview ? (await upload(preview, { name: "preview", signal })).Hash : undefined;
    const smallest = preview && (await shrink(preview));
    const Thumbnail = smallest ? (await upload(smallest, { name: "thumbnail", signal })).Hash : undefined;
    const { Hash } = await upload(blob, { name: this.#name, onProgress, signal });
    return { Hash, Size: blob.size, Preview, Thumbnail };
  }

  // Cancels the request, and forgets what the cluster has. `start` begins again.
  reset() {
    this.#attempt?.abort();
    this.#set({ state: "idle", problem: null, hashes: null });
  }

  close() {
    this.#attempt?.abort();
    this.#prepared.then(() => URL.revokeObjectURL(this.thumbnail));
  }
}
