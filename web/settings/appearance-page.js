// How the chat looks in this browser.

import { borrowedSwitch } from "../offline/borrowed.js";
import { isBorrowed, read, write } from "../state/storage.js";
import { t, tc } from "../text/i18n.js";
import { html } from "../ui/render.js";
import { chooseTheme, chosenTheme } from "./theme.js";

export class AppearancePage {
  #store;
  #chat;
  #draw;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor({ store, chat }, draw) {
    this.#chat = chat;
    this.#store = store;
    this.#draw = draw;
    store.on("team", draw);
  }

  enter() {
    this.#draw();
  }

  leave() {}

  /** @param {string} name @param {string} title @param {Record<string, string>} labels @param {string} chosen @param {(value: any) => void} choose */
  #choice(name, title, labels, chosen, choose) {
    const option = (/** @type {[string, string]} */ [value, label]) => {
      const change = () => {
        choose(value);
        this.#draw();
      };
      return html`<label class="form-check">
        <input type="radio" name=${name} .checked=${value === chosen} @change=${change} />${label}</label>`;
    };
    return html`<section>
      <h2 id="${name}-title">${title}</h2>
      <div role="radiogroup" aria-labelledby="${name}-title">${Object.entries(labels).map(option)}</div>
    </section>`;
  }

  view() {
    const sort = (/** @type {string} */ order) => {
      write("rooms.order", order);
      this.#store.changed("rooms");
    };
    return html`
      <p class="help">${t("These three settings apply only to this browser.")}</p>
      ${this.#choice("theme", t("Theme"), { system: t("System default"), light: tc("theme", "Light"), dark: tc("theme", "Dark") }, chosenTheme(), chooseTheme)}
      ${this.#choice("order", t("Order of rooms"), { name: t("By name"), activity: t("By activity") }, read("rooms.order", "name"), sort)}
      <section>
        <h2>${t("Messages on this device")}</h2>
        <p class="help" ?hidden=${isBorrowed() || !this.#store.team.KeepOnDevices}>${t("This browser keeps your recent messages until you log out, so that you can read them without a network.")}</p>
        ${borrowedSwitch({ store: this.#store, chat: this.#chat })}
      </section>`;
  }
}
