// Firefox closes the socket before `pagehide`, so the tab's next page has to tell a node that the call was left.

import { storedAs } from "../../state/storage.js";

const KEY = storedAs("left-call");

/** @param {string} id Of the participation. */
export function leaveFromNextPage(id) {
  try {
    sessionStorage.setItem(KEY, id);
  } catch {
    // Without storage, the nodes notice it after some seconds.
  }
}

/** @param {import("./participation.js").Chat} chat */
export function leaveForLastPage(chat) {
  const tell = () => {
    try {
      const ID = sessionStorage.getItem(KEY);
      if (ID && chat.sendFrame("BuiltInCalls", { LeaveCall: { ID } })) sessionStorage.removeItem(KEY);
    } catch {
      // As above.
    }
  };
  chat.on("hello", tell);
  tell();
}
