"""Waits for a condition, or for work in another thread."""

from __future__ import annotations

import asyncio
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future

_PAUSE_MIN_S, _PAUSE_MAX_S = 0.005, 0.2


def wait_for[T](what: str, probe: Callable[[], T | None], timeout_s: float = 30, interval_s: float | None = None) -> T:
    """Return the probe's first true result. Raises TimeoutError.

    Without an `interval_s` each pause is a tenth of the wait so far. Most probes are requests, which take CPU time from
    the nodes that are waited for.
    """
    began = time.monotonic()
    while not (found := probe()):
        if (waited_s := time.monotonic() - began) > timeout_s:
            raise TimeoutError(f"{what}: not within {timeout_s:g} s")
        time.sleep(interval_s or min(_PAUSE_MIN_S + waited_s / 10, _PAUSE_MAX_S))
    return found


async def until(what: str, probe: Callable[[], object], timeout_s: float = 30) -> None:
    """`wait_for` in an event loop."""
    deadline = time.monotonic() + timeout_s
    while not probe():
        if time.monotonic() > deadline:
            raise TimeoutError(f"{what}: not within {timeout_s:g} s")
        await asyncio.sleep(_PAUSE_MIN_S)


def later[T](function: Callable[[], T]) -> Future[T]:
    """Call the function in a thread of its own."""
    done: Future[T] = Future()

    def run() -> None:
        try:
            done.set_result(function())
        except BaseException as error:
            done.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return done
