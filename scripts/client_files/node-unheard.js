// The client reports most failures as events. Where a program has no listener for one, this tells its user instead.

const ATTEMPTS_UNTOLD = 4; // to open the first stream

const warn = (text) => process.emitWarning(`raft-chat-client: ${text}`);

// What is left to do when the process has nothing else to wait for.
const atEnd = new Set();
process.on("beforeExit", () => {
  for (const finish of atEnd) {
    atEnd.delete(finish);
    finish();
  }
});

export class Unheard {
  #listeners = new Set();
  #chat;
  #postsAtEnd; // nothing else would post or keep what `send` has queued
  #isStarted = false;
  #failures = 0;
  #barredBy = null;
  #isLoggedOut = false; // each further call repeats the event

  // on: listens without counting as the program's listener.
  constructor(chat, on, { rooms = [], outbox }) {
    this.#chat = chat;
    this.#postsAtEnd = !outbox;
    on("state", ({ name, node }) => {
      this.#postsAtEnd = false;
      this.#isStarted = name !== "stopped";
      if (name === "login") atEnd.add(this.#failForLogin);
      else atEnd.delete(this.#failForLogin);
      if (name === "waiting" && ++this.#failures === ATTEMPTS_UNTOLD && !this.has("state")) this.#explainWait(node, rooms);
    });
    on("hello", () => (this.#failures = Infinity));
    on("login", (problem) => (this.#barredBy = problem));
    on("account", (_, problem) => {
      if (problem && !this.#isLoggedOut && !this.has("account")) warn(`The login has ended. ${problem.message}`);
      this.#isLoggedOut = Boolean(problem);
    });
    on("reset", ({ Reason }) => {
      if (!this.has("reset")) warn(`The stream has a gap (${Reason}): messages may be missed. Read the rooms' history for them.`);
    });
    on("outbox", ({ state, room, problem }) => {
      if (state === "failed" && this.#isStarted && !this.has("outbox")) warn(`A message to ${room} was not posted. ${problem?.message}`);
    });
  }

  // The program listens for this event, until it calls the result.
  hears(event) {
    const listener = { event };
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  // A program that neither awaits `send` nor calls `start` posts at its end. If that fails, so does the process.
  sent(entry) {
    if (this.#postsAtEnd) atEnd.add(this.#postRest);
    return entry;
  }

  #postRest = () => this.#postsAtEnd && Promise.all(this.#chat.entries);

  #failForLogin = () => {
    if (this.has("login") || this.has("state")) return;
    console.error(`raft-chat-client: The stream needs a login. ${this.#barredBy?.message ?? ""}`);
    process.exitCode ??= 1;
  };

  // Whether the program listens for this event.
  has(name) {
    return [...this.#listeners].some(({ event }) => event === name);
  }

  // A WebSocket does not tell why it was refused, but a request does.
  async #explainWait(node, rooms) {
    const asked = [this.#chat.request("readyz"), ...[rooms].flat().map((room) => this.#chat.messages(room, {}, 1))];
    const why = await Promise.all(asked).then(() => "Requests are answered, but no WebSocket opens.", (problem) => problem.message);
    if (this.#failures < Infinity) warn(`No stream at ${node} so far; the client keeps trying. ${why}`);
  }
}
