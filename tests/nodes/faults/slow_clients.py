"""A program that opens many connections and sends one byte a second on each.

    python -m tests.nodes.faults.slow_clients HOST PORT COUNT

Prints as JSON after how many seconds each connection was closed, once all are closed or over half a minute has passed.
It is a separate process, so that it does not share an interpreter with the client that is measured.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import sys
import time

HEAD = b"POST /rooms/general HTTP/1.1\r\nHost: x\r\nContent-Length: 60000\r\n"
STARTS = [b"", b"GET /rooms HTTP/1.1\r\n", HEAD, HEAD + b"\r\n" + b"{" * 100]
"""Nothing yet, in the head, before its end, and in the body."""
GIVE_UP_S = 40.0


async def dribble(host: str, port: int, number: int) -> float:
    """How long it was let. Raises OSError if it was not let in."""
    reader, writer = await asyncio.open_connection(host, port)
    began_s = time.monotonic()
    writer.write(STARTS[number % len(STARTS)])
    closed = asyncio.ensure_future(reader.read(1 << 20))
    while not closed.done() and time.monotonic() - began_s < GIVE_UP_S:
        await asyncio.wait([closed], timeout=1.0)
        if number % len(STARTS):
            with contextlib.suppress(OSError):
                writer.write(b"a")
    took_s = time.monotonic() - began_s
    writer.close()
    closed.cancel()
    return took_s


async def main(host: str, port: int, count: int) -> None:
    tasks = []
    for number in range(count):
        tasks.append(asyncio.create_task(dribble(host, port, number)))
        if number % 50 == 49:
            await asyncio.sleep(0.02)
    print("open", flush=True)
    print(
        json.dumps(
            [took if isinstance(took, float) else -1.0 for took in await asyncio.gather(*tasks, return_exceptions=True)]
        )
    )


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3])))
