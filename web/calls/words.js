// The texts for a built-in call's end, errors and connection states.

import { shownName } from "../state/people.js";
import { sentences, t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { namesText } from "./line.js";

/** @typedef {{ user: string, connection: string, isRelayed: boolean, isPoor: boolean, failure: string | null }} Connected */

/** @type {Record<string, string>} */
const ENDS = {
  declined: t("Your call was declined."),
  no_answer: t("Nobody answered."),
  alone: t("You were alone in the call for ten minutes, so it has ended."),
  call_full: t("This call is full: at most eight people can take part. You can join when somebody leaves."),
  moved: t("You have left this call, because you joined one in another tab or on another device."),
  calls_off: t("An administrator has turned calls off."),
  call_relay_missing: t("Calls must go through a TURN server, but none is set up. An administrator can add one under Team settings › Features."),
  too_many_posts: t("You have joined calls too often. Try again in a moment."),
  lost: t("The call has ended, because this device was asleep, or could reach neither a server nor anybody in the call."),
  over: t("The call ended before you could join."),
  logged_out: t("The call has ended with your login."),
  insecure: t("Browsers allow calls only over HTTPS. Ask an administrator for the chat’s HTTPS address."),
  unsupported: t("This browser cannot make calls. Try a current version of Chrome, Firefox or Safari."),
  microphone_refused: t("The browser does not let this page use your microphone. Allow it in the site settings, beside the address, and try again."),
  microphone_missing: t("No microphone was found. Connect one, and try again."),
  microphone_busy: t("Your microphone could not be started. Close other programs that use it, and try again."),
  no_node: t("You could not join, because no server answers. Try again in a moment."),
};

/** @type {Record<string, string>} */
export const TROUBLES = {
  camera_refused: t("The browser does not let this page use your camera. Allow it in the site settings, beside the address, and try again."),
  camera_missing: t("No camera was found."),
  camera_busy: t("Your camera could not be started. Close other programs that use it, and try again."),
  screen_refused: t("Your screen is not shared. If you did not cancel, allow the browser to record the screen in your system’s settings."),
  microphone_lost: t("Your microphone has stopped, so nobody hears you. Connect it again, or choose another one."),
  microphone_taken: t("Your device has paused the microphone, so nobody hears you. End any other call, and keep this page in view."),
  microphone_kept: t("That microphone could not be started, so the earlier one is still in use."),
  playback_blocked: t("The browser has blocked the call’s sound. Click anywhere in the page to hear it."),
  speaker_blocked: t("Some voices play on another speaker. Click anywhere in the page to move them to the one that you chose."),
};

/** @type {Record<string, string>} */
const FAILURES = {
  no_servers: t("Calls between different networks need STUN and TURN servers. An administrator can add them under Team settings › Features."),
  no_relay: t("Your networks allow no direct path, so the call needs a TURN server. An administrator can add one under Team settings › Features."),
  relay_unreachable: t("The team’s TURN server cannot be reached from your network. An administrator can check it under Team settings › Features."),
  relay_refused: t("The team’s TURN server has refused the call. An administrator must check its secret under Team settings › Features."),
  unreachable: t("A firewall may block calls. Try another network, or ask an administrator to check the servers under Team settings › Features."),
};

/** Empty if the person has left by their own click. @param {{ code: string, detail?: string }} ended @param {string} name The other person of two. */
export function endText({ code, detail }, name) {
  if (code === "left") return "";
  if (code === "hung_up") return t("{name} has ended the call.", { name });
  if (code === "not_back") return t("The call has ended, because {name} did not come back.", { name });
  return ENDS[code] ?? sentences(t("You are not in the call."), errorText({ code, message: detail ?? "" }));
}

/** One text for each cause, with the people who cannot be reached for it. @param {Connected[]} peers */
export function failureTexts(peers) {
  const failed = peers.filter(({ connection }) => connection === "failed");
  return [...new Set(failed.map(({ failure }) => failure))].map((cause) => {
    const names = namesText(failed.filter(({ failure }) => failure === cause).map(({ user }) => user));
    return sentences(t("There is no connection to {names}.", { names }), FAILURES[cause ?? ""] ?? FAILURES.unreachable);
  });
}

/** @param {{ user: string, hasLostVoice: boolean }[]} peers */
export const lostVoiceTexts = (peers) =>
  peers.filter(({ hasLostVoice }) => hasLostVoice).map(({ user }) => t("The microphone of {name} has stopped.", { name: shownName(user) }));

/** Empty for a connection that is as it should be. @param {Connected} peer */
export function connectionWarning({ connection, isPoor }) {
  if (connection === "connecting") return t("Connecting…");
  if (connection === "reconnecting") return t("Reconnecting…");
  if (connection === "failed") return t("No connection");
  return isPoor ? t("Poor connection") : "";
}

/** @param {Connected} peer */
export const connectionText = (peer) => connectionWarning(peer) || (peer.isRelayed ? t("Connected through the TURN server") : t("Connected directly"));

/** "4:07", or "1:04:07". @param {number} ms */
export function clockOf(ms) {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  const [hours, minutes] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60];
  const padded = (/** @type {number} */ count) => String(count).padStart(2, "0");
  return `${hours ? `${hours}:${padded(minutes)}` : minutes}:${padded(seconds % 60)}`;
}
