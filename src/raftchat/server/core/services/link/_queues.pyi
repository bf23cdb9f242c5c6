"""The posts and reads that wait to be sent to the Raft process. The fast path adds to them without a Python call."""

from collections.abc import Callable
from typing import final

from raftchat.server.core.services.link.pending import Resolve

Read = tuple[float, Callable[[int], None]]

@final
class Outbox:
    """The records of the next batch, their callbacks, and the digests of their keys' other forms."""

    records: list[bytes]
    waiting: list[Resolve]
    others: list[bytes]
    """Empty for a record without a key."""
    size_bytes: int
    open_bytes: int
    """Up to this size, posts may be added without asking the link. The link's next flush resets it."""

    def __len__(self) -> int: ...
    def add(self, record: bytes, resolve: Resolve, other: bytes) -> None: ...
    def empty(self) -> tuple[list[bytes], list[Resolve], list[bytes]]:
        """Remove and return the three lists."""

@final
class Waiting:
    """Reads that wait for their round."""

    reads: list[Read]
    """(Deadline in ms of loop time, callback for the read index). The list object is never replaced."""
    deadline_ms: float
    """The deadline for reads that join directly, until the link's next flush. 0: they must call the link."""
