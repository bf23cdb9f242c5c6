"""Rewrites a segment without its unreadable records, for a restore (docs/dev/log-format.md).

The other records and the segment id stay. A plain segment may have no gaps, so no-op entries replace the lost ones; a
compacted segment omits them. After the snapshot only posts and dispensable commands may be skipped (`chat/part.py`).
Another lost command could change the meaning of all later entries, so the log ends there.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from struct import Struct

import orjson
import xxhash

from raftchat._log import KIND_NOOP, KIND_POST, RECORD_HEADER_BYTES
from raftchat.chat.commands import KIND_EDIT
from raftchat.chat.messages.message import is_value
from raftchat.chat.state import COMMANDS
from raftchat.datadir.bad_sectors import UNREADABLE, TolerantFile, read_intact
from raftchat.datadir.segment_files import INDEX_MAX, SegmentFile, pack_header
from raftchat.datadir.segment_records import Records
from raftchat.log.check import Place

_SALT = Struct("<QQ")
_HASHED = Struct("<IBBHQQQ")
"""Of a record's header: body size, kind, meta size, key size, index, term, time."""


@dataclass(frozen=True, slots=True)
class Gap:
    """Entries that cannot be read."""

    path: str
    offset: int | None
    """None: the whole file."""
    first_index: int
    last_index: int
    """A compacted segment held only some of the entries in this range."""
    reason: str
    room: str = ""
    """The room's name, if the damaged record still shows it."""
    is_end: bool = False
    """The log ends here, because later entries may depend on the lost ones."""

    def __str__(self) -> str:
        one = self.first_index == self.last_index
        entries = f"entry {self.first_index}" if one else f"entries {self.first_index} to {self.last_index}"
        where = "" if self.offset is None else f"byte {self.offset}: "
        end = "; one may have been a command, so nothing after it can be taken" if self.is_end else ""
        return f"{self.path}: {where}{entries}{f' in room {self.room}' if self.room else ''}: {self.reason}{end}"


@dataclass(frozen=True, slots=True)
class _Noops:
    """A range of no-op entries that fills a gap."""

    first_index: int
    last_index: int
    term: int
    time_ms: int


@dataclass(slots=True)
class RepairedSegment:
    """The readable parts of a segment."""

    file: SegmentFile
    place: Place
    """Behind the last record."""
    gaps: list[Gap] = field(default_factory=list)
    parts: list[tuple[int, int] | _Noops] = field(default_factory=list)
    """Byte ranges to copy, and the no-ops between them."""

    @property
    def is_cut(self) -> bool:
        """Whether the log ends at a gap in this segment."""
        return bool(self.gaps) and self.gaps[-1].is_end

    def write(self, path: str) -> None:
        """Write the repaired segment, without flushing it. Raises OSError."""
        file, edits = self.file, 0
        header_bytes = file.start.offset
        with open(path, "xb") as new:
            new.write(bytes(header_bytes))
            for part in self.parts:
                if isinstance(part, _Noops):
                    new.writelines(_noop_records(part, file.segment_id))
                    continue
                new.writelines(read_intact(file.path, *part))
                if file.revision:
                    data = b"".join(read_intact(file.path, *part))
                    edits += sum(kind == KIND_EDIT for _, kind, _, _ in records(data, 0))
            size_bytes = new.tell()
            if not file.revision:
                size_bytes = max(size_bytes, file.size_bytes)
                new.truncate(size_bytes)
            new.seek(0)
            new.write(pack_header(replace(file, size_bytes=size_bytes, records=self.place.records), edits))


