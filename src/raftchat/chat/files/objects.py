"""Which files of messages are verified in the bucket, and which were deleted lately, as rows of the state's table."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple

import msgspec

from raftchat.chat.keyspaces import Space
from raftchat.chat.values import Natural
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

FOLDER = "files/"


class BucketObject(NamedTuple):
    digest: str
    generation: int
    """The period in which it was written (`bucket.py`). It is part of the object's name."""
    size_bytes: int
    tag: int = 0
    """A hash of its ETag, by which a list of the bucket shows that it was overwritten."""


def object_name(digest: str, generation: int | str) -> str:
    """Return the object's key, relative to the bucket's prefix."""
    return f"{FOLDER}{digest}.{generation}"


class Objects:
    def __init__(self, table: Table, on_change: Callable[[str], None]) -> None:
        self.count = 0
        self.size_bytes = 0
        self.period = 0
        """The current period, under which deleted files are recorded. 0: the bucket is not in use."""
        self._on_change = on_change
        self._stored = Keyspace(table, Space.OBJECT_OF_FILE)
        self._released = Keyspace(table, Space.FILES_RELEASED_IN_PERIOD)

    def __bool__(self) -> bool:
        return bool(self.period)

    def get(self, digest: str) -> BucketObject | None:
        row = self._stored.get(bytes.fromhex(digest)) if self.count else None
        return None if row is None else BucketObject(digest, *row)

    def each(self, after: str = "") -> Iterator[BucketObject]:
        """Yield the recorded objects in the order of their digests."""
        rows = self._stored.scan(start=(bytes.fromhex(after),) if after else ())
        return (BucketObject(digest, *row) for raw, *row in rows if (digest := raw.hex()) != after)

    def add(self, stored: BucketObject) -> None:
        self.remove(stored.digest)
        self._stored.put((bytes.fromhex(stored.digest),), stored[1:])
        self._count(stored, 1)

    def remove(self, digest: str) -> None:
        if (stored := self.get(digest)) is not None:
            self._stored.remove(bytes.fromhex(digest))
            self._count(stored, -1)

    def _count(self, stored: BucketObject, step: int) -> None:
        self.count += step
        self.size_bytes += step * stored.size_bytes
        self._on_change(stored.digest)

    def release(self, digest: str) -> None:
        """Record that the file's last message is gone. Its objects stay for the backups until this period expires."""
        if self.period:
            self.remove(digest)
            self._released.put((self.period, bytes.fromhex(digest)))

    def was_released_in(self, periods: Iterable[int], digest: str) -> bool:
        raw = bytes.fromhex(digest)
        return any(self._released.get(period, raw) is not None for period in periods)

    def has_released(self) -> bool:
        """Whether a file was deleted in a period that has not expired."""
        return next(self._released.scan(), None) is not None

    def forget_released(self, last_period: int) -> None:
        self._released.cut(stop=(last_period + 1,))

    def clear(self) -> None:
        """Remove all records without calling `on_change`: there may be millions."""
        self._stored.cut()
        self._released.cut()
        self.count = self.size_bytes = self.period = 0

    def summary(self) -> tuple[int, int, int]:
        return self.count, self.size_bytes, self.period

    def load_summary(self, value: Any) -> None:
        self.count, self.size_bytes, self.period = msgspec.convert(value, tuple[Natural, Natural, Natural])
