"""Peer connections between the moment they are lost and the moment their owner is notified."""

from __future__ import annotations

import asyncio
import gc
import socket

import pytest
import uvloop

from raftchat.peers import handshake
from raftchat.peers.connection import Outgoing, tune


def test_writing_to_a_connection_that_was_just_lost_is_no_error() -> None:
    """uvloop raises RuntimeError for a closed transport; an iteration may come before the dialler's task has run."""

    async def scenario() -> None:
        loop = asyncio.get_running_loop()
        ours, theirs = socket.socketpair()
        ours.setblocking(False)
        dialled = handshake.Dialled("cluster", 1, 2, "127.0.0.1:1")
        _, connection = await loop.create_connection(lambda: Outgoing(dialled, loop), sock=ours)
        seen: list[int] = []

        def at_once(_: object) -> None:
            # After uvloop has closed its handle, before any task that waits for `lost` runs.
            connection.write([b"frame"])
            seen.append(connection.waiting_bytes)

        connection.lost.add_done_callback(at_once)
        theirs.close()
        await connection.lost
        assert seen == [0]
        assert connection.welcomed.exception() is not None

    uvloop.run(scenario())


@pytest.mark.parametrize("answer", [b"HTTP/1.1 403 Forbidden\r\nContent-Length: 2\r\n\r\nno", b""])
def test_a_handshake_that_fails_when_nobody_waits_any_more_is_no_failure_of_the_node(answer: bytes) -> None:
    """Whoever dialled gave up, or the node ends: its loop's handler, which ends the node, must not hear of it."""
    unexpected: list[object] = []

    async def scenario() -> None:
        loop = asyncio.get_running_loop()
        loop.set_exception_handler(lambda loop, context: unexpected.append(context))
        ours, theirs = socket.socketpair()
        ours.setblocking(False)
        dialled = handshake.Dialled("cluster", 1, 2, "127.0.0.1:1")
        _, connection = await loop.create_connection(lambda: Outgoing(dialled, loop), sock=ours)
        theirs.sendall(answer)
        theirs.close()
        await connection.lost
        assert connection.welcomed.done()
        del connection
        await asyncio.sleep(0)
        gc.collect()
        await asyncio.sleep(0)

    uvloop.run(scenario())
    assert unexpected == []


def test_a_connection_that_is_already_gone_cannot_be_tuned_and_says_so_as_the_network_does() -> None:
    class Gone(asyncio.BaseTransport):
        """As uvloop's are once closed: no socket any more."""

    with pytest.raises(ConnectionAbortedError):
        tune(Gone())
