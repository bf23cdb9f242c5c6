// Read marks that were sent over the stream's socket, and wait for their answer.

const ANSWER_MS = 5_000; // a node may hold a mark for a second

/** @typedef {{ room: import("./protocol.js").MyRoom, index: number }} Answer */
/** @typedef {{ room: string, id: number, end: (answer: Answer | null) => void }} Waiting */

export class SocketMarks {
  #io;
  /** @type {Set<Waiting>} */
  #waiting = new Set();

  /** @param {{ setTimeout: (call: () => void, ms: number) => any, clearTimeout: (timer: any) => void }} io */
  constructor(io) {
    this.#io = io;
  }

  /**
   * Resolves to the room's record, or to null if the mark was refused or its outcome is unknown.
   * @param {{ send: (text: string) => void }} socket
   * @param {string} room
   * @param {number} id
   * @returns {Promise<Answer | null>}
   */
  send(socket, room, id) {
    return new Promise((resolve) => {
      const timer = this.#io.setTimeout(() => mark.end(null), ANSWER_MS);
      /** @type {Waiting} */
      const mark = {
        room,
        id,
        end: (answer) => {
          this.#io.clearTimeout(timer);
          this.#waiting.delete(mark);
          resolve(answer);
        },
      };
      this.#waiting.add(mark);
      socket.send(JSON.stringify({ Read: { RoomName: room, ID: id } }));
    });
  }

  /** @param {Answer} answer A `MyRoom` frame, whatever has caused it. */
  answered(answer) {
    const { Name, ReadID } = answer.room;
    for (const mark of this.#waiting) if (mark.room === Name && mark.id <= ReadID) mark.end(answer);
  }

  /** @param {import("./protocol.js").ReadMark} read */
  refused({ RoomName, ID }) {
    for (const mark of this.#waiting) if (mark.room === RoomName && mark.id <= ID) mark.end(null);
  }

  /** The socket is gone. */
  abandon() {
    for (const mark of this.#waiting) mark.end(null);
  }
}
