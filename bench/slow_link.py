"""A relay in front of a node that acts as a slow link, and records a waterfall of the HTTP requests that cross it.

Unlike Chromium's own throttling, it also slows the service worker, and can charge for a new connection. It loses no
packets, and has no slow start.
"""

from __future__ import annotations

import asyncio
import contextlib
import re
import time
from dataclasses import dataclass

from tests.support.stand_ins.proxy import address_of

PACKET_BYTES = 1460


@dataclass
class Exchange:
    """A request and its response. The times are at the browser's end, by `time.time`."""

    request: str
    began: float
    ended: float = 0
    received_bytes: int = 0


class SlowLink:
    def __init__(self, node_url: str, bytes_per_s: int, round_trip_s: float, handshakes: int) -> None:
        """`handshakes`: the round trips that a new connection costs."""
        self.exchanges: list[Exchange] = []
        self._node = address_of(node_url)
        self._bytes_per_s, self._round_trip_s, self._handshakes = bytes_per_s, round_trip_s, handshakes
        self._busy_until = {"up": 0.0, "down": 0.0}
        self._open: list[tuple[asyncio.AbstractEventLoop, asyncio.StreamWriter]] = []

    def reset(self) -> None:
        """Close all connections, as the time between two visits does, and begin a new waterfall."""
        for loop, writer in self._open:
            loop.call_soon_threadsafe(writer.close)
        self._open, self.exchanges = [], []

    def waterfall(self, began: float, until: float) -> str:
        """Return one line for each request that began between the two times."""
        lines = []
        for each in self.exchanges:
            if began <= each.began < until:
                start, end = each.began - began, max(each.began, each.ended) - began
                bar = (" " * int(20 * start / (until - began)) + "#").ljust(int(20 * end / (until - began)), "#")
                lines.append(f"{start:5.2f} {end:5.2f} {each.received_bytes:7,} |{bar:20.20}| {each.request:.37}")
        return "\n".join(lines)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        loop, exchanges = asyncio.get_running_loop(), self.exchanges
        self._open.append((loop, writer))
        exchange = Exchange("", 0)

        async def pipe(way: str, source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
            nonlocal exchange
            with contextlib.suppress(OSError):
                while (packet := await source.read(PACKET_BYTES)) and not sink.is_closing():
                    if way == "up" and (line := re.match(rb"([A-Z]+ \S+) HTTP/", packet)):
                        exchanges.append(exchange := Exchange(line[1].decode(), time.time()))
                    sent = max(self._busy_until[way], time.time()) + len(packet) / self._bytes_per_s
                    self._busy_until[way], arrival = sent, sent + self._round_trip_s / 2
                    loop.call_later(arrival - time.time(), _deliver, sink, packet)
                    if way == "down":
                        exchange.ended = arrival
                        exchange.received_bytes += len(packet)
                    # Connections take turns. Waking a packet early keeps a late timer from leaving the link idle.
                    await asyncio.sleep(sent - time.time() - PACKET_BYTES / self._bytes_per_s)
            await asyncio.sleep(self._round_trip_s)
            sink.close()

        await asyncio.sleep(self._handshakes * self._round_trip_s)
        from_node, to_node = await asyncio.open_connection(*self._node)
        with contextlib.closing(to_node):
            await asyncio.gather(pipe("up", reader, to_node), pipe("down", from_node, writer))


def _deliver(sink: asyncio.StreamWriter, packet: bytes) -> None:
    if not sink.is_closing():
        sink.write(packet)
