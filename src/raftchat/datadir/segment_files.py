"""Reads the names and headers of segment files, and finds the live ones. Locks and changes nothing.

For `verify`, `backup` and `restore`, of a stopped or running directory, or a copy of either (docs/dev/log-format.md).
Does not read records (`segment_records.py`).
"""

from __future__ import annotations

import os
import re
import secrets
from collections.abc import Sequence
from dataclasses import dataclass
from struct import Struct

import xxhash

from raftchat._log import CorruptLog, ForeignFile, LogError, NewerFormat
from raftchat.datadir.bad_sectors import UNREADABLE, TolerantFile
from raftchat.log.check import Place

INDEX_MAX = 2**63 - 1
SMALL_BYTES = 4096
"""The size of a segment for the few entries that a restore or a takeover writes."""
BAD_CHECKSUM = "the checksum of the segment header does not match"
_PLAIN = Struct("<B7sQIIQQQQ")
_COMPACTED = Struct("<B7sQIIQQQQQQQIIQ")
_CHECKSUM = Struct("<Q")
_MAGIC = b"rc-log\n"
_NAME = re.compile(r"(\d{8,10})-(\d{20})(?:-(\d{4,10}))?\.log")


@dataclass(frozen=True, slots=True)
class SegmentFile:
    """A segment's validated name and header."""

    path: str
    sequence: int
    prev_sequence: int
    base_index: int
    prev_term: int
    prev_time_ms: int
    segment_id: int
    size_bytes: int
    """According to the header. An interrupted copy is shorter."""
    revision: int
    """0: a plain segment; above: compacted."""
    last_index: int
    """The last entry that a compacted segment covers, with `last_term` and `last_time_ms`. Else 0."""
    last_term: int
    last_time_ms: int
    records: int
    """The number of records in a compacted segment. Else 0."""
    edits: int = 0
    """How many of these are edits."""

    @property
    def name(self) -> str:
        return os.path.basename(self.path)

    @property
    def start(self) -> Place:
        """Before the first record."""
        offset = (_COMPACTED if self.revision else _PLAIN).size + _CHECKSUM.size
        return Place(offset, self.base_index, self.prev_term, self.prev_time_ms, 0)


def new_segment_id() -> int:
    """Random, and never 0."""
    return secrets.randbits(64) | 1


def is_segment(name: str) -> bool:
    """Whether a file of the log directory is meant to be a segment."""
    return name.endswith(".log")


def paths(log_directory: str) -> list[str]:
    """The paths of all segments, sorted by name. Empty if the directory is missing. Raises OSError."""
    names = os.listdir(log_directory) if os.path.isdir(log_directory) else []
    return [os.path.join(log_directory, name) for name in sorted(names) if is_segment(name)]


def sequence_of(name: str) -> int | None:
    """None if `name` is not a segment's name."""
    match = _NAME.fullmatch(name)
    return int(match[1]) if match else None


def base_index_of(path: str) -> int:
    """Return the first index that a segment's name states, or 0 if it is not a segment's name."""
    match = _NAME.fullmatch(os.path.basename(path))
    return int(match[2]) if match else 0


def path_of(log_directory: str, sequence: int, base_index: int, revision: int = 0) -> str:
    suffix = f"-{revision:04}" if revision else ""
    return os.path.join(log_directory, f"{sequence:08}-{base_index:020}{suffix}.log")


