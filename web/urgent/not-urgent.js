// The element <not-urgent>: why a hook's critical alert has rung nobody.

import { t } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { html, render } from "../ui/render.js";

/** @type {Record<string, string>} By the message's `NotUrgent`. */
const REASONS = {
  repeated: t("Nobody was rung: this alert has rung in the last four hours."),
  no_group: t("Nobody was rung: the group on call is gone, or does not read this room."),
  large_group: t("Nobody was rung: the group on call has more than ten people."),
  limit: t("Nobody was rung: too many urgent messages were sent."),
};

export function defineNotUrgent() {
  customElements.define("not-urgent", class extends HTMLElement {
    connectedCallback() {
      render(html`<span>${icon("bell-off")}${REASONS[/** @type {any} */ (this).why]}</span>`, this);
    }
  });
}
