"""Sends read marks beside another load, on WebSockets and without waiting for them, as the page does.

A node commits marks once a second. Among wrk's requests, each would block its connection for that long.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from itertools import cycle, product

from websockets.sync.client import connect

from bench.peers.client_posts import NAMES, ROOM_NAMES
from bench.wrk import Rate

PER_S = 100
"""Read marks a second. Each account marks each room every 4 s, so no mark replaces one that is still pending."""
_NEWEST = 2**53 - 1
"""An ID above all messages. A node lowers such a mark to the room's newest message."""
_COMMIT_S = 1.1


def beside(load: Callable[..., Rate], url: str, tokens: dict[str, str], **options: int) -> Rate:
    """Run `load(**options)`, and return its rate, without the marks. Raises RuntimeError if a mark is refused."""
    # Nobody posts to the room that the sockets watch, because the other systems deliver no messages either.
    address = f"{url.replace('http', 'ws', 1)}/ws?compact=true&room=silent"
    with ExitStack() as stack:
        logins = ({"Authorization": f"Bearer {tokens[name]}"} for name in NAMES)
        sockets = [stack.enter_context(connect(address, additional_headers=login)) for login in logins]
        for socket in sockets:
            assert json.loads(socket.recv(30))["Hello"]["Compact"]
        running = stack.enter_context(ThreadPoolExecutor(1)).submit(load, **options)
        marks, due_s = cycle(product(ROOM_NAMES, sockets)), time.monotonic()
        while not running.done():
            room, socket = next(marks)
            socket.send(json.dumps({"Read": {"RoomName": room, "ID": _NEWEST}}))
            due_s += 1 / PER_S
            time.sleep(max(0, due_s - time.monotonic()))
        time.sleep(_COMMIT_S)
        for socket in sockets:
            with suppress(TimeoutError):
                while "Error" not in (frame := json.loads(socket.recv(0))):
                    pass
                raise RuntimeError(f"a read mark was refused: {frame}")
        return running.result()
