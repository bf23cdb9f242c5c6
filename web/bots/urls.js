// The dialog that sets the request URLs of a bot whose program is called by HTTP.

import { FormDialog } from "../dialogs/form-dialog.js";
import { t } from "../text/i18n.js";
import { html } from "../ui/render.js";

/** @typedef {import("../protocol.js").Bot} Bot */
/** @typedef {import("../ui/form.js").Form} Form */

const EVENTS = { name: "events", label: t("Events"), hint: t("Such as {url}. Leave all URLs empty for Socket Mode.", { url: "https://bot.example.org/slack/events" }) };
const INTERACTIVITY = { name: "interactivity", label: t("Clicks, forms and slash commands"), hint: t("For Bolt, the same URL.") };
const ADDRESS = { name: "address", label: t("Where the program reaches this chat"), hint: t("The program sends delayed responses to this address.") };

/** @param {Form} form @param {{ name: string, label: string }} field @param {string} value */
export const urlField = (form, field, value = "") => form.labelled({ hint: "", codes: undefined, ...field }, (/** @type {any} */ { id, invalid, noteID }) => html`
  <input id=${id} name=${field.name} inputmode="url" autocomplete="off" autocapitalize="none" spellcheck="false" dir="ltr"
    .value=${value} aria-invalid=${invalid} aria-describedby=${noteID} />`);

export const ownAddress = () => new URL(".", document.baseURI).href.slice(0, -1);

/**
 * @param {import("../app.js").Chat} chat @param {() => Bot | null} chosen
 * @param {{ done: (values: unknown, bot: Bot) => void, failed: (problem: unknown) => void }} outcomes
 */
export function urlsDialog(chat, chosen, outcomes) {
  const commands = () => Object.entries(chosen()?.RequestURLs?.Commands ?? {});
  return new FormDialog({
    name: "bot-urls",
    title: t("Change request URLs"),
    yes: t("Save"),
    fields: (/** @type {Form} */ form) => [
      urlField(form, EVENTS, chosen()?.RequestURLs?.Events),
      urlField(form, INTERACTIVITY, chosen()?.RequestURLs?.Interactivity),
      commands().map(([command, url], at) => urlField(form, { name: `command${at}`, label: command }, url)),
      urlField(form, ADDRESS, chosen()?.Address || ownAddress()),
    ],
    send: (/** @type {Record<string, string>} */ values) => {
      const Commands = Object.fromEntries(commands().map(([command], at) => [command, values[`command${at}`].trim()]));
      const requestURLs = { Events: values.events.trim(), Interactivity: values.interactivity.trim(), Commands };
      return chat.setBot({ name: chosen()?.Name ?? "", requestURLs, address: values.address.trim() || ownAddress() });
    },
    ...outcomes,
  });
}
