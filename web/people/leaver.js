// What an administrator is asked when deleting an account: about its hooks and its rooms.

import { isolated, t, tx } from "../text/i18n.js";
import { messagesText } from "../text/units.js";
import { checkbox } from "../ui/controls.js";
import { html } from "../ui/render.js";
import { lossView } from "./grants.js";

const KEEPS_URL = t("A webhook that you take over keeps its secret URL, which its previous owner may still know.");

/** @typedef {import("../protocol.js").AccountHook} Hook */

/** @param {Hook} hook */
function hookView({ ID, RoomName, Label, Target, MayTake }) {
  const [hook, room] = [html`<bdi>${Label || t("Webhook")}</bdi>`, html`<bdi>#${RoomName}</bdi>`];
  const text = html`<span>${Target ? tx("{hook} in {room}, sends to {url}", { hook, room, url: Target }) : tx("{hook} in {room}", { hook, room })}</span>`;
  return MayTake ? checkbox(`hook-${ID}`, text) : html`<p class="help">${text} · ${t("You are not in this private room.")}</p>`;
}

/** @typedef {import("../app.js").Chat} Chat */
/** @typedef {Record<string, string>} Chosen */

/** The choice of hooks, and `take`, which comes first so that they miss no post. @param {Chat} chat @param {string} user */
async function hookChoice(chat, user) {
  /** @type {Hook[] | null} Disabling must work even if they cannot be listed. */
  const hooks = await chat.userHooks(user).catch(() => null);
  const view = html`
    ${hooks?.length ? html`<fieldset id="leaver-hooks">
      <legend>${t("Their webhooks will stop. Take over:")}</legend>
      ${hooks.map(hookView)}
      ${hooks.some(({ MayTake }) => MayTake) && html`<p class="help">${KEEPS_URL}</p>`}
    </fieldset>` : !hooks && html`<p class="help">${t("Any webhooks of theirs will stop.")}</p>`}`;
  const take = async (/** @type {Chosen} */ chosen) => {
    for (const { ID } of hooks ?? []) if (chosen[`hook-${ID}`]) await chat.takeOverHook({ user, id: ID });
  };
  return { view, take };
}

/**
 * Resolves to what the Users page adds to its action "Delete account".
 * @param {Chat} chat @param {string} user @param {() => Promise<unknown>} remove
 */
export async function deleting(chat, user, remove) {
  const hooks = await hookChoice(chat, user);
  /** @type {import("../protocol.js").SoleRoom[] | null} */
  const rooms = await chat.soleRooms(user).catch(() => null);
  const names = rooms?.map(({ RoomName, Messages, Direct }) =>
    `${Direct ? t("Notes or direct messages") : isolated(`#${RoomName}`)} (${messagesText(Messages)})`);
  const more = html`${lossView(t("These rooms will be deleted:"), names ?? [t("The rooms could not be listed.")])}${hooks.view}`;
  return { more, call: (/** @type {Chosen} */ chosen) => hooks.take(chosen).then(remove) };
}
