// The tab's title and icon: the number of unread messages that notify, or a dot for other unread ones.

import { badgeText, isMuted } from "./rooms.js";

// The inbox, and all messages of the rooms that are set to notify of them. Guests have no inbox, so the rooms
// count mentions and direct messages too.
export function urgentCount(store) {
  let sum = store.quietCount;
  for (const [name, room] of store.rooms) {
    if (isMuted(room)) sum += store.inboxRooms.get(name) ?? 0;
    else if (room.joined) sum += room.direct || room.notify === "all" ? room.unread : room.mentions;
  }
  return Math.max(sum, store.inboxCount);
}

function badgedIcon(count) {
  const badge = /* untranslated */ count
    ? `<circle cx="21" cy="11" r="11" fill="#d3261e"/>
      <text x="21" y="17" fill="#fff" text-anchor="middle" font-weight="700"
        font-family="sans-serif" font-size="${count > 9 ? 14 : 18}">${count > 9 ? "9+" : count}</text>`
    : '<circle cx="25" cy="7" r="6" fill="#f0b04a" stroke="#fff" stroke-width="2"/>';
  const svg = /* untranslated */ `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32">
    <rect y="3" width="29" height="29" rx="7" fill="#4a5fd9"/>
    <path d="M8 11h13v9h-8l-4 4v-4H8z" fill="#fff" stroke="#fff" stroke-width="3" stroke-linejoin="round"/>
    ${badge}</svg>`;
  return `data:image/svg+xml,${encodeURIComponent(svg)}`;
}

// Returns `draw(title)`.
export function tabDrawer(store) {
  const link = document.querySelector('link[rel="icon"]');
  const plainIcon = link.href;
  let shown = "";
  return (title) => {
    const count = urgentCount(store);
    const sign = count ? `(${badgeText(count)}) ` : store.unread ? "• " : "";
    if (document.title !== sign + title) document.title = sign + title;
    if (sign === shown) return;
    shown = sign;
    link.href = sign ? badgedIcon(count) : plainIcon;
  };
}
