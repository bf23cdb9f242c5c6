"""Requests to one push service share connections."""

from __future__ import annotations

import asyncio
from contextlib import closing, suppress

import uvloop

from raftchat.chat.addresses import target_of
from raftchat.config import Config
from raftchat.server.jobs.outgoing.request import Pool, post


def test_a_connection_is_used_again_until_it_is_closed_or_no_longer_allowed() -> None:
    connections: list[int] = []

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Takes three requests, and closes at the fourth without an answer."""
        connections.append(0)
        with closing(writer), suppress(OSError, asyncio.IncompleteReadError):
            while await reader.readuntil(b"body") and connections[-1] < 3:
                connections[-1] += 1
                writer.write(b"HTTP/1.1 201 Created\r\nContent-Length: 2\r\n\r\nok")

    async def run() -> list[int]:
        async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
            url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
            with closing(Pool()) as pool:
                lists = [[url]] * 5 + [[]]
                return [
                    (await post(Config(), target_of(url), allowed, [], b"body", pool=pool)).status for allowed in lists
                ]

    assert uvloop.run(run()) == [201] * 5 + [0]
    assert connections == [3, 2]
