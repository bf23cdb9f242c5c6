// An assistant on MCP's official client for TypeScript, with the optional hooks that applications have. It is given the
// chat's URL, and perhaps a folder for its login, which it reads once. Whenever a person must log in, it prints where.
// It answers each line of its input: "refresh" refreshes its tokens, "calls SECONDS" makes five calls at once after
// that much simulated time, and any other line is posted.

import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createInterface } from "node:readline";

import { auth, Client, StreamableHTTPClientTransport, UnauthorizedError } from "@modelcontextprotocol/client";

const serverUrl = new URL(process.argv[2]);
const file = process.argv[3] && `${process.argv[3]}/login.json`;
const kept = file && existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {};
const listener = createServer((_, response) => response.end("Done")).listen(0, "127.0.0.1");
await once(listener, "listening");
const called = once(listener, "request");
const redirectUrl = `http://127.0.0.1:${listener.address().port}/callback`;

function keep(name, value) {
  kept[name] = value;
  if (file) writeFileSync(file, JSON.stringify(kept));
}

const SCOPES = { client: "clientInformation", tokens: "tokens", verifier: "codeVerifier", discovery: "discoveryState" };
const authProvider = {
  redirectUrl,
  clientMetadata: { client_name: "TypeScript helper", redirect_uris: [redirectUrl], grant_types: ["authorization_code", "refresh_token"] },
  redirectToAuthorization: (url) => console.log(url.href),
  state: randomUUID,
  scopeForRefresh: (tokens) => tokens.scope,
  validateResourceURL: async (url, resource) => new URL(resource ?? url),
  invalidateCredentials(scope) {
    for (const name of scope === "all" ? Object.values(SCOPES) : [SCOPES[scope]]) keep(name, undefined);
  },
};
for (const name of [...Object.values(SCOPES), "authorizationServerUrl", "resourceUrl"]) {
  authProvider[name] = () => kept[name];
  authProvider[`save${name[0].toUpperCase()}${name.slice(1)}`] = (value) => keep(name, value);
}

const client = new Client({ name: "helper", version: "1" });
if (!kept.tokens) {
  const transport = new StreamableHTTPClientTransport(serverUrl, { authProvider });
  await client.connect(transport).catch((error) => error instanceof UnauthorizedError || Promise.reject(error));
  await transport.finishAuth(new URL((await called)[0].url, redirectUrl).searchParams);
}
await client.connect(new StreamableHTTPClientTransport(serverUrl, { authProvider }));

for await (const text of createInterface({ input: process.stdin })) {
  const before = kept.tokens.access_token;
  const change = () => (before === kept.tokens.access_token ? "unchanged" : "refreshed");
  if (text === "refresh") {
    await auth(authProvider, { serverUrl });
    console.log(change());
  } else if (text.startsWith("calls ")) { // This client does not look at the time: it refreshes after a 401.
    const results = await Promise.all(Array.from({ length: 5 }, () => client.callTool({ name: "list_rooms", arguments: {} })));
    console.log(results.find(({ isError }) => isError)?.content[0].text ?? change());
  } else {
    const result = await client.callTool({ name: "post", arguments: { RoomName: "general", Message: text } });
    console.log(result.isError ? result.content[0].text : "posted");
  }
}
