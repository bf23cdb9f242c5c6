"""WebSocket clients that measure the delay from posting a message to its arrival.

    python -m bench.delivery_clients PORT SOCKETS SILENT

Connects SILENT sockets that never read, then SOCKETS that do, and prints `ready`. For each line on stdin, it prints the
delays in ms since the previous line, as JSON. Only every twenty-fifth socket times its messages. The others just read,
so that this process uses little CPU compared with the server. Message texts begin with `<monotonic ns> `.
"""

from __future__ import annotations

import asyncio
import json
import re
import socket
import sys
import time

import uvloop

from bench.fanout_clients import HANDSHAKE

SAMPLED_EVERY = 25
STAMP = re.compile(rb'"Message":"(\d+) ')


class Client(asyncio.Protocol):
    def __init__(self, delays_ms: list[float] | None) -> None:
        self.open = asyncio.get_running_loop().create_future()
        self._delays_ms = delays_ms
        self._rest = b""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        transport.write(HANDSHAKE % b"/ws")  # type: ignore[attr-defined]

    def data_received(self, data: bytes) -> None:
        now_ns = time.monotonic_ns()
        if not self.open.done():
            assert data.startswith(b"HTTP/1.1 101"), data
            self.open.set_result(None)
        elif self._delays_ms is not None:
            data = self._rest + data
            end = 0
            for found in STAMP.finditer(data):
                self._delays_ms.append((now_ns - int(found[1])) / 1e6)
                end = found.end()
            self._rest = data[max(end, len(data) - 100) :]


def never_read(port: int) -> socket.socket:
    silent = socket.socket()
    silent.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    silent.connect(("127.0.0.1", port))
    silent.sendall(HANDSHAKE % b"/ws")
    return silent


async def main(port: int, sockets: int, silent: int) -> None:
    loop = asyncio.get_running_loop()
    held = [never_read(port) for _ in range(silent)]
    delays_ms: list[float] = []
    for number in range(sockets):
        mine = delays_ms if number % SAMPLED_EVERY == 0 else None
        _, client = await loop.create_connection(lambda mine=mine: Client(mine), "127.0.0.1", port)
        await client.open
    print("ready", flush=True)
    while await loop.run_in_executor(None, sys.stdin.readline):
        print(json.dumps(delays_ms), flush=True)
        delays_ms.clear()
    del held


if __name__ == "__main__":
    uvloop.run(main(*map(int, sys.argv[1:])))
