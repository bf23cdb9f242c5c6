"""Snapshot files: the chat state after one entry, and the segments that it references (dissertation, chapter 5).

`<data dir>/snapshots/<index, 20 digits>-<term>.snapshot`; all integers are little-endian and unsigned:

```
offset  size  field
     0     1  version        1 without keys, 2 with, 3 with rows in the state, 4 with a table's files
     1     7  magic          "rc-snap"
     8     8  size_bytes     of the whole file, exactly
    16    16  checksum       XXH3-128 of all other bytes, these 16 left out (at this place in every version)
    32     8  index          of the last entry that the state is made of
    40     8  term           of that entry
    48     8  time_ms        log time of that entry
    56     8  epoch          the cluster's generation (identity.py)
    64     8  state size
    72     4  membership size
    76     4  segments       number of segments that it references
    80     4  cluster id size
    84     4  keys size      zero in version 1
    88     …  in version 4 only, the table's files: their number | for each, the oldest first:
              last_index | id | size_bytes; then XXH3-64 of the bytes from offset 32 to here; all of 8 bytes
     …     …  segments, the oldest first, each of six times 8 bytes:
              sequence | base_index | revision | last_index | segment_id | size_bytes
     …     …  cluster id, ASCII
     …     …  membership, as in the log's entries of kind 2
     …     …  state, as `chat.state` writes it: a JSON object, perhaps followed by a line feed and rows
     …     …  keys, as `chat.keys` writes them
```

Wrong magic, or a name that says another index or term: *foreign*. Right magic and checksum, version above 4: *newer*.
Any other mismatch: *corrupt*. A snapshot is immutable. It is written under a temporary name, flushed, read back from
the disk and compared before it is renamed. So its final name proves that it was written completely.

Does not know what a state holds, nor when a snapshot is due.
"""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from struct import Struct

import xxhash

from raftchat.datadir import table_files
from raftchat.datadir.bad_sectors import UNREADABLE, is_read_failure, reading
from raftchat.datadir.errors import CorruptFile, ForeignFile, NewerFormat
from raftchat.datadir.files import Buffer, sync_directory, write_durably
from raftchat.datadir.table_files import TableName
from raftchat.table.layers import Run
from raftchat.table.table import RUNS_MAX

VERSION = 4
MAGIC = b"rc-snap"
SIZE_MAX_BYTES = 2**32
"""Nothing larger is read into memory; a million rooms are 0.1 GiB."""

_START = Struct("<B7sQ")
_CHECKSUM = Struct("<QQ")
_FIELDS = Struct("<QQQQQIIII")
_SEGMENT = Struct("<QQQQQQ")
_NUMBER = Struct("<Q")
_TABLE = Struct("<QQQ")
_FIELDS_OFFSET = _START.size + _CHECKSUM.size
HEADER_SIZE_BYTES = _FIELDS_OFFSET + _FIELDS.size
_BEFORE_ROWS = b"}\n"
NAME = re.compile(r"([0-9]{20})-([0-9]{1,20})\.snapshot")
_TEMPORARY = re.compile(r"[0-9]{20}-[0-9]{1,20}\.snapshot\.tmp")


@dataclass(frozen=True, slots=True)
class SegmentName:
    """A sealed segment of the log as it was when the snapshot was taken (docs/dev/log-format.md)."""

    sequence: int
    base_index: int
    revision: int
    last_index: int
    segment_id: int
    size_bytes: int


@dataclass(frozen=True, slots=True)
class Snapshot:
    index: int
    """The last entry that the state includes."""
    term: int
    time_ms: int
    cluster_id: str
    epoch: int
    membership: bytes
    segments: tuple[SegmentName, ...]
    state: bytes
    keys: Sequence[Buffer] = ()
    """Idempotency keys of the entries up to `index`, in pieces: they may be many, and are not copied."""
    tables: tuple[TableName, ...] = ()
    """The files that hold most rows of the state, the oldest first. They lie in the same directory."""


def name(index: int, term: int) -> str:
    return f"{index:020}-{term}.snapshot"


def index_of(path: str) -> int:
    """The index in a snapshot's file name."""
    return int(os.path.basename(path).partition("-")[0])


def encode(snapshot: Snapshot) -> bytes:
    return b"".join(_pieces(snapshot))


