// Tells a person who had turned pushes on in this browser that they have ended. Each loss is told once.

import { read, write } from "../state/storage.js";
import { t } from "../text/i18n.js";

const TOLD = "push.told";

export const LOSSES = {
  login: t("Notifications ended with your login. Log in to get them again."),
  permission: t("Notifications on this device have ended, because the browser no longer allows them for this site."),
  device: t("Notifications on this device have ended. Turn them on again in your settings."),
  team: t("Push notifications are off for the whole team. An administrator can turn them on."),
};

/** @param {import("../app.js").App} app @param {import("./device.js").Device} device */
export function tellOfLoss({ store, chat, notice }, device) {
  let hasStarted = false; // before that, everybody looks like a guest
  let isShown = false;
  const tell = () => {
    const { loss } = device;
    if (!hasStarted || document.hidden || loss === read(TOLD, "")) return;
    write(TOLD, loss || null);
    if (loss || isShown) notice(loss && LOSSES[loss]);
    isShown = Boolean(loss);
  };
  const start = async () => {
    await device.refresh();
    hasStarted = true;
    tell();
  };
  chat.on("hello", start);
  chat.on("login", start); // a closed team gives a guest no stream
  store.on("push", tell);
  store.on("account", () => store.ended && tell());
  document.addEventListener("visibilitychange", tell);
}
