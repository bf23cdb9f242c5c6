"""Use the chat as an assistant does, through the official MCP client
(pip install mcp): print the unread inbox, and with --react mark each of its
messages with an emoji.

RAFTCHAT_TOKEN_FILE=assistant.token python assistant.py \\
    --url http://127.0.0.1:12380 --react eyes

A real assistant hands the listed tools to its model, which chooses the calls.
"""

from __future__ import annotations

import argparse
import os
import sys
from typing import Any

import httpx2
from mcp import Client, MCPError
from mcp.client.streamable_http import streamable_http_client

from common import run, token, visible


async def call(chat: Client, tool: str, **arguments: Any) -> Any:
    result = await chat.call_tool(tool, arguments)
    if result.is_error:
        raise ValueError(result.content[0].text)
    return result.structured_content


async def catch_up(chat: Client, emoji: str | None) -> None:
    print("Tools:", *(tool.name for tool in (await chat.list_tools()).tools))
    position = {}
    while True:
        page = await call(chat, "inbox", Unread=True, **position)
        for item in page["Messages"]:
            print(visible(f"[{item['RoomName']}] {item['User']}: {item['Message']}"))
            if emoji:
                await call(chat, "react", RoomName=item["RoomName"], ID=item["ID"], Emoji=emoji)
        if "Before" not in page:
            return
        position = {"Before": page["Before"]}


async def check_login(answer: httpx2.Response) -> None:
    """The MCP client would only say that the server returned an error."""
    if answer.status_code == 401:
        raise ValueError("the token is unknown, expired or revoked")


async def connect(url: str, emoji: str | None) -> int:
    code = 0
    headers = {"Authorization": f"Bearer {token()}"}
    try:
        async with (
            httpx2.AsyncClient(headers=headers, timeout=30, event_hooks={"response": [check_login]}) as http,
            Client(streamable_http_client(f"{url.rstrip('/')}/mcp", http_client=http)) as chat,
        ):
            await catch_up(chat, emoji)
    except* (MCPError, httpx2.HTTPError, ValueError) as group:
        error: BaseException = group
        while isinstance(error, BaseExceptionGroup):
            error = error.exceptions[0]
        print(visible(f"{url}: {error}"), file=sys.stderr)
        code = 1
    return code


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    urls = os.environ.get("RAFTCHAT_URL", "http://127.0.0.1:12380")
    parser.add_argument("--url", default=urls.split(",")[0], help="URL of a node")
    parser.add_argument("--react", metavar="EMOJI", help="needs a token that is not read-only")
    given = parser.parse_args()
    if not os.environ.keys() & {"RAFTCHAT_TOKEN", "RAFTCHAT_TOKEN_FILE"}:
        parser.error("set RAFTCHAT_TOKEN or RAFTCHAT_TOKEN_FILE")
    run(connect(given.url, given.react))


if __name__ == "__main__":
    main()
