// Asks the cluster whether this device is the one to notify of a message: over the socket, where that costs least.

const ANSWER_MS = 10_000;

/**
 * Returns `claim(room, id)`. It resolves to null if there is no answer.
 * @param {import("../app.js").Chat} chat
 * @returns {(room: string, id: number) => Promise<boolean | null>}
 */
export function claims(chat) {
  /** @type {Map<number, (answer: boolean | null) => void>} */
  const waiting = new Map();
  chat.onFrame("claims", "Claimed", ({ Claimed }) => waiting.get(Claimed.ID)?.(Claimed.Notify));
  chat.on("hello", () => waiting.forEach((end) => end(null)));
  return (room, id) => {
    if (!chat.sendFrame("Claims", { Claim: { RoomName: room, ID: id, IfMeant: true } })) {
      return chat.claimNotification({ room, id, ifMeant: true }).catch(() => null);
    }
    // No request follows a lost answer: the claim may have won, and a second one would lose against it.
    return new Promise((resolve) => {
      const timer = setTimeout(() => waiting.get(id)?.(null), ANSWER_MS);
      waiting.set(id, (answer) => {
        clearTimeout(timer);
        waiting.delete(id);
        resolve(answer);
      });
    });
  };
}
