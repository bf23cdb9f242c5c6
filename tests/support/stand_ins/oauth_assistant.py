"""An assistant on MCP's official client for Python. It is used like `oauth_assistant.mjs`, but reads its stored login
before each call."""

import asyncio
import sys
import time

import httpx2
from mcp import Client
from mcp.client.oauth import BrowserAuth, FileOAuthStore
from mcp.client.streamable_http import streamable_http_client


async def say(line):
    print(line, flush=True)


async def main(url, folder=None):
    real_time, passed_s = time.time, 0
    time.time = lambda: real_time() + passed_s
    auth = BrowserAuth("Python helper", open_url=say, store=folder and FileOAuthStore(folder, encryption_key=None))
    login = auth.for_server(url)
    async with (
        httpx2.AsyncClient(auth=auth, timeout=60) as http,
        Client(streamable_http_client(url, http_client=http)) as client,
    ):
        while text := (await asyncio.to_thread(sys.stdin.readline)).strip():
            before, results = await login.get_access_token(), []
            if text == "refresh":
                await login.refresh()
            elif text.startswith("calls "):
                passed_s += int(text.split()[1])
                results = await asyncio.gather(*(client.call_tool("list_rooms", {}) for _ in range(5)))
            else:
                result = await client.call_tool("post", {"RoomName": "general", "Message": text})
                await say(result.content[0].text if result.is_error else "posted")
                continue
            change = "unchanged" if before == await login.get_access_token() else "refreshed"
            await say(next((result.content[0].text for result in results if result.is_error), change))


asyncio.run(main(*sys.argv[1:]))
