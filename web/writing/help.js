// The dialog that lists marks and shortcuts. It is loaded when it is first opened.

import { Dialog } from "../dialogs/dialog.js";
import { t, tc } from "../text/i18n.js";
import { isMac } from "../ui/keys.js";
import { html } from "../ui/render.js";
import { MARKDOWN } from "./dialect.js";

const [CTRL, ALT] = isMac() ? ["⌘", "⌥"] : [tc("key", "Ctrl"), tc("key", "Alt")];
// Translators: As on the keyboard, and without spaces.
const [SHIFT, ENTER] = [tc("key", "Shift"), tc("key", "Enter")];
const [TEXT, ITEM] = [tc("example of formatting", "text"), tc("example of a list", "item")];

let dialect = MARKDOWN;

/** @type {() => [unknown, string, string?][]} How it looks, what to type, and its shortcut. */
const marks = () => [
  [html`<strong>${t("Bold")}</strong>`, `${dialect.bold}${TEXT}${dialect.bold}`, `${CTRL}+B`],
  [html`<em>${t("Italic")}</em>`, `_${TEXT}_`, `${CTRL}+I`],
  [html`<s>${t("Strikethrough")}</s>`, `${dialect.struck}${TEXT}${dialect.struck}`],
  [tc("source code", "Code"), `\`${TEXT}\``, `${CTRL}+E`],
  [t("Code block"), "```python"],
  [t("Link"), `[${TEXT}](https://…)`],
  [t("List"), `- ${ITEM}   1. ${ITEM}`],
  [t("Task"), `- [ ] ${ITEM}`],
  [tc("text style", "Quote"), `> ${TEXT}`],
  [t("Heading"), `# ${TEXT}`],
  [/* Translators: How to type * without formatting anything. */ t("Literal characters"), `\\*${TEXT}\\*`],
  [t("Person, room, emoji"), `${t("@name #room")} :tada:`],
];

const KEYS = [
  [t("Send"), ENTER],
  [t("New line or list item"), `${SHIFT}+${ENTER}`],
  [t("Send from a code block"), `${CTRL}+${ENTER}`],
  [t("Paste without formatting"), `${CTRL}+${SHIFT}+V`],
  [t("Edit your last message"), "↑"],
  [t("Search"), `${CTRL}+K`],
  [t("Previous or next room"), `${ALT}+↑ ${ALT}+↓`],
  [t("Go to the next unread messages, thread or room"), `${ALT}+J`],
  [t("Next unread room"), `${ALT}+${SHIFT}+↓`],
  [t("This help"), `${CTRL}+/`],
];

/** @param {string} keys */
const keysView = (keys) => keys.split(" ").map((key) => key && html`<kbd>${key}</kbd>`);

const view = () => html`
  ${dialog.heading(t("Formatting and shortcuts"))}
  <div class="writing-help" tabindex="0" role="group" aria-label=${t("Formatting and shortcuts")}>
    <section>
      <h3>${t("Formatting")}</h3>
      <dl>${marks().map(([looks, typed, keys = ""]) => html`<dt>${looks}</dt><dd>${keysView(keys)}<code>${typed}</code></dd>`)}</dl>
      <p class="note">${t("Pasted text keeps its links and lists. Paste an address over words to link them.")}</p>
    </section>
    <section class="keys">
      <h3>${t("Shortcuts")}</h3>
      <dl>${KEYS.map(([does, keys]) => html`<dt>${does}</dt><dd>${keysView(keys)}</dd>`)}</dl>
    </section>
  </div>`;

/** @type {Dialog} */
const dialog = new Dialog({ name: "help", aboutID: "", view });

/** @param {import("../slot-items.js").Dialect} typed The marks to list. */
export function showHelp(typed) {
  dialect = typed;
  if (!dialog.open) dialog.show();
}
