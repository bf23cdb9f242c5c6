// Adds a server by a join token: the command to run on it.

import { momentText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

export class AddingSection {
  #app;
  #draw;
  #form;
  /** @type {import("../protocol.js").NewJoinToken | null} */
  #made = null;
  #resets = 0;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#draw = draw;
    this.#form = new Form("adding", draw);
  }

  reset() {
    this.#resets += 1;
    this.#made = null;
    this.#form.reset();
  }

  async #invite() {
    const resets = this.#resets;
    await this.#form.run(async () => {
      const made = await this.#app.chat.createJoinToken();
      if (resets === this.#resets) this.#made = made;
    }, "");
    this.#draw();
  }

  view() {
    const made = this.#made;
    return html`<section id="adding">
      <h2>Add a server</h2>
      <p class="help">Install raft-chat on it, and run one command there. It copies all messages, and then votes.</p>
      ${this.#form.status()}
      ${made && html`
        ${made.LocalOnly && html`<p class="help">This cluster listens only on its own machine. Before another one can join, run
          <code>raft-chat service install --domain NAME --cluster ADDRESS --auth required</code> on this
          server, with its name and its private address, such as http://10.0.0.1:12379. That needs the ports 80 and 443.
          Then restart it, and create a new command.</p>`}
        <pre>raft-chat service install --join-token ${made.Token}</pre>
        <p class="help">It works once, until ${momentText(new Date(made.ExpiresAt))}. Keep it secret: whoever uses it
          first gets all messages.</p>`}
      <button type="button" id="invite-server" @click=${() => this.#invite()}>
        ${made ? "Create another join command" : "Create a join command"}
      </button>
    </section>`;
  }
}