def _pieces(snapshot: Snapshot) -> list[Buffer]:
    """The whole file, in order."""
    cluster_id = snapshot.cluster_id.encode("ascii")
    keys_size = sum(map(len, snapshot.keys))
    fields = _FIELDS.pack(
        snapshot.index,
        snapshot.term,
        snapshot.time_ms,
        snapshot.epoch,
        len(snapshot.state),
        len(snapshot.membership),
        len(snapshot.segments),
        len(cluster_id),
        keys_size,
    )
    if snapshot.tables:
        fields += _NUMBER.pack(len(snapshot.tables))
        fields += b"".join(_TABLE.pack(table.last_index, table.id, table.size_bytes) for table in snapshot.tables)
        fields += _NUMBER.pack(xxhash.xxh3_64_intdigest(fields))
    before_keys = b"".join(
        (
            fields,
            *(
                _SEGMENT.pack(s.sequence, s.base_index, s.revision, s.last_index, s.segment_id, s.size_bytes)
                for s in snapshot.segments
            ),
            cluster_id,
            snapshot.membership,
            snapshot.state,
        )
    )
    version = _version(snapshot.state, keys_size, snapshot.tables)
    start = _START.pack(version, MAGIC, _FIELDS_OFFSET + len(before_keys) + keys_size)
    return [start, _checksum(start, before_keys, *snapshot.keys), before_keys, *snapshot.keys]


def decode(data: bytes, path: str) -> Snapshot:
    """`path`: where the bytes are from; its last part is the name. Raises CorruptFile, ForeignFile, NewerFormat."""
    named = NAME.fullmatch(os.path.basename(path))
    if len(data) < HEADER_SIZE_BYTES:
        raise CorruptFile(path, f"has {len(data)} bytes, which is less than a header")
    version, magic, size_bytes = _START.unpack_from(data)
    if magic != MAGIC:
        raise ForeignFile(f"{path}: not a snapshot of raft-chat")
    view = memoryview(data)
    if _checksum(view[: _START.size], view[_FIELDS_OFFSET:]) != data[_START.size : _FIELDS_OFFSET]:
        raise CorruptFile(path, "checksum does not match")
    if version > VERSION:
        raise NewerFormat(path, version)
    fields = _FIELDS.unpack_from(data, _FIELDS_OFFSET)
    index, term, time_ms, epoch, state_size, membership_size, segments, cluster_id_size, keys_size = fields
    tables, start = _tables(data, path)
    segments_size = segments * _SEGMENT.size
    if (
        size_bytes != len(data)
        or size_bytes != start + segments_size + cluster_id_size + membership_size + state_size + keys_size
    ):
        raise CorruptFile(path, "sizes do not fit")
    if named is None or (int(named[1]), int(named[2])) != (index, term):
        raise ForeignFile(f"{path}: holds the snapshot {name(index, term)}")
    at = start + segments_size
    cluster_id, at = data[at : at + cluster_id_size], at + cluster_id_size
    membership, at = data[at : at + membership_size], at + membership_size
    names = tuple(SegmentName(*fields) for fields in _SEGMENT.iter_unpack(view[start:][:segments_size]))
    state, keys = data[at : at + state_size], (view[at + state_size :],) if keys_size else ()
    if version != _version(state, keys_size, tables):
        raise CorruptFile(path, "sizes do not fit")
    return Snapshot(index, term, time_ms, cluster_id.decode("ascii"), epoch, membership, names, state, keys, tables)


def _tables(data: bytes, path: str) -> tuple[tuple[TableName, ...], int]:
    """The table's files that the start of a snapshot names, and the offset after them. Raises CorruptFile."""
    if len(data) < HEADER_SIZE_BYTES:
        raise CorruptFile(path, f"has {len(data)} bytes, which is less than a header")
    if data[0] < VERSION:
        return (), HEADER_SIZE_BYTES
    start = HEADER_SIZE_BYTES + _NUMBER.size
    end = start + min(int.from_bytes(data[HEADER_SIZE_BYTES:start], "little"), RUNS_MAX) * _TABLE.size
    if _NUMBER.pack(xxhash.xxh3_64_intdigest(data[_FIELDS_OFFSET:end])) != data[end : end + _NUMBER.size]:
        raise CorruptFile(path, "the list of the table's files is damaged")
    return tuple(TableName(*fields) for fields in _TABLE.iter_unpack(data[start:end])), end + _NUMBER.size