def read_header(path: str) -> SegmentFile:
    """Raises CorruptLog, ForeignFile, NewerFormat, OSError."""
    match = _NAME.fullmatch(os.path.basename(path))
    if match is None:
        raise ForeignFile(path, None, "not the name of a segment")
    with TolerantFile(path) as file:
        raw = file.read(0, _COMPACTED.size + _CHECKSUM.size)
        size = os.fstat(file.fd).st_size
    if file.bad_pages:
        raise CorruptLog(path, 0, UNREADABLE)
    if len(raw) < _PLAIN.size + _CHECKSUM.size:
        raise CorruptLog(path, 0, "the file is shorter than a segment header")
    if not any(raw[: _PLAIN.size]):
        raise CorruptLog(path, 0, "the segment header is zero")
    if raw[1:8] != _MAGIC:
        raise ForeignFile(path, 0, "not a segment of raft-chat")
    version = raw[0]
    if version > 3:
        raise NewerFormat(path, 0, f"format version {version}, this program knows 3")
    if not version or not _checksum_matches(raw):
        raise CorruptLog(path, 0, BAD_CHECKSUM)
    _, _, segment_id, sequence, prev_sequence, base_index, prev_term, prev_time_ms, size_bytes, *more = _layout(
        version
    ).unpack_from(raw)
    last_index, last_term, last_time_ms, revision, edits, records = more or (0, 0, 0, 0, 0, 0)
    if (sequence, base_index, revision) != (int(match[1]), int(match[2]), int(match[3] or 0)):
        raise CorruptLog(path, 0, "the file name disagrees with the segment header")
    sane = segment_id and prev_sequence < sequence and 1 <= base_index <= INDEX_MAX and size_bytes % 8 == 0
    if not sane or (version == 3) != (edits > 0) or (version >= 2 and not base_index <= last_index <= INDEX_MAX):
        raise CorruptLog(path, 0, "the segment header makes no sense")
    if size_bytes < size or (version >= 2 and size_bytes != size):
        raise CorruptLog(path, None, f"the file has {size} bytes, its header says {size_bytes}")
    return SegmentFile(
        path, sequence, prev_sequence, base_index, prev_term, prev_time_ms, segment_id, size_bytes, revision,
        last_index, last_term, last_time_ms, records, edits,
    )  # fmt: skip


def _layout(version: int) -> Struct:
    return _COMPACTED if version >= 2 else _PLAIN


def _checksum_matches(header: bytes) -> bool:
    size = _layout(header[0]).size
    return header[size : size + _CHECKSUM.size] == _CHECKSUM.pack(xxhash.xxh3_64_intdigest(header[:size]))


def has_corrupt_version(path: str) -> bool:
    """Whether a segment only seems newer: its header would be right with a known version. Raises OSError."""
    with open(path, "rb") as file:
        header = file.read(_COMPACTED.size + _CHECKSUM.size)
    return any(_checksum_matches(bytes([version]) + header[1:]) for version in (1, 2, 3))


def is_damaged_header(error: LogError) -> bool:
    """Whether a segment is called foreign or newer because its first bytes are wrong. Raises OSError."""
    if isinstance(error, NewerFormat):
        return has_corrupt_version(error.path)
    return isinstance(error, ForeignFile) and error.offset == 0


def pack_header(file: SegmentFile, edits: int) -> bytes:
    """The inverse of `read_header`. `edits`: the number of edit records in a compacted segment."""
    fields = (
        _MAGIC, file.segment_id, file.sequence, file.prev_sequence, file.base_index, file.prev_term, file.prev_time_ms,
        file.size_bytes,
    )  # fmt: skip
    if file.revision:
        more = (file.last_index, file.last_term, file.last_time_ms, file.revision, edits, file.records)
        packed = _COMPACTED.pack(3 if edits else 2, *fields, *more)
    else:
        packed = _PLAIN.pack(1, *fields)
    return packed + _CHECKSUM.pack(xxhash.xxh3_64_intdigest(packed))


def chain(files: Sequence[SegmentFile]) -> tuple[list[SegmentFile], list[SegmentFile]]:
    """The live segments, oldest first, and the obsolete ones (docs/dev/log-format.md, "Opening", step 2).

    Raises CorruptLog for a segment that cannot be classified because another one is missing.
    """
    counts: dict[int, SegmentFile] = {}
    for file in sorted(files, key=lambda file: (file.sequence, file.revision)):
        if counts.get(file.sequence, file).revision == file.revision and file.sequence in counts:
            raise CorruptLog(file.path, None, "another segment has the same sequence")
        counts[file.sequence] = file
    if not counts:
        return [], []
    live = [counts[max(counts)]]
    while (previous := counts.get(live[-1].prev_sequence)) is not None:
        if previous.base_index >= live[-1].base_index:
            raise CorruptLog(live[-1].path, 0, "its base index is not above that of the segment before it")
        live.append(previous)
    live.reverse()
    counted = {(file.sequence, file.revision) for file in live}
    others = [file for file in files if (file.sequence, file.revision) not in counted]
    for file in others:
        overridden = any(
            (file.sequence, file.revision) < (later.sequence, later.revision) and later.base_index <= file.base_index
            for later in live
        )
        if not overridden and not (live[0].prev_sequence == 0 and file.sequence < live[0].sequence):
            raise CorruptLog(file.path, None, "a segment is missing between this one and the next")
    return live, others
