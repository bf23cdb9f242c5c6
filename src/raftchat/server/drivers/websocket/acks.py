"""Sends the answers to a socket's posts: an `Error` at once, an `Ack` only after all messages with lower IDs.

So a client can resume after the highest ID that it has seen in any frame, and misses nothing.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from heapq import heappop, heappush
from typing import Protocol

import orjson

from raftchat.ipc.outcome import Posted
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.fanout.hub import Sink, text_frame

_ACK = b'{"Ack":%b,"ID":%d,"PostedAt":"%b"}'


class Applied(Protocol):
    """The part of `Replica` that is needed."""

    @property
    def applied_index(self) -> int: ...
    @property
    def failed(self) -> bool: ...


class SocketAnswers:
    def __init__(self, sink: Sink, replica: Applied, on_sent: Callable[[], None]) -> None:
        """`on_sent()` is called after held acknowledgements were sent."""
        self._sink = sink
        self._replica = replica
        self._on_sent = on_sent
        self._loop = asyncio.get_running_loop()
        self._held: list[tuple[int, bytes]] = []
        """A heap: ID and frame."""
        self.held_bytes = 0
        self._history_to: int | None = None
        """The index up to which a resuming socket has its history. None once it gets live messages."""
        self._scheduled = False

    def acknowledge(self, key: str | None, posted: Posted) -> None:
        """Queue the `Ack` of a post that is committed and applied on this worker."""
        frame = text_frame(_ACK % (orjson.dumps(key), posted.id, posted.posted_at))
        heappush(self._held, (posted.id, frame))
        self.held_bytes += len(frame)
        if not self._scheduled:
            # Deferred, because the messages of this slice are published later in the same loop iteration.
            self._scheduled = True
            self._loop.call_soon(self._send)

    def refuse(self, key: str | None, problem: Problem) -> None:
        self._sink.write(text_frame(orjson.dumps({"Error": problem.in_frame(), "Key": key})))

    def history_sent(self, to: int) -> None:
        """Note that the resuming socket was sent all messages up to index `to`."""
        self._history_to = to
        self._send()

    def follows(self) -> None:
        """Note that the socket gets live messages from now on."""
        self._history_to = None
        self._send()

    def _send(self) -> None:
        self._scheduled = False
        # A failed slice may be partly applied, and that part was not sent to any socket.
        if not self._held or self._replica.failed:
            return
        sent_to = self._replica.applied_index if self._history_to is None else self._history_to
        frames = []
        while self._held and self._held[0][0] <= sent_to:
            frames.append(heappop(self._held)[1])
        if frames:
            data = b"".join(frames)
            self.held_bytes -= len(data)
            self._sink.write(data)
            self._on_sent()
