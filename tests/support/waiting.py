"""Waits for a condition, or for work in another thread."""

from __future__ import annotations

import asyncio
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from typing import TypeVar

T = TypeVar("T")

_PAUSE_MIN_S, _PAUSE_MAX_S = 0.005, 0.02


def wait_for(what: str, probe: Callable[[], T | None], timeout_s: float = 30, interval_s: float | None = None) -> T:
    """Return the probe's first true result. Raises TimeoutError.

    Without an `interval_s` the pauses grow: a worker in process is ready at once, and a real node takes seconds.
    """
    deadline, pause_s = time.monotonic() + timeout_s, _PAUSE_MIN_S
    while not (found := probe()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"{what}: not within {timeout_s:g} s")
        time.sleep(interval_s or pause_s)
        pause_s = min(2 * pause_s, _PAUSE_MAX_S)
    return found


async def until(what: str, probe: Callable[[], object], timeout_s: float = 30) -> None:
    """`wait_for` in an event loop."""
    deadline = time.monotonic() + timeout_s
    while not probe():
        if time.monotonic() > deadline:
            raise TimeoutError(f"{what}: not within {timeout_s:g} s")
        await asyncio.sleep(_PAUSE_MIN_S)


def later(function: Callable[[], T]) -> Future[T]:
    """Call the function in a thread of its own."""
    done: Future[T] = Future()

    def run() -> None:
        try:
            done.set_result(function())
        except BaseException as error:
            done.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return done
