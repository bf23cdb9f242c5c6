"""Runs a function on the event loop from another thread, and waits for its result."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from concurrent.futures import Future
from typing import TypeVar

T = TypeVar("T")


def on_loop(loop: asyncio.AbstractEventLoop, function: Callable[[], T]) -> T:
    """Return the result of `function`, or raise its exception. Calling this on the loop itself would deadlock.

    Raises RuntimeError if the loop is closed.
    """
    future: Future[T] = Future()

    def run() -> None:
        try:
            future.set_result(function())
        except Exception as error:
            future.set_exception(error)

    loop.call_soon_threadsafe(run)
    return future.result()
