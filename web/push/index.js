// The feature "pushes": the switch, the offer, quiet times, taps on notifications, and the number on the icon.
// The store's topic "push" tells that the device, the offer or the quiet times have changed.

import { slots } from "../slots.js";
import { attention } from "../state/attention.js";
import { write } from "../state/storage.js";
import { t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { permalink } from "../ui/element.js";
import { atFirstUse, onDemand } from "../ui/on-demand.js";
import { html } from "../ui/render.js";
import { reportActivity } from "./activity.js";
import { Device } from "./device.js";
import { tellOfLoss } from "./loss.js";
import { mountOffer } from "./offer.js";
import { Quiet } from "./quiet.js";
import { obstacle, OBSTACLES } from "./support.js";

/** @typedef {import("../app.js").App} App */
/** @typedef {App["notifier"]} Notifier */
/** @typedef {{ device: Device, quiet: Quiet, turnOn(): Promise<void>, turnOff(): Promise<unknown> }} Push */

/** @param {App} app */
export function mountPush(app) {
  const { store, chat, notice } = app;
  const [device, quiet] = [new Device(store, chat), new Quiet(store, chat)];

  // Safari asks for the permission only during a click, so nothing is awaited before.
  const turnOn = async () => {
    if (Notification.permission !== "granted" && (await Notification.requestPermission()) !== "granted") {
      throw new Error(OBSTACLES.blocked);
    }
    write("notify", true);
    await device.turnOn();
  };
  const turnOff = () => {
    write("notify", false);
    return device.turnOff();
  };
  const report = (/** @type {unknown} */ problem) => notice(errorText(problem));

  /** One switch for pushes and the page's own notifications. @param {Notifier} own @returns {Notifier} */
  const switchWith = (own) => {
    const mayPush = () => store.account && !obstacle();
    const state = () => {
      if (obstacle() === "insecure") return "insecure";
      if (store.account && obstacle() === "uninstalled") return "uninstalled";
      if (device.isOn) return "on";
      return mayPush() && (device.loss || own.state() !== "on") ? "off" : own.state();
    };
    const toggle = () => {
      if (device.isOn) return turnOff().catch(report);
      return mayPush() && state() === "off" ? turnOn().catch(report) : own.toggle();
    };
    return { ...own, state, toggle };
  };

  keepDevice(app, device);
  tellOfLoss(app, device);
  followTaps(store);
  showBadge(store);
  // A load of the page does not pay for these requests.
  const load = () => quiet.load().catch(() => {});
  let isUsed = false;
  atFirstUse(() => {
    isUsed = true;
    reportActivity(store, chat, attention);
    chat.on("hello", load);
    load();
  });
  // But a call also rings in a tab that nobody has used.
  chat.onFrame("calls", "Calls", ({ Calls }) => Calls.BuiltIn && !isUsed && load());

  app.notifier = switchWith(app.notifier);
  store.on("push", () => store.changed("sidebar"));
  slots.sidebarOffers.add(mountOffer(app, device, () => turnOn().catch(report)), 10);
  slots.accountNotes.add(() => quiet.summary && html`<small class="quiet">${quiet.summary}</small>`);
  slots.accountButtons.add(() => quiet.button(notice));
  const useDnd = onDemand(app, () => import("./dnd-command.js"));
  slots.slashCommands.add({ name: "/dnd", icon: "bell-off", note: t("Pause notifications"), run: (text, done) => useDnd(({ dnd }) => dnd(app, quiet, text, done)) });
  slots.quietTimes.add(() => quiet.isQuiet());
  slots.notifiers.add((notification) => {
    if (device.isOn && !notification.isPushed) device.show(notification);
    return device.isOn;
  });
  slots.pages.add({
    name: "notifications", title: t("Notifications"), icon: "bell", place: "own",
    load: async (draw) => new (await import("./settings-page.js")).NotificationsPage(app, draw, { device, quiet, turnOn, turnOff }),
  }, 20);
  slots.pages.add({
    name: "pushes", title: t("Push services"), place: "team", group: "deliveries", needsAccount: true,
    load: async (draw) => new (await import("./admin-page.js")).PushesPage(app, draw),
  }, 62);
}

/** @param {App} app @param {Device} device */
function keepDevice({ store, chat, inbox }, device) {
  // The stream opens after the room was drawn, and again after each login.
  let hasStarted = false;
  const refresh = () => hasStarted && device.refresh();
  chat.on("hello", () => {
    hasStarted = true;
    refresh();
  });
  // A restore may have lost the device.
  chat.on("reset", () => device.refresh({ mayBeLost: true }));
  attention.on((isAttentive) => isAttentive && refresh());
  store.on("account", () => (store.account ? refresh() : device.loginEnded()));
  store.on("logout", () => device.loginEnded({ byLogout: true }));

  const withdraw = (/** @type {string} */ room, /** @type {(id: number) => boolean} */ isDone) => {
    const start = `${permalink(room)}/`;
    // The server escapes more characters than the page does.
    const plain = decodeURIComponent;
    device.withdraw((link) => plain(link).startsWith(plain(start)) && isDone(Number(link.split("/")[2])));
  };
  // A room's mark also passes the replies that stay in their threads.
  store.on("read", (/** @type {string} */ room) =>
    withdraw(room, (id) => id <= store.rooms.get(room)?.doneID && !inbox.has(id)));
  store.on("inbox", (/** @type {import("../state/inbox.js").Item[]} */ gone) => {
    for (const { room, message } of gone) if (message.Thread) withdraw(room, (id) => id === message.ID);
  });
  store.on("lost", (/** @type {string} */ room) => withdraw(room, () => true));
  chat.on("deleted", (room, gone) => withdraw(room, (id) => id === gone));
}

/** @param {App["store"]} store */
function followTaps(store) {
  navigator.serviceWorker?.addEventListener("message", ({ data }) => {
    if (!data?.open) return;
    if (location.hash === data.open) dispatchEvent(new HashChangeEvent("hashchange"));
    else location.hash = data.open;
    store.changed("chosen");
  });
}

/** @param {App["store"]} store */
function showBadge(store) {
  const show = () => navigator.setAppBadge?.(store.account ? store.inboxCount : 0).catch(() => {});
  store.on("inbox", show);
  store.on("account", show);
  // A push may have set a number that is no longer true.
  attention.on(show);
}
