// The question before a public room becomes private: which of its people stay.

import { people } from "../state/people.js";
import { t, tn } from "../text/i18n.js";
import { byName } from "../text/names.js";
import { botTag } from "../ui/bot-tag.js";
import { externalTag } from "../ui/external.js";
import { nameView } from "../ui/person-name.js";
import { html } from "../ui/render.js";

const LOADED_MAX = 10_000;
const NAMED_MAX = 1000; // more names may not fit into a request

/** Resolves to the room's people without the user, by name. @param {Pick<import("../app.js").App, "store" | "chat">} app @param {string} room */
export async function othersIn({ store, chat }, room) {
  const { Users } = await chat.roomPeople(room, { limit: LOADED_MAX });
  return Users.filter((user) => user !== store.account?.User).sort((a, b) => byName(people.parts(a).name, people.parts(b).name));
}

/** Returns a checkbox for each person, ticked at first, and one for all of them. @param {string[]} users */
export function stayingFields(users) {
  const follow = (/** @type {{ target: HTMLInputElement, currentTarget: Element }} */ { target, currentTarget }) => {
    const [all, ...each] = currentTarget.querySelectorAll("input");
    if (target === all) for (const box of each) box.checked = all.checked;
    all.checked = each.every((box) => box.checked);
    all.indeterminate = !all.checked && each.some((box) => box.checked);
  };
  const row = (/** @type {string} */ user, /** @type {number} */ n) => html`<li><label class="form-check">
    <input type="checkbox" name=${n} checked />${nameView(user)}${externalTag(people.get(user))}${botTag({ User: user })}</label></li>`;
  return html`<div id="staying" role="group" aria-label=${t("Who stays")} @change=${follow}>
    <label class="form-check"><input type="checkbox" checked />
      ${tn("Keep the {count} other person in the room", "Keep all {count} other people in the room", users.length)}</label>
    <ul class="entries">${users.map(row)}</ul>
  </div>`;
}

/** Returns those who were left ticked, or undefined to let the server choose. @param {string[]} users @param {Record<string, unknown>} values */
export function ticked(users, values) {
  const keep = users.filter((_, n) => values[n]);
  return !users.length || (keep.length === users.length && keep.length > NAMED_MAX) ? undefined : keep;
}
