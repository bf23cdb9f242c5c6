"""The official MCP client against real nodes. It is imported inside the tests, since that takes a second."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
from collections.abc import AsyncIterator, Callable, Sequence
from pathlib import Path
from typing import Any

import httpx2
import pytest

from raftchat.client import SyncClient
from raftchat.server.drivers.mcp.methods import TOOLS
from tests.support.examples import finish
from tests.support.nodes.cluster import Cluster, Node
from tests.support.waiting import wait_for

pytestmark = pytest.mark.deep

PASSWORD = "correct horse battery"
HANDSHAKES = {"legacy": "2025-11-25", "auto": "2026-07-28"}


class InTurn(httpx2.AsyncHTTPTransport):
    """Sends each request to the next node, as a proxy without sticky sessions does."""

    def __init__(self, nodes: Sequence[Node]) -> None:
        super().__init__()
        self._ports = itertools.cycle([httpx2.URL(node.url).port for node in nodes])

    async def handle_async_request(self, request: httpx2.Request) -> httpx2.Response:
        url = request.url.copy_with(port=next(self._ports))
        moved = httpx2.Request(request.method, url, headers=request.headers, stream=request.stream)
        return await super().handle_async_request(moved)


@contextlib.asynccontextmanager
async def assistant(nodes: Sequence[Node], token: str, mode: str) -> AsyncIterator[Any]:
    from mcp import Client
    from mcp.client.streamable_http import streamable_http_client

    async with (
        httpx2.AsyncClient(headers={"Authorization": f"Bearer {token}"}, transport=InTurn(nodes), timeout=60) as http,
        Client(streamable_http_client(f"{nodes[0].url}/mcp", http_client=http), mode=mode) as client,
    ):
        assert client.protocol_version == HANDSHAKES[mode]
        yield client


async def call(client: Any, tool: str, **arguments: Any) -> Any:
    """The client checks the result against the tool's schema."""
    result = await client.call_tool(tool, arguments)
    assert not result.is_error, result.content
    return result.structured_content


def tokens_of(node: Node, user: str = "zoe") -> tuple[str, str]:
    """One that may write, and a read-only one."""
    with SyncClient(node.url) as chat:
        chat.create_user(user, PASSWORD)
        chat.login(user, PASSWORD)
        return chat.create_token().token, chat.create_token(read_only=True).token


async def use_every_tool(nodes: Sequence[Node], token: str, mode: str, room: str) -> None:
    asked = nodes[0].must_post(room, f"@zoe, is {room} ready?")
    async with assistant(nodes, token, mode) as client:
        listed = [tool.name for tool in (await client.list_tools()).tools]
        assert listed == list(TOOLS)
        assert (await call(client, "list_rooms", Prefix=room))["Rooms"][0]["Mentions"] == 1
        assert (await call(client, "inbox", Unread=True))["Messages"][0]["ID"] == asked
        wish = {"RoomName": room, "Message": "Yes, grün", "ReplyTo": asked, "Key": room}
        first, *others = [await call(client, "post", **wish) for _ in nodes]
        assert others == [first | {"Repeated": True}] * len(others)
        await call(client, "react", RoomName=room, ID=asked, Emoji="👍")
        for tool, more in (("read_room", {}), ("read_thread", {"ID": asked})):
            question, answer = (await call(client, tool, RoomName=room, **more))["Messages"]
            assert (question["Reactions"][0]["Users"], answer["ID"]) == (["zoe"], first["ID"])
        found = await call(client, "search", Query=f"grun in:{room}")
        assert [message["ID"] for message in found["Messages"]] == [first["ID"]]
        assert (await client.call_tool("read_room", {"RoomName": "nowhere"})).is_error
        with pytest.raises(Exception, match="Unknown tool: 'delete'"):
            await client.call_tool("delete", {})


def test_the_official_client_lists_and_calls_every_tool_by_both_handshakes(node: Node) -> None:
    token, _ = tokens_of(node)
    for mode in HANDSHAKES:
        asyncio.run(use_every_tool([node, node], token, mode, mode))

    async def post(token: str, text: str) -> Any:
        async with assistant([node], token, "auto") as client:
            return await client.call_tool("post", {"RoomName": "auto", "Message": text, "Key": "auto"})

    # Zoe has used this key. It is hers alone.
    assert asyncio.run(post(token, "other")).content[0].text.startswith("key_reused")
    assert not asyncio.run(post(tokens_of(node, "yan")[0], "other")).structured_content["Repeated"]


def test_any_node_answers_any_request_and_a_key_outlives_the_leader(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3).start()
    nodes, leader = list(cluster), cluster.leader()
    token, read_only = tokens_of(leader)
    for mode, start in itertools.product(HANDSHAKES, range(3)):
        asyncio.run(use_every_tool(nodes[start:] + nodes[:start], token, mode, f"{mode}{start}"))

    async def post(nodes: Sequence[Node], token: str, mode: str) -> Any:
        async with assistant(nodes, token, mode) as client:
            return await client.call_tool("post", {"RoomName": "auto0", "Message": "once", "Key": "once"})

    first = asyncio.run(post([leader], token, "auto")).structured_content
    leader.kill()
    nodes.remove(leader)
    for node, mode in zip(nodes, HANDSHAKES, strict=True):
        again = wait_for("an answer", lambda: asyncio.run(post([node], token, mode)).structured_content, 60)  # noqa: B023
        assert again == first | {"Repeated": True}
        assert node.texts("auto0").count("once") == 1
    leader.start()
    leader.wait_ready()
    assert asyncio.run(post([leader], read_only, "auto")).content[0].text.startswith("token_read_only")


def test_the_example_prints_the_inbox_and_reacts(node: Node, tmp_path: Path) -> None:
    token, read_only = tokens_of(node)
    node.must_post("ops", "@zoe, look")
    token_file = tmp_path / "assistant.token"
    token_file.write_text(f"{read_only}\n")  # as `token create --out` writes it
    told = finish("assistant.py", "--url", node.url, RAFTCHAT_TOKEN_FILE=str(token_file)).stdout
    readers = " ".join(name for name, tool in TOOLS.items() if not tool.writes)
    assert told == f"Tools: {readers}\n[ops] tester: @zoe, look\n"
    reacting = ("assistant.py", "--url", node.url, "--react", "eyes")
    assert "token_read_only" in finish(*reacting, code=1, RAFTCHAT_TOKEN=read_only).stderr
    refusal = finish(*reacting, code=1, RAFTCHAT_TOKEN="wrong").stderr
    assert refusal == f"{node.url}: the token is unknown, expired or revoked\n"
    finish(*reacting, RAFTCHAT_TOKEN=token)
    assert node.history("ops")[0]["Reactions"] == [{"Emoji": "👀", "Count": 1, "Users": ["zoe"]}]
