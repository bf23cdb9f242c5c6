"""A cache of verified log records: the simulator neither reads nor hashes a record again while its bytes are unchanged.

A run reads the same record many times: after the append, in maintenance, for an index, and for each follower. Results
are stored with the simulated file, by offset, and a write there invalidates them. `check_record` and `salt` are pure
functions, so they are cached by their arguments. Errors are not cached. Does not know the run.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator
from contextlib import contextmanager
from functools import lru_cache

from tests.support.reference_log import index as log_index
from tests.support.reference_log import lookup, part, records
from tests.support.reference_log import segment as log_segment
from tests.support.reference_log.records import Header
from tests.support.reference_log.segment import SegmentFile

from .disk import SimFile

_RECORDS_MAX = 1 << 14
_SALTS_MAX = 1 << 12

_plain_record, _plain_records_of = SegmentFile.record, log_index.records_of


@contextmanager
def remembered_checks() -> Iterator[None]:
    """Within this block, for the reference log on a simulated disk."""
    plain, plain_salt = records.check_record, records.salt
    remembered = lru_cache(_RECORDS_MAX)(plain)
    log_index.check_record = log_segment.check_record = remembered  # type: ignore[assignment,attr-defined]
    records.salt = lru_cache(_SALTS_MAX)(plain_salt)
    SegmentFile.record = _record  # type: ignore[method-assign]
    _use_records_of(_records_of)
    try:
        yield
    finally:
        log_index.check_record = log_segment.check_record = plain  # type: ignore[attr-defined]
        records.salt = plain_salt
        SegmentFile.record = _plain_record  # type: ignore[method-assign]
        _use_records_of(_plain_records_of)


def _use_records_of(function: object) -> None:
    for module in (log_index, part, lookup):
        module.records_of = function  # type: ignore[attr-defined]


def _record(self: SegmentFile, index: int) -> tuple[bytes, Header]:
    """`SegmentFile.record`."""
    found: dict[int, tuple[bytes, Header]] = self.file.found  # type: ignore[attr-defined]
    at = index - self.base_index
    if self.header.revision:
        self.walk(index)
        at = bisect_left(self.indexes, index)
    else:
        noted = len(self.indexes)
        while noted <= at and (known := found.get(self.offsets[noted])) and known[1].index == self.base_index + noted:
            self.note(known[1].index, len(known[0]))
            noted += 1
        if at >= noted:
            self.walk(index)
    if 0 <= at < len(self.indexes) and self.indexes[at] == index:
        offset = self.offsets[at]
        if (known := found.get(offset)) and known[1].index == index:
            return known
        known = _plain_record(self, index)
        self.file.remember(offset, known)  # type: ignore[attr-defined]
        return known
    return _plain_record(self, index)


def _records_of(segment: SegmentFile, offset: int, index: int, last_index: int) -> Iterator[tuple[int, bytes, Header]]:
    """`log_index.records_of`."""
    file: SimFile = segment.file  # type: ignore[assignment]
    gaps = segment.header.revision != 0
    while index <= last_index and not (gaps and offset == segment.header.size_bytes):
        known = file.found.get(offset)
        if known is None or known[1].index < index or (known[1].index > index and not gaps):
            # Also what is wrong is for the plain one to tell.
            found = next(_plain_records_of(segment, offset, index, last_index), None)
            if found is None:
                return
            known = found[1:]
            file.remember(offset, known)
        data, header = known
        if header.index > last_index:
            return
        yield offset, data, header
        index = header.index + 1
        offset += len(data)
