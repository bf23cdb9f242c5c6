// Which page is shown, the skip button, the notice, and the sidebar as a drawer on narrow screens.

import { t } from "../text/i18n.js";
import { setOverlay } from "../ui/back.js";
import { iconButton } from "../ui/controls.js";
import { icon } from "../ui/icons.js";
import { html, render } from "../ui/render.js";
import { hideSnackbar } from "../ui/snackbar.js";

// Returns `setDrawer(open)`.
export function mountShell({ store, find }) {
  const side = find("side");
  const opener = find("menu");
  const isOpen = () => side.classList.contains("open");
  const setDrawer = (open) => {
    if (open === isOpen()) return;
    side.classList.toggle("open", open);
    setOverlay(side, open, close);
    find("main").inert = open;
    opener.setAttribute("aria-expanded", open);
    if (open) side.focus();
    else if (side.contains(document.activeElement)) opener.focus();
  };
  const close = () => setDrawer(false);

  render(icon("menu"), opener);
  opener.addEventListener("click", () => setDrawer(true));
  find("shade").addEventListener("click", close);
  addEventListener("keydown", ({ key }) => key === "Escape" && !document.querySelector("dialog[open]") && close());
  matchMedia("(max-width: 720px)").addEventListener("change", close);
  addEventListener("hashchange", close);
  // Choosing what is shown already does not change the address.
  store.on("chosen", close);
  addEventListener("click", ({ target }) => target.closest("a") && close());
  find("skip").addEventListener("click", () => {
    close();
    find(store.shown === "room" ? "message" : `${store.shown}-page`).focus();
  });

  store.on("page", () => {
    find("app").classList.toggle("barred", store.barred);
    if (store.barred) close();
    find("skip").textContent = store.shown === "room" ? t("Skip to the message box") : t("Skip to the page");
    find("room-page").hidden = store.shown !== "room";
  });
  return setDrawer;
}

// Returns `notice(text)`, for failures that have no dialog to appear in. An empty text removes the notice.
export function mountNotice({ store, find }) {
  const notice = (text) => {
    const dismiss = iconButton({ sign: "close", label: t("Dismiss"), run: () => notice("") });
    render(text && html`<p>${text}${dismiss}</p>`, find("notice"));
  };
  store.on("room", () => notice(""));
  let { page } = store;
  store.on("page", () => {
    if (page !== store.page) notice("");
    ({ page } = store);
  });
  // The next person at this browser must not see it, nor use its "Undo".
  store.on("owner", hideSnackbar);
  return notice;
}
