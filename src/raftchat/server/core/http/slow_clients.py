"""Limits how long, and how many bytes of, HTTP responses may wait for clients that do not read them.

A response waits in the transport's buffer until the client reads it. `close()` waits for that too, so only `abort()`
frees the memory. WebSockets have their own limits (`server/drivers/websocket/protocol.py`).
"""

from __future__ import annotations

import asyncio
import contextlib
import fcntl
import struct
import termios
from collections import Counter
from typing import Protocol

from raftchat.config import Config
from raftchat.server.core.http.rate_limits import address_key

_EVICT_TO = 3 / 4
"""Eviction goes down to this fraction of the limit, so that not every response causes a scan of all connections."""


class Reader(Protocol):
    """An HTTP connection."""

    client: tuple[str, int] | None
    transport: asyncio.Transport


class Progress:
    """Tracks whether one client is reading."""

    __slots__ = ("_since_s", "_waiting_bytes")

    def __init__(self) -> None:
        self._waiting_bytes = 0
        self._since_s = 0.0

    def stalled_s(self, transport: asyncio.Transport, now_s: float) -> float:
        """Seconds for which the client has read none of its waiting bytes, or 0. Call this periodically."""
        waiting_bytes = transport.get_write_buffer_size()
        if waiting_bytes:
            waiting_bytes += _kernel_queue_bytes(transport)
        if not waiting_bytes or waiting_bytes != self._waiting_bytes:
            self._waiting_bytes, self._since_s = waiting_bytes, now_s
        return now_s - self._since_s


def _kernel_queue_bytes(transport: asyncio.Transport) -> int:
    """Unacknowledged bytes in the kernel (tcp(7), SIOCOUTQ). Megabytes may leave there before the transport's own
    buffer shrinks."""
    sock = transport.get_extra_info("socket")
    with contextlib.suppress(OSError):  # Gone already.
        return int(struct.unpack("i", fcntl.ioctl(sock.fileno(), termios.TIOCOUTQ, b"\0\0\0\0"))[0])
    return 0


class SlowClients:
    """The connections of one worker whose write buffers are above the high-water mark."""

    def __init__(self, config: Config) -> None:
        self._max_bytes = config.unread_max_bytes
        self._waiting: dict[Reader, int] = {}
        """Buffered bytes at the last check. The connection that has waited longest comes first."""
        self._bytes = 0
        self.cut_off = 0
        """Connections ended because their clients did not read."""

    def __len__(self) -> int:
        return len(self._waiting)

    def begin(self, reader: Reader) -> None:
        """Track a connection whose writing was paused. Abort connections if the total exceeds the limit."""
        self.end(reader)
        self._waiting[reader] = size_bytes = reader.transport.get_write_buffer_size()
        self._bytes += size_bytes
        if self._bytes > self._max_bytes:
            self._recount()
            if self._bytes > self._max_bytes:
                self._evict()

    def end(self, reader: Reader) -> None:
        """Stop tracking a connection that has drained or closed."""
        self._bytes -= self._waiting.pop(reader, 0)

    def cut(self, reader: Reader) -> None:
        self.end(reader)
        self.cut_off += 1
        reader.transport.abort()

    def _recount(self) -> None:
        for reader in self._waiting:
            self._waiting[reader] = reader.transport.get_write_buffer_size()
        self._bytes = sum(self._waiting.values())

    def _evict(self) -> None:
        """Abort the longest-waiting connection of the address with the most buffered bytes, until there is room."""
        of_address: Counter[str] = Counter()
        for reader, size_bytes in self._waiting.items():
            of_address[_address(reader)] += size_bytes
        while self._bytes > self._max_bytes * _EVICT_TO:
            ((address, _),) = of_address.most_common(1)
            reader = next(reader for reader in self._waiting if _address(reader) == address)
            of_address[address] -= self._waiting[reader]
            self.cut(reader)


def _address(reader: Reader) -> str:
    return address_key(reader.client[0]) if reader.client else ""
