// A menu: a popover beside the element that opened it, or a bottom sheet on phones. It is a modal dialog, so the
// browser puts it on top, closes it on Escape and gives the focus back.

import { t } from "../text/i18n.js";
import { element } from "./element.js";
import { icon } from "./icons.js";
import { html, render } from "./render.js";

const GAP = 4;
const MARGIN = 8;

// An item is { label, icon, run or href, id, danger, checked, radio, disabled }, { heading }, or "-" for a line.
// { signs } is a row of items that show only their `sign`.
// Falsy items are left out. The menu is closed before `run` is called. Returns a function that closes it.
export function showMenu(opener, items, label = opener.getAttribute("aria-label") ?? t("Actions")) {
  const dialog = element("dialog", { className: "popup", "aria-label": label });
  const expand = (open) => opener.hasAttribute("aria-haspopup") && opener.setAttribute("aria-expanded", open);
  const reposition = () => place(dialog, opener);
  const close = () => {
    if (!dialog.isConnected) return;
    dialog.close();
    dialog.remove();
    expand(false);
    removeEventListener("resize", reposition);
    removeEventListener("popstate", close);
  };
  const rows = tidy(items).map((item) => row(item, close));
  render(html`<div role="menu" aria-label=${label}>${rows}</div>`, dialog);

  // A long press that opened the menu ends on it. Only a press that began here counts.
  let pressed = false;
  const onPress = (event) => {
    const isStray = !pressed && event.detail > 0;
    if (isStray || event.type === "contextmenu") event.preventDefault();
    if (isStray) event.stopPropagation();
    else if (pressed && event.target === dialog) close();
  };
  dialog.addEventListener("pointerdown", () => (pressed = true));
  dialog.addEventListener("click", onPress, true);
  dialog.addEventListener("contextmenu", onPress);
  dialog.addEventListener("keydown", (event) => onKey(event, close));
  dialog.addEventListener("close", close);
  addEventListener("resize", reposition);
  addEventListener("popstate", close);

  expand(true);
  // Safari does not focus a button that is clicked.
  if (document.activeElement === document.body) opener.focus({ preventScroll: true });
  document.body.append(dialog);
  dialog.showModal();
  reposition();
  dialog.querySelector(".item")?.focus();
  return close;
}

// Drops falsy items, and lines that separate nothing.
function tidy(items) {
  const kept = items.filter(Boolean).filter((item, n, all) => item !== "-" || (all[n + 1] ?? "-") !== "-");
  return kept[0] === "-" ? kept.slice(1) : kept;
}

function row(item, close) {
  if (item === "-") return html`<hr />`;
  if (item.heading) return html`<div class="heading" role="presentation"><bdi>${item.heading}</bdi></div>`;
  if (item.signs) return html`<div class="signs" role="group">${item.signs.map((each) => row(each, close))}</div>`;
  const { label, sign, run, href, id, danger, checked, radio, disabled } = item;
  const content = sign ?? html`${icon(item.icon)}<span>${label}</span>${checked && icon("check")}`;
  if (href) return html`<a class="item" role="menuitem" id=${id} href=${href} @click=${close}>${content}</a>`;
  const role = checked === undefined ? "menuitem" : radio ? "menuitemradio" : "menuitemcheckbox";
  const choose = () => {
    if (disabled) return;
    close();
    run();
  };
  return html`<button class="item ${danger && "bad"}" type="button" role=${role} id=${id} aria-checked=${checked}
    aria-label=${sign && label} aria-disabled=${disabled || null} @click=${choose}>${content}</button>`;
}

function onKey(event, close) {
  event.stopPropagation();
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  const { key } = event;
  const items = [...event.currentTarget.querySelectorAll(".item")];
  const at = items.indexOf(document.activeElement);
  const to = { ArrowDown: (at + 1) % items.length, ArrowUp: Math.max(at, 0) - 1, Home: 0, End: -1 }[key];
  const beginsWithKey = (item) => item.textContent.toLowerCase().startsWith(key.toLowerCase());
  if (key === "Escape" || key === "Tab") close();
  else if (to !== undefined) items.at(to).focus();
  else if (key === " ") items[at]?.click();
  else if (key.length === 1) [...items.slice(at + 1), ...items].find(beginsWithKey)?.focus();
  else return;
  event.preventDefault();
}

// Below the opener if it fits, else above, and always inside the window.
export function place(dialog, opener) {
  const { left, right, top, bottom } = opener.getBoundingClientRect();
  const { offsetWidth: width, offsetHeight: height } = dialog;
  const x = left + right < innerWidth ? left : right - width;
  const y = bottom + GAP + height + MARGIN <= innerHeight ? bottom + GAP : top - GAP - height;
  const inside = (value, max) => `${Math.max(MARGIN, Math.min(value, max - MARGIN))}px`;
  dialog.style.setProperty("--x", inside(x, innerWidth - width));
  dialog.style.setProperty("--y", inside(y, innerHeight - height));
}
