// Finds out what a reload would bring, and what it would lose.

import { home } from "../offline/registration.js";
import { DRAFT_FILES } from "../state/draft-marks.js";
import { names } from "../state/storage.js";

const TIMEOUT_MS = 5000;

/** Asks the page's host, with its cookies. Rejects unless that succeeds. @param {string} path */
export async function fromHost(path) {
  const answer = await fetch(home() + path, { signal: AbortSignal.timeout(TIMEOUT_MS) });
  if (!answer.ok) throw new Error(`${answer.url}: ${answer.status}`);
  return answer;
}

/** Returns the language in which the host serves the page now, or "" if it does not answer. */
export async function servedLanguage() {
  const page = await fromHost("").then((answer) => answer.text()).catch(() => "");
  return /<html lang="([\w-]+)"/.exec(page)?.[1] ?? "";
}

/** Whether the login would outlast a reload. One that was made at another node has no cookie. @param {import("../app.js").App} app */
export async function keepsLogin({ store }) {
  const me = store.account && (await fromHost("me").then((answer) => answer.json()).catch(() => null));
  return me?.ID === store.account?.ID;
}

/** Whether a message, an upload or a recording is not sent yet. @param {import("../app.js").App} app */
export const hasUnsent = ({ store }) =>
  store.outbox.size > 0 || names(DRAFT_FILES).length > 0 || !dispatchEvent(new Event("beforeunload", { cancelable: true }));
