// The account's quiet hours and its pause, as `GET /me/settings` has them, and the bell in the sidebar's foot.

import { read, write } from "../state/storage.js";
import { locale, t, tc } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { iconButton } from "../ui/controls.js";
import { clockText, dateText } from "../ui/element.js";
import { showMenu } from "../ui/menu.js";
import { onDemand } from "../ui/on-demand.js";

/** @typedef {import("../protocol.js").OwnSettings} Settings */

const DAY_MS = 24 * 3_600_000;
const MORNING_HOUR = 8;
const PAUSES = { 30: t("For 30 minutes"), 60: t("For 1 hour"), 120: t("For 2 hours") };

/** @param {Date} time */
function untilText(time) {
  if (time.toDateString() === new Date().toDateString()) return clockText(time);
  const isNear = time.getTime() - Date.now() < 6 * DAY_MS;
  return isNear ? `${time.toLocaleDateString(locale, { weekday: "short" })} ${clockText(time)}` : dateText(time);
}

function nextMorning() {
  const morning = new Date();
  if (morning.getHours() >= MORNING_HOUR) morning.setDate(morning.getDate() + 1);
  morning.setHours(MORNING_HOUR, 0, 0, 0);
  return morning;
}

export class Quiet {
  #store;
  #chat;
  /** @type {{ account?: number, settings?: Settings }} Stored, so that a load of the page needs no request for it. */
  #known = read("quiet", {});
  #changes = 0;
  #timer = 0;

  /** @param {import("../state/store.js").Store} store @param {import("../app.js").Chat} chat */
  constructor(store, chat) {
    this.#store = store;
    this.#chat = chat;
    chat.onFrame("settings", "Settings", (frame) => "RoomName" in frame || this.#take(frame.Settings));
    store.on("account", () => this.#tell());
  }

  /** @returns {Settings} */
  get settings() {
    return (this.#known.account === this.#store.account?.ID && this.#known.settings) || {};
  }

  get pausedUntil() {
    const until = new Date(this.settings.PausedUntil ?? 0);
    return until.getTime() > Date.now() ? until : null;
  }

  /** The day, such as "monday", and the time, such as "07:30", in the account's time zone. */
  #local() {
    const parts = { weekday: "long", hour: "2-digit", minute: "2-digit", hourCycle: "h23" };
    const format = (/** @type {string} */ timeZone) => new Date().toLocaleString("en-GB", /** @type {any} */ ({ ...parts, timeZone }));
    try {
      return format(this.settings.TimeZone || "UTC").toLowerCase().split(/[, ]+/);
    } catch {
      return format("UTC").toLowerCase().split(/[, ]+/); // The browser does not know that zone.
    }
  }

  get #isQuietDay() {
    return Boolean(this.settings.QuietDays?.includes(/** @type {any} */ (this.#local()[0])));
  }

  /** By the rule of the server's chat/attention/quiet.py. */
  isQuiet() {
    const [{ QuietFrom: from, QuietTo: to }, now] = [this.settings, this.#local().at(-1) ?? ""];
    const isInHours = from && to && (from <= to ? from <= now && now < to : now < to || from <= now);
    return Boolean(this.pausedUntil || this.#isQuietDay || isInHours);
  }

  /** Empty if there is neither a pause nor quiet hours, and it is no quiet day. */
  get summary() {
    const { QuietFrom, QuietTo } = this.settings;
    // Translators: Of notifications. {time} is "14:30", "Mon 8:00" or a date.
    if (this.pausedUntil) return t("Paused until {time}", { time: untilText(this.pausedUntil) });
    if (this.#isQuietDay) return /* Translators: Notifications are silenced all day. */ t("Quiet today");
    // Translators: The hours without notifications: "Quiet 22:00 to 7:00".
    return QuietFrom && QuietTo ? t("Quiet {start} to {end}", { start: QuietFrom.replace(/^0/, ""), end: QuietTo.replace(/^0/, "") }) : "";
  }

  async load() {
    if (this.#store.account) await this.#ask(this.#chat.settings());
  }

  /** @param {Parameters<import("../app.js").Chat["setSettings"]>[0]} change */
  change(change) {
    return this.#ask(this.#chat.setSettings(change));
  }

  /** @param {(text: string) => void} notice */
  button(notice) {
    const run = (/** @type {Event} */ event) => this.showMenu(event, notice);
    const [sign, label] = this.pausedUntil ? ["bell-off", t("Resume notifications")] : ["bell", t("Pause notifications")];
    const bell = { id: "pause", sign, label, opens: /** @type {any} */ ("menu"), run };
    return iconButton(bell);
  }

  /** @param {Event} event @param {(text: string) => void} notice */
  showMenu({ currentTarget }, notice) {
    const pause = (/** @type {Date | null} */ pausedUntil) =>
      this.change({ pausedUntil }).catch((problem) => notice(errorText(problem)));
    showMenu(currentTarget, [
      { heading: this.pausedUntil ? this.summary : t("Pause notifications") },
      this.pausedUntil && { label: t("Resume notifications"), icon: "bell", run: () => pause(null) },
      ...Object.entries(PAUSES).map(([minutes, label]) => (
        { label, icon: "bell-off", run: () => pause(new Date(Date.now() + Number(minutes) * 60_000)) }
      )),
      { label: t("Until {time}", { time: untilText(nextMorning()) }), icon: "bell-off", run: () => pause(nextMorning()) },
      { label: t("Until a date…"), icon: "calendar", run: () => this.#askForEnd(notice) },
      "-",
      { label: t("Notification settings"), icon: "gear", href: "#//notifications" },
    ], t("Pause notifications"));
  }

  /** @param {(text: string) => void} notice */
  #askForEnd(notice) {
    const app = { store: this.#store, chat: this.#chat, notice };
    onDemand(app, () => import("../dialogs/when.js"))(({ askWhen }) => askWhen(app, {
      title: t("Pause notifications"),
      yes: tc("notifications", "Pause"),
      about: t("You get no notifications until then. Messages still arrive in your inbox."),
      save: (pausedUntil) => this.change({ pausedUntil }),
    }));
  }

  /** @param {Promise<Settings>} request */
  async #ask(request) {
    const [account, changes] = [this.#store.account?.ID, this.#changes];
    const settings = await request;
    // A frame that came meanwhile may be newer, and another follows if it is not.
    if (account === this.#store.account?.ID && changes === this.#changes) this.#keep(settings);
  }

  /** @param {Settings} settings */
  #take(settings) {
    this.#changes += 1;
    this.#keep(settings);
  }

  /** @param {Settings} settings */
  #keep(settings) {
    this.#known = { account: this.#store.account?.ID, settings };
    write("quiet", this.#known);
    this.#tell();
  }

  #tell() {
    clearTimeout(this.#timer);
    const leftMs = (this.pausedUntil?.getTime() ?? 0) - Date.now();
    if (leftMs > 0) this.#timer = setTimeout(() => this.#tell(), Math.min(leftMs, DAY_MS));
    this.#store.changed("push");
  }
}
