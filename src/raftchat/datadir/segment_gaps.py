"""Finds the gaps of a damaged segment, reads the records around them, and fills them with those of another member.

Records are the same on every node, except for their first 16 bytes (docs/dev/log-format.md, "Record"). Between these
functions they travel *unsalted*: as if segment ID and `synced` were 0.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from struct import Struct
from typing import NamedTuple

import xxhash

from raftchat._log import KIND_POST, RECORD_HEADER_BYTES, Segment
from raftchat.datadir.bad_sectors import read_intact
from raftchat.datadir.segment_files import SegmentFile, new_segment_id, pack_header
from raftchat.datadir.segment_records import Records
from raftchat.log.check import Place, find, walk

_SALT = Struct("<QQ")
_HEADER = Struct("<QQI4xQQ")
"""Of a record: checksum, synced, body size, index, term."""
_KIND_AT = 20
_KIND_EDIT = 21
_KIND_FILE_TEXT = 150
_KINDS_OF_COMPACTED = (KIND_POST, _KIND_EDIT, _KIND_FILE_TEXT)


@dataclass(frozen=True, slots=True)
class Gap:
    """Bytes that hold no valid record, and the entries that belong there. A compacted segment had only some of them."""

    offset: int
    end: int | None
    """The offset of the next valid record. None: there is none."""
    first_index: int
    last_index: int
    next_term: int
    """The term of that next record, or 0."""
    reason: str


class ValidRange(NamedTuple):
    """Valid records without a gap between them, and the entries that they stand for."""

    offset: int
    end: int
    first_index: int
    last_index: int


@dataclass(frozen=True, slots=True)
class Survey:
    file: SegmentFile
    last_index: int
    valid_ranges: list[ValidRange]
    """Before each gap, and after the last one if a valid record follows. Some may be empty."""
    gaps: list[Gap]
    has_bad_sector: bool = False
    """The disk could not read some page, in a gap or behind the last record."""


class RecordBatch(NamedTuple):
    """What a member has of the entries from some index up to `last_index`."""

    records: bytes
    """Unsalted."""
    last_index: int
    is_whole: bool
    """Every entry is there as it was written. Otherwise compaction has dropped or blanked what was removed."""


def survey(
    file: SegmentFile, last_index: int, on_bytes: Callable[[int], None] = lambda count: None, *, from_disk: bool = False
) -> Survey:
    """Check the records up to `last_index`, which for a compacted segment must be its last. Raises OSError.

    `from_disk`: past the page cache.
    """
    valid_ranges, gaps = [], []
    with Records(file, on_bytes=on_bytes, from_disk=from_disk) as records:
        while True:
            start = records.place
            fault = records.walk(last_index)
            reached = last_index if fault is None else fault.index - 1
            valid_ranges.append(ValidRange(start.offset, records.place.offset, start.index, reached))
            if fault is None:
                break
            following, _ = next(records.later(last_index), (None, 0))
            if following is None:
                gaps.append(Gap(fault.offset, None, fault.index, last_index, 0, fault.reason))
                break
            header = b"".join(read_intact(file.path, following.offset, following.offset + _HEADER.size))
            term = _HEADER.unpack(header)[-1]
            gaps.append(Gap(fault.offset, following.offset, fault.index, following.index - 1, term, fault.reason))
            records.place = following
        return Survey(file, last_index, valid_ranges, gaps, bool(records.bad_pages))


def read_batch(found: Survey, first_index: int, last_index: int, size_max_bytes: int) -> RecordBatch | None:
    """The records from `first_index` up to a gap or a limit, but at least one. None: that entry lies in a gap."""
    file = found.file
    valid = next((one for one in found.valid_ranges if one.first_index <= first_index <= one.last_index), None)
    if valid is None:
        return None
    last_index = min(last_index, valid.last_index)
    # `find` begins 8 bytes after the offset that it is given.
    data = b"".join([bytes(8), *read_intact(file.path, valid.offset, valid.end)])
    start = end = (find(data, 0, file.segment_id, first_index - 1, last_index) or (len(data),))[0]
    for offset, stop, index, _ in _headers(data, start):
        if index > last_index:
            break
        if offset > start and stop - start > size_max_bytes:
            last_index = index - 1
            break
        end = stop
    return RecordBatch(_resalted(data[start:end], file.segment_id, 0, 0), last_index, not file.revision)


def is_valid(found: RecordBatch, first_index: int) -> bool:
    """Whether these are intact records of the entries that the batch claims."""
    place, fault = walk(found.records, Place(0, first_index, 0, 0, 0), 0, found.last_index, gaps=not found.is_whole)
    return fault is None and place.offset == len(found.records) and first_index <= found.last_index


def last_term(records: bytes) -> int:
    """0 if there are no records."""
    return max((term for *_, term in _headers(records, 0)), default=0)


def fill(file: SegmentFile, gap: Gap, records: bytes) -> bool:
    """Write a plain segment's lost records in place. False: their size is not that of the gap. Raises OSError.

    Every process that maps the file sees them at once, and the segment's indexes stay right. Durable on return.
    """
    assert not file.revision
    end = gap.offset + len(records)
    if end > file.size_bytes or gap.end not in (None, end):
        return False
    with open(file.path, "r+b") as target:
        target.seek(gap.offset)
        target.write(_resalted(records, 0, file.segment_id, file.base_index - 1))
        target.flush()
        os.fdatasync(target.fileno())
    return True


def write_compaction_source(found: Survey, fillings: Sequence[bytes], following: SegmentFile) -> Segment:
    """Write a temporary compacted segment with the valid posts and edits, and those of each gap. Raises OSError.

    It is only an input for compaction, which drops what was removed. `following`: the segment after the damaged one.
    """
    file, segment_id = found.file, found.file.segment_id
    path = os.path.join(os.path.dirname(file.path), f"repair-{new_segment_id():016x}.tmp")
    header = replace(
        file,
        revision=file.revision or 1,
        last_index=found.last_index,
        last_term=following.prev_term,
        last_time_ms=following.prev_time_ms,
    )
    records = 0
    try:
        with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, 0o600), "wb") as target:
            target.seek(header.start.offset)
            for valid, filling in zip(found.valid_ranges, [*fillings, b""], strict=False):
                intact = b"".join(read_intact(file.path, valid.offset, valid.end))
                for data in (intact, _resalted(filling, 0, segment_id, file.base_index - 1)):
                    for offset, end, *_ in _headers(data, 0):
                        if data[offset + _KIND_AT] in _KINDS_OF_COMPACTED:
                            target.write(data[offset:end])
                            records += 1
            size_bytes = target.tell()
            target.seek(0)
            target.write(pack_header(replace(header, size_bytes=size_bytes, records=records), file.edits))
    except BaseException:
        with contextlib.suppress(OSError):
            os.unlink(path)
        raise
    return Segment(file.sequence, file.base_index, segment_id, path, header.revision, found.last_index, size_bytes)


def _headers(data: bytes | bytearray, offset: int) -> Iterator[tuple[int, int, int, int]]:
    """Offset, end, index and term of each record from `offset` on. The records must have been checked."""
    while offset < len(data):
        _, _, body_size, index, term = _HEADER.unpack_from(data, offset)
        end = offset + RECORD_HEADER_BYTES + body_size + (-body_size & 7)
        yield offset, end, index, term
        offset = end


def _resalted(records: bytes, old_id: int, new_id: int, synced: int) -> bytes:
    """The checksums are not computed anew, so a record that changed since its check still fails the next one."""
    data, new_salt = bytearray(records), xxhash.xxh3_64_intdigest(_SALT.pack(new_id, synced))
    for offset, *_ in _headers(records, 0):
        checksum, old_synced = _SALT.unpack_from(records, offset)
        old_salt = xxhash.xxh3_64_intdigest(_SALT.pack(old_id, old_synced))
        _SALT.pack_into(data, offset, checksum ^ old_salt ^ new_salt, synced)
    return bytes(data)
