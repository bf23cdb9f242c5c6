// Creates an API token for one's own account, and shows it once.

import { t } from "../text/i18n.js";
import { cleanName, resolveName } from "../text/names.js";
import { roomCalled } from "../text/room-addresses.js";
import { checkbox, copyField } from "../ui/controls.js";
import { momentText } from "../ui/element.js";
import { lifetimeField } from "../ui/lifetime-field.js";
import { html } from "../ui/render.js";
import { Dialog } from "./dialog.js";
import { FormDialog } from "./form-dialog.js";

const ROOMS = { name: "rooms", label: t("Rooms"), hint: t("One per line. Leave empty for all your rooms."), codes: /^room/ };

export class NewToken {
  token = null;

  constructor({ store, chat }, { created, failed }, Host = Dialog) {
    this.result = new Host({
      name: "token",
      id: "token-made",
      aboutID: "token-made-about",
      view: () => this.#resultView(),
      closed: () => (this.token = null),
    });
    this.request = new FormDialog({
      name: "make-token",
      title: t("Create an API token"),
      yes: t("Create token"),
      fields: (form) => fieldsView(form, store.account?.Role === "admin"),
      send: ({ label, rooms, expires, readonly }) => {
        const lines = rooms.split(/\r?\n/).filter(cleanName);
        const names = lines.map((line) => roomCalled(store.rooms, line) ?? resolveName(store.rooms.keys(), line) ?? cleanName(line));
        const wish = { label: label.trim(), rooms: names.length ? names : null, expiresIn: expires };
        return chat.createToken(readonly ? { ...wish, readOnly: true } : wish);
      },
      done: (_, token) => {
        this.token = token;
        this.result.show("#token-copy");
        created();
      },
      failed,
    }, Host);
    // The next person at this browser must not see the token.
    let owner = store.account?.ID;
    store.on("account", () => {
      if (store.account?.ID === owner) return;
      owner = store.account?.ID;
      this.request.discard();
      this.result.close();
    });
  }

  #resultView() {
    const { Token, ExpiresAt, ReadOnly } = this.token;
    const time = momentText(new Date(ExpiresAt));
    return html`
      ${this.result.heading(t("Your new token"))}
      <div class="form">
        <p class="help" id="token-made-about">
          ${ReadOnly
            ? t("Copy the token now: it is shown only once. Anyone who has it can read as you until {time}, or until you revoke it.", { time })
            : t("Copy the token now: it is shown only once. Anyone who has it can act as you until {time}, or until you revoke it.", { time })}
        </p>
        ${copyField("token", t("Token"), Token)}
      </div>
    `;
  }
}

const fieldsView = (form, isAdmin) => html`
  <p class="help">
    ${t("A token lets a program read and post as you. It cannot change your password or create tokens.")}${" "}
    ${isAdmin && t("The token also has your administrator rights, unless you limit it to some rooms.")}
  </p>
  ${form.field({ name: "label", label: /* Translators: "It" is an API token. */ t("What it is for"), maxlength: 255, optional: true, codes: /^label/ })}
  ${form.labelled(ROOMS, ({ id, invalid, noteID }) => html`
    <textarea id=${id} name="rooms" rows="2" dir="auto" aria-invalid=${invalid} aria-describedby=${noteID}></textarea>
  `)}
  ${lifetimeField(form)}
  ${checkbox("readonly", /* Translators: "It" is an API token. */ t("Read only: it cannot post or change anything"))}
`;
