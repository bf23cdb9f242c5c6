// Adds or replaces a server by a join token: the command to run on it.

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

  /** @param {number} [replace] The server whose place the new one takes. */
  async #invite(replace) {
    const resets = this.#resets;
    await this.#form.run(async () => {
      const made = await this.#app.chat.createJoinToken({ replace });
      if (resets === this.#resets) this.#made = made;
    }, "");
    this.#draw();
  }

  /** @param {number} id A server that is down. */
  #offer(id) {
    return html`<p class="help">Server ${id} is down, and adding another does not make up for it. If it is lost, replace it instead.</p>
      <p><button type="button" @click=${() => this.#invite(id)}>Replace server ${id}</button></p>`;
  }

  /** @param {import("./health.js").Health} health */
  view(health) {
    const down = health.Problems.filter(({ Code }) => Code === "member_down").map(({ Node }) => Number(Node));
    const made = this.#made;
    return html`<section id="adding">
      <h2>Add a server</h2>
      <p class="help">Install raft-chat on it, and run one command there. It copies all messages, and then votes.</p>
      ${down.map((id) => this.#offer(id))}
      ${this.#form.status()}
      ${made && html`
        ${made.LocalOnly && html`<p class="help">This cluster listens only on its own machine. Before another one can join, run
          <code>raft-chat service install --domain NAME --cluster ADDRESS --auth required</code> on this
          server, with its name and its private address, such as http://10.0.0.1:12379. That needs the ports 80 and 443.
          Then restart it, and create a new command.</p>`}
        <pre>raft-chat service install --join-token ${made.Token}</pre>
        ${made.Replaces > 0 && html`<p class="help">The new server takes the place of server ${made.Replaces}, unless that is up
          again by then.
          ${!made.DnsSteps?.length && "If it has another address, correct your DNS records or your proxy afterwards."}</p>`}
        ${!made.Replaces && made.Node > 0 && html`<p class="help">It becomes server ${made.Node}, unless another joins first.</p>`}
        <p class="help">The command works once, until ${momentText(new Date(made.ExpiresAt))}. Keep it secret: whoever uses it
          first gets all messages.</p>
        ${made.DnsSteps?.length > 0 && html`<p class="help">At your DNS provider:</p>
          <ul id="dns-steps">${made.DnsSteps.map((step) => html`<li>${step}</li>`)}</ul>
          <p class="help">Afterwards, <code>raft-chat dns</code> on any server checks the records.</p>`}`}
      <button type="button" id="invite-server" @click=${() => this.#invite()}>
        ${made ? "Create another join command" : "Create a join command"}
      </button>
    </section>`;
  }
}
