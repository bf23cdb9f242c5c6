// The page on which people choose when and where they are notified: this browser, rooms and keywords, quiet hours, devices.

import { deviceText, errorText } from "../text/words.js";
import { momentText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html, keyed } from "../ui/render.js";
import { choicesView } from "./choices-form.js";
import { LOSSES } from "./loss.js";
import { pageNotificationsView } from "./page-notifications.js";
import { obstacle, OBSTACLES } from "./support.js";

/** @typedef {import("../protocol.js").Device} Listed */

const DAYS = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
const REMOVED = "Removed. It comes back when the chat is opened there. To prevent that, revoke its login under Account.";

export class NotificationsPage {
  #app;
  #draw;
  #here;
  #choices;
  #hours;
  #list;
  /** @type {Listed[] | null} */
  #devices = null;
  #isTeamOn = true;
  #loads = 0;

  /**
   * @param {import("../app.js").App} app
   * @param {() => void} draw
   * @param {import("./index.js").Push} push
   */
  constructor(app, draw, push) {
    this.#app = { ...app, push };
    this.#draw = draw;
    this.#here = new Form("push-here", draw);
    this.#choices = new Form("choices", draw);
    this.#hours = new Form("quiet", draw);
    this.#list = new Form("devices", draw);
    app.store.on("push", () => app.store.shown === "notifications" && draw());
  }

