// Tells the node that the page is used, which extends its login and cookie. Does not know the document.

const PAUSE_MS = 3_600_000;

/**
 * @param {{ account: { Session?: { CreatedAt: string } } | null }} store @param {() => Promise<unknown>} renew
 * @returns {() => Promise<void>} Call it often while somebody uses the page.
 */
export function keepAlive(store, renew, now = () => Date.now()) {
  /** @type {number | undefined} */
  let renewedAt;
  return async () => {
    if (!store.account) return;
    // A login that this page has just made comes without its session.
    renewedAt ??= store.account.Session ? Date.parse(store.account.Session.CreatedAt) : now();
    if (Math.abs(now() - renewedAt) < PAUSE_MS) return;
    renewedAt = now();
    await renew().catch((problem) => problem.passing && (renewedAt = 0));
  };
}
