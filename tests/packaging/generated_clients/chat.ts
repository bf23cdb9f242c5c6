// Uses a node through the types that openapi-typescript made. Argument: its URL.

import createClient from "openapi-fetch";

import type { paths } from "./schema.js";

declare const process: { argv: string[] };

function dataOf<T>(answer: { data?: T; error?: unknown }): T {
  if (answer.data === undefined) throw new Error(JSON.stringify(answer.error));
  return answer.data;
}

function same(got: unknown, expected: unknown): void {
  if (JSON.stringify(got) !== JSON.stringify(expected)) throw new Error(`${got} is not ${expected}`);
}

const baseUrl = process.argv[2];
const credentials = { User: "ada", Password: "correct horse battery" };
const guest = createClient<paths>({ baseUrl });
dataOf(await guest.POST("/users", { body: credentials }));
// @ts-expect-error The types know that a login needs a password.
same((await guest.POST("/login", { body: { User: "ada" } })).error?.code, "password_missing");
const { Token } = dataOf(await guest.POST("/login", { body: credentials }));
const ada = createClient<paths>({ baseUrl, headers: { Authorization: `Bearer ${Token}` } });

const bytes = Uint8Array.from({ length: 256 }, (_, index) => index);
const uploaded = await ada.POST("/files", {
  params: { query: { name: "all.bin" } },
  headers: { "Content-Type": "application/octet-stream" },
  bodySerializer: () => bytes,
  body: "",
});
const params = { path: { room: "grüße" } };
const body = { Message: "hello", Files: [dataOf(uploaded).File.Hash] };
const posted = dataOf(await ada.POST("/rooms/{room}", { params, body }));

const [message] = dataOf(await ada.GET("/rooms/{room}", { params }));
same([message.ID, message.User, message.Message], [posted.ID, "ada", "hello"]);
const [file] = message.Files ?? [];
const path = { hash: file.Hash, name: file.Name };
const downloaded = dataOf(await ada.GET("/files/{hash}/{name}", { params: { path }, parseAs: "arrayBuffer" }));
same([...new Uint8Array(downloaded)], [...bytes]);
