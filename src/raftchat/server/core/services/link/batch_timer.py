"""Decides when waiting posts go to the Raft process as one batch, and waiting reads as one round.

A batch of any size costs every node several loop iterations and a flush, far more than a post costs. So new posts are
held until as many wait as are in flight, but only for a few milliseconds. The senders of a large batch that was just
decided mostly post again at once. They briefly still count as in flight, so that the next batch does not leave half
full. A single post leaves at once, and so does the second.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from raftchat.config import Config


class BatchTimer:
    def __init__(
        self,
        config: Config,
        loop: asyncio.AbstractEventLoop,
        send: Callable[[], None],
        return_max_ms: int | None = None,
    ) -> None:
        """`send()` is called when the wait ends. `return_max_ms` overrides `config.post_return_max_ms`."""
        self._loop = loop
        self._wait_max_s = config.post_gather_max_ms / 1000
        self._return_max_s = (config.post_return_max_ms if return_max_ms is None else return_max_ms) / 1000
        self._return_min = config.post_return_min_posts
        self._send = send
        self._returning = 0
        self._timer: asyncio.TimerHandle | None = None

    def decided(self, count: int) -> None:
        """Note that `count` requests were decided together, so their senders may return soon."""
        if count >= self._return_min:
            self.stop()
            self._returning = count
            self._timer = self._loop.call_later(self._return_max_s, self._on_timeout)

    def holds(self, waiting: int, in_flight: int) -> bool:
        """Whether to keep holding the waiting requests. Ask again whenever either number changes."""
        if waiting < in_flight + self._returning:
            if self._timer is None:
                self._timer = self._loop.call_later(self._wait_max_s, self._on_timeout)
            return True
        self.stop()
        return False

    def stop(self) -> None:
        self._returning = 0
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def _on_timeout(self) -> None:
        self._timer = None
        self._returning = 0
        self._send()
