// The dialog that lists marks and shortcuts. It is loaded when it is first opened.

import { Dialog } from "../dialogs/dialog.js";
import { isMac } from "../ui/keys.js";
import { html } from "../ui/render.js";
import { MARKDOWN } from "./dialect.js";

const [CTRL, ALT] = isMac() ? ["⌘", "⌥"] : ["Ctrl", "Alt"];

let dialect = MARKDOWN;

/** @type {() => [unknown, string, string?][]} How it looks, what to type, and its shortcut. */
const marks = () => [
  [html`<strong>Bold</strong>`, `${dialect.bold}text${dialect.bold}`, `${CTRL}+B`],
  [html`<em>Italic</em>`, "_text_", `${CTRL}+I`],
  [html`<s>Struck</s>`, `${dialect.struck}text${dialect.struck}`],
  ["Code", "`text`", `${CTRL}+E`],
  ["Block of code", "```python"],
  ["Link", "[text](https://…)"],
  ["List", "- item   1. item"],
  ["Task", "- [ ] item"],
  ["Quote", "> text"],
  ["Heading", "# text"],
  ["A mark as it is", "\\*text\\*"],
  ["Person, room, emoji", "@name #room :tada:"],
];

const KEYS = [
  ["Send", "Enter"],
  ["New line, next item of a list", "Shift+Enter"],
  ["Send from a block of code", `${CTRL}+Enter`],
  ["Paste without formatting", `${CTRL}+Shift+V`],
  ["Edit your last message", "↑"],
  ["Search", `${CTRL}+K`],
  ["Previous or next room", `${ALT}+↑ ${ALT}+↓`],
  ["Read on: the next unread messages, thread or room", `${ALT}+J`],
  ["Next unread room", `${ALT}+Shift+↓`],
  ["This help", `${CTRL}+/`],
];

/** @param {string} keys */
const keysView = (keys) => keys.split(" ").map((key) => key && html`<kbd>${key}</kbd>`);

const view = () => html`
  ${dialog.heading("Formatting and shortcuts")}
  <div class="writing-help" tabindex="0" role="group" aria-label="Marks and keys">
    <section>
      <h3>Marks</h3>
      <dl>${marks().map(([looks, typed, keys = ""]) => html`<dt>${looks}</dt><dd>${keysView(keys)}<code>${typed}</code></dd>`)}</dl>
      <p class="note">Pasted text keeps its links and lists. Paste an address over words to link them.</p>
    </section>
    <section class="keys">
      <h3>Keys</h3>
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
