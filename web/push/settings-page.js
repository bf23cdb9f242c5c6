// The page on which people choose when and where they are notified: this browser, rooms and keywords, quiet hours, devices.

import { slots } from "../slots.js";
import { locale, t, tc, tx } from "../text/i18n.js";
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
// The year 2024 began on a Monday.
const dayName = (/** @type {string} */ day) => new Date(2024, 0, 1 + DAYS.indexOf(day)).toLocaleDateString(locale, { weekday: "long" });
const REMOVED = t("Device removed. It comes back when the chat is opened on it. To prevent that, revoke its login under Account.");

export class NotificationsPage {
  #app;
  #draw;
  #here;
  #choices;
  #hours;
  #list;
  #sections;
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
    this.#sections = slots.notificationSections.all(draw);
    app.store.on("push", () => app.store.shown === "notifications" && draw());
  }

  enter() {
    if (!this.#app.store.account) return;
    this.#app.push.quiet.load().catch((problem) => this.#hours.fail(problem));
    for (const section of this.#sections) section.enter();
    this.#load();
  }

  leave() {
    this.#loads += 1;
    this.#devices = null;
    for (const form of [this.#here, this.#choices, this.#hours, this.#list]) form.reset();
    for (const section of this.#sections) section.leave();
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
        <p class="help">${tx("<link>Log in</link> for push notifications, keywords and quiet hours.", {
          link: (content) => html`<a href="#//account">${content}</a>`,
        })}</p>`;
    }
    const { push, notifier } = this.#app;
    return html`
      ${this.#hereView()}
      ${(obstacle() || !this.#isTeamOn || (!push.device.isOn && notifier.state() === "on")) && pageNotificationsView(this.#app, this.#draw)}
      ${this.#sections.map((section) => section.view())}
      <section>${choicesView(this.#choices, push.quiet)}</section>
      <section>${this.#quietView()}</section>
      <section>
        <h2>${t("Devices")}</h2>
        <p class="help">${t("Each device gets push notifications until its login ends.")}</p>
        ${this.#list.status()}
        <ul class="entries sessions" id="devices">
          ${keyed(this.#devices ?? [], (/** @type {Listed} */ { ID }) => ID, this.#deviceView.bind(this))}
        </ul>
        ${this.#devices?.length === 0 && html`<p class="help">${t("No device gets push notifications yet.")}</p>`}
      </section>`;
  }

  #hereView() {
    const { device, turnOn, turnOff } = this.#app.push;
    const [form, why, { isOn }] = [this.#here, obstacle(), device];
    const toggle = () => form.run(isOn ? turnOff : turnOn).then(() => this.#load());
    const about = isOn
      ? t("On. You are notified here of direct messages, mentions and replies, even when this page is closed.")
      : t("Off. Turn this on to be notified here of direct messages, mentions and replies, even when this page is closed.");
    return html`
      <div class="section-head">
        <div><h2>${t("This browser")}</h2><p class="help" id="push-about">${why ? OBSTACLES[why] : about}</p></div>
        <button class=${isOn ? "" : "yes"} id="push-toggle" type="button" ?hidden=${why} aria-disabled=${form.busy}
          @click=${toggle}>${isOn ? t("Turn off") : t("Turn on")}</button>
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
      if (!from !== !to) return form.reject({ [from ? "to" : "from"]: t("Enter a time.") });
      if (from && from === to) return form.reject({ to: t("The end must differ from the start.") });
      const quietDays = /** @type {typeof QuietDays} */ (Object.keys(ticked));
      const change = { quietFrom: from, quietTo: to, quietDays, timeZone: TimeZone ? undefined : zone };
      await form.run(() => quiet.change(change), t("Your quiet hours and days were saved."));
    };
    const clear = () => form.run(() => quiet.change({ quietFrom: "", quietTo: "" }), t("You have no quiet hours."));
    const field = (/** @type {string} */ name, /** @type {string} */ label, /** @type {string} */ value) =>
      form.labelled({ name, label, hint: "", codes: null }, (/** @type {any} */ { id, invalid, noteID }) => html`
        <input id=${id} name=${name} type="time" .value=${value} aria-invalid=${invalid} aria-describedby=${noteID} />`);
    const box = (/** @type {any} */ day) => html`<label class="form-check">
      <input name=${day} type="checkbox" .checked=${QuietDays.includes(day)} />${dayName(day)}</label>`;
    return html`
      <div class="section-head">
        <div>
          <h2>${t("Quiet hours and days")}</h2>
          <p class="help">${t("You get no notifications on any device, but messages still arrive in your inbox. " +
            "Times are in {zone}, the time zone in your profile.", { zone: zone.replaceAll("_", " ") })}</p>
        </div>
        <button type="button" aria-haspopup="menu" @click=${(/** @type {Event} */ event) => quiet.showMenu(event, notice)}>
          ${quiet.pausedUntil ? quiet.summary : t("Pause now")}</button>
      </div>
      ${form.view(save, html`
        <div class="quiet-times">${field("from", tc("time of day", "From"), QuietFrom)}${field("to", tc("time of day", "To"), QuietTo)}</div>
        <p class="help" id="quiet-days-title">${/* Translators: Checkboxes for the days of the week follow. */ t("And all day on:")}</p>
        <div class="quiet-days" role="group" aria-labelledby="quiet-days-title">${DAYS.map(box)}</div>
        <div class="buttons">
          ${form.submitButton(t("Save"))}
          ${QuietFrom && html`<button type="button" @click=${clear}>${t("No quiet hours")}</button>`}
        </div>
        ${form.status()}
      `)}`;
  }

  /** @param {Listed} device */
  async #test({ ID }) {
    await this.#list.run(async () => {
      const { Error: reason } = await this.#app.chat.testDevice(ID);
      if (reason) throw new Error(t("The push service did not accept the test: {reason}", { reason }));
    }, t("The push service accepted the test. If nothing appears, check that device’s notification settings."));
    this.#load();
  }

  /** @param {Listed} device */
  async #remove({ ID, Current }) {
    const { chat, push } = this.#app;
    await this.#list.run(Current ? push.turnOff : () => chat.removeDevice(ID), Current ? t("Device removed.") : REMOVED);
    this.#load();
  }

  /** @param {Listed} device */
  #deviceView(device) {
    const name = deviceText(device.Login) || t("Unnamed");
    const last = device.TriedAt ? t("last push {time}", { time: momentText(new Date(device.TriedAt)) }) : t("no push yet");
    return html`<li>
      <div>
        <bdi class="label">${name}</bdi> ${device.Current && html`<span class="tag">${t("This browser")}</span>`}
        <small>${new URL(device.Service).host} · ${last}</small>
        ${device.Error && html`<small><span class="form-error">${t("Push failed: {reason}", { reason: device.Error })}</span></small>`}
      </div>
      <button type="button" aria-label=${t("Test {device}", { device: name })} aria-disabled=${this.#list.busy}
        @click=${() => this.#test(device)}>${tc("verb", "Test")}</button>
      <button type="button" aria-label=${t("Remove {device}", { device: name })} aria-disabled=${this.#list.busy}
        @click=${() => this.#remove(device)}>${t("Remove")}</button>
    </li>`;
  }
}
