// The search dialog's options for the pages at the top of the sidebar.

import { pageNamed } from "../slots.js";
import { keysOf, rank } from "../text/finding.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";
import { showPage } from "./parts.js";

const ICONS = { inbox: "inbox", tasks: "task", later: "bookmark", people: "users" };
const BEGINS_WORD = 2; // as `rank` has it

/**
 * The pages whose title or English name begins with a text. One `isExact` if it is that text, and no room is.
 * @param {import("../app.js").App} app @param {string} text
 */
export function pageOptions({ store }, text) {
  const wanted = keysOf(text.trim());
  if (!store.account || store.barred || !text.trim()) return [];
  const isRoom = () => [...store.rooms].some(([name, { title }]) => rank([...keysOf(name), ...keysOf(title || name)], wanted) === 0);
  return Object.entries(ICONS).flatMap(([name, sign]) => {
    const title = pageNamed(name)?.title ?? "";
    const fit = rank([name, ...keysOf(title)], wanted);
    return fit > BEGINS_WORD ? [] : {
      key: /* untranslated */ `page ${name}`,
      isExact: fit === 0 && !isRoom(),
      view: html`${icon(sign)}<span class="name">${title}</span>`,
      run: () => showPage(store, name),
    };
  });
}
