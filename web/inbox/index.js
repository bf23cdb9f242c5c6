// The feature "inbox": its entry in the sidebar, and its page.

import { showPage } from "../frame/parts.js";
import { badgeText, unreadText } from "../frame/rooms.js";
import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";

/** @param {import("../app.js").App} app */
export function mountInbox(app) {
  const { store } = app;
  slots.sidebarEntries.add(() => inboxButton(app), 10);
  slots.pages.add({
    name: "inbox", title: t("Inbox"),
    load: async (draw) => new (await import("./page.js")).InboxPage(app, draw),
  });
  // Only the page's own node has this code, and it may have failed by the time of the click.
  store.on("inbox", () => store.inboxCount && !store.other && import("./page.js").catch(() => {}));
}

/** @param {import("../app.js").App} app */
function inboxButton({ store }) {
  const count = store.inboxCount > 0 && badgeText(store.inboxCount);
  return html`<button class=${count ? "has-news" : null} id="to-inbox" type="button"
    title=${count ? unreadText(store.inboxCount) : null} aria-current=${store.shown === "inbox" ? "page" : null}
    @click=${() => showPage(store, "inbox")}>${icon("inbox")}${t("Inbox")}<span class="unread">${count}</span></button>`;
}
