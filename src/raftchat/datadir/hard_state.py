"""The file `hard-state`: a node's term, vote and commit hint (dissertation, figure 3.1).

It has two slots, so a write torn by power loss leaves one intact. Each slot alone has term and vote:

```
offset  size  field
     0     1  version    1
     1     7  magic      "rc-hard"
     8     8  sequence   grows by one with each write; of two valid slots the one with the higher counts
    16     8  term
    24     8  vote       0: none
    32     8  commit     everything up to here was committed and is durable here
    40     8  checksum   XXH3-64 of bytes 0 to 39 (at this place in every version)
```

The slots are at 0 and 4096, so that no disk block holds both. All integers are little-endian.

A new term or vote is written to one slot and synced, then to the other and synced; only then may a reply depend on it.
If one slot is damaged, the other has the same term and vote, or no reply has depended on them yet. Only one slot is
written at a time, so power loss tears at most one. A new hint alone needs only one write.

The caller decides when to write. This module only ensures that no value goes back.
"""

from __future__ import annotations

import os
from struct import Struct
from typing import NamedTuple, Protocol

import xxhash

from raftchat.datadir.bad_sectors import TolerantFile, is_read_failure, reading
from raftchat.datadir.errors import CorruptFile, NewerFormat, StorageError
from raftchat.datadir.files import write_durably

FILE_NAME = "hard-state"
VERSION = 1
MAGIC = b"rc-hard"
SLOT_STRIDE_BYTES = 4096
FILE_SIZE_BYTES = 2 * SLOT_STRIDE_BYTES

_FIELDS = Struct("<B7sQQQQ")
_CHECKSUM = Struct("<Q")
SLOT_SIZE_BYTES = _FIELDS.size + _CHECKSUM.size
_FIRST_SEQUENCES = (1, 2)

ADVICE = "so this member must not vote again; remove it from the cluster and add it with an empty data directory"


class Slot(NamedTuple):
    sequence: int
    term: int
    vote: int
    commit: int


class SlotFile(Protocol):
    """The file operations of `HardStateFile`. Implemented by `OsFile` and by the simulator."""

    @property
    def path(self) -> str: ...
    def read(self, size_bytes: int, offset: int) -> bytes:
        """As many bytes as there are, up to `size_bytes`."""

    def write(self, data: bytes, offset: int) -> None: ...
    def sync(self) -> None:
        """What was written is durable on return. Raises OSError."""


class OsFile:
    """A `SlotFile` on the real file system."""

    def __init__(self, path: str) -> None:
        """Raises OSError if it does not exist."""
        self.path = path
        self._fd = os.open(path, os.O_RDWR | os.O_CLOEXEC)
        # After an earlier process's failed flush, clean cached pages may show a vote that is not on the disk.
        os.posix_fadvise(self._fd, 0, 0, os.POSIX_FADV_DONTNEED)

    def read(self, size_bytes: int, offset: int) -> bytes:
        with TolerantFile(self.path) as file:
            return file.read(offset, size_bytes)

    def write(self, data: bytes, offset: int) -> None:
        try:
            with reading(self.path):
                written = os.pwrite(self._fd, data, offset)
        except OSError as error:
            if not is_read_failure(error):
                raise
            # To write a part of a block, the kernel reads the rest first. A whole block needs no read.
            data = data.ljust(SLOT_STRIDE_BYTES, b"\0")
            written = os.pwrite(self._fd, data, offset)
        if written != len(data):
            raise OSError(f"{self.path}: wrote {written} of {len(data)} bytes")

    def sync(self) -> None:
        os.fdatasync(self._fd)

    def close(self) -> None:
        os.close(self._fd)


