// The bar of one's own call: where it is, who is in it, and its buttons. In the large view it stands below the pictures.

import { titleOf } from "../frame/rooms.js";
import { shownName } from "../state/people.js";
import { t, tc } from "../text/i18n.js";
import { avatar } from "../ui/avatar.js";
import { permalink } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { isMac } from "../ui/keys.js";
import { html, keyed } from "../ui/render.js";
import { showDevices } from "./devices.js";
import { cameraOffIcon, enlargeIcon, hangUpIcon, mutedIcon, screenIcon, shrinkIcon, warningIcon } from "./icons.js";
import { singleClick } from "../ui/single-click.js";
import { connectionText, connectionWarning } from "./words.js";

/** @typedef {import("./engine/call.js").Call} Call */
/** @typedef {Call["peers"][number]} Peer */
/** @typedef {{ mute(): unknown, camera(): unknown, screen(): unknown, resize(): unknown, leave(): unknown }} Actions */

const MUTE_KEYS = /* untranslated */ "Control+Shift+Space Meta+Shift+Space";
const MUTE_HINT = [isMac() ? "⌘" : tc("key", "Ctrl"), tc("key", "Shift"), tc("key", "Space")].join("+");

/** @param {KeyboardEvent} event */
export const isMuteKey = ({ code, shiftKey, ctrlKey, metaKey, repeat }) => code === "Space" && shiftKey && (ctrlKey || metaKey) && !repeat;

/** @param {Peer} peer */
function faceView(peer) {
  const label = [shownName(peer.user), peer.isMuted && t("Microphone off"), connectionText(peer)].filter(Boolean).join(", ");
  const badge = connectionWarning(peer) && peer.connection !== "connecting" ? warningIcon() : peer.isMuted && mutedIcon();
  return html`<li data-peer=${peer.user} data-connection=${peer.connection} ?data-speaking=${peer.isSpeaking} title=${label}>
    ${avatar(peer.user)}${badge && html`<span class="call-badge">${badge}</span>`}<span class="hidden">${label}</span>
  </li>`;
}

/** A switch keeps its label, which screen readers say with its state. The tooltip says what a click does. */
const button = (/** @type {{ id: string, label: string, title?: string, sign: unknown, run(event: MouseEvent): unknown, pressed?: boolean, keys?: string, opens?: string }} */
  { id, label, title = label, sign, run, pressed, keys, opens }) => html`
  <button class="call-button" id=${id} type="button" aria-label=${label} title=${title} aria-pressed=${pressed} aria-keyshortcuts=${keys}
    aria-haspopup=${opens} @click=${run}>${sign}</button>`;

/**
 * @param {import("../state/store.js").Store} store @param {Call} call @param {string} status @param {Actions} actions
 */
export function barView(store, call, status, actions) {
  const [{ self, peers, room }, isLarge] = [call, store.shown === "call"];
  const offer = !isLarge && (peers.some(({ screen }) => screen) ? t("Watch screen") : peers.some(({ camera }) => camera) && t("Watch video"));
  const size = offer || (isLarge ? t("Back to the messages") : t("Show the call"));
  return html`<section id="call-bar" aria-label=${t("Your call")} data-state=${call.state}>
    <a class="call-place" href=${permalink(room)}>${icon("phone")}<bdi>${titleOf(store, room)}</bdi></a>
    <div class="call-facts">
      <span id="call-status">${status}</span>
      <ul class="call-faces" ?hidden=${!peers.length}>${keyed(peers, (/** @type {Peer} */ { id }) => id, faceView)}</ul>
    </div>
    <div class="call-buttons" ?data-speaking=${self.isSpeaking && !self.isMuted} ?data-offers=${offer}>
      ${button({
        id: "call-mute", label: tc("a microphone", "Mute"), title: `${self.isMuted ? tc("a microphone", "Unmute") : tc("a microphone", "Mute")} (${MUTE_HINT})`,
        sign: self.isSilent ? mutedIcon() : icon("microphone"), pressed: self.isMuted, keys: MUTE_KEYS, run: actions.mute,
      })}
      ${button({
        id: "call-camera", label: t("Camera"), title: self.isCameraOn ? t("Turn the camera off") : t("Turn the camera on"),
        sign: self.isCameraOn ? icon("video") : cameraOffIcon(), pressed: self.isCameraOn, run: actions.camera,
      })}
      ${"getDisplayMedia" in (navigator.mediaDevices ?? {}) && button({
        id: "call-screen", label: t("Share your screen"), title: self.screen ? t("Stop sharing") : t("Share your screen"),
        sign: screenIcon(), pressed: Boolean(self.screen), run: actions.screen,
      })}
      ${button({
        id: "call-devices", label: t("Choose devices"), sign: icon("gear"), opens: "menu",
        run: ({ currentTarget }) => showDevices(/** @type {HTMLElement} */ (currentTarget), call),
      })}
      ${button({ id: "call-resize", label: size, sign: offer ? html`${icon("eye")}<span>${offer}</span>` : isLarge ? shrinkIcon() : enlargeIcon(), run: actions.resize })}
      ${button({ id: "call-leave", label: t("Leave the call"), sign: hangUpIcon(), run: singleClick(actions.leave) })}
    </div>
  </section>`;
}
