"""An assistant on MCP's official client for Python. It knows only the URL, and behaves as `oauth_assistant.mjs`."""

import asyncio
import sys

import httpx2
from mcp import Client
from mcp.client.oauth import BrowserAuth
from mcp.client.streamable_http import streamable_http_client


async def say(line):
    print(line, flush=True)


async def main(url):
    auth = BrowserAuth("Python helper", open_url=say)
    async with (
        httpx2.AsyncClient(auth=auth, timeout=60) as http,
        Client(streamable_http_client(url, http_client=http)) as client,
    ):
        while text := (await asyncio.to_thread(sys.stdin.readline)).strip():
            if text == "refresh":
                before = await auth.for_server(url).get_access_token()
                await auth.for_server(url).refresh()
                await say("unchanged" if before == await auth.for_server(url).get_access_token() else "refreshed")
            else:
                result = await client.call_tool("post", {"RoomName": "general", "Message": text})
                await say(result.content[0].text if result.is_error else "posted")


asyncio.run(main(sys.argv[1]))
