// The large view of a call: a tile for each person, and above them the screens that are shared.

import { shownName } from "../state/people.js";
import { t } from "../text/i18n.js";
import { avatar } from "../ui/avatar.js";
import { html, keyed } from "../ui/render.js";
import { fullScreenIcon, mutedIcon, screenIcon, warningIcon } from "./icons.js";
import { connectionText, connectionWarning } from "./words.js";

/** @typedef {import("./engine/call.js").Call} Call */
/** @typedef {Call["peers"][number]} Peer */

const idOf = (/** @type {Peer} */ { id }) => id;

/** The renderer sets a stream only when it is another. The engine plays the sound. @param {MediaStream} stream @param {string} label */
const videoView = (stream, label) => html`<video autoplay playsinline aria-label=${label} .muted=${true} .srcObject=${stream}></video>`;

/** @param {string} user @param {string} name @param {{ camera: MediaStream | null, isMuted: boolean }} state @param {string} warning */
const tileContent = (user, name, { camera, isMuted }, warning) => html`
  ${camera ? videoView(camera, name) : avatar(user)}
  ${warning && html`<span class="call-warning">${warningIcon()}<span>${warning}</span></span>`}
  <span class="call-name">${isMuted && html`<span role="img" aria-label=${t("Microphone off")}>${mutedIcon()}</span>`}<bdi>${name}</bdi></span>`;

/** @param {Peer} peer */
const tileView = (peer) => html`
  <li class="call-tile" data-peer=${peer.user} data-connection=${peer.connection} ?data-speaking=${peer.isSpeaking} title=${connectionText(peer)}>
    ${tileContent(peer.user, shownName(peer.user), peer, connectionWarning(peer))}
  </li>`;

/** @param {Event} event */
function toggleFullScreen({ currentTarget }) {
  const tile = /** @type {Element} */ (currentTarget).closest(".call-tile");
  if (document.fullscreenElement) document.exitFullscreen();
  else if (document.fullscreenEnabled) tile?.requestFullscreen().catch(() => {});
  // An iPhone enlarges only videos.
  else /** @type {any} */ (tile?.querySelector("video"))?.webkitEnterFullscreen?.();
}

/** @param {Peer} peer */
function screenView({ user, screen }) {
  const label = t("Screen of {name}", { name: shownName(user) });
  return html`<li class="call-tile" data-screen=${user}>
    ${screen && videoView(screen, label)}
    <span class="call-name">${screenIcon()}<bdi>${label}</bdi></span>
    <button class="call-button" type="button" aria-label=${t("Full screen")} title=${t("Full screen")} @click=${toggleFullScreen}>${fullScreenIcon()}</button>
  </li>`;
}

/** One's own screen is not shown, because it would show itself without end. @param {Call} call @param {string} me */
export function stageView({ self, peers }, me) {
  const sharing = peers.filter(({ screen }) => screen);
  return html`<div id="call-stage" ?data-sharing=${sharing.length}>
    <ul class="call-screens" ?hidden=${!sharing.length}>${keyed(sharing, idOf, screenView)}</ul>
    <ul class="call-tiles" data-count=${peers.length + 1} aria-label=${t("People in the call")}>
      ${keyed(peers, idOf, tileView)}
      <li class="call-tile own" ?data-speaking=${self.isSpeaking && !self.isMuted}>
        ${tileContent(me, /* Translators: below one's own picture in a call */ t("You"), { ...self, isMuted: self.isSilent }, "")}
        ${self.screen && html`<span class="call-warning" role="img" aria-label=${t("You are sharing your screen.")} title=${t("You are sharing your screen.")}>${screenIcon()}</span>`}
      </li>
    </ul>
  </div>`;
}
