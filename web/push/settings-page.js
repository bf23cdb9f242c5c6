// The page on which people choose when and where they are notified: this browser, rooms and keywords, quiet hours, devices.

import { slots } from "../slots.js";
import { t, tc, tx } from "../text/i18n.js";
import { deviceText, errorText } from "../text/words.js";
import { momentText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html, keyed } from "../ui/render.js";
import { choicesView } from "./choices-form.js";
import { LOSSES } from "./loss.js";
import { pageNotificationsView } from "./page-notifications.js";
import { obstacle, OBSTACLES } from "./support.js";

/** @typedef {import("../protocol.js").Device} Listed */

const REMOVED = t("Device removed. It comes back when the chat is opened on it. To prevent that, revoke its login under Account.");

export class NotificationsPage {
  #app;
  #draw;
  #here;
  #choices;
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
    this.#list = new Form("devices", draw);
    this.#sections = slots.notificationSections.all(draw);
    app.store.on("push", () => app.store.shown === "notifications" && draw());
  }

  enter() {
    if (!this.#app.store.account) return;
    this.#app.push.quiet.load().catch((problem) => this.#choices.fail(problem));
    for (const section of this.#sections) section.enter();
    this.#load();
  }

  leave() {
    this.#loads += 1;
    this.#devices = null;
    for (const form of [this.#here, this.#choices, this.#list]) form.reset();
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
    const { push, notifier, notice } = this.#app;
    return html`
      ${this.#hereView()}
      ${(obstacle() || !this.#isTeamOn || (!push.device.isOn && notifier.state() === "on")) && pageNotificationsView(this.#app, this.#draw)}
      ${this.#sections.map((section) => section.view())}
      <section>${choicesView(this.#choices, push.quiet, notice)}</section>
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
