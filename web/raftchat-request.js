// One request of raftchat.js to one node, and the delay before a retry. Knows URLs and problems (RFC 9457).

const PASSING = new Set([0, 408, 429, 500, 502, 503, 504, 507]); // another attempt, or another node, may do better
const BUSY = new Set(["lists_busy", "search_busy"]);
export const DELAY_MIN_MS = 300;
const DELAY_MAX_MS = 10_000;
const RETRY_AFTER_MAX_S = 3_600; // more suggests a wrong clock
const HTTP_DATE = /^(mon|tue|wed|thu|fri|sat|sun)[a-z]*,? .*\d\d:\d\d:\d\d/i;

// An answer that is not 2xx (RFC 9457), or none at all: then status is 0. code: "" if it is not a node's own.
export class Problem extends Error {
  constructor(detail, { status = 0, code = "", values = {}, retryable = false, retryAfter = 0, timedOut = false, cause } = {}) {
    super(detail, cause && { cause });
    this.status = status;
    this.code = code;
    this.values = values;
    this.retryable = retryable;
    this.retryAfterMs = retryAfter * 1000;
    this.timedOut = timedOut;
  }

  // The node is healthy, but too many reads wait there.
  get busy() {
    return BUSY.has(this.code);
  }

  get passing() {
    return PASSING.has(this.status);
  }
}

// Full jitter: anything from nothing to the ceiling is as likely.
export function backoffMs(failures, random, min = DELAY_MIN_MS, max = DELAY_MAX_MS) {
  return random() * Math.min(max, min * 2 ** Math.min(failures, 30));
}

// The base URL of a node, whichever way it is written. `raft-chat bot create` prints it with the path of Slack's API.
export function nodeURL(node) {
  try {
    if (/^\s*https?:/i.test(node)) return new URL(String(node).trim().replace(/(\/slack\/api)?\/?$/, "/"));
  } catch {
    // Its "Invalid URL" does not say what is expected.
  }
  throw new TypeError(`"${node}" is not the URL of a node, which begins with http: or https:`);
}

// Throws Problem for the segments . and .., which URLs resolve even when percent-encoded. No room or account has such a
// name.
export function requestURL(path, node) {
  if (path.split("/").some((segment) => segment === "." || segment === "..")) {
    throw new Problem("No name is “.” or “..”.", { status: 400, code: "invalid_path" });
  }
  return new URL(path, node);
}

// Seconds to wait by Retry-After (RFC 9110, section 10.2.3); 0 if it is missing or unreadable. Clocks may differ, so a
// date counts from the response's Date header, if that is visible.
export function retryAfter(headers) {
  const header = (headers.get("Retry-After") ?? "").trim();
  if (/^\d+$/.test(header)) return Math.min(Number(header), RETRY_AFTER_MAX_S);
  const seconds = (httpDate(header) - (httpDate(headers.get("Date") ?? "") || Date.now())) / 1000;
  return Math.min(Math.max(seconds, 0) || 0, RETRY_AFTER_MAX_S);
}

// The oldest of its forms does not name a time zone.
const httpDate = (text) => (HTTP_DATE.test(text) ? Date.parse(text.endsWith("GMT") ? text : `${text} GMT`) : NaN);

// A 2xx response with its whole body: { status, headers, json() }. token: null for a cookie or a guest.
// Throws Problem, also if the body breaks off.
export async function ask(fetch, url, token, timeout, options = {}) {
  const headers = { ...options.headers };
  // Nodes require this type with a cookie, because a page of another origin cannot set it.
  if (options.body !== undefined) headers["Content-Type"] = "application/json";
  if (token) headers.Authorization = `Bearer ${token}`;
  let response;
  try {
    response = await fetch(url, { ...options, headers, signal: AbortSignal.timeout(timeout) });
    if (response.ok) {
      const { status, headers: received } = response;
      const isEmpty = status === 204 || (status === 202 && !received.get("Content-Type")?.includes("json"));
      const isFile = received.get("Content-Type")?.startsWith("text/csv");
      const value = isEmpty ? null : await (isFile ? response.blob() : response.json());
      return { status, headers: received, json: async () => value };
    }
  } catch (error) {
    const timedOut = error.name === "TimeoutError";
    const detail = timedOut ? "The server did not answer in time." : "The server cannot be reached.";
    throw new Problem(detail, { retryable: true, timedOut, cause: error });
  }
  let problem = {};
  try {
    problem = (await response.json()) ?? {};
  } catch {
    // Not JSON: perhaps a proxy's error page.
  }
  const detail = problem.detail ?? `The server answered ${response.status}.`;
  throw new Problem(detail, { ...problem, status: response.status, retryAfter: retryAfter(response.headers) });
}

export const randomKey = () =>
  [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, "0")).join("");

/** Warns on the console if a post lost its layout. @template {{ headers: Headers }} R @param {R} response */
export function warnOfDroppedFields(response) {
  if (response.headers?.has("X-Layout")) console.warn("raft-chat-client: The message is shown without its layout: only a bot's token can post one.");
  return response;
}