  enter() {
    if (!this.#app.store.account) return;
    this.#app.push.quiet.load().catch((problem) => this.#hours.fail(problem));
    this.#load();
  }

  leave() {
    this.#loads += 1;
    this.#devices = null;
    for (const form of [this.#here, this.#choices, this.#hours, this.#list]) form.reset();
  }

  async #load() {
    const [{ chat, push }, load] = [this.#app, ++this.#loads];
    try {
      await push.device.refresh({ mayBeLost: true });
      const [devices, { On }] = await Promise.all([chat.devices(), chat.pushSettings()]);
      if (load === this.#loads) [this.#devices, this.#isTeamOn] = [devices, On];
    } catch (problem) {
      if (load === this.#loads) this.#list.fail(problem);
    }
    this.#draw();
  }

  view() {
    if (!this.#app.store.account) {
      return html`${pageNotificationsView(this.#app, this.#draw)}
        <p class="help"><a href="#//account">Log in</a> for pushes, keywords and quiet hours.</p>`;
    }
    const { push, notifier } = this.#app;
    return html`
      ${this.#hereView()}
      ${(obstacle() || !this.#isTeamOn || (!push.device.isOn && notifier.state() === "on")) && pageNotificationsView(this.#app, this.#draw)}
      <section>${choicesView(this.#choices, push.quiet)}</section>
      <section>${this.#quietView()}</section>
      <section>
        <h2>Devices</h2>
        <p class="help">Each gets pushes until its login ends.</p>
        ${this.#list.status()}
        <ul class="entries sessions" id="devices">
          ${keyed(this.#devices ?? [], (/** @type {Listed} */ { ID }) => ID, this.#deviceView.bind(this))}
        </ul>
        ${this.#devices?.length === 0 && html`<p class="help">No device gets pushes yet.</p>`}
      </section>`;
  }

  #hereView() {
    const { device, turnOn, turnOff } = this.#app.push;
    const [form, why, { isOn }] = [this.#here, obstacle(), device];
    const toggle = () => form.run(isOn ? turnOff : turnOn).then(() => this.#load());
    const state = isOn ? "On" : "Off";
    const about = `${state}. Direct messages, mentions and replies can notify you here, also when this page is closed.`;
    return html`
      <div class="section-head">
        <div><h2>This browser</h2><p class="help" id="push-about">${why ? OBSTACLES[why] : about}</p></div>
        <button class=${isOn ? "" : "yes"} id="push-toggle" type="button" ?hidden=${why} aria-disabled=${form.busy}
          @click=${toggle}>${isOn ? "Turn off" : "Turn on"}</button>
      </div>
      ${form.status()}
      ${device.problem && html`<p class="status-line bad">${errorText(device.problem)}</p>`}
      ${!this.#isTeamOn && html`<p class="status-line bad">${LOSSES.team}</p>`}`;
  }

  #quietView() {
    const { push: { quiet }, notice } = this.#app;
    const form = this.#hours;
    const { QuietFrom = "", QuietTo = "", QuietDays = [], TimeZone } = quiet.settings;
    const zone = TimeZone || new Intl.DateTimeFormat().resolvedOptions().timeZone;
    const save = async (/** @type {Record<string, string>} */ { from, to, ...ticked }) => {
      if (!from !== !to) return form.reject({ [from ? "to" : "from"]: "Enter a time." });
      if (from && from === to) return form.reject({ to: "Enter another time than the start." });
      const days = Object.keys(ticked);
      // A cluster with an older node takes hours, but no days.
      const quietDays = String(days) === String(QuietDays) ? undefined : days;
      const change = { quietFrom: from, quietTo: to, quietDays, timeZone: TimeZone ? undefined : zone };
      await form.run(() => quiet.change(change), "Your quiet hours and days were saved.");
    };
    const clear = () => form.run(() => quiet.change({ quietFrom: "", quietTo: "" }), "You have no quiet hours.");
    const field = (/** @type {string} */ name, /** @type {string} */ label, /** @type {string} */ value) =>
      form.labelled({ name, label, hint: "", codes: null }, (/** @type {any} */ { id, invalid, noteID }) => html`
        <input id=${id} name=${name} type="time" .value=${value} aria-invalid=${invalid} aria-describedby=${noteID} />`);
    const box = (/** @type {any} */ day) => html`<label class="form-check">
      <input name=${day} type="checkbox" .checked=${QuietDays.includes(day)} />${day[0].toUpperCase() + day.slice(1)}</label>`;
    return html`
      <div class="section-head">
        <div>
          <h2>Quiet hours and days</h2>
          <p class="help">Nothing rings on any device, and your inbox still fills. The times are those of
            ${zone.replaceAll("_", " ")}, the time zone in your profile.</p>
        </div>
        <button type="button" aria-haspopup="menu" @click=${(/** @type {Event} */ event) => quiet.showMenu(event, notice)}>
          ${quiet.pausedUntil ? quiet.summary : "Pause now"}</button>
      </div>
      ${form.view(save, html`
        <div class="quiet-times">${field("from", "From", QuietFrom)}${field("to", "To", QuietTo)}</div>
        <p class="help" id="quiet-days-title">And all day on:</p>
        <div class="quiet-days" role="group" aria-labelledby="quiet-days-title">${DAYS.map(box)}</div>
        <div class="buttons">
          ${form.submitButton("Save")}
          ${QuietFrom && html`<button type="button" @click=${clear}>No quiet hours</button>`}
        </div>
        ${form.status()}
      `)}`;
  }

  /** @param {Listed} device */
  async #test({ ID }) {
    await this.#list.run(async () => {
      const { Error: reason } = await this.#app.chat.testDevice(ID);
      if (reason) throw new Error(`The push service did not take the test: ${reason}`);
    }, "The push service took the test. If nothing appears, look at the notification settings of that device.");
    this.#load();
  }

  /** @param {Listed} device */
  async #remove({ ID, Current }) {
    const { chat, push } = this.#app;
    await this.#list.run(Current ? push.turnOff : () => chat.removeDevice(ID), Current ? "Removed." : REMOVED);
    this.#load();
  }

  /** @param {Listed} device */
  #deviceView(device) {
    const name = deviceText(device.Login) || "Unnamed";
    const last = device.TriedAt ? `last push ${momentText(new Date(device.TriedAt))}` : "no push yet";
    return html`<li>
      <div>
        <bdi class="label">${name}</bdi> ${device.Current && html`<span class="tag">This browser</span>`}
        <small>${new URL(device.Service).host} · ${last}</small>
        ${device.Error && html`<small><span class="form-error">${device.Error}</span></small>`}
      </div>
      <button type="button" aria-label="Test ${name}" aria-disabled=${this.#list.busy}
        @click=${() => this.#test(device)}>Test</button>
      <button type="button" aria-label="Remove ${name}" aria-disabled=${this.#list.busy}
        @click=${() => this.#remove(device)}>Remove</button>
    </li>`;
  }
}
