// The page on which an account or a guest chooses a language.

import { preferencesOf } from "../state/preferences.js";
import { language, sentences, t } from "../text/i18n.js";
import { Form } from "../ui/form.js";
import { notLoadedText } from "../ui/not-loaded.js";
import { html } from "../ui/render.js";
import { cookieLanguage, setCookie } from "./cookie.js";
import { fromHost, hasUnsent, keepsLogin, servedLanguage } from "./reloading.js";

/** Returns a language's name in that language. @param {string} tag */
function nativeName(tag) {
  try {
    const name = new Intl.DisplayNames(tag, { type: "language" }).of(tag) ?? tag;
    return name[0].toLocaleUpperCase(tag) + name.slice(1);
  } catch {
    return tag; // A program may have stored a tag that Intl refuses.
  }
}

export class LanguagePage {
  #app;
  #form;
  /** @type {string[]} */
  #offered = [];
  /** @type {string | null} */
  #picked = null;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#form = new Form("language", draw);
    app.chat.on("frame", (frame) => "Notifications" in frame && draw());
  }

  async enter() {
    this.#offered = await fromHost("web/languages.json").then((answer) => answer.json()).catch(() => this.#offered);
    this.#form.setStatus(this.#offered.length ? "" : notLoadedText(), true);
  }

  leave() {
    this.#picked = null;
    this.#form.reset();
  }

  /** Stores the choice for the account, or else for this browser. Rejects with a Problem. @param {string} chosen */
  async #store(chosen) {
    const { store, chat } = this.#app;
    const keepHere = () => setCookie("", chosen);
    if (!store.account || store.barred) return keepHere();
    await chat.setSettings({ language: chosen });
    if (chosen) return setCookie(chosen);
    keepHere();
    // It replaces what another browser has reported.
    return chat.setSettings({ browserLanguage: await servedLanguage() });
  }

  /** @param {string} chosen */
  async #save(chosen) {
    const [app, form] = [this.#app, this.#form];
    let [served, staysLoggedIn] = ["", false];
    const isSaved = await form.run(async () => {
      await this.#store(chosen);
      [served, staysLoggedIn] = await Promise.all([servedLanguage(), keepsLogin(app)]);
    });
    if (!isSaved) return;
    if (cookieLanguage() !== chosen) {
      form.setStatus(t("Allow cookies for this site to change the page's language."), true);
    } else if (served && chosen && served.split("-")[0] !== chosen.split("-")[0]) {
      form.setStatus(t("Saved, but the server cannot show the page in this language right now."), true);
    } else if (served === language) {
      form.setStatus(t("Saved."));
    } else if (!served || !staysLoggedIn || hasUnsent(app)) {
      form.setStatus(t("Saved. The language changes the next time you load this page."));
    } else if (app.store.barred && !performance.getEntriesByType("navigation")[0]?.name.endsWith("#//language")) {
      // Back to the login, whose address may be a link to a message.
      addEventListener("popstate", () => location.reload());
      history.back();
    } else {
      location.reload();
    }
  }

  #hint() {
    const { Language, BrowserLanguage } = preferencesOf(this.#app.store) ?? {};
    if (Language === undefined) return t("This applies to this browser.");
    const differs = !Language && BrowserLanguage && BrowserLanguage !== language;
    return sentences(
      t("This applies to all your devices, and to your notifications and reminders."),
      differs && t("Until you save, notifications are in this language: {language}.", { language: nativeName(BrowserLanguage) }),
    );
  }

  view() {
    const [form, { store }] = [this.#form, this.#app];
    const back = store.barred && html`<p><a href="#//account">${t("Log in")}</a></p>`;
    if (!this.#offered.length) return [form.status(), back];
    const stored = preferencesOf(store)?.Language || cookieLanguage();
    const chosen = this.#picked ?? stored;
    const tags = [...new Set([...this.#offered, stored])].filter(Boolean).sort((a, b) => nativeName(a).localeCompare(nativeName(b), "en"));
    const option = (/** @type {string} */ tag) => html`<label class="form-check">
      <input type="radio" name="language" value=${tag} .checked=${tag === chosen} @change=${() => (this.#picked = tag)} />
      ${tag ? html`<bdi lang=${tag} translate="no">${nativeName(tag)}</bdi>` : t("Browser default")}</label>`;
    return form.view((/** @type {{ language: string }} */ values) => this.#save(values.language), html`
      <h2>${t("Language")}</h2>
      <p class="help">${this.#hint()}</p>
      <div role="radiogroup" aria-label=${t("Language")}>${["", ...tags].map(option)}</div>
      <div>${form.submitButton(t("Save"))}</div>
      ${form.status()}
      ${back}`);
  }
}
