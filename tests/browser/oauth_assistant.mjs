// An assistant on MCP's official client for TypeScript. It knows only the URL, and prints where the person must log in.
// Then it posts each line of its input, or refreshes its tokens at the line "refresh".

import { once } from "node:events";
import { createServer } from "node:http";
import { createInterface } from "node:readline";

import { auth, Client, StreamableHTTPClientTransport, UnauthorizedError } from "@modelcontextprotocol/client";

const serverUrl = new URL(process.argv[2]);
const listener = createServer((_, response) => response.end("Done")).listen(0, "127.0.0.1");
await once(listener, "listening");
const called = once(listener, "request");
const redirectUrl = `http://127.0.0.1:${listener.address().port}/callback`;
const authProvider = {
  redirectUrl,
  clientMetadata: { client_name: "TypeScript helper", redirect_uris: [redirectUrl] },
  redirectToAuthorization: (url) => console.log(url.href),
};
const kept = {};
for (const name of ["clientInformation", "tokens", "codeVerifier", "discoveryState"]) {
  authProvider[name] = () => kept[name];
  authProvider[`save${name[0].toUpperCase()}${name.slice(1)}`] = (value) => void (kept[name] = value);
}

const client = new Client({ name: "helper", version: "1" });
const transport = new StreamableHTTPClientTransport(serverUrl, { authProvider });
await client.connect(transport).catch((error) => error instanceof UnauthorizedError || Promise.reject(error));
await transport.finishAuth(new URL((await called)[0].url, redirectUrl).searchParams);
await client.connect(new StreamableHTTPClientTransport(serverUrl, { authProvider }));

for await (const text of createInterface({ input: process.stdin })) {
  if (text === "refresh") {
    const before = kept.tokens.access_token;
    await auth(authProvider, { serverUrl });
    console.log(before === kept.tokens.access_token ? "unchanged" : "refreshed");
  } else {
    const result = await client.callTool({ name: "post", arguments: { RoomName: "general", Message: text } });
    console.log(result.isError ? result.content[0].text : "posted");
  }
}
