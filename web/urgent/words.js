// Says what an urgent message does, or would do, for some people.

import { shownName } from "../state/people.js";
import { listText, t } from "../text/i18n.js";

/** @typedef {import("../protocol.js").UrgentAddressee["State"]} State */

/** @type {Record<State, (names: string) => string>} In the order in which they are shown. */
const STATES = {
  seen: (names) => t("Seen by {names}", { names }),
  ringing: (names) => /* Translators: Their phones ring for an urgent message. */ t("Ringing: {names}", { names }),
  unseen: (names) => t("Not seen: {names}", { names }),
  refuses: (names) => t("Urgent messages refused: {names}", { names }),
  limit: (names) => t("Rung too often already: {names}", { names }),
  no_device: (names) => t("No device to ring: {names}", { names }),
};

/**
 * Returns one text for each state that somebody has.
 * @param {{ User: string, State?: State }[]} people @returns {{ state: State, text: string }[]}
 */
export function stateTexts(people) {
  return /** @type {State[]} */ (Object.keys(STATES)).flatMap((state) => {
    const names = people.filter(({ State }) => State === state).map(({ User }) => shownName(User));
    return names.length ? [{ state, text: STATES[state](listText(names)) }] : [];
  });
}
