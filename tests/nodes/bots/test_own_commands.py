"""Slash commands that copies of a bot serve through `/ws?commands=true` on several nodes."""

from __future__ import annotations

import asyncio

import pytest

from raftchat.client import Client, Ephemeral, UsedCommand
from tests.support.bolt_programs import team_of
from tests.support.bots import make_bot
from tests.support.nodes.cluster import Cluster


@pytest.mark.deep
def test_copies_of_a_bot_on_two_nodes_serve_each_command_once(three_nodes: Cluster) -> None:
    person = team_of(three_nodes[1].url)
    token, served = make_bot(person, "robot", "/deploy").token, []

    async def serve(node: int, connected: asyncio.Barrier) -> None:
        async with Client(three_nodes[node].url, token=token) as bot, bot.stream(commands=True) as stream:
            await connected.wait()
            async for event in stream:
                if isinstance(event, UsedCommand):
                    served.append(event.text)
                    await bot.post_ephemeral(event.room, event.user, event.text)

    async def run() -> None:
        connected, login = asyncio.Barrier(3), person.headers["Authorization"].split()[1]
        async with Client(three_nodes[1].url, token=login) as zoe, zoe.stream(ephemeral=True) as page:
            copies = [asyncio.create_task(serve(node, connected)) for node in (2, 3)]
            await connected.wait()
            for text in "0123456789":
                await zoe.run_command("hall", "/deploy", text)
                assert await anext(page) == Ephemeral("hall", "robot", text, None)
            for each in copies:
                each.cancel()

    asyncio.run(asyncio.wait_for(run(), 60))
    person.close()
    assert "".join(served) == "0123456789"
