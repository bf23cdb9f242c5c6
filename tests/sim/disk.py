"""A simulated disk that loses power: unsynced writes may or may not survive, in any order, torn at any byte.

It guarantees only what "What is relied on" in docs/dev/log-format.md lists. It does not know segments, records or hard
state. `SimDisk` and `SimFile` implement the log's `Disk` and `File`; `SimSlotFile` is the file of the hard state.

A file has the bytes that programs see (`data`) and the bytes that are certain to survive (`durable`). A sync that takes
time starts with `begin_flush`: only bytes written before that call are durable when it ends. Names behave the same way:
a create, rename or unlink is durable once its directory has been synced.
"""

from __future__ import annotations

import errno
from collections.abc import Callable
from random import Random
from typing import Any

from raftchat.datadir.ballast import SPENT_BYTES


class PowerLoss(Exception):
    """Raised by the disk operation during which the machine lost power."""


class SimFile:
    """An inode. It stays readable and syncable after it was unlinked."""

    __slots__ = ("_disk", "claimed", "data", "durable", "found", "found_end", "rot", "size_is_durable")

    def __init__(self, disk: SimDisk, size: int) -> None:
        self._disk = disk
        # Read far more often than written, so each write makes new bytes, and every version of them is for free.
        self.data = self.durable = bytes(size)
        self.size_is_durable = False
        self.claimed: bytes | None = None
        """Contents when the flush under way was begun, if they were not durable."""
        self.found: dict[int, Any] = {}
        """What some reader found at an offset, which begins with the bytes there (`record_cache.py`)."""
        self.found_end = 0
        self.rot: dict[int, int] = {}
        """By the offsets at which a bit has flipped below the page cache: the entry there (`faults/rot.py`)."""

    def rotten_data(self) -> bytes:
        data = bytearray(self.data)
        for offset in self.rot:
            data[offset] ^= 1 << offset % 8
        return bytes(data)

    def remember(self, offset: int, found: Any) -> None:
        self.found[offset] = found
        self.found_end = max(self.found_end, offset + len(found[0]))

    def forget(self) -> None:
        """What is there may have changed."""
        self.found.clear()
        self.found_end = 0

    @property
    def size(self) -> int:
        return len(self.data)

    def read(self, offset: int, size: int) -> bytes:
        return self.data[offset : offset + size]

    def write(self, offset: int, data: bytes) -> None:
        end = offset + len(data)
        assert end <= len(self.data), "a file does not grow"
        self._disk.operation()
        if offset < self.found_end:
            self.forget()
        if self.rot:
            self.rot = {at: index for at, index in self.rot.items() if not offset <= at < end}
        self.data = b"".join((self.data[:offset], data, self.data[end:]))
        self._disk.dirty[self] = None

    def reserve(self) -> None:
        """Every block is there since the file was made."""

    def sync(self) -> None:
        """fdatasync. Within `SimDisk.end_flush` it vouches only for what was there when the flush was begun."""
        self._disk.operation()
        if not self._disk.in_flush:
            self.durable = self.data
            self._disk.dirty.pop(self, None)
        elif self.claimed is not None:
            self.durable = self.claimed
        self.claimed = None
        self.size_is_durable = True

    def close(self) -> None:
        """What was written stays in the page cache."""


