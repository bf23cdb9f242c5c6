// The way to the provider of single sign-on, and what the node knows of the present login.

import { pageNamed } from "../slots.js";
import { read } from "../state/storage.js";
import { t } from "../text/i18n.js";
import { permalink } from "../ui/element.js";
import { html } from "../ui/render.js";

/** @typedef {import("../app.js").App} App */
/** @typedef {import("../slot-items.js").LoginRequest} Wish */

const TIMEOUT_MS = 20_000;

export class SignOn {
  hasRefused = false;
  #app;
  #base;

  /** @param {App} app @param {URL} base @param {{ Label: string, Only: boolean }} [settings] */
  constructor(app, base, settings) {
    this.#app = app;
    this.#base = base;
    this.isOn = Boolean(settings);
    /** Only administrators have passwords. */
    this.isOnly = Boolean(settings?.Only);
    /** The provider's name. Empty if it has none. */
    this.label = settings?.Label ?? "";
  }

  /** Only the page's own node has the cookies. @param {string} path @param {{ method?: string, body?: string }} [options] */
  async #ask(path, options = {}) {
    const response = await this.#app.chat.request(path, {}, options, TIMEOUT_MS, this.#base);
    return /** @type {Response} */ (response).json();
  }

  /** Null without a login. Throws Problem. @returns {Promise<import("../protocol.js").OwnSignOn | null>} */
  own() {
    return this.#ask("me/sign-on").catch((problem) => (problem.status === 401 ? null : Promise.reject(problem)));
  }

  /** Leaves the page. Throws Problem, and stays, if the provider is down. @param {Wish} [wish] */
  async begin({ purpose = "login", code, invite, password, factor } = {}) {
    const { page, linkedID } = this.#app.store;
    const stays = page === "room" || pageNamed(page)?.outlastsSignOn || (purpose !== "login" && !code);
    const usual = stays ? location.hash : permalink(read("room", "general"), linkedID);
    // By this fragment, the server returns to the page that keeps an assistant's popup connected to its opener.
    const hash = location.search === "?connect" ? "#//connect/" : usual;
    const given = await factor?.();
    const proof = { Password: password, FactorCode: given?.code, Passkey: given?.passkey };
    const body = JSON.stringify({ Return: this.#base.href + hash, Purpose: purpose, Code: code, Invite: invite, ...proof });
    location.assign((await this.#ask("login/oidc", { method: "POST", body })).URL);
  }

  /** `form` shows a failure below it. @param {import("../ui/form.js").Form} form @param {Wish} [wish] */
  button(form, wish) {
    return this.isOn && html`<div class="form sign-on">
      <button class="yes" id=${form.id} type="button" aria-disabled=${form.busy}
        @click=${() => form.run(() => this.begin(wish))}>${this.label
          ? t("Continue with {provider}", { provider: this.label })
          : t("Continue with single sign-on")}</button>
      ${form.status()}
    </div>`;
  }
}