def tables_of(path: str) -> tuple[TableName, ...]:
    """`load(path).tables`, from the start of the file alone. Raises CorruptFile, OSError."""
    with open(path, "rb") as file, reading(path):
        return _tables(file.read(HEADER_SIZE_BYTES + 2 * _NUMBER.size + RUNS_MAX * _TABLE.size), path)[0]


def load_state(path: str) -> tuple[bytes, list[Run]]:
    """The arguments of `ChatState.decode`. Raises like `load`, and CorruptLog for a file of the table."""
    loaded = load(path)
    return loaded.state, table_files.open_all(os.path.dirname(path), loaded.tables)


def _version(state: bytes, keys_size: int, tables: Sequence[TableName]) -> int:
    """The lowest sufficient one, so that older programs can read the file where possible."""
    if tables:
        return VERSION
    if _BEFORE_ROWS in state:
        return 3
    return 2 if keys_size else 1


def _checksum(*pieces: Buffer) -> bytes:
    digest = xxhash.xxh3_128()
    for piece in pieces:
        digest.update(piece)
    return digest.digest()


def write(directory: str, snapshot: Snapshot) -> str:
    """Returns the path. The file is durable and verified. Raises OSError; after a full disk it may be retried."""
    path = os.path.join(directory, name(snapshot.index, snapshot.term))
    try:
        write_durably(path, *_pieces(snapshot), read_back=True)
    except OSError:
        # The partial file must not occupy a full disk until the next start.
        with contextlib.suppress(OSError):
            os.unlink(path + ".tmp")
        raise
    return path


def load(path: str) -> Snapshot:
    """Raises CorruptFile, ForeignFile, NewerFormat, OSError."""
    with open(path, "rb", buffering=0) as file:
        size_bytes = os.fstat(file.fileno()).st_size
        if size_bytes > SIZE_MAX_BYTES:
            raise CorruptFile(path, f"has {size_bytes} bytes, more than any snapshot")
        try:
            with reading(path):
                data = file.readall()
        except OSError as error:
            if is_read_failure(error):
                raise CorruptFile(path, UNREADABLE) from error
            raise
    return decode(data, path)


def newest_tables(directory: str, after: int, up_to: int, known: Iterable[Run]) -> tuple[list[Run], int] | None:
    """The table's files and the index of the newest snapshot with after < index ≤ up_to. None if there is none.

    `known`: files that are open already. Raises CorruptFile, CorruptLog, OSError.
    """
    for path in paths(directory):
        if after < index_of(path) <= up_to:
            return table_files.open_all(directory, tables_of(path), known), index_of(path)
    return None


def paths(directory: str) -> list[str]:
    """The paths of all snapshots, newest first. Empty if the directory is missing. Raises OSError."""
    try:
        names = os.listdir(directory)
    except FileNotFoundError:
        return []
    found = sorted(((int(m[1]), int(m[2]), m[0]) for m in map(NAME.fullmatch, names) if m), reverse=True)
    return [os.path.join(directory, file_name) for _, _, file_name in found]


def prune(directory: str, keep: int = 2, spare: Collection[str] = ()) -> list[str]:
    """Remove temporary files, all snapshots but the newest `keep`, and then the table's files that no snapshot names.

    The paths in `spare` stay. Returns the removed paths. Durable on return. Must not run while a snapshot is written.
    Raises OSError."""
    old = [path for path in reversed(paths(directory)[keep:]) if path not in spare]
    left = [os.path.join(directory, n) for n in os.listdir(directory) if _TEMPORARY.fullmatch(n)]
    _remove(directory, [*left, *old])
    names = {os.path.basename(path) for path in spare}
    for path in paths(directory):
        try:
            names.update(table.name for table in tables_of(path))
        except CorruptFile:
            continue  # Such a snapshot is of no use, with or without its files.
        except OSError as error:
            if is_read_failure(error):
                return [*left, *old]  # The error may pass, and then the snapshot needs its files.
            raise
    unnamed = table_files.unnamed(directory, names)
    _remove(directory, unnamed)
    return [*left, *old, *unnamed]


def _remove(directory: str, removed: Sequence[str]) -> None:
    for path in removed:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)
    if removed:
        sync_directory(directory)
