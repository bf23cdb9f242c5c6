"""Detects and restores segments, the newest snapshot, its table and the hard state if they are deleted under a node.

A process can keep writing to an unlinked file, and would then acknowledge data that is lost. The node never removes a
live segment or reuses its path. So if a missing segment is live before and after the check, somebody else removed it.
The same holds for a snapshot without a newer one. The newest snapshot is kept open, because a compacted log is
unreadable without it. `supervisor/supervisor.py` handles the removal of the whole directory.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import time
from collections.abc import Awaitable, Callable, Sequence
from io import FileIO

from raftchat.console.exits import CORRUPT, NodeFailed
from raftchat.datadir import file_rescue, hard_state, incarnation, lock_file, snapshot
from raftchat.datadir.errors import DISK_FULL, CorruptFile
from raftchat.datadir.files import make_directory_durably, sync_directory
from raftchat.maintenance.interfaces import Segment

log = logging.getLogger(__name__)

INTERVAL_S = 1.0
"""Time between checks of the files being written."""
FULL_CHECK_EVERY = 10
"""One in this many checks covers all files."""
SETTLE_S = 0.5
"""Files are restored once no more have vanished for this long. If the whole directory is removed, none is restored."""
_NAMED_MAX = 3

_Id = tuple[int, int]
"""Device and inode."""


class DeletedFileWatch:
    def __init__(
        self,
        data_dir: str,
        segments: Callable[[], Sequence[Segment]],
        on_failed: Callable[[Exception], None],
        sleep: Callable[[float], Awaitable[None]] = asyncio.sleep,
        pause: Callable[[float], None] = time.sleep,
    ) -> None:
        """`segments()` gives the live segments, the active one last. `on_failed(error)` ends this process at once. Both
        are called in the event loop. `pause(seconds)` blocks the loop."""
        self._data_dir = data_dir
        self._hard_state = os.path.join(data_dir, hard_state.FILE_NAME)
        self._lock = os.path.join(data_dir, lock_file.FILE_NAME)
        self._snapshots = os.path.join(data_dir, "snapshots")
        self._newest: tuple[FileIO, int] | None = None
        """The newest snapshot and its size in bytes."""
        self._tables: dict[str, tuple[FileIO | None, int]] = {}
        """The same for each file of its table, by path. None: it was missing before it could be opened."""
        self._segments = segments
        self._on_failed = on_failed
        self._sleep = sleep
        self._pause = pause
        self._written: dict[str, _Id | None] = {}
        """The files being written, as first seen. This detects a file that was replaced."""
        self._owned = _id(self._lock)

    async def run(self) -> None:
        """Until cancelled."""
        checks = 0
        while True:
            await self._sleep(INTERVAL_S)
            checks += 1
            with contextlib.suppress(OSError):  # Inconclusive. Real reads and writes will report a failing disk.
                await self.check(everything=checks % FULL_CHECK_EVERY == 0)

    async def check(self, *, everything: bool) -> None:
        """Check once. Missing files are restored, or the node ends."""
        live = self._segments()
        missing = await self._missing(live if everything else live[-1:])
        before: list[str] = []
        while len(missing) > len(before):
            await self._sleep(SETTLE_S)
            before, missing = missing, await self._missing(self._segments())
            if not self._is_ours():
                return
        if not missing:
            return
        if self._hard_state in missing or self._segments()[-1].path in missing:
            # Block the loop until the process ends, so that nothing more is written or acknowledged.
            if (failure := self._restore_all()[0]) is not None:
                self._on_failed(failure)
            return
        for path in missing:
            if (size_bytes := self._live().get(path)) is not None:
                await self._restore(path, size_bytes)
                if {self._hard_state, self._segments()[-1].path} & {*await self._missing(self._segments()[-1:])}:
                    return  # The next check handles these more urgent files.

    def explained(self, error: Exception) -> Exception:
        """The error to exit with after `error`, which deleted files may have caused. Restores them first, because that
        is impossible once this process has ended. Blocks the event loop."""
        with contextlib.suppress(Exception):  # Do not mask the original error.
            failure, _ = self._restore_all()
            if failure is not None and isinstance(error, OSError):
                return failure
        return error

    def close(self) -> None:
        """The last check before an orderly exit, after the last write. Blocks the event loop."""
        with contextlib.suppress(OSError):
            failure, is_whole = self._restore_all()
            if failure is not None and not is_whole:
                self._on_failed(failure)
        if self._newest is not None:
            self._newest[0].close()
        self._hold_tables({})

    def _is_ours(self) -> bool:
        """False if the whole directory was removed or replaced. Nothing may be restored into it then."""
        return self._owned is not None and _id(self._lock) == self._owned

    async def _missing(self, segments: Sequence[Segment]) -> list[str]:
        return await asyncio.to_thread(self._find_missing, segments)

    def _find_missing(self, segments: Sequence[Segment]) -> list[str]:
        """The missing paths among `segments` (the active one last), the hard state and the newest snapshot."""
        found = {path: _id(path) for path in (self._hard_state, segments[-1].path)}
        self._written = {path: self._written.get(path) or found[path] for path in found}
        missing = [path for path in found if found[path] is None or found[path] != self._written[path]]
        missing += [segment.path for segment in segments[:-1] if _id(segment.path) is None]
        return missing + self._missing_snapshot()

    def _missing_snapshot(self) -> list[str]:
        """The missing paths among the newest snapshot and its table's files. Keeps these files open."""
        # Before the listing: the node removes such a file only when newer snapshots exist.
        tables = [path for path in self._tables if _id(path) is None]
        path, held = next(iter(snapshot.paths(self._snapshots)), ""), self._newest
        if held is not None and path < str(held[0].name):
            return [*tables, str(held[0].name)]
        if path and (held is None or path != held[0].name):
            with contextlib.suppress(FileNotFoundError):  # By now there may be two newer ones.
                file = open(path, "rb", buffering=0)  # noqa: SIM115
                self._newest = file, os.fstat(file.fileno()).st_size
                if held is not None:
                    held[0].close()
                self._hold_tables({})
                with contextlib.suppress(CorruptFile):
                    named = snapshot.tables_of(path)
                    self._hold_tables({os.path.join(self._snapshots, one.name): one.size_bytes for one in named})
            return []
        return tables

    def _hold_tables(self, sizes_bytes: dict[str, int]) -> None:
        tables: dict[str, tuple[FileIO | None, int]] = {}
        for path, size_bytes in sizes_bytes.items():
            try:
                tables[path] = open(path, "rb", buffering=0), size_bytes  # noqa: SIM115
            except FileNotFoundError:
                tables[path] = None, size_bytes
        before, self._tables = self._tables, tables
        for file, _ in before.values():
            if file is not None:
                file.close()

    async def _restore(self, path: str, size_bytes: int) -> None:
        log.error(
            "A file of the log was removed while the node runs. Its content is still open and is written out again; "
            "only the node itself may remove files of its directory",
            extra={"path": path},
        )
        try:
            await asyncio.to_thread(make_directory_durably, os.path.dirname(path))
            saved = await asyncio.to_thread(file_rescue.save, path, size_bytes, self._known(path))
            # Check again in the event loop, which owns the log: a segment retired meanwhile must not come back.
            if path not in self._live():
                os.unlink(saved)
                return
            _move_into_place(saved, path)
            await asyncio.to_thread(sync_directory, os.path.dirname(path))
        except FileExistsError:
            return  # Somebody else was faster.
        except OSError as error:
            if error.errno in DISK_FULL:
                # The file may have been deleted to free space. Its content survives while this process lives.
                log.error(
                    "No disk space to restore the file. Free some, and do not stop this node until it is restored",
                    extra={"path": path, "size_bytes": size_bytes},
                )
            elif path in self._live():
                self._on_failed(self._failure([path], [f"{path}: {error.strerror}"]))
            return
        log.error("The file is back. It uses twice its disk space until the node restarts", extra={"path": path})

    def _live(self) -> dict[str, int]:
        """Path → size in bytes of the live segments, the newest snapshot and its table."""
        live = {segment.path: segment.size_bytes for segment in self._segments()}
        if self._newest is not None:
            file, size_bytes = self._newest
            live[str(file.name)] = size_bytes
        return live | {path: size_bytes for path, (_, size_bytes) in self._tables.items()}

    def _known(self, path: str) -> int | None:
        """The open descriptor if `path` is of the newest snapshot. It allows restoring a file that was moved away."""
        held = [self._newest, *self._tables.values()]
        return next((file.fileno() for file, _ in filter(None, held) if file and file.name == path), None)

    def _restore_all(self) -> tuple[NodeFailed | None, bool]:
        """Restore all missing files for the next start. Returns the failure to report (None if nothing was missing) and
        whether all were restored. Raises OSError.

        The process must write nothing afterwards, or the restored files could lack a vote or an acknowledged entry."""
        live = self._segments()
        missing, before = self._find_missing(live), list[str]()
        while len(missing) > len(before):
            self._pause(SETTLE_S)
            before, missing = missing, self._find_missing(live)
        if not missing or not self._is_ours():
            return None, True
        log.critical("Files of this node were removed or replaced while it ran: restoring those that are still open")
        sizes_bytes = self._live()
        lost = []
        for path in missing:
            try:
                make_directory_durably(os.path.dirname(path))
                _move_into_place(
                    file_rescue.save(path, sizes_bytes.get(path, hard_state.FILE_SIZE_BYTES), self._known(path)), path
                )
                sync_directory(os.path.dirname(path))
            except OSError as error:
                lost.append(f"{path}: {error.strerror}")
                with contextlib.suppress(OSError):  # Leave no empty directory, so that a moved one can be moved back.
                    os.rmdir(os.path.dirname(path))
        if not lost and self._hard_state in missing:
            with contextlib.suppress(OSError):  # The next start then takes the directory for a copy, which is safe.
                incarnation.adopt_hard_state(self._data_dir)
        return self._failure(missing, lost), not lost

    def _failure(self, missing: Sequence[str], lost: Sequence[str]) -> NodeFailed:
        summary = f"{_some(missing)} removed or replaced while this node ran"
        if not lost:
            return NodeFailed(
                CORRUPT,
                f"{summary}. All data was restored: find out who removes files of {self._data_dir}, then start "
                "the node again",
            )
        return NodeFailed(
            CORRUPT,
            f"{summary}, and not all of it could be brought back ({'; '.join(lost[:_NAMED_MAX])}): put the files back, "
            "or restore a backup; a member of a larger cluster can start without its directory, and gets everything "
            "from the others",
        )


def _some(paths: Sequence[str]) -> str:
    named = ", ".join(paths[:_NAMED_MAX])
    more = len(paths) - _NAMED_MAX
    return f"{named} and {more} more files were" if more > 0 else f"{named} {'was' if len(paths) == 1 else 'were'}"


def _id(path: str) -> _Id | None:
    """None if the file does not exist. Raises other OSErrors."""
    with contextlib.suppress(FileNotFoundError, NotADirectoryError):
        stat = os.stat(path)
        return stat.st_dev, stat.st_ino
    return None


def _move_into_place(saved: str, path: str) -> None:
    """Move `saved` to `path`, unless a file exists there."""
    try:
        os.link(saved, path)
    except FileExistsError:
        os.unlink(saved)
        raise
    except OSError:  # The file system has no hard links.
        os.rename(saved, path)
    else:
        os.unlink(saved)
