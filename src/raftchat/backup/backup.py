"""Backs up the directory of a running node: hard-links the immutable files and copies the few others.

The backup holds everything that was committed before it began, and needs disk space only for the active segment. On
another file system every file is copied, which may take longer than the node keeps replaced files.

The order matters (`backup/copies.py`). The hard state comes first, as its commit hint must not be ahead of the log. The
identity comes last, so that an interrupted backup is not mistaken for a complete one.
"""

from __future__ import annotations

import contextlib
import errno
import filecmp
import os
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import BinaryIO

from raftchat._log import CorruptLog
from raftchat.backup.bucket_files import had_option
from raftchat.backup.failed_entries import state_in
from raftchat.backup.path_overlap import require_apart
from raftchat.datadir import (
    file_store,
    hard_state,
    identity,
    incarnation,
    incoming,
    index_file,
    lock,
    saved_options,
    segment_files,
    segment_records,
    snapshot,
    table_files,
)
from raftchat.datadir.bad_sectors import TolerantFile, reading
from raftchat.datadir.errors import CorruptFile, StorageError
from raftchat.datadir.files import make_directory_durably, sync_directory, write_durably
from raftchat.datadir.segment_files import SegmentFile
from raftchat.datadir.segment_records import Records

OnProgress = Callable[[int, int], None]

LINK_REFUSED = (errno.EXDEV, errno.EPERM, errno.EMLINK, errno.EOPNOTSUPP)
CHUNK_BYTES = 4 * 1024 * 1024
ATTEMPTS = 10
"""Between listing and linking, the node may unlink a file or create a segment. The backup then lists again. It fails
after this many attempts in a row without progress."""
LOST_AND_FOUND = "lost+found"
"""Exists in the root of a new file system, which still counts as empty."""
SNAPSHOTS = 2
"""How many of the newest snapshots are copied. A node needs no more."""

Stamp = tuple[int, int, int]
"""Inode, size in bytes and mtime: distinguishes files that had the same name."""


@dataclass(slots=True)
class Backup:
    """The result of a backup."""

    linked: int = 0
    """Files that share their blocks with the original, or with the previous backup."""
    copied: int = 0
    copied_bytes: int = 0
    last_index: int = 0
    """The backup has all entries up to here that retention has not removed."""
    damaged_indexes: list[str] = field(default_factory=list)
    """The source's segment indexes that were left out. Nothing is lost: a node makes them again."""


def backup(
    source: str, destination: str, on_progress: OnProgress = lambda done, total: None, previous: str = ""
) -> Backup:
    """Durable on return. Raises StorageError, CorruptFile, LogError, OSError; then `destination` holds no identity.

    `on_progress(bytes done, bytes in all)`. `previous`: an earlier backup, whose equal files are linked if those of
    `source` cannot be.
    """
    stored = identity.load(source)
    if stored is None:
        raise StorageError(f"{source} is not the data directory of a node: it has no identity file")
    if incoming.is_complete(source):
        raise StorageError(
            f"in {source} a snapshot is being put in place; start the node, and try again when it is ready"
        )
    if destination:
        require_apart(source, destination)
    require_empty(destination)
    copy, stalled = _Copy(source, destination, on_progress, previous), 0
    while True:
        before = copy.files_done
        try:
            return copy.make(stored)
        except FileNotFoundError, CorruptLog:
            stalled = stalled + 1 if copy.files_done == before else 0
            if stalled == ATTEMPTS:
                raise


def require_empty(directory: str) -> None:
    """Raises StorageError unless it is empty, a new disk or not there; OSError."""
    if not directory:
        raise StorageError('"" names no directory')
    if os.path.lexists(directory) and (not os.path.isdir(directory) or set(os.listdir(directory)) - {LOST_AND_FOUND}):
        is_nodes = os.path.exists(os.path.join(directory, "identity"))
        held = "holds a node's data: keep it, and" if is_nodes else "is not empty;"
        raise StorageError(f"{directory} {held} choose a new directory")


def _id(status: os.stat_result) -> tuple[int, int]:
    return status.st_dev, status.st_ino


def _next_chunk(file: BinaryIO) -> bytes:
    with reading(file.name):
        return file.read(CHUNK_BYTES)