def read(file: SegmentFile, last_index: int, covered_index: int, durable_hint: int) -> RepairedSegment:
    """Read a segment up to `last_index` (INDEX_MAX: to its end) and find its gaps. Raises OSError.

    `covered_index`: the snapshot's index. `durable_hint`: an index that the log is known to have held, or 0.
    """
    with Records(file) as records:
        repaired = RepairedSegment(file, records.place)
        start = records.place.offset
        while (fault := records.walk(last_index)) is not None:
            place = records.place
            following = next(records.later(last_index), None)
            if following is not None:
                until, end = following[0].index - 1, following[0].offset
            else:
                until = last_index if last_index != INDEX_MAX else covered_index
                end = place.offset + records.used_bytes() + 7 & ~7
            if until < place.index:
                if place.index <= durable_hint or fault.reason == UNREADABLE:
                    until = max(place.index, durable_hint)
                    gap = Gap(file.path, fault.offset, place.index, until, fault.reason, is_end=True)
                    repaired.gaps.append(gap)
                break
            with TolerantFile(file.path) as data:
                span = data.read(place.offset, end - place.offset)
            is_end = until > covered_index and (file.revision > 0 or not _has_no_command(span, until - place.index + 1))
            repaired.gaps.append(replace(_gap(file, place, until, span, fault.reason), is_end=is_end))
            if is_end:
                break
            repaired.parts.append((start, place.offset))
            start = end
            if not file.revision:
                repaired.parts.append(_Noops(place.index, until, max(place.term, 1), place.time_ms))
            records.place = place._replace(offset=end, index=until + 1)
            if following is None:
                break
        repaired.place = records.place
        repaired.parts.append((start, records.place.offset))
        return repaired


def _gap(file: SegmentFile, place: Place, until: int, span: bytes, reason: str) -> Gap:
    first_index, last_index, room = place.index, until, ""
    if len(span) >= RECORD_HEADER_BYTES:
        body_size, kind, _, key_size, index, _, _ = _HASHED.unpack_from(span, 16)
        is_one = RECORD_HEADER_BYTES + body_size + (-body_size & 7) == len(span)
        if is_one and first_index <= index <= last_index:
            first_index = last_index = index
        if is_one and kind in (KIND_POST, KIND_EDIT):
            name = span[RECORD_HEADER_BYTES:][:key_size].decode(errors="replace")
            room = repr(name) if name.isprintable() else ""
    return Gap(file.path, place.offset, first_index, last_index, reason, room)


def _has_no_command(span: bytes, entries: int) -> bool:
    """Whether the damaged bytes show that each of these entries is a post, a no-op or a dispensable command."""
    offset = 0
    for left in range(entries, 0, -1):
        begin = offset + RECORD_HEADER_BYTES
        if begin > len(span):
            return False
        body_size, kind, meta_size, key_size, _, _, _ = _HASHED.unpack_from(span, offset + 16)
        # The last record ends with the span, whatever its size field says.
        end = len(span) if left == 1 else begin + body_size
        if end > len(span):
            return False
        is_noop = end == begin and (kind == KIND_NOOP or left == 1)
        body, row = span[begin:end].rstrip(b"\0"), COMMANDS.get(kind)
        is_dispensable = row is not None and row.dispensable_if is not None and row.dispensable_if(key_size, body)
        if not (is_noop or is_dispensable or _is_post(body, kind, key_size + meta_size)):
            return False
        offset = end + (-body_size & 7)
    return True


def _is_post(body: bytes, kind: int, value_offset: int) -> bool:
    """Requires two signs in different parts of the record, because the damage could have produced one.

    Only a post's value begins and ends with a quotation mark.
    """
    if kind == KIND_POST:
        # Only the removal of a room has no value: there the last character is that of a name.
        return value_offset != len(body) and b'"' in (body[value_offset:][:1], body[-1:])
    try:
        value = orjson.loads(b"{%b}" % body[max(body.find(b'"User":"'), 0) :])
    except ValueError:
        return False
    return is_value(value)


def _noop_records(part: _Noops, segment_id: int) -> Iterator[bytes]:
    salt = xxhash.xxh3_64_intdigest(_SALT.pack(segment_id, 0))
    for index in range(part.first_index, part.last_index + 1):
        hashed = _HASHED.pack(0, KIND_NOOP, 0, 0, index, part.term, part.time_ms)
        yield _SALT.pack(xxhash.xxh3_64_intdigest(hashed) ^ salt, 0) + hashed


def records(data: bytes, offset: int) -> Iterator[tuple[int, int, bytes, int]]:
    """Index, kind, key and size in bytes of each record from `offset` on. The records must have been checked."""
    while offset <= len(data) - RECORD_HEADER_BYTES:
        body_size, kind, _, key_size, index, _, _ = _HASHED.unpack_from(data, offset + 16)
        if not kind:
            return
        begin = offset + RECORD_HEADER_BYTES
        size = RECORD_HEADER_BYTES + body_size + (-body_size & 7)
        yield index, kind, data[begin : begin + key_size], size
        offset += size
