// A person's initials on a colour that depends on the name. The CSS variable --avatar sets the size.
// files/index.js replaces them with the person's picture.

import { initials } from "../text/names.js";
import { hue } from "./element.js";
import { html } from "./render.js";

// CSS draws the initials, so that they are neither copied with a conversation nor found by the browser's search.
export const avatar = (name) =>
  html`<span class="avatar ${hue(name)}" data-user=${name} data-initials=${initials(name)} aria-hidden="true"></span>`;
