"""The queue of proposals and reads that wait for a leader: in arrival order, limited in time and size.

A proposal waits only if it certainly was not appended: no leader was known or connected, or the receiver answered that
it does not lead. A proposal that may have reached a leader's log is never queued again.
"""

from __future__ import annotations

from bisect import insort
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from math import inf
from typing import Protocol

from raftchat.ipc.frames import Accepted, Buffer, Refusal

READ_SIZE_BYTES = 64
"""The size charged for a waiting read."""


class Client(Protocol):
    """Receives the answers to a worker's requests."""

    def accepted(self, accepted: Accepted) -> None: ...
    def refused(self, batch: int, reason: Refusal) -> None: ...
    def read_at(self, context: int, index: int) -> None: ...


@dataclass(slots=True, order=True)
class QueuedRequest:
    number: int
    """Grows with each arrival."""
    deadline_ms: float = field(compare=False)
    client: Client = field(compare=False)
    size_bytes: int = field(compare=False)


@dataclass(slots=True, order=True)
class Proposal(QueuedRequest):
    """One batch. While forwarded, it acts as a proxy for its client, so that NO_LEADER can queue it again."""

    batch: int = field(compare=False)
    records: Buffer = field(compare=False)
    requeue: Callable[[Proposal], bool] = field(compare=False)
    """Queues the proposal again; False: it may not wait any more."""

    def accepted(self, accepted: Accepted) -> None:
        self.client.accepted(accepted)

    def refused(self, batch: int, reason: Refusal) -> None:
        if reason is not Refusal.NO_LEADER or not self.requeue(self):
            self.client.refused(batch, reason)


@dataclass(slots=True, order=True)
class PendingRead(QueuedRequest):
    """A linearizable read."""

    context: int = field(compare=False)


class RequestQueue[T: QueuedRequest]:
    """A queue in arrival order, which is also deadline order."""

    def __init__(self, limit_bytes: int) -> None:
        self._limit_bytes = limit_bytes
        self._size_bytes = 0
        self.items: list[T] = []
        """Read-only for callers."""

    def put(self, item: T) -> bool:
        """Insert in arrival order. False: the queue is full."""
        if self._size_bytes + item.size_bytes > self._limit_bytes:
            return False
        self._size_bytes += item.size_bytes
        insort(self.items, item)
        return True

    def drain(self, submit: Callable[[T], bool]) -> None:
        """Pass items to `submit` in order until it returns False. That item stays queued."""
        while self.items:
            item = self.items[0]
            self._drop(1)
            if not submit(item):
                # The item was just removed, so it still fits.
                self._size_bytes += item.size_bytes
                insort(self.items, item)
                return

    def expired(self, now_ms: float) -> Iterator[T]:
        """Remove and return the items whose deadline has passed, in order. With inf: all items."""
        count = 0
        while count < len(self.items) and self.items[count].deadline_ms <= now_ms:
            count += 1
        expired = self.items[:count]
        self._drop(count)
        return iter(expired)

    def _drop(self, count: int) -> None:
        self._size_bytes -= sum(item.size_bytes for item in self.items[:count])
        del self.items[:count]

    @property
    def deadline_ms(self) -> float:
        """The earliest deadline; inf if the queue is empty."""
        return self.items[0].deadline_ms if self.items else inf
