// The menu in which a participant chooses a microphone, a speaker and a camera.

import { t } from "../text/i18n.js";
import { showMenu } from "../ui/menu.js";

/** @type {["audioinput" | "audiooutput" | "videoinput", string, (number: number) => string][]} */
const KINDS = [
  ["audioinput", t("Microphone"), (number) => t("Microphone {number}", { number })],
  ["audiooutput", /* Translators: a loudspeaker */ t("Speaker"), (number) => t("Speaker {number}", { number })],
  ["videoinput", t("Camera"), (number) => t("Camera {number}", { number })],
];

/** @param {HTMLElement} opener @param {import("./engine/call.js").Call} call */
export async function showDevices(opener, call) {
  const usable = await call.devices();
  const items = KINDS.flatMap(([kind, heading, nameOf]) => {
    const devices = usable.filter((device) => device.kind === kind);
    const chosen = devices.find(({ deviceId }) => deviceId === call.chosen[kind]) ?? devices[0];
    return chosen ? [{ heading }, ...devices.map((device, n) => ({
      label: device.label || nameOf(n + 1), radio: true, checked: device === chosen, run: () => call.chooseDevice(kind, device.deviceId),
    }))] : [];
  });
  if (opener.isConnected) showMenu(opener, items.length ? items : [{ label: t("No devices were found."), disabled: true }]);
}