class _Copy:
    def __init__(self, source: str, destination: str, on_progress: OnProgress, previous: str) -> None:
        self._source = source
        self._previous = previous
        self._destination = destination
        self._on_progress = on_progress
        self._done = self._total = 0
        self.files_done = 0
        """The number of immutable files linked or copied so far."""
        self._finished: dict[str, Stamp] = {}
        """The finished files, each with the stamp of its source."""
        self._linked: set[str] = set()
        self._claimed = False
        self._made: dict[str, tuple[int, int]] = {}
        """Path → device and inode of each file created in `log` and `snapshots`. Only these may be removed."""

    def make(self, own: identity.Identity) -> Backup:
        """After a failure, another call resumes the backup."""
        self._claim()
        hint, copied_bytes = self._hard_state()
        snapshots, live = self._listed()
        active = f"log/{live[-1].name}" if live and not live[-1].revision else None
        segments = [f"log/{file.name}" for file in live]
        indexes = {f"{name.removesuffix('.log')}.idx" for name in segments}.intersection(self._list("log", ".idx"))
        names = [*snapshots, *self._tables(snapshots), *segments, *sorted(indexes)]
        stamps = {name: self._stamp(name) for name in names if name != active}
        self._keep_only(stamps)
        self._total = sum(size_bytes for _, size_bytes, _ in stamps.values())
        self._done = sum(size_bytes for _, size_bytes, _ in self._finished.values())
        for name, stamp in stamps.items():
            if name not in self._finished:
                self._link(name)
                self._finished[name] = stamp
                self.files_done += 1
        damaged = self._drop_damaged_indexes(live)
        made = Backup(len(self._linked), 1, last_index=live[-1].last_index if live else 0, damaged_indexes=damaged)
        for name in self._finished.keys() - self._linked:
            made.copied += 1
            copied_bytes += self._finished[name][1]
        if active is not None:
            active_bytes, made.last_index = self._active(active, hint)
            made.copied += 1
            copied_bytes += active_bytes
        made.copied_bytes = copied_bytes
        self._uploads(made, own)
        for below in ("log", "snapshots"):
            sync_directory(os.path.join(self._destination, below))
        self._incarnation()
        saved_options.copy(self._source, self._destination)
        lock.mark_complete_backup(self._destination)
        write_durably(os.path.join(self._destination, identity.FILE_NAME), identity.encode(own))
        self._on_progress(self._total, self._total)
        return made

    def _drop_damaged_indexes(self, live: list[SegmentFile]) -> list[str]:
        """Remove damaged segment indexes from the copy, and return their paths in the source. Indexes are not flushed,
        so a power cut may have torn one."""
        damaged = []
        for segment in live:
            if (name := f"log/{segment.name.removesuffix('.log')}.idx") in self._finished:
                path = os.path.join(self._destination, name)
                try:
                    with TolerantFile(path) as file:
                        index_file.check(b"".join(file.pieces()), path, segment.segment_id)
                except StorageError:
                    damaged.append(name)
        self._keep_only({name: stamp for name, stamp in self._finished.items() if name not in damaged})
        return [os.path.join(self._source, name) for name in damaged]

    def _uploads(self, made: Backup, own: identity.Identity) -> None:
        """After the log, so that the backup has the files of its last post, too.

        What its own state has in the bucket is left out: a link would keep an evicted file on the disk.
        """
        sizes, digests = {}, file_store.FileStore(self._source).hashes()
        if digests and had_option(self._source) and (state := state_in(self._destination, own)) is not None:
            digests = [digest for digest in digests if not state.files.is_offloaded(digest)]
        for digest in digests:
            with contextlib.suppress(FileNotFoundError):
                sizes[f"{file_store.DIRECTORY}/{digest}"] = self._stamp(f"{file_store.DIRECTORY}/{digest}")[1]
        if not sizes:
            return
        self._total += sum(sizes.values())
        store = file_store.FileStore(self._destination)
        store.create()
        for name, size_bytes in sizes.items():
            with contextlib.suppress(FileNotFoundError):  # Nothing has shown it for `--delete-grace`.
                self._link(name)
                if name in self._linked:
                    made.linked += 1
                else:
                    made.copied += 1
                    made.copied_bytes += size_bytes
        store.sync()

    def _claim(self) -> None:
        """Create the subdirectories. If one exists, another process is writing to the destination."""
        if self._claimed:
            return
        make_directory_durably(self._destination)
        for below in ("log", "snapshots"):
            try:
                os.mkdir(os.path.join(self._destination, below), 0o700)
            except FileExistsError:
                raise StorageError(f"another process is writing to {self._destination}; choose a new one") from None
        sync_directory(self._destination)
        self._claimed = True

    def _listed(self) -> tuple[list[str], list[SegmentFile]]:
        """The newest snapshots and the live segments. Both lists must be from the same moment, because compaction drops
        records that the older of the two newest snapshots covers."""
        while True:
            snapshots = self._list("snapshots", ".snapshot")[-SNAPSHOTS:]
            paths = segment_files.paths(os.path.join(self._source, "log"))
            live, _ = segment_files.chain([segment_files.read_header(path) for path in paths])
            if self._list("snapshots", ".snapshot")[-SNAPSHOTS:] == snapshots:
                return snapshots, live

    def _tables(self, snapshots: list[str]) -> Iterator[str]:
        """The files that these snapshots name. Raises CorruptLog if one is missing."""
        for name in snapshots:
            with contextlib.suppress(CorruptFile):  # The other snapshot may do. `verify` reports this one.
                tables = snapshot.tables_of(os.path.join(self._source, name))
                table_files.open_all(os.path.join(self._source, "snapshots"), tables)
                yield from (f"snapshots/{table.name}" for table in tables)

    def _list(self, below: str, ending: str) -> list[str]:
        directory = os.path.join(self._source, below)
        names = sorted(os.listdir(directory)) if os.path.isdir(directory) else []
        return [f"{below}/{name}" for name in names if name.endswith(ending)]

    def _stamp(self, name: str) -> Stamp:
        status = os.stat(os.path.join(self._source, name))
        return status.st_ino, status.st_size, status.st_mtime_ns

    def _keep_only(self, stamps: dict[str, Stamp]) -> None:
        """Remove the files of earlier attempts that are unfinished or no longer needed."""
        self._finished = {name: stamp for name, stamp in self._finished.items() if stamps.get(name) == stamp}
        self._linked &= self._finished.keys()
        staying = {os.path.join(self._destination, name) for name in self._finished}
        for path in self._made.keys() - staying:
            with contextlib.suppress(FileNotFoundError):
                if _id(os.lstat(path)) == self._made[path]:
                    os.unlink(path)
            del self._made[path]

    def _incarnation(self) -> None:
        """Copy `life` unchanged: its fingerprints then show that the backup is a copy."""
        with (
            contextlib.suppress(FileNotFoundError),
            open(os.path.join(self._source, incarnation.FILE_NAME), "rb") as file,
        ):
            write_durably(os.path.join(self._destination, incarnation.FILE_NAME), file.read())

    def _hard_state(self) -> tuple[int, int]:
        """Copy the hard state. Returns its commit hint, up to which the log is durable, and its size in bytes."""
        path = os.path.join(self._source, hard_state.FILE_NAME)
        for _ in range(ATTEMPTS):  # The node may just be writing one slot.
            with TolerantFile(path) as file:
                data = file.read(0, hard_state.FILE_SIZE_BYTES)
            slots = hard_state.slots(data, path)
            if None not in slots:
                break
        if slots == [None, None]:
            raise CorruptFile(path, "neither copy of term and vote can be read")
        if None in slots:  # A power cut has torn one slot. A node's start would rewrite it from the other, too.
            start = (1 - slots.index(None)) * hard_state.SLOT_STRIDE_BYTES
            data = data[start : start + hard_state.SLOT_STRIDE_BYTES].ljust(hard_state.SLOT_STRIDE_BYTES, b"\0") * 2
        write_durably(os.path.join(self._destination, hard_state.FILE_NAME), data)
        return max(slot for slot in slots if slot is not None).commit, len(data)

    def _link(self, name: str) -> None:
        source, destination = os.path.join(self._source, name), os.path.join(self._destination, name)
        try:
            os.link(source, destination)
        except OSError as error:
            if error.errno not in LINK_REFUSED:
                raise
            if not self._link_previous(name, source, destination):
                self._copy(source, destination)
                return
        self._linked.add(name)
        status = os.lstat(destination)
        self._made[destination] = _id(status)
        self._report_progress(status.st_size)

    def _link_previous(self, name: str, source: str, destination: str) -> bool:
        """The bytes are compared, so that damage in the earlier backup is not handed on."""
        earlier = os.path.join(self._previous, name)
        with contextlib.suppress(OSError):
            if self._previous and filecmp.cmp(source, earlier, shallow=False):
                os.link(earlier, destination)
                return True
        return False

    def _copy(self, source: str, destination: str) -> None:
        with open(source, "rb", buffering=0) as original, self._new(destination) as copy:
            while data := _next_chunk(original):
                copy.write(data)
                self._report_progress(len(data))

    @contextlib.contextmanager
    def _new(self, path: str) -> Iterator[BinaryIO]:
        """Create a file. Its content, but not its name, is durable after the block."""
        with open(path, "xb") as file:
            self._made[path] = _id(os.fstat(file.fileno()))
            os.fchmod(file.fileno(), 0o600)
            yield file
            file.flush()
            os.fsync(file.fileno())

    def _active(self, name: str, durable_hint: int) -> tuple[int, int]:
        """Copy the active segment's complete records: one that is being written would look torn. The rest of the file
        is a hole. Returns the number of bytes copied and the last index."""
        source, destination = os.path.join(self._source, name), os.path.join(self._destination, name)
        with Records(segment_files.read_header(source)) as records:
            fault, _ = segment_records.check_tail(records, durable_hint)
            if fault is not None:
                raise CorruptLog(source, fault.offset, f"entry {fault.index}: {fault.reason}")
            with self._new(destination) as copy:
                copy.writelines(records.contents())
                copy.truncate(records.file.size_bytes)
            return records.place.offset, records.place.index - 1

    def _report_progress(self, count: int) -> None:
        self._done += count
        self._on_progress(self._done, self._total)
