// The calls of raftchat.js for files, avatars and the team's logo.
//
//   const file = await chat.upload(blob, { name: "plan.pdf", onProgress: (sent, total) => … });
//   chat.send({ room: "general", text: "the plan", files: [file] });

import { backoffMs, Problem, requestURL, retryAfter } from "./raftchat-request.js";

const STALLED_MS = 30_000;
const ASKING_MS = 3_000;
const STORED_BYTES_PER_MS = 1_000; // after the last byte, the nodes copy the file at least this fast
const UNASKED_MAX_BYTES = 8 << 20; // before more is sent, the node is asked for its limit
const RETRIES = 2; // after every node was tried

export function filePath(file, { preview = false, thumbnail = false } = {}) {
  if (thumbnail && file.Thumbnail) return `files/${file.Thumbnail}/thumbnail`;
  if ((thumbnail || preview) && file.Preview) return `files/${file.Preview}/preview`;
  return `files/${file.Hash}/${encodeURIComponent(file.Name ?? "file")}`;
}

// Like fetch, which reports no progress of an upload in browsers.
function sendWithProgress(io, url, { method, headers, body, signal }, onProgress) {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    const abort = () => request.abort();
    let timer = io.setTimeout(abort, STALLED_MS);
    request.open(method, url);
    for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
    request.upload.onprogress = ({ loaded }) => {
      io.clearTimeout(timer);
      timer = io.setTimeout(abort, STALLED_MS + (loaded < body.size ? 0 : body.size / STORED_BYTES_PER_MS));
      onProgress(loaded, body.size);
    };
    request.onloadend = () => {
      io.clearTimeout(timer);
      signal?.removeEventListener("abort", abort);
      const times = ["Retry-After", "Date"].map((name) => [name, request.getResponseHeader(name) ?? ""]);
      const answer = { status: request.status, headers: times };
      if (request.status) resolve(new Response(request.responseText || null, answer));
      else reject(new Error("no answer"));
    };
    signal?.addEventListener("abort", abort);
    request.send(body);
  });
}

// Without XMLHttpRequest, as in Node: counts the bytes that fetch takes.
function sendAsStream(io, url, options, onProgress) {
  const { size } = options.body;
  let sent = 0;
  const transform = (chunk, stream) => {
    stream.enqueue(chunk);
    onProgress((sent += chunk.length), size);
  };
  const body = options.body.stream().pipeThrough(new TransformStream({ transform }));
  return io.fetch(url, { ...options, headers: { ...options.headers, "Content-Length": size }, body, duplex: "half" });
}

async function accepted(response) {
  if (response.ok) return response;
  const problem = (await response.json().catch(() => null)) ?? {};
  const detail = problem.detail ?? `The server answered ${response.status}.`;
  throw new Problem(detail, { ...problem, status: response.status, retryAfter: retryAfter(response.headers) });
}

// A browser reads no refusal while it sends, and the node does not listen to a refused upload for long.
async function requireFits(io, url, size, options) {
  const { MaxUpload } = await io.fetch(url, options).then((response) => response.json()).catch(() => ({}));
  if (size > MaxUpload) {
    const detail = `The file has ${size} bytes; the limit is ${MaxUpload}.`;
    throw new Problem(detail, { status: 413, code: "file_too_large", values: { max_bytes: MaxUpload } });
  }
}

function asBlob(source) {
  if (ArrayBuffer.isView(source) || source instanceof ArrayBuffer) return new Blob([source]);
  if (typeof source?.stream === "function") return source;
  throw new TypeError("A file is a Blob or bytes. In Node.js, `upload` of the npm package also takes a path.");
}

export class FileCalls {
  #chat;
  #io;
  #tokenAt;

  // tokenAt(url): the token for a node; null for the cookie, or a guest.
  constructor(chat, io, tokenAt) {
    this.#chat = chat;
    this.#io = io;
    this.#tokenAt = tokenAt;
  }

