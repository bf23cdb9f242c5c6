"""Runs a worker's searches between its other requests.

All searches together get one time slice in each turn of the event loop, and take turns. So neither a long search nor
many of them delay a post by more than that slice.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
from collections.abc import Callable, Generator, Iterator

from raftchat.config import Config
from raftchat.server.http.problems import Problem, unreadable

log = logging.getLogger(__name__)

_SLICE_S = 0.001


@contextlib.contextmanager
def reading() -> Iterator[None]:
    """Turns the log's read errors into Problem `unreadable`."""
    try:
        yield
    except Problem:
        raise
    except Exception as error:
        log.error("The log cannot be searched: %s", error, extra={"error": type(error).__name__})
        raise unreadable() from None


class Searches:
    def __init__(self, config: Config, clock_s: Callable[[], float]) -> None:
        self._clock_s = clock_s
        self._running_max = config.searches_max
        self._running = 0
        self._turn = asyncio.Lock()

    @contextlib.contextmanager
    def admitted(self) -> Iterator[None]:
        """Around each search. Raises Problem `search_busy`."""
        if self._running >= self._running_max:
            raise Problem("search_busy", "This node is running too many searches.")
        self._running += 1
        try:
            yield
        finally:
            self._running -= 1

    async def run(self, steps: Generator[None, None, None]) -> None:
        """Does not pause after the last step, so what that has checked still holds. Raises Problem `unreadable`."""
        with reading(), contextlib.closing(steps):
            while True:
                async with self._turn:
                    await asyncio.sleep(0)
                    until_s = self._clock_s() + _SLICE_S
                    for _ in steps:
                        if self._clock_s() >= until_s:
                            break
                    else:
                        return