class HardStateFile:
    """The hard state: `term`, `vote` and `commit` are what was written last."""

    def __init__(self, file: SlotFile) -> None:
        """Read the file, and make the slots agree on term and vote. Raises OSError, CorruptFile if neither slot can be
        trusted, StorageError for a newer format."""
        self._file = file
        found = [_decode(file.read(SLOT_SIZE_BYTES, number * SLOT_STRIDE_BYTES), file.path) for number in (0, 1)]
        valid = [(slot, number) for number, slot in enumerate(found) if slot is not None]
        if not valid:
            raise CorruptFile(file.path, f"neither copy of term and vote can be read, {ADVICE}")
        (older, _), (newer, self._durable_slot) = min(valid), max(valid)
        if older.sequence == newer.sequence and older != newer:
            raise CorruptFile(file.path, f"the two copies of term and vote contradict each other, {ADVICE}")
        self._sequence, self.term, self.vote, self.commit = newer
        # What was read may have come from the page cache of a process that died before its sync.
        file.sync()
        self.repaired = len(valid) < 2
        """A slot was torn or corrupt, and was rewritten from the other one."""
        if self.repaired or (older.term, older.vote) != (newer.term, newer.vote):
            self._put(self.term, self.vote, self.commit)

    def write(self, term: int, vote: int, commit: int, *, sync: bool = True) -> None:
        """Store them; durable on return if `sync`. Raises OSError; then the process must end.

        Without `sync` only `commit` may have changed, and power loss may undo that, but nothing that was durable. A
        lower `commit` than the stored one is ignored: both are true.
        """
        assert term >= self.term, f"term goes back from {self.term} to {term}"
        assert term > self.term or self.vote in (0, vote), f"vote for {vote} after {self.vote} in term {term}"
        assert sync or (term, vote) == (self.term, self.vote), "term and vote must be durable"
        commit = max(commit, self.commit)
        promised = (term, vote) != (self.term, self.vote)
        self._put(term, vote, commit, sync=sync)
        if promised:
            self._put(term, vote, commit)
        self.term, self.vote, self.commit = term, vote, commit

    def _put(self, term: int, vote: int, commit: int, *, sync: bool = True) -> None:
        # Never overwrite the durable slot: it must survive if power loss tears this write.
        slot = 1 - self._durable_slot
        self._sequence += 1
        self._file.write(encode(self._sequence, term, vote, commit), slot * SLOT_STRIDE_BYTES)
        if sync:
            self._file.sync()
            self._durable_slot = slot


def create(path: str) -> None:
    """A new node's file: term 0, no vote, nothing committed. Raises OSError."""
    write_durably(path, initial())


def read_slots(data_dir: str) -> list[Slot | None]:
    """The `slots` of a directory's file, read without changing it. Raises StorageError, OSError."""
    with TolerantFile(os.path.join(data_dir, FILE_NAME)) as file:
        return slots(file.read(0, FILE_SIZE_BYTES), file.path)


def commit_hint(data_dir: str) -> int:
    """0 if neither slot is valid. Raises StorageError, OSError."""
    return max((slot.commit for slot in read_slots(data_dir) if slot is not None), default=0)


def was_written(data_dir: str) -> bool:
    """Whether a node has written the file since its creation. False if it is unreadable: opening it reports that."""
    try:
        found = read_slots(data_dir)
    except OSError, StorageError:
        return False
    return any(slot is not None and slot.sequence > _FIRST_SEQUENCES[-1] for slot in found)


def initial(term: int = 0, commit: int = 0) -> bytes:
    """The content of a file without a vote, for a new or a restored node."""
    return b"".join(encode(sequence, term, 0, commit).ljust(SLOT_STRIDE_BYTES, b"\0") for sequence in _FIRST_SEQUENCES)


def encode(sequence: int, term: int, vote: int, commit: int) -> bytes:
    """One slot."""
    fields = _FIELDS.pack(VERSION, MAGIC, sequence, term, vote, commit)
    return fields + _CHECKSUM.pack(xxhash.xxh3_64_intdigest(fields))


def _decode(slot: bytes, path: str) -> Slot | None:
    """None if the slot is invalid."""
    if len(slot) != SLOT_SIZE_BYTES:
        return None
    version, magic, sequence, term, vote, commit = _FIELDS.unpack_from(slot)
    (checksum,) = _CHECKSUM.unpack_from(slot, _FIELDS.size)
    if magic != MAGIC or xxhash.xxh3_64_intdigest(slot[: _FIELDS.size]) != checksum:
        return None
    if version > VERSION:
        raise NewerFormat(path, version)
    return Slot(sequence, term, vote, commit) if version == VERSION else None


def slots(data: bytes, path: str) -> list[Slot | None]:
    """Both slots of a file; None for an invalid one. Raises StorageError."""
    starts = (0, SLOT_STRIDE_BYTES)
    return [_decode(data[start : start + SLOT_SIZE_BYTES], path) for start in starts]