class SimDisk:
    """One node's disk. A path is a plain string; the part before its last slash is its directory."""

    def __init__(self, random: Random) -> None:
        self._random = random
        self._names: dict[str, SimFile] = {}
        self._durable_names: dict[str, SimFile] = {}
        self._pending: list[dict[str, SimFile | None]] = []
        """Each create, rename or unlink since the last sync of the directory: what names mean from then on."""
        self._files: list[SimFile] = []
        self.name_changes = 0
        self.dirty: dict[SimFile, None] = {}
        """Written since their last sync, in order."""
        self.in_flush = False
        self.torn_files = 0
        """How often a power loss left a file with neither all nor nothing of what was not synced."""
        self.operations_left = -1
        """So many operations until power is lost in the middle of one; negative: not planned."""
        self.full = False
        """No new file of the log finds room. Whoever starts a node makes some before."""
        self.ballast_bytes = 0
        self._given_up_files = 0
        """So many find room all the same, which was the ballast's."""

    def operation(self) -> None:
        """Called before anything changes. Once power is lost, nothing does until `lose_power` or `kill`."""
        if self.operations_left == 0:
            raise PowerLoss
        self.operations_left -= self.operations_left > 0

    # Names

    def make_directory(self, path: str) -> None:
        """Directories need not be made: no fault takes them away."""

    def list_directory(self, path: str) -> list[str]:
        prefix = path + "/"
        inside = (name.removeprefix(prefix) for name in self._names if name.startswith(prefix))
        return sorted(name for name in inside if "/" not in name)

    def create(self, path: str, size: int) -> SimFile:
        if self.full and path.startswith("log/"):
            if self._given_up_files == 0:
                raise OSError(errno.ENOSPC, "No space left on the simulated device", path)
            self._given_up_files -= 1
        self.operation()
        file = SimFile(self, size)
        self._files.append(file)
        self._change({path: file})
        return file

    def open(self, path: str, writable: bool = True) -> SimFile:
        try:
            return self._names[path]
        except KeyError:
            raise FileNotFoundError(path) from None

    def make_ballast(self, wanted_bytes: int) -> bool:
        if not self.full:
            self.ballast_bytes = wanted_bytes
        return not self.full

    def spend_ballast(self, segment_bytes: int) -> None:
        self._given_up_files = self.ballast_bytes // segment_bytes
        self.ballast_bytes = SPENT_BYTES

    def exists(self, path: str) -> bool:
        return path in self._names

    def rename(self, old: str, new: str) -> None:
        self.operation()
        self._change({old: None, new: self.open(old)})

    def unlink(self, path: str) -> None:
        self.operation()
        self.open(path)
        self._change({path: None})

    def rename_directory(self, old: str, new: str) -> None:
        """With all that is in it, in place of what was there: at once, or not at all."""
        self.operation()
        moved: dict[str, SimFile | None] = {
            name: None for name in self._names if name.startswith((old + "/", new + "/"))
        }
        for name, file in self._names.items():
            if name.startswith(old + "/"):
                moved[new + name.removeprefix(old)] = file
        self._change(moved)

    def sync_directory(self, path: str) -> None:
        """What happened to names in it is certain."""
        self.operation()
        later = []
        for change in self._pending:
            if any(name.rpartition("/")[0] == path for name in change):
                _apply(self._durable_names, change)
            else:
                later.append(change)
        self._pending = later

    def write_durably(self, path: str, data: bytes) -> None:
        """A whole file under its name or none, as `storage.files` does it."""
        file = self.create(path + ".tmp", len(data))
        file.write(0, data)
        file.sync()
        self.rename(path + ".tmp", path)
        self.sync_directory(path.rpartition("/")[0])

    def _change(self, names: dict[str, SimFile | None]) -> None:
        self._pending.append(names)
        self.name_changes += 1
        _apply(self._names, names)

    # Time and crashes

    def begin_flush(self) -> None:
        """A sync starts in another thread: what is written later is not part of it."""
        for file in self.dirty:
            file.claimed = file.data

    def end_flush(self, sync: Callable[[], None]) -> None:
        """The flush that was begun ends: syncs within `sync` are its own."""
        self.in_flush = True
        try:
            sync()
        finally:
            self.in_flush = False
            for file in list(self.dirty):
                file.claimed = None
                if file.durable == file.data:
                    del self.dirty[file]

    def kill(self) -> None:
        """The process died. The page cache lives on; a flush under way vouches for nothing."""
        self.operations_left = -1
        self.full = self.in_flush = False
        for file in self._files:
            file.claimed = None
        reachable = {id(file) for names in (self._names, self._durable_names) for file in names.values()}
        reachable |= {id(file) for names in self._pending for file in names.values()}
        self._files = [file for file in self._files if id(file) in reachable]

    def lose_power(self) -> None:
        """Of what was not synced, any part is lost. What remains is on the disk: no cache is left to lose later."""
        names = dict(self._durable_names)
        share = self._random.choice((0.0, 1.0, self._random.random()))
        for change in self._pending:
            if self._random.random() < share:
                _apply(names, change)
        self._names, self._durable_names, self._pending = names, dict(names), []
        for file in self._files:
            if not file.size_is_durable and self._random.random() < 0.5:
                size = self._random.randrange(len(file.data))
                file.forget()
                file.data, file.durable = file.data[:size], file.durable[:size]
            if file.durable != file.data:
                file.forget()
                self._tear(file)
                file.durable = file.data
            file.size_is_durable = True
        self.dirty.clear()
        self.kill()

    def copy(self, random: Random) -> SimDisk:
        """All that programs see now, at one moment, on a disk of its own where it is durable."""
        copy = SimDisk(random)
        for name, file in self._names.items():
            twin = SimFile(copy, 0)
            twin.data, twin.durable, twin.size_is_durable = file.data, file.data, True
            copy._names[name] = copy._durable_names[name] = twin
            copy._files.append(twin)
        return copy

    def _tear(self, file: SimFile) -> None:
        random = self._random
        written, durable = file.data, file.durable
        claimed = written if file.claimed is None else file.claimed[: len(written)]
        low, high = _difference(written, durable)
        mode = random.random()
        if mode < 0.2:
            cuts, kept = [low], [durable]
        elif mode < 0.3:
            cuts, kept = [low], [written]
        elif mode < 0.65:  # A prefix came through, up to any byte.
            cuts, kept = [low, random.randrange(low, high + 1)], [written, durable]
        else:  # Any pieces did.
            cuts = [low, *sorted(random.randrange(low, high + 1) for _ in range(random.randint(1, 6)))]
            kept = [random.choice((durable, written, claimed)) for _ in cuts]
        pieces = zip(cuts, [*cuts[1:], high], kept, strict=True)
        file.data = b"".join((written[:low], *(version[start:end] for start, end, version in pieces), written[high:]))
        self.torn_files += file.data not in (written, durable)


def _difference(one: bytes, other: bytes) -> tuple[int, int]:
    """Of two that differ and are as long: their first byte that does, and what is behind their last one."""
    size = len(one)
    first = int.from_bytes(one, "big") ^ int.from_bytes(other, "big")
    last = int.from_bytes(one, "little") ^ int.from_bytes(other, "little")
    return size - (first.bit_length() + 7) // 8, (last.bit_length() + 7) // 8


def _apply(names: dict[str, SimFile], change: dict[str, SimFile | None]) -> None:
    for path, file in change.items():
        if file is None:
            names.pop(path, None)
        else:
            names[path] = file


class SimSlotFile:
    """Implements `datadir.hard_state.SlotFile`. A missing file is created atomically, as in production."""

    def __init__(self, disk: SimDisk, path: str, initial: bytes) -> None:
        self.path = path
        if not disk.exists(path):
            disk.write_durably(path, initial)
        self._file = disk.open(path, writable=True)

    def read(self, size_bytes: int, offset: int) -> bytes:
        return self._file.read(offset, size_bytes)

    def write(self, data: bytes, offset: int) -> None:
        self._file.write(offset, data)

    def sync(self) -> None:
        self._file.sync()
