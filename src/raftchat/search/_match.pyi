"""Compares records with the clauses of a query. `indexes`, `skip` and `among` raise CorruptLog."""

from collections.abc import Sequence
from typing import final

from raftchat._log import Mapped
from raftchat.search.query import Clause

@final
class Records:
    """The records of one segment."""

    def __init__(self, segment: Mapped) -> None: ...
    @property
    def has_damage(self) -> bool:
        """Whether `skip_damaged` or `Matcher.scan` has left out a damaged record."""

    def indexes(self, steps: bytes, candidates: bytes) -> list[int]:
        """Return the log indexes of a run's `candidates`, which has a bit for each record. No checksum is verified."""

    def skip_damaged(self, offset: int, index: int, size_bytes: int) -> tuple[int, int]:
        """Return the offset and lowest index of the record after `size_bytes` or more, passing over damaged records."""

    def skip(self, offset: int, index: int, size_bytes: int) -> tuple[int, int]:
        """Return the offset and lowest index of the record after `size_bytes` or more, or after the segment's last."""

class Matcher:
    """Finds the records that satisfy clauses. A hit is (index, key, whether it is an edit). Hits come newest first."""

    def __init__(self, clauses: Sequence[Clause], first_id: int, last_id: int) -> None:
        """Posts outside the range of IDs are no hits. Edits may lie anywhere."""

    def matches(self, record: bytes) -> bool:
        """Whether a record satisfies the clauses. It needs no index, time or checksum."""

    def scan(self, records: Records, offset: int, end: int) -> list[tuple[int, bytes, bool]]:
        """Return the hits between two offsets. Damaged records are left out."""

    def among(
        self, records: Records, steps: bytes, candidates: bytes, below: int, size_bytes: int
    ) -> tuple[list[tuple[int, bytes, bool]], int]:
        """Compare about `size_bytes` of a run's candidates (a bit for each record), backwards from number `below`.

        Return the hits, and the `below` to continue with, which is 0 at the end.
        """
