// Uses a node through OpenAPI Generator's typescript-fetch client. Argument: its URL.

import { Configuration, DefaultApi } from "./client";

declare const process: { argv: string[] };

function same(got: unknown, expected: unknown): void {
  if (JSON.stringify(got) !== JSON.stringify(expected)) throw new Error(`${JSON.stringify(got)} is not ${expected}`);
}

async function main(basePath: string, room: string): Promise<void> {
  const credentials = { user: "ada", password: "correct horse battery" };
  const guest = new DefaultApi(new Configuration({ basePath }));
  await guest.register({ accountInput: credentials });
  const { token } = await guest.login({ credentials });
  const ada = new DefaultApi(new Configuration({ basePath, accessToken: token }));

  const { file } = await ada.uploadFile({ name: "a.txt", body: new Blob(["plain"]) });
  const posted = await ada.postMessage({ room, messageInput: { message: "hello", files: [file.hash] } });
  const [message] = await ada.getMessages({ room });
  same([message.iD, message.user, message.message], [posted.iD, "ada", "hello"]);
  same(await (await ada.getFile(message.files![0])).text(), "plain");
  same(await ada.getRooms(), [room]);
  same((await ada.getRooms({ details: true })).map((each) => typeof each === "object" && each.name), [room]);
  const limited = await ada.makeMyToken({ tokenWish: { rooms: [room], expiresIn: "1h" } });
  same(limited.rooms, [room]);
}

main(process.argv[2], "grüße");