  url(file, { download = false, ...rendition } = {}) {
    return requestURL(filePath(file, rendition), this.#chat.node).href + (download ? "?download=true" : "");
  }

  async upload(blob, { name = blob?.name ?? "file", onProgress, signal } = {}) {
    return (await this.#send("POST", `files?${new URLSearchParams({ name })}`, blob, { onProgress, signal })).File;
  }

  download(file, { range, signal, ...rendition } = {}) {
    const part = range && { Range: `bytes=${range[0]}-${range[1] - 1}` };
    return this.#atAnyNode(filePath(file, rendition), signal, async (url, login) => {
      const response = await accepted(await this.#io.fetch(url, { headers: { ...login, ...part }, signal }));
      const blob = await response.blob();
      // A proxy may have ignored the range.
      return range && response.status !== 206 ? blob.slice(...range) : blob;
    });
  }

  async ownData({ signal } = {}) {
    return this.#archive(`me/downloads/${(await this.#chat.askForOwnData()).ID}`, {}, signal);
  }

  async transcript({ room, from, to, thread, timeZone, language, signal }) {
    const path = `rooms/${encodeURIComponent(await this.#chat.resolveRoom(room))}/transcript`;
    return this.#archive(path, { from, to, thread, time_zone: timeZone, language }, signal);
  }

  // It is not repeated at other nodes, because each attempt costs a node the whole archive.
  async #archive(path, query, signal) {
    const url = requestURL(path, this.#chat.node);
    for (const [name, value] of Object.entries(query)) if (value != null) url.searchParams.set(name, value.toISOString?.() ?? value);
    const token = this.#tokenAt(url);
    try {
      return await (await accepted(await this.#io.fetch(url, { headers: token ? { Authorization: `Bearer ${token}` } : {}, signal }))).blob();
    } catch (error) {
      signal?.throwIfAborted();
      throw error instanceof Problem ? error : new Problem("The server cannot be reached.", { retryable: true, cause: error });
    }
  }

  async setPicture(path, blob) {
    if (blob) return (await this.#send("PUT", path, blob, {})).Hash;
    await this.#chat.request(path, {}, { method: "DELETE" });
    return null;
  }

  #send(method, path, source, { onProgress = () => {}, signal }) {
    const body = asBlob(source);
    const send = globalThis.XMLHttpRequest ? sendWithProgress : sendAsStream;
    return this.#atAnyNode(path, signal, async (url, login, node) => {
      if (body.size > UNASKED_MAX_BYTES) {
        const limits = requestURL("team/pictures?consistency=local", node);
        const soon = AbortSignal.timeout(ASKING_MS);
        await requireFits(this.#io, limits, body.size, { headers: login, signal: soon });
        signal?.throwIfAborted();
      }
      const headers = { ...login, "Content-Type": body.type || "application/octet-stream" };
      return (await accepted(await send(this.#io, url, { method, headers, body, signal }, onProgress))).json();
    });
  }

  async #atAnyNode(path, signal, attempt) {
    const chat = this.#chat;
    // Without a token, another node would take an account for a guest.
    const others = chat.nodes.filter((node) => node !== chat.node && (!chat.account || this.#tokenAt(node)));
    for (let failures = 0; ; failures += 1) {
      signal?.throwIfAborted();
      const node = [chat.node, ...others][failures % (others.length + 1)];
      const url = requestURL(path, node);
      const token = this.#tokenAt(url);
      try {
        return await attempt(url, token ? { Authorization: `Bearer ${token}` } : {}, node);
      } catch (error) {
        signal?.throwIfAborted();
        const problem =
          error instanceof Problem ? error : new Problem("The server cannot be reached.", { retryable: true, cause: error });
        if (!problem.passing || failures >= others.length + RETRIES) throw problem;
        const delay = Math.max(problem.retryAfterMs, backoffMs(failures, this.#io.random));
        await new Promise((resolve) => this.#io.setTimeout(resolve, delay));
      }
    }
  }
}
