// Answers that grow, and bots' hints.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Answers } from "../../web/bots/answers.js";
import { whenWhole } from "../../web/state/whole-message.js";
import { Store } from "../../web/state/store.js";

function page() {
  const listeners = new Set();
  const on = (event, listener) => {
    const entry = { event, listener };
    listeners.add(entry);
    return () => listeners.delete(entry);
  };
  const tell = (name, ...details) => [...listeners].forEach(({ event, listener }) => event === name && listener(...details));
  const chat = { on, onFrame: (flag, name, listener) => on(name, (said) => listener({ [name]: said })) };
  const store = new Store({ user: "ada" });
  return { chat, tell, answers: new Answers(store, chat) };
}

const OPEN = { ID: 5, User: "robot", Message: "a", Streaming: "open" };

test("an open answer shows its pieces, and an ended one its own text", () => {
  const { tell, answers } = page();
  tell("Growth", { ID: 5, Text: "a b", Whole: true });
  tell("Growth", { ID: 5, Text: " c", Whole: false });
  assert.equal(answers.shown(OPEN).Message, "a b c");
  assert.equal(answers.shown(OPEN), answers.shown(OPEN));
  assert.equal(answers.shown({ ...OPEN, Streaming: "ended" }).Message, "a");
});

test("a status ends with the bot's message or after two minutes, and prompts with the user's", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { tell, answers } = page();
  const hint = (more) => tell("Hint", { RoomName: "ops", User: "robot", Thread: 3, ...more });
  const shown = () => answers.hintsIn("ops").map(({ Status, Prompts }) => [Status, Prompts.length]);
  hint({ Prompts: [{ Label: "a", Text: "b" }] });
  hint({ Status: "is thinking" });
  tell("message", "ops", { User: "robot" });
  assert.deepEqual(shown(), [["is thinking", 1]]);
  tell("message", "ops", { User: "robot", Thread: 3 });
  assert.deepEqual(shown(), [["", 1]]);
  hint({ Status: "is searching" });
  tell("message", "ops", { User: "ada", Thread: 3 });
  assert.deepEqual(shown(), [["is searching", 0]]);
  t.mock.timers.tick(120_000);
  assert.deepEqual(shown(), [["", 0]]);
});

test("an answer is news once: at its end, or after ten seconds", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { chat, tell } = page();
  const told = [];
  for (const ID of [5, 6, 7]) whenWhole(chat, { ...OPEN, ID }, ({ Message }) => told.push([ID, Message]));
  tell("edited", "ops", { ...OPEN, Message: "all of it" });
  tell("deleted", "ops", 6);
  t.mock.timers.tick(10_000);
  tell("edited", "ops", { ...OPEN, ID: 7, Message: "late" });
  assert.deepEqual(told, [[5, "all of it"], [7, "a"]]);
});
