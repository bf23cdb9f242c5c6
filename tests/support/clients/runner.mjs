// Makes the calls of scenarios.yaml with the JavaScript client: a step on each line of input, its result on a line.

import { createInterface } from "node:readline";

import { RaftChat } from "raft-chat-client";

const clients = new Map();
const streams = new Map();
const camelCase = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());

// As with Python's iterator, an event is being handled until the next one is asked for.
function listen(chat, given, options) {
  const listening = new RaftChat({ ...options, ...given });
  const stream = { events: [], wake() {}, finish() {} };
  const arrive = (event) => new Promise((finish) => stream.wake(stream.events.push({ event, finish })));
  streams.set(chat, stream);
  listening.on("message", (room, { Message }) => arrive({ room, text: Message }));
  listening.on("click", ({ ID, User, Control }) => arrive({ id: ID, user: User, control: Control }));
  return new Promise((resolve, reject) => {
    listening.on("hello", resolve);
    listening.on("error", reject);
    listening.start();
  });
}

async function next(chat) {
  const stream = streams.get(chat);
  stream.finish();
  if (!stream.events.length) await new Promise((resolve) => (stream.wake = resolve));
  const { event, finish } = stream.events.shift();
  stream.finish = finish;
  return event;
}

const CALLS = {
  post: async (chat, given) => (await chat.post(given)).ID,
  post_poll: async (chat, given) => (await chat.postPoll(given)).ID,
  send: async (chat, given) => {
    const { ID, key, problem } = await chat.send(given);
    chat.discard(key);
    return ID ?? Promise.reject(problem);
  },
  upload: (chat, { path, content, ...given }) => chat.upload(path ?? Buffer.from(content), given),
  download: async (chat, { file }) => (await chat.download(file)).text(),
  schedule: (chat, given) => chat.schedule({ ...given, at: new Date(Date.now() + 86_400_000) }),
  scheduled: async (chat) => (await chat.scheduled()).map((each) => each.RoomName),
  messages: async (chat, { room }) => (await chat.messages(room)).messages,
  search: async (chat, { query }) => (await chat.search(query)).results.map((each) => each.Post.Message),
  rooms: async (chat, given) => (await chat.rooms(given)).rooms.map((each) => each.Name),
  resolve_room: (chat, { address }) => chat.resolveRoom(address),
  create_room: (chat, { room }) => chat.createRoom(room),
  delete_room: (chat, { room }) => chat.deleteRoom(room),
  set_private: (chat, { room }) => chat.setPrivate(room),
  listen,
  next,
};

for await (const line of createInterface({ input: process.stdin })) {
  const step = JSON.parse(line);
  const given = Object.fromEntries(Object.entries(step.with).map(([name, value]) => [camelCase(name), value]));
  const [key, options] = [`${step.who} ${step.nodes}`, { nodes: step.nodes, token: step.token }];
  try {
    if (!clients.has(key)) clients.set(key, new RaftChat(options));
    const call = CALLS[step.call] ?? ((chat) => chat[camelCase(step.call)](given));
    console.log(JSON.stringify({ gives: (await call(clients.get(key), given, options)) ?? null }));
  } catch (error) {
    console.log(JSON.stringify({ fails: { code: error.code, values: error.values, says: error.message } }));
  }
}
