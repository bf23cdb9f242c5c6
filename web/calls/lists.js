// Who is in each room's built-in call, as the stream tells it. The store's topic "calls" tells of each change.

/** @typedef {import("../protocol.js").RoomCall} List */

const LOST_MS = 8000; // as long as a node waits for a silent participant
const RESENT_MS = 500; // for a new socket's lists to arrive, so that a reconnect does not interrupt the ringing

/** @extends {Map<string, List>} */
export class CallLists extends Map {
  /** Whether a room that is missing here really has no call. */
  isCurrent = false;

  /** @param {import("../state/store.js").Store} store @param {import("../app.js").Chat} chat */
  constructor(store, chat) {
    super();
    let [timer, isHeard] = [0, false];
    const tell = () => store.changed("calls");
    const forget = () => {
      this.clear();
      tell();
    };
    chat.onFrame("built_in_calls", "Call", ({ RoomName, Call }) => {
      if (Call.Participants.length) this.set(RoomName, Call);
      else this.delete(RoomName);
      tell();
    });
    chat.on("hello", () => {
      this.clear();
      isHeard = true;
      clearTimeout(timer);
      timer = setTimeout(() => {
        this.isCurrent = true;
        tell();
      }, RESENT_MS);
    });
    chat.on("state", ({ name }) => {
      if (name === "open" || !isHeard) return;
      this.isCurrent = isHeard = false;
      clearTimeout(timer);
      timer = setTimeout(forget, LOST_MS);
    });
    store.on("owner", forget);
    store.on("lost", (/** @type {string} */ room) => this.delete(room) && tell());
  }
}
