"""Runs expensive reads one after the other, in the time that posts and heartbeats leave.

If all ran at once, each would be as slow as the last, their clients would give up and ask again, and the overload would
feed itself. So a read waits for its turn, is refused at once if the queue is long, and is dropped if its client has
gone. Does not know what is read.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any, TypeVar

from raftchat.config import Config
from raftchat.server.http.body import ClientGone, ClientState
from raftchat.server.http.problems import Problem
from raftchat.server.monitoring.counters import Counters
from raftchat.server.services.time_slices import TimeSlices

T = TypeVar("T")

_SLICE_MIN_S, _SLICE_MAX_S = 0.001, 0.1
_SHARE = 1 / 2
"""A slice is this part of the time that all other work took since the last one. So a busy worker still serves reads."""
_HALF_CLOSED_GRACE_S = 0.25


@dataclass(slots=True)
class _Read:
    work: Callable[[TimeSlices], Awaitable[Any]]
    client: Callable[[], ClientState]
    since_s: float
    result: asyncio.Future[Any]


class ReadQueue(TimeSlices):
    """It is also the `TimeSlices` of its reads, so that many short ones share a slice."""

    def __init__(
        self, config: Config, counters: Counters, clock_s: Callable[[], float], length_max: int, code: str
    ) -> None:
        """`code`: of the Problem that refuses a read."""
        super().__init__(clock_s)
        self._wait_max_s = config.read_wait_max_ms / 1000
        self._counters = counters
        self._length_max = length_max
        self._code = code
        self._reads: deque[_Read] = deque()
        """The first one runs."""
        self._runner: asyncio.Task[None] | None = None

    @property
    def length(self) -> int:
        return len(self._reads)

    async def run(self, client: Callable[[], ClientState], work: Callable[[TimeSlices], Awaitable[T]]) -> T:
        """The result of `work`, which must wait for nothing but its slices. Raises ClientGone, Problem, as `work` does.

        The state may change between the end of `work` and the return, so check rights afterwards.
        """
        now_s = self._clock_s()
        is_slow = len(self._reads) > 1 and now_s - self._reads[1].since_s > self._wait_max_s / 2
        if is_slow or len(self._reads) >= self._length_max:
            raise self._refusal()
        result: asyncio.Future[T] = asyncio.get_running_loop().create_future()
        self._reads.append(_Read(work, client, now_s, result))
        if self._runner is None:
            self._runner = asyncio.create_task(self._run_all())
        return await result

    async def pause_if_due(self) -> None:
        """Raises if the running read is not wanted any more."""
        if self._clock_s() >= self._until_s:
            await self._pause()
            self._require_wanted(self._reads[0])

    async def _pause(self) -> None:
        paused_s = self._clock_s()
        await asyncio.sleep(0)
        now_s = self._clock_s()
        self._until_s = now_s + min(_SLICE_MAX_S, max(_SLICE_MIN_S, (now_s - paused_s) * _SHARE))

    async def _run_all(self) -> None:
        self._until_s = self._clock_s() + _SLICE_MIN_S
        while self._reads:
            read = self._reads[0]
            try:
                self._require_wanted(read)
                if self._clock_s() - read.since_s > self._wait_max_s:
                    raise self._refusal()
                value = await read.work(self)
            except Exception as error:
                if not read.result.done():
                    read.result.set_exception(error)
            else:
                if not read.result.done():
                    read.result.set_result(value)
            self._reads.popleft()
            if self._reads and self._clock_s() >= self._until_s:
                await self._pause()
        self._runner = None

    def _require_wanted(self, read: _Read) -> None:
        client = read.client()
        if client is ClientState.GONE or read.result.cancelled():
            self._counters.reads_dropped += 1
            raise ClientGone
        # Most such clients have gone too. The few that still listen are served, unless others wait.
        is_in_the_way = len(self._reads) > 1 and self._clock_s() - read.since_s > _HALF_CLOSED_GRACE_S
        if client is ClientState.HALF_CLOSED and is_in_the_way:
            self._counters.reads_dropped += 1
            raise self._busy()

    def _refusal(self) -> Problem:
        self._counters.reads_refused += 1
        return self._busy()

    def _busy(self) -> Problem:
        waited_s = min(self._wait_max_s, self._clock_s() - self._reads[0].since_s) if self._reads else 0
        return Problem(self._code, headers=[(b"retry-after", b"%d" % (1 + waited_s))])
