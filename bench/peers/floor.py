"""The least that a lone post can take on this machine: two flushes side by side, and two round trips.

A majority of three is the leader and one follower. One round trip is the client's, and one is that to the follower.
"""

from __future__ import annotations

import os
import socket
import statistics
import time
from collections.abc import Callable
from contextlib import ExitStack
from multiprocessing import get_context
from pathlib import Path
from typing import NamedTuple

_TIMES = 2000
_RECORD = bytes(200)


class Floor(NamedTuple):
    flushes_s: float
    round_trip_s: float

    @property
    def per_s(self) -> float:
        return 1 / (self.flushes_s + 2 * self.round_trip_s)


def measure(directory: Path) -> Floor:
    round_trip_s = _exchange_s(lambda: None, lambda: None)
    with ExitStack() as stack:
        leader, follower = (_flusher(stack, directory / f"floor-{number}") for number in range(2))
        return Floor(_exchange_s(leader, follower) - round_trip_s, round_trip_s)


def _flusher(stack: ExitStack, path: Path) -> Callable[[], None]:
    """Appends a record inside a file whose blocks exist, so that no flush has to write metadata."""
    path.write_bytes(bytes(_TIMES * len(_RECORD)))
    file = stack.enter_context(path.open("r+b", buffering=0))
    os.fsync(file)

    def flush() -> None:
        file.write(_RECORD)
        os.fdatasync(file)

    return flush


def _exchange_s(here: Callable[[], None], there: Callable[[], None]) -> float:
    """The median time to send a record to another process and get its answer, while each side does its work."""
    with socket.create_server(("127.0.0.1", 0)) as server, socket.create_connection(server.getsockname()) as near:

        def answer() -> None:
            with server.accept()[0] as far:
                for _ in range(_TIMES):
                    far.recv(len(_RECORD), socket.MSG_WAITALL)
                    there()
                    far.sendall(b"k")

        (other := get_context("fork").Process(target=answer, daemon=True)).start()
        times_s = []
        for _ in range(_TIMES):
            began_s = time.perf_counter()
            near.sendall(_RECORD)
            here()
            near.recv(1)
            times_s.append(time.perf_counter() - began_s)
        other.join()
    return statistics.median(times_s)
