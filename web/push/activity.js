// Tells the cluster while somebody is using this page. Pushes to the account then wait, and come only if a message
// stays unread.

const REPEAT_MS = 60_000;
// Tabs share a login, so the "no longer" of the tab that was left must arrive before this one's word.
const SETTLE_MS = 1000;

/**
 * @param {import("../state/store.js").Store} store @param {import("../app.js").Chat} chat
 * @param {import("../state/attention.js").Attention} attention
 */
export function reportActivity(store, chat, attention) {
  let timer = 0;
  let toldFor = 0; // the account that the cluster holds to be active here
  // If it is lost, a push comes a minute early or late.
  const tell = (/** @type {boolean} */ isActive) => chat.setActive(isActive, { keepalive: !isActive }).catch(() => {});
  const repeat = () => {
    if (!attention.isAttentive) return;
    toldFor = store.account.ID;
    tell(true);
    timer = setTimeout(repeat, REPEAT_MS);
  };
  const follow = () => {
    const account = store.account?.ID;
    if (attention.isAttentive && toldFor === account) return;
    clearTimeout(timer);
    if (toldFor === account) tell(false);
    toldFor = 0;
    if (account && attention.isAttentive) timer = setTimeout(repeat, SETTLE_MS);
  };
  attention.on(follow);
  store.on("account", follow);
  follow();
}
