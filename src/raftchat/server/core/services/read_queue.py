"""Runs expensive reads one after the other, in the time that posts and heartbeats leave.

If all ran at once, each would be as slow as the last, their clients would give up and ask again, and the overload would
feed itself. So a read waits for its turn, is refused at once if the queue is long, and is dropped if its client has
gone. Clients take turns, so one that asks without end delays and fills only its own share. Does not know what is read.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from itertools import islice
from typing import Any, NamedTuple

from raftchat.config import Config
from raftchat.server.core.http.body import ClientGone, ClientState
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.monitoring.counters import Counters
from raftchat.server.core.services.time_slices import TimeSlices

_SLICE_MIN_S, _SLICE_MAX_S = 0.001, 0.1
_SHARE = 1 / 2
"""A slice is this part of the time that all other work took since the last one. So a busy worker still serves reads."""
_HALF_CLOSED_GRACE_S = 0.25


class Requester(NamedTuple):
    name: int | str
    """An account's ID, or a guest's address."""
    state: Callable[[], ClientState]


@dataclass(slots=True)
class _Read:
    work: Callable[[TimeSlices], Awaitable[Any]]
    client: Requester
    since_s: float
    first_since_s: float
    """Since when no other read of its client is ahead of it."""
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
        self._reads: dict[int | str, deque[_Read]] = {}
        """By client, in the order of their turns. The first read of the first one runs."""
        self.length = 0
        self._runner: asyncio.Task[None] | None = None

    @property
    def _first(self) -> _Read:
        return next(iter(self._reads.values()))[0]

    async def run[T](self, client: Requester, work: Callable[[TimeSlices], Awaitable[T]]) -> T:
        """The result of `work`, which must wait for nothing but its slices. Raises ClientGone, Problem, as `work` does.

        The state may change between the end of `work` and the return, so check rights afterwards.
        """
        now_s = self._clock_s()
        if self._is_slow(client, now_s) or (self.length >= self._length_max and not self._displace(client)):
            raise self._refusal()
        result: asyncio.Future[T] = asyncio.get_running_loop().create_future()
        self._reads.setdefault(client.name, deque()).append(_Read(work, client, now_s, now_s, result))
        self.length += 1
        if self._runner is None:
            self._runner = asyncio.create_task(self._run_all())
        return await result

    def _is_slow(self, client: Requester, now_s: float) -> bool:
        """Whether the next client has long waited for its turn, or this client's own reads have waited long."""
        began_s = [reads[0].first_since_s for reads in islice(self._reads.values(), 1, 2)]
        began_s += (read.since_s for read in islice(self._reads.get(client.name, ()), 1, 2))
        return any(now_s - each > self._wait_max_s / 2 for each in began_s)

    def _displace(self, client: Requester) -> bool:
        """Refuse the newest read of whoever has the most, if they have clearly more than this client."""
        most = max(self._reads.values(), key=len)
        if len(most) <= len(self._reads.get(client.name, ())) + 1:
            return False
        self.length -= 1
        if not (result := most.pop().result).done():
            result.set_exception(self._refusal())
        return True

    async def pause_if_due(self) -> None:
        """Raises if the running read is not wanted any more."""
        if self._clock_s() >= self._until_s:
            await self._pause()
            self._require_wanted(self._first)

    async def _pause(self) -> None:
        paused_s = self._clock_s()
        await asyncio.sleep(0)
        now_s = self._clock_s()
        self._until_s = now_s + min(_SLICE_MAX_S, max(_SLICE_MIN_S, (now_s - paused_s) * _SHARE))

    async def _run_all(self) -> None:
        self._until_s = self._clock_s() + _SLICE_MIN_S
        while self._reads:
            read = self._first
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
            self._end_turn(read.client)
            if self._reads and self._clock_s() >= self._until_s:
                await self._pause()
        self._runner = None

    def _end_turn(self, client: Requester) -> None:
        reads = self._reads.pop(client.name)
        reads.popleft()
        self.length -= 1
        if reads:
            reads[0].first_since_s = self._clock_s()
            self._reads[client.name] = reads

    def _require_wanted(self, read: _Read) -> None:
        client = read.client.state()
        if client is ClientState.GONE or read.result.cancelled():
            self._counters.reads_dropped += 1
            raise ClientGone
        # Most such clients have gone too. The few that still listen are served, unless others wait.
        is_in_the_way = self.length > 1 and self._clock_s() - read.since_s > _HALF_CLOSED_GRACE_S
        if client is ClientState.HALF_CLOSED and is_in_the_way:
            self._counters.reads_dropped += 1
            raise self._busy()

    def _refusal(self) -> Problem:
        self._counters.reads_refused += 1
        return self._busy()

    def _busy(self) -> Problem:
        waited_s = min(self._wait_max_s, self._clock_s() - self._first.since_s) if self._reads else 0
        return Problem(self._code, headers=[(b"retry-after", b"%d" % (1 + waited_s))])
