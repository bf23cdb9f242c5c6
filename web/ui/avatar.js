// A person's initials on a colour of their own. The CSS variable --avatar sets the size.
// files/index.js replaces them with the person's picture.

import { hueOf, people } from "../state/people.js";
import { initials } from "../text/names.js";
import { html } from "./render.js";

// CSS draws the initials, so that they are neither copied with a conversation nor found by the browser's search.
const view = (user, { hue, initials }) =>
  html`<span class="avatar hue-${hue}" data-user=${user} data-initials=${initials} aria-hidden="true"></span>`;

export const avatar = (user) => view(user, people.face(user));

// A guest, a hook or an earlier holder of a name does not get the picture of the account that has it now.
export function authorAvatar(message) {
  const { User, Hook } = message;
  if (Hook?.Icon) return html`<span class="avatar hook" data-initials=${Hook.Icon} aria-hidden="true"></span>`;
  const isOther = people.get(User) && !people.authorOf(message);
  return isOther ? view(null, { hue: hueOf(User), initials: initials(User) }) : avatar(User);
}
