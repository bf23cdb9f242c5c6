"""Checks the records of a segment file in C, without opening the log (docs/dev/log-format.md, "Record").

Used by `verify` and for copies. The caller supplies the segment id and the expected indexes. Never reads outside the
data.
"""

from typing import NamedTuple

Buffer = bytes | bytearray | memoryview

class Place(NamedTuple):
    """A position between two records."""

    offset: int
    """The next record's offset in the given data."""
    index: int  # type: ignore[assignment]  # hides tuple.index
    """The next entry's index; in a compacted segment, its lower bound."""
    term: int
    """The previous record's term; `time_ms` is its time."""
    time_ms: int
    records: int
    """The number of valid records so far."""

def walk(data: Buffer, place: Place, segment_id: int, last_index: int, gaps: bool = False) -> tuple[Place, str | None]:
    """Check records from `place` on. Returns where it stopped, and the fault there (None: it reached `last_index`).

    With `gaps`, for a compacted segment, indexes need only ascend, all records must be posts or edits, and the end of
    the data is no fault.
    """

def find(data: Buffer, offset: int, segment_id: int, index: int, last_index: int) -> tuple[int, int, int] | None:
    """The first valid record beyond `offset` of an entry in (index, last_index], at any multiple of 8: its offset,
    index and `synced`. None: there is none."""
