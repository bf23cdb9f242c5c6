// Where a sign-on ends if there is something to say, #//sign-on/CODE. The words are ours: an address can say anything.

import { logo } from "../team/brand.js";
import { errorText } from "../text/words.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

const SEE_LOG = "An administrator finds the reason in the server's log.";
/** @type {Map<string, string>} */
const TEXTS = new Map(Object.entries({
  sign_on_off: "This chat has no single sign-on.",
  sign_on_expired: "It took too long, was finished already, or began in another browser.",
  sign_on_refused: "Your login provider did not let you in, or you cancelled there.",
  sign_on_invalid: `The answer of your login provider was not accepted. ${SEE_LOG}`,
  sign_on_not_admitted: "Your login provider knows you, but you are not admitted to this chat. Ask an administrator.",
  sign_on_external: "You seem to be an external person in this chat, so log in with your password. If you have none, or you belong to the team, ask an administrator for an invite.",
  sign_on_return_invalid: "The link that you followed leads away from this chat.",
  invite_invalid: "Your invite link was revoked. Ask an administrator for a new one.",
  invite_expired: "Your invite link has expired. Ask an administrator for a new one.",
  invite_used_up: "Your invite link is used up. Ask an administrator for a new one.",
  reset_link_invalid: "Your link was used or revoked meanwhile. Ask an administrator for a new one.",
  reset_link_expired: "Your link has expired. Ask an administrator for a new one.",
}));
const RENEWED = html`
  <h2>You stay logged in</h2>
  <p class="help">You can close this tab.</p>
  <a class="button" href="#/">Back to the chat</a>`;

export class OutcomePage {
  #app;
  #draw;
  #form;
  #signOn;

  /** @param {import("../app.js").App} app @param {() => void} draw @param {import("./provider.js").SignOn} signOn */
  constructor(app, draw, signOn) {
    this.#signOn = signOn;
    this.#app = app;
    this.#draw = draw;
    this.#form = new Form("sign-on-again", draw);
    for (const topic of ["team", "account"]) app.store.on(topic, draw);
    addEventListener("hashchange", draw);
  }

  enter() {
    this.#draw();
  }

  leave() {
    this.#form.reset();
  }

  view() {
    const code = /^#\/\/sign-on\/(\w*)/.exec(location.hash)?.[1];
    if (code === undefined) return null;
    const content = code === "name_taken" ? this.#nameTaken() : code === "renewed" ? RENEWED : this.#failure(code);
    return html`<div class="entrance form">${logo(this.#app.store)}${content}</div>`;
  }

  #nameTaken() {
    const name = html`<bdi>${this.#app.store.name}</bdi>`;
    return html`
      <h2>You are in as ${name}</h2>
      <p class="help">Another account has your usual name, so you got a new one.</p>
      <p class="help">
        Is that other account yours, perhaps from your team's earlier chat? Then open your personal link, or ask an
        administrator for one. It connects your login to that account, with all its messages.
      </p>
      <a class="button yes" href="#/">Continue as ${name}</a>`;
  }

  /** @param {string} code */
  #failure(code) {
    const [{ store }, signOn] = [this.#app, this.#signOn];
    const known = TEXTS.get(code) ?? errorText({ code });
    const text = typeof known === "string" ? known : `Something went wrong. ${SEE_LOG}`;
    const isExternal = code === "sign_on_external";
    const mayRetry = !isExternal && !code.startsWith("invite_"); // without a new invite, they would be refused again
    const way = isExternal ? "Log in with a password" : "Back";
    return html`
      <h2>Signing on did not work</h2>
      <p class="status-line bad" role="alert">${text}</p>
      ${!store.account && mayRetry && signOn.button(this.#form)}
      <a class="button" href=${store.account ? "#/" : "#//account"}
        @click=${() => (signOn.hasRefused = isExternal)}>${store.account ? "Back to the chat" : way}</a>`;
  }
}
