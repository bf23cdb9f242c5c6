// Holds back the news of a streamed answer until its text is there.

const NEWS_WAIT_MS = 10_000; // as long as a push waits

/** @typedef {import("../protocol.js").Message} Message */

/**
 * Calls `tell` at once, unless the message is an answer that has just begun: its first word would say nothing.
 * @param {import("../app.js").Chat} chat @param {Message} message @param {(message: Message) => void} tell
 */
export function whenWhole(chat, message, tell) {
  if (message.Streaming !== "open") return tell(message);
  const end = (/** @type {Message | null} */ last) => {
    clearTimeout(timer);
    for (const stop of stops) stop();
    if (last) tell(last);
  };
  const timer = setTimeout(end, NEWS_WAIT_MS, message);
  const stops = [
    chat.on("edited", (_, edited) => edited.ID === message.ID && end(edited)),
    chat.on("deleted", (_, id) => id === message.ID && end(null)),
  ];
}
