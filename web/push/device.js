// This browser as a device of the account. Each account chooses for itself, and the subscription belongs to one of them.

import { read, storedAs, write } from "../state/storage.js";
import { t } from "../text/i18n.js";

/** @typedef {{ title: string, body: string, tag: string, fragment: string, silent?: boolean }} Note */
/** @typedef {typeof import("./subscription.js")} Browser */

const REPEAT_MS = 3_600_000; // an installed page can live for weeks without a start
const HOLDER = "push.holder";

export class Device {
  /** @type {unknown} Why the cluster did not get the subscription at the last attempt. */
  problem = null;
  #store;
  #chat;
  #load;
  #isMissing = false; // the cluster is known to lack this device
  #isTeamOn = true;
  #sent = { account: 0, at: 0 };
  /** @type {Promise<unknown>} */
  #queue = Promise.resolve();

  /**
   * @param {import("../state/store.js").Store} store @param {import("../app.js").Chat} chat
   * @param {() => Promise<Browser>} load
   */
  constructor(store, chat, load = () => import("./subscription.js")) {
    this.#store = store;
    this.#chat = chat;
    this.#load = load;
  }

  /** @returns {number} */
  get #account() {
    return this.#store.account?.ID ?? 0;
  }

  get #isWanted() {
    return read(`push.${this.#account}`, false) && globalThis.Notification?.permission === "granted";
  }

  get isOn() {
    return this.#isWanted && !(this.#isMissing && this.problem);
  }

  /** What has ended the pushes that somebody had turned on here. @returns {"login" | "permission" | "device" | "team" | ""} */
  get loss() {
    if (!read(`push.${this.#account || read(HOLDER, 0)}`, false)) return "";
    if (!this.#account) return "login";
    if (!this.#isWanted) return "permission";
    if (!this.isOn) return "device";
    return this.#isTeamOn ? "" : "team";
  }

  /** Needs the permission. Rejects with the reason, and then stays off. */
  turnOn() {
    return this.#inTurn(async (browser, account) => {
      write(`push.${account}`, null);
      this.problem = null;
      await this.#send(browser, account);
      write(`push.${account}`, true);
    });
  }

  turnOff() {
    write(`push.${this.#account}`, null);
    return this.#inTurn(async (browser) => {
      await this.#release(browser);
      for (const { ID, Current } of await this.#chat.devices()) if (Current) await this.#chat.removeDevice(ID);
    });
  }

  /** Sends the subscription again, because iOS tells of no change. Ends that of another account. Never rejects. */
  async refresh({ mayBeLost = false } = {}) {
    if (mayBeLost) this.#sent.at = 0;
    const isForeign = this.#account && read(HOLDER, this.#account) !== this.#account;
    if (!this.#isWanted && !isForeign) return;
    await this.#inTurn(async (browser, account) => {
      if (read(HOLDER, account) !== account) await this.#release(browser);
      const isRecent = this.#sent.account === account && Date.now() - this.#sent.at < REPEAT_MS;
      if (this.#isWanted && !isRecent) await this.#send(browser, account);
    }).catch((problem) => {
      this.problem = problem;
      this.#store.changed("push");
    });
  }

  /** The cluster ends the device with its login. The account's choice stays, for its next login here. */
  async loginEnded({ byLogout = false } = {}) {
    this.#sent.at = 0;
    if (!byLogout || !read(HOLDER, 0)) return;
    write(HOLDER, null); // At once, so that no tab tells of a loss.
    await this.#inTurn((browser) => Promise.all([this.#release(browser), browser.withdraw(() => true)])).catch(() => {});
  }

  /** @param {Note} note */
  async show(note) {
    await this.#load().then((browser) => browser.show(note)).catch(() => {});
  }

  /** @param {(fragment: string) => boolean} isDone */
  async withdraw(isDone) {
    if (this.isOn) await this.#load().then((browser) => browser.withdraw(isDone)).catch(() => {});
  }

  /**
   * A logout must not overtake the subscribing before it, and no tab may end the subscription that another is sending.
   * @param {(browser: Browser, account: number) => unknown} work
   */
  #inTurn(work) {
    const account = this.#account;
    const run = async () => work(await this.#load(), account);
    const done = this.#queue.then(() => globalThis.navigator?.locks?.request(storedAs(HOLDER), run) ?? run());
    this.#queue = done.catch(() => {}).then(() => this.#store.changed("push"));
    return done;
  }

  /** @param {Browser} browser @param {number} account */
  async #send(browser, account) {
    const [{ Key, On }, devices] = await Promise.all([this.#chat.pushSettings(), this.#chat.devices()]);
    this.#isTeamOn = On;
    // The cluster drops a subscription that its service has ended, but the browser may go on giving it out.
    if (!this.#isMissing && !devices.some((/** @type {{ Current: boolean }} */ { Current }) => Current)) {
      await this.#release(browser);
      this.#isMissing = true;
    }
    write(HOLDER, account);
    const { subscription, page } = await browser.subscribe(Key);
    if (account !== this.#account) throw new Error(t("The login has changed."));
    await this.#chat.addDevice(subscription, { page });
    this.#sent = { account, at: Date.now() };
    this.#isMissing = false;
    this.problem = null;
  }

  /** @param {Browser} browser */
  async #release(browser) {
    this.#sent.at = 0;
    this.problem = null;
    await browser.unsubscribe();
    write(HOLDER, null);
  }
}
