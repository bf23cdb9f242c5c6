// Keeps the page right for an external person, and for somebody who becomes one or ceases to be one.
// Also opens a default room for a member who is not in `general`.

import { read, write } from "../state/storage.js";
import { permalink } from "../ui/element.js";
import { isExternal } from "../ui/external.js";

/** @param {import("../app.js").App} app */
export function followOwnRole({ store }) {
  let before = store.account;
  store.on("account", () => {
    const [was, now] = [before, (before = store.account ?? before)];
    // The page holds rooms, people and messages that an external person must not keep, or lacks those of a member.
    if (was && isExternal(was) !== isExternal(now) && (was.ID === now?.ID || isExternal(now))) location.reload();
  });
  // The room that everybody else begins in may not be theirs.
  const leaveDefaultRoom = () => {
    const [first] = [...store.rooms].filter(([, { direct }]) => !direct).map(([name]) => name);
    const isLost = store.page === "room" && store.room === "general" && !store.rooms.has("general");
    if (isExternal(store.account) && isLost && first) location.replace(permalink(first));
  };
  for (const topic of ["rooms", "room"]) store.on(topic, leaveDefaultRoom);
  // Only once, because a later visit to that room is the person's choice.
  store.on("page", () => {
    const { ID, StartRoom } = store.account ?? {};
    if (!StartRoom || store.page !== "room" || read(`started.${ID}`, false)) return;
    if (write(`started.${ID}`, true) && location.hash === permalink("general")) location.replace(permalink(StartRoom));
  });
}
