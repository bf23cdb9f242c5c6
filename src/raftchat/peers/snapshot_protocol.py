"""The snapshot transfer protocol, for both ends, without I/O.

The receiver sends requests, and the sender answers them in order. Each request and each answer's head is

    u32 size of what follows | JSON object        (little-endian)

With a cluster key (`key_proof.py`), a MAC precedes the JSON and counts in that size. A file then comes in chunks of
SEALED_CHUNK_BYTES, the last one shorter, each followed by its MAC. The receiver stores a chunk only after verifying it.
The files' own checksums would not do, because anybody can compute them. A strong hash of each file in the manifest
would have to be computed before its first byte is sent.

| request | answer |
|---|---|
| `{"Want":"manifest","Index":n,"Room":bytes}` | the manifest of a snapshot at or above that index, or `{"Error":…}` |
| `{"Want":"file","Name":…,"Offset":n}` | `{"Size":n}`, then so many bytes of it from the offset on, or an error |

`Room` is the receiver's disk space for the files. `"Spared":true` beside a manifest means that the sender leads and can
do so without the receiver. Earlier versions send neither. A manifest names whole files, so a new connection can resume
a broken transfer. It has `Tables` only if the snapshot names such files.

Knows neither sockets nor disks, nor what is in the files.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from struct import Struct
from typing import Any

import orjson

from raftchat.datadir import table_files
from raftchat.datadir.table_files import TableName
from raftchat.peers.key_proof import MAC_SIZE_BYTES, Mac

FRAME_MAX_BYTES = 16 * 1024 * 1024
"""A manifest has about 150 bytes for each segment."""
SEALED_CHUNK_BYTES = 64 * 1024
_SIZE = Struct("<I")
_SNAPSHOT_NAME = re.compile(r"[0-9]{20}-[0-9]{1,20}\.snapshot")
_SEGMENT_NAME = re.compile(r"[0-9]{8,10}-[0-9]{20}(-[0-9]{4,10})?\.log")
_FILE_NAME = re.compile("|".join(name.pattern for name in (_SNAPSHOT_NAME, _SEGMENT_NAME, table_files.NAME)))
_U64_MAX = (1 << 64) - 1


class BadTransfer(ValueError):
    """The peer sent invalid data. The connection is unusable."""


class Refused(Exception):
    """The sender cannot serve the request. The message is its reason."""


@dataclass(frozen=True, slots=True)
class SegmentFile:
    """A sealed segment. `last_index`: the last of its entries that counts."""

    name: str
    sequence: int
    base_index: int
    revision: int
    last_index: int
    segment_id: int
    size_bytes: int


@dataclass(frozen=True, slots=True)
class Manifest:
    """A snapshot, and the segments that it stands on, the oldest first."""

    index: int
    term: int
    snapshot_name: str
    snapshot_size_bytes: int
    segments: tuple[SegmentFile, ...]
    tables: tuple[TableName, ...] = ()

    @property
    def sizes_bytes(self) -> dict[str, int]:
        """By file name, in the order of the transfer. Segments come last, because the others are replaced sooner."""
        files: list[TableName | SegmentFile] = [*self.tables, *self.segments]
        return {self.snapshot_name: self.snapshot_size_bytes} | {file.name: file.size_bytes for file in files}

    @property
    def size_bytes(self) -> int:
        return sum(self.sizes_bytes.values())

    @property
    def first_index(self) -> int:
        """A lower bound of the first index that the sender can still replicate. Compacted segments do not count."""
        compacted = (segment.last_index + 1 for segment in self.segments if segment.revision)
        return max(compacted, default=self.segments[0].base_index)

    def encode(self) -> dict[str, Any]:
        tables = [{"Last": table.last_index, "ID": table.id, "Size": table.size_bytes} for table in self.tables]
        return {
            "Index": self.index,
            "Term": self.term,
            "Snapshot": {"Name": self.snapshot_name, "Size": self.snapshot_size_bytes},
            "Segments": [
                {
                    "Name": segment.name,
                    "Sequence": segment.sequence,
                    "Base": segment.base_index,
                    "Revision": segment.revision,
                    "Last": segment.last_index,
                    "ID": segment.segment_id,
                    "Size": segment.size_bytes,
                }
                for segment in self.segments
            ],
            **({"Tables": tables} if tables else {}),
        }

    @classmethod
    def decode(cls, fields: dict[str, Any]) -> Manifest:
        """Raises BadTransfer unless the file names are valid and the segments are contiguous up to the snapshot."""
        try:
            manifest = cls(
                _number(fields["Index"]),
                _number(fields["Term"]),
                _name(fields["Snapshot"]["Name"], _SNAPSHOT_NAME),
                _number(fields["Snapshot"]["Size"]),
                tuple(_segment(segment) for segment in fields["Segments"]),
                tuple(_table(table) for table in fields.get("Tables", ())),
            )
        except (KeyError, TypeError) as error:
            raise BadTransfer(f"a manifest without {error}") from None
        if not manifest.segments or manifest.segments[-1].last_index != manifest.index:
            raise BadTransfer("the segments do not end with the snapshot")
        for before, after in zip(manifest.segments, manifest.segments[1:], strict=False):
            if after.base_index != before.last_index + 1 or after.sequence <= before.sequence:
                raise BadTransfer(f"{after.name} does not follow {before.name}")
        if any(segment.last_index < segment.base_index - 1 for segment in manifest.segments):
            raise BadTransfer("a segment ends before it begins")
        return manifest


@dataclass(frozen=True, slots=True)
class WantManifest:
    index: int
    room_bytes: int | None = None
    """None: not known."""


@dataclass(frozen=True, slots=True)
class WantFile:
    name: str
    offset: int


def encode_want(want: WantManifest | WantFile, mac: Mac | None = None) -> bytes:
    if isinstance(want, WantManifest):
        room = {} if want.room_bytes is None else {"Room": want.room_bytes}
        return frame({"Want": "manifest", "Index": want.index, **room}, mac)
    return frame({"Want": "file", "Name": want.name, "Offset": want.offset}, mac)


def decode_want(fields: dict[str, Any]) -> WantManifest | WantFile:
    """Raises BadTransfer."""
    try:
        if fields["Want"] == "manifest":
            return WantManifest(_number(fields["Index"]), _number(fields["Room"]) if "Room" in fields else None)
        if fields["Want"] == "file":
            return WantFile(_name(fields["Name"], _FILE_NAME), _number(fields["Offset"]))
    except (KeyError, TypeError) as error:
        raise BadTransfer(f"a request without {error}") from None
    raise BadTransfer("an unknown request")


def frame(fields: dict[str, Any], mac: Mac | None = None) -> bytes:
    body = orjson.dumps(fields)
    assert len(body) <= FRAME_MAX_BYTES
    if mac is not None:
        body = mac.of(body) + body
    return _SIZE.pack(len(body)) + body


class Frames:
    """Cuts a stream into frames; what follows a frame may be raw bytes, which the caller takes with `take`."""

    def __init__(self, mac: Mac | None = None) -> None:
        """`mac` verifies the peer's frames, if there is a key. The caller verifies raw bytes with the same one."""
        self._buffer = bytearray()
        self._mac = mac

    def feed(self, data: bytes) -> None:
        self._buffer += data

    def next(self) -> dict[str, Any] | None:
        """The next frame; None: more is needed. Raises BadTransfer."""
        if len(self._buffer) < _SIZE.size:
            return None
        (size,) = _SIZE.unpack_from(self._buffer)
        if size > FRAME_MAX_BYTES + MAC_SIZE_BYTES:
            raise BadTransfer(f"a frame of {size} bytes")
        if len(self._buffer) < _SIZE.size + size:
            return None
        body = bytes(self._buffer[_SIZE.size : _SIZE.size + size])
        del self._buffer[: _SIZE.size + size]
        if self._mac is not None:
            tag, body = body[:MAC_SIZE_BYTES], body[MAC_SIZE_BYTES:]
            if not self._mac.verify(tag, body):
                raise BadTransfer("a frame that was not made with the key of this session")
        try:
            fields = orjson.loads(body)
        except orjson.JSONDecodeError as error:
            raise BadTransfer(f"a frame that is not JSON: {error}") from None
        if not isinstance(fields, dict):
            raise BadTransfer("a frame that is not an object")
        return fields

    def take(self, max_bytes: int) -> bytes:
        """Take up to `max_bytes` raw bytes that followed the last frame."""
        data = bytes(self._buffer[:max_bytes])
        del self._buffer[:max_bytes]
        return data


def _segment(fields: dict[str, Any]) -> SegmentFile:
    return SegmentFile(
        _name(fields["Name"], _SEGMENT_NAME),
        _number(fields["Sequence"]),
        _number(fields["Base"]),
        _number(fields["Revision"]),
        _number(fields["Last"]),
        _number(fields["ID"]),
        _number(fields["Size"]),
    )


def _table(fields: dict[str, Any]) -> TableName:
    return TableName(_number(fields["Last"]), _number(fields["ID"]), _number(fields["Size"]))


def _number(value: Any) -> int:
    if type(value) is not int or not 0 <= value <= _U64_MAX:
        raise BadTransfer(f"{value!r} is not an unsigned 64-bit integer")
    return value


def _name(value: Any, pattern: re.Pattern[str]) -> str:
    """Names become paths, so accept only the file names that a node creates."""
    if not isinstance(value, str) or pattern.fullmatch(value) is None:
        raise BadTransfer(f"{value!r} is not a valid file name")
    return value
