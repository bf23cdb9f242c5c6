// Describes changes among a call's peers, for screen readers.

import { shownName } from "../state/people.js";
import { t } from "../text/i18n.js";

/** @typedef {{ user: string, connection: string, screen: unknown }} Seen */

/** Copies what `changesBetween` compares. @param {Seen[]} peers @returns {Seen[]} */
export const seenOf = (peers) => peers.map(({ user, connection, screen }) => ({ user, connection, screen: Boolean(screen) }));

/** Compares by name, so that somebody who moves to another device does not leave and join. @param {Seen[]} before @param {Seen[]} now */
export function changesBetween(before, now) {
  const among = (/** @type {Seen[]} */ peers, /** @type {Seen} */ { user }) => peers.find((peer) => peer.user === user);
  const [joined, left] = [now.filter((peer) => !among(before, peer)), before.filter((peer) => !among(now, peer))];
  const texts = left.map(({ user }) => t("{name} has left the call.", { name: shownName(user) }));
  for (const peer of now) {
    const [was, name] = [among(before, peer), shownName(peer.user)];
    if (!was) texts.push(t("{name} is in the call.", { name }));
    if (peer.screen && !was?.screen) texts.push(t("{name} is sharing a screen.", { name }));
    if (was?.connection === "connected" && peer.connection === "reconnecting") texts.push(t("The connection to {name} is interrupted.", { name }));
    const wasLost = was?.connection === "reconnecting" || was?.connection === "failed";
    if (wasLost && peer.connection === "connected") texts.push(t("{name} is connected again.", { name }));
  }
  return { texts, hasJoined: joined.length > 0, hasLeft: left.length > 0 };
}
