// The dialog that merges a room into another. It shows what the merge will do before anything is changed.

import { ownsRoom, roomLabel } from "../state/room-settings.js";
import { t, tn } from "../text/i18n.js";
import { permalink } from "../ui/element.js";
import { byName } from "../text/names.js";
import { errorText } from "../text/words.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";
import { snackbar } from "../ui/snackbar.js";
import { Dialog } from "./dialog.js";

/** @typedef {import("../app.js").App} App */
/** @typedef {import("../protocol.js").Merged} Plan */

/** @type {{ app: App, room: string, into: string, plan: Plan | null }} */
let asked;
const form = new Form("merge-form", () => dialog.draw());
const dialog = new Dialog({ name: "merge", aboutID: "merge-about", view });

/** The rooms into which this person may merge the room. */
function choices() {
  const { app: { store }, room } = asked;
  return [...store.rooms]
    .filter(([name, { direct, archived }]) => name !== room && !direct && !archived && (ownsRoom(store, name) || store.account?.Role === "admin"))
    .map(([name, { role }]) => ({ name, title: roomLabel(store, name), isPrivate: Boolean(role) }))
    .sort((a, b) => byName(a.title, b.title));
}

/** @param {string} into */
async function choose(into) {
  const chosen = (asked = { ...asked, into, plan: null });
  form.setStatus("");
  if (!into) return;
  try {
    const plan = await chosen.app.chat.mergeRoom(chosen.room, into, { dryRun: true });
    if (chosen === asked) asked.plan = plan;
    dialog.draw();
  } catch (problem) {
    if (chosen === asked) form.setStatus(errorText(problem), true);
  }
}

async function merge() {
  const { app, room, into, plan } = asked;
  if (!into) return form.reject({ into: t("Choose a room.") });
  if (!plan) return choose(into);
  const isDone = await form.run(() => app.chat.mergeRoom(room, into, { showToMore: plan.NewReaders > 0 }).catch(async (/** @type {{ code: string }} */ problem) => {
    if (problem.code === "merge_shows_more") await choose(into);
    throw problem;
  }));
  if (!isDone) return;
  dialog.close();
  location.hash = permalink(into);
  snackbar(t("The rooms are merged."));
}

/** @param {Plan} plan */
const effects = ({ People, Hooks, PeopleLeft, HooksLeft, HooksRefused, TokensLeft, ScheduledLeft }) => [
  People ? tn("{count} person joins that room.", "{count} people join that room.", People) : t("Nobody new joins that room."),
  Hooks && tn("{count} webhook moves there, and keeps its address.", "{count} webhooks move there, and keep their addresses.", Hooks),
  PeopleLeft && tn("{count} external person stays behind. An administrator can add them.", "{count} external people stay behind. An administrator can add them.", PeopleLeft),
  HooksLeft && tn("{count} webhook stops, because its creator cannot read that room.", "{count} webhooks stop, because their creators cannot read that room.", HooksLeft),
  HooksRefused && tn("{count} webhook cannot post announcements there until its creator is an owner.", "{count} webhooks cannot post announcements there until their creators are owners.", HooksRefused),
  TokensLeft && tn("{count} token for this room does not work in that one.", "{count} tokens for this room do not work in that one.", TokensLeft),
  ScheduledLeft && tn("{count} scheduled message or reminder is not sent. Its writer is told.", "{count} scheduled messages or reminders are not sent. Their writers are told.", ScheduledLeft),
].filter(Boolean);

function view() {
  const { app: { store }, room, plan } = asked;
  const count = plan?.NewReaders ?? 0;
  /** @param {{ id: string, invalid: boolean, noteID: string }} field */
  const select = ({ id, invalid, noteID }) => html`
    <select id=${id} name="into" aria-invalid=${invalid} aria-describedby=${noteID}
      @change=${(/** @type {{ target: HTMLSelectElement }} */ { target }) => choose(target.value)}>
      <option value="">${t("Choose a room")}</option>
      ${choices().map(({ name, title, isPrivate }) => html`<option value=${name}>${isPrivate ? t("{room} (private)", { room: title }) : title}</option>`)}
    </select>`;
  return html`
    ${dialog.heading(t("Merge {room}", { room: roomLabel(store, room) }))}
    ${form.view(merge, html`
      <p class="help" id="merge-about">${t("Its people and webhooks go to another room. Its messages stay here, and this room is archived.")}</p>
      ${form.labelled({ name: "into", label: t("Merge into"), hint: "", codes: null }, select)}
      <div id="merge-plan" role="status">
        ${plan && effects(plan).map((text) => html`<p class="help">${text}</p>`)}
        ${count > 0 && html`<p class="status-line bad">${store.rooms.get(room)?.role && plan?.Hooks
          ? tn("{count} person will read what was hidden from them: that room, or what these webhooks post.",
            "{count} people will read what was hidden from them: that room, or what these webhooks post.", count)
          : tn("{count} person who cannot read that room now will read all of it.", "{count} people who cannot read that room now will read all of it.", count)}</p>`}
      </div>
      ${form.status()}
      <div class="buttons trailing">
        <button type="button" @click=${() => dialog.close()}>${t("Cancel")}</button>
        <button class="yes ${count > 0 && "danger"}" id="merge-yes" type="submit" aria-disabled=${form.busy}>
          ${count > 0 ? tn("Merge and show to {count} person", "Merge and show to {count} people", count) : t("Merge rooms")}</button>
      </div>
    `)}
  `;
}

/** @param {App} app @param {string} room */
export function showMerge(app, room) {
  asked = { app, room, into: "", plan: null };
  form.reset();
  dialog.show("select");
}
