"""Groups linearizable reads into ReadIndex rounds (dissertation 6.4), with one round in flight at a time.

A read may only use a round that began after the read did. So a read that arrives during a round waits for the next.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Protocol

from raftchat.server.core.services.link._queues import Waiting

if TYPE_CHECKING:
    from raftchat.server.core.services.link._queues import Read

Resolve = Callable[[int], None]
"""Called with the index that must be applied before reading; 0: no leader confirmed one."""


class BatchTimer(Protocol):
    """The part of `batch_timer.BatchTimer` that rounds use."""

    def decided(self, count: int) -> None: ...
    def holds(self, waiting: int, in_flight: int) -> bool: ...


def _resolve_each(reads: list[Read], index: int) -> None:
    for _, resolve in reads:
        resolve(index)


class ReadRounds:
    def __init__(self, send: Callable[[int], None], batch_timer: BatchTimer) -> None:
        """`send(context)` asks the Raft process, which replies through `answer`. `batch_timer` holds reads back so that
        more can join. It must call `start` when the wait ends."""
        self.resolve_reads: Callable[[list[Read], int], None] = _resolve_each
        """The fast path replaces it, to answer equal reads together."""
        self._send = send
        self._batch_timer = batch_timer
        self._context = 0
        self._in_flight: list[Read] = []
        self.waiting = Waiting()
        """The reads for the next round."""
        self.rounds = 0

    def __len__(self) -> int:
        return len(self._in_flight) + len(self.waiting.reads)

    def join(self, deadline_ms: float, resolve: Resolve) -> None:
        """Wait for a round that has not begun yet; `begin` must be called at the end of the iteration."""
        self.waiting.reads.append((deadline_ms, resolve))

    def begin(self) -> None:
        """Start a round for all waiting reads, unless one is in flight or the batch timer holds them."""
        count = len(self.waiting.reads)
        if count and not self._in_flight and not self._batch_timer.holds(count, 0):
            self.start()

    def start(self) -> None:
        """Like `begin`, but without waiting for more reads."""
        if self._in_flight or not self.waiting.reads:
            return
        self._in_flight = self._take()
        self._context += 1
        self.rounds += 1
        self._send(self._context)

    def answer(self, context: int, index: int) -> None:
        if context == self._context and self._in_flight:
            self._end(index)

    def expire(self, now_ms: float) -> None:
        """Reads that have waited up to their deadline fail. A round that is overdue does not hold up the next one."""
        overdue = bool(self._in_flight) and self._in_flight[0][0] <= now_ms
        for deadline_ms, resolve in self._take():
            if deadline_ms <= now_ms:
                resolve(0)
            else:
                self.join(deadline_ms, resolve)
        if overdue:
            self._end(0)

    def _end(self, index: int) -> None:
        answered, self._in_flight = self._in_flight, []
        self.resolve_reads(answered, index)
        # Most of these clients ask again soon, so the next round briefly waits for them.
        self._batch_timer.decided(len(answered) + len(self.waiting.reads))
        self.begin()

    def _take(self) -> list[Read]:
        waiting = self.waiting.reads.copy()
        self.waiting.reads.clear()
        return waiting
