"""A folder of dated backups, of which only the newest are kept.

A backup gets its dated name once it is complete and verified, and loses it before it is removed. So whatever
interrupts a run, each dated directory is a whole backup. Other names in the folder are left alone.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import re
import shutil
from collections.abc import Callable, Collection, Iterable, Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import TextIO

from raftchat._log import Entry, LogError, LogReader
from raftchat.backup.backup import LOST_AND_FOUND
from raftchat.backup.backup import backup as make_backup
from raftchat.backup.copies import NO_CANDIDATE, Copy
from raftchat.backup.emptiness import is_empty
from raftchat.backup.failed_entries import replayed
from raftchat.backup.path_overlap import require_apart
from raftchat.datadir import hard_state, identity, incarnation
from raftchat.datadir.errors import StorageError, explain_os_error
from raftchat.datadir.file_store import FileStore
from raftchat.datadir.files import make_directory_durably, sync_directory
from raftchat.datadir.lock import OF_ROTATION, is_complete_backup

LATEST = "latest"
"""The newest backup again, sharing its files. Of a symbolic link, restic, tar and rsync would save only the link."""
_NEXT_LATEST = ".latest"
INCOMPLETE = ".incomplete"
_TIME_FORMAT = "%Y-%m-%dT%H%M%SZ"
_DATED = re.compile(r"\d{4}-\d\d-\d\dT\d{6}Z")
_STALE = re.compile(rf"{_DATED.pattern}-stale")


@contextlib.contextmanager
def staged(source: str, folder: Path) -> Iterator[Path]:
    """Lock the folder, and yield the path for the new backup. It is removed unless it gets its name in the block.

    Raises StorageError, OSError.
    """
    require_apart(source, str(folder / INCOMPLETE))
    latest = folder / LATEST
    if latest.exists() and not latest.is_symlink() and not is_complete_backup(str(latest)):
        raise StorageError(f"{latest} would be replaced, but it is no backup, or a node has run on it; move it away")
    if folder.is_symlink() and not folder.exists():
        raise StorageError(f"{folder} is a link to {folder.readlink()}, which does not exist; is its disk mounted?")
    with _opened_lock(folder) as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise StorageError(f"another backup is being made in {folder}") from None
        _remove(folder / INCOMPLETE, folder / _NEXT_LATEST)
        try:
            yield folder / INCOMPLETE
        finally:
            _remove(folder / INCOMPLETE, folder / _NEXT_LATEST)


def _opened_lock(folder: Path) -> TextIO:
    """Create the folder and its lock file, if they are missing. Raises StorageError, OSError."""
    try:
        make_directory_durably(str(folder))
        return open(folder / OF_ROTATION, "a")
    except PermissionError as error:
        # A folder with other people's files, such as /srv, must not be given away.
        is_readable = os.access(folder, os.R_OK, effective_ids=True)
        is_own = all(map(_is_of_rotation, os.listdir(folder))) if is_readable else not os.path.lexists(folder)
        raise StorageError(explain_os_error(error, str(folder) if is_own else "")) from error


def _is_of_rotation(name: str) -> bool:
    return name in (OF_ROTATION, LATEST, LOST_AND_FOUND) or bool(_DATED.match(name))


def with_lost_entries(new: Path) -> list[Path]:
    """Return the backups that have entries which `raft-chat recover` has lost: the longest of each ended epoch."""
    own, found = _origins(new)[0], dict[int, list[Path]]()
    for path in _others(new, _DATED) + _others(new, _STALE):
        if (origin := _origins(path)[0]) is not None and origin != own:
            found.setdefault(origin[1], []).append(path)
    kept = _kept_indexes(new) if found else {}
    longest = {epoch: max((_last_index(path), path) for path in paths) for epoch, paths in found.items()}
    return [path for epoch, (last_index, path) in longest.items() if last_index > kept.get(epoch, 0)]


def is_set_back(new: Path) -> bool:
    """Whether the staged backup is of a node that has lost what `latest` holds, and so must not replace it."""
    latest = new.with_name(LATEST)
    own, other = _origins(new)[0], _origins(latest)[0]
    if own is None or other is None:
        return False
    if own == other:  # A cluster that loses all its directories begins again under the same id.
        return _last_index(new) < _commit_index(latest) or (_diverge(new, latest) and not is_empty(str(latest)))
    # Only an empty directory begins in epoch 1. A restore or an import was somebody's decision.
    return own[1] == 1 and not is_empty(str(latest))


def rotate(
    new: Path, keep: int, now_utc: datetime, lacking: Iterable[str] = (), spared: Collection[Path] = ()
) -> tuple[Path, list[Path]]:
    """Give the staged backup its name, and remove the oldest beyond `keep`. Returns its path and the removed ones.

    `lacking`: the digests of uploaded files that are not intact in it. For each, the newest backup that has it stays.
    The backups in `spared` stay too.
    """
    folder, older, stale = new.parent, _others(new, _DATED), _others(new, _STALE)
    needed = {next((path for path in older + stale if _has_intact(path, digest)), None) for digest in lacking}
    needed.update(spared)
    removed = [path for path in older[keep - 1 :] + stale if path not in needed and not _is_held(path)]
    make_backup(str(new), str(folder / _NEXT_LATEST))
    made = _name(new, now_utc)
    with contextlib.suppress(FileNotFoundError):
        (folder / LATEST).rename(new)
    (folder / _NEXT_LATEST).rename(folder / LATEST)
    sync_directory(str(folder))
    _remove(new)
    for path in removed:
        shutil.rmtree(path.rename(new))
    return made, removed


@contextlib.contextmanager
def held(backup: Path) -> Iterator[None]:
    """Keep `rotate` from removing this backup during the block, in any process. Raises OSError."""
    fd = os.open(backup, os.O_RDONLY | os.O_DIRECTORY)
    try:
        with contextlib.suppress(OSError):  # A file system that cannot lock directories must still get its backups.
            fcntl.flock(fd, fcntl.LOCK_SH)
        yield
    finally:
        os.close(fd)


def _is_held(backup: Path) -> bool:
    fd = os.open(backup, os.O_RDONLY | os.O_DIRECTORY)
    try:
        fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    finally:
        os.close(fd)
    return False


def path_at(folder: Path, time_utc: datetime) -> Path:
    """Return the path of the backup that `newest_time` has found."""
    return folder / f"{time_utc:{_TIME_FORMAT}}"


def set_aside(new: Path, now_utc: datetime, spared: Collection[Path] = ()) -> tuple[Path, list[Path]]:
    """Like `rotate`, for a backup that may be stale. It replaces only the previous stale one.

    It is kept because it may be the best copy there is, if the other members are lost.
    """
    removed = [path for path in _others(new, _STALE) if path not in spared]
    made = _name(new, now_utc, "-stale")
    for path in removed:
        shutil.rmtree(path.rename(new))
    return made, removed


def newest_time(source: str, folder: Path, now_utc: datetime) -> datetime | None:
    """When the newest good backup of that node's cluster was made. None: there is none, or it cannot be read.

    One that a wrong clock dated in the future does not count: it would make a backup due at every check.
    """
    try:
        names = [path.name for path in _of_cluster(folder, _DATED, _origins(Path(source))[:1])]
        times = [datetime.strptime(name, _TIME_FORMAT).replace(tzinfo=UTC) for name in names]
    except OSError, ValueError:
        return None
    return max((time for time in times if time <= now_utc), default=None)


def kept_times_ms(newest: Path, keep: int) -> list[int]:
    """Return when the backups were made that `rotate` has kept by their number, ascending."""
    times_ms = []
    for path in _others(newest, _DATED)[:keep]:
        with contextlib.suppress(ValueError):
            times_ms.append(int(datetime.strptime(path.name, _TIME_FORMAT).replace(tzinfo=UTC).timestamp()) * 1000)
    return sorted(times_ms)


def _others(new: Path, name: re.Pattern[str]) -> list[Path]:
    """The backups that the new one may replace, newest first."""
    # The new one is not among them, so it stays even if the clock was set back. Backups of another cluster stay, too:
    # a single node that lost its directory begins an empty one, and must not rotate the real history away.
    origins = _origins(new)
    found = _of_cluster(new.parent, name, origins)
    return [path for path in found if _origins(path)[0] != origins[0] or not _diverge(new, path)]


def _diverge(one: Path, other: Path) -> bool:
    """Whether two backups differ in the first dated entry that both still have. False if that cannot be read."""
    if (own := _incarnation(one)) is not None and own == _incarnation(other):
        return False  # They are of one directory, so no log has to be read.
    try:
        with _entry_finder(one) as first_of_one, _entry_finder(other) as first_of_other:
            ours = first_of_one(1)
            while ours and (theirs := first_of_other(ours.index)):
                if theirs.index == ours.index and ours.time_ms:  # Every log begins with a no-op without a time.
                    return ours.time_ms != theirs.time_ms
                ours = first_of_one(max(theirs.index, ours.index + 1))
    except OSError, StorageError, LogError, IndexError:
        pass
    return False


@contextlib.contextmanager
def _entry_finder(backup: Path) -> Iterator[Callable[[int], Entry | None]]:
    """Yield a function that finds the first entry from an index on. Compaction leaves gaps."""
    copy = Copy(str(backup))
    if (best := next(copy.candidates(), None)) is None:
        raise StorageError(f"{backup}: {NO_CANDIDATE}")
    last_index, segments = best.last_index, (*best.base, *best.tail)
    with contextlib.closing(LogReader(copy.log_directory)) as reader:
        for segment in segments:
            reader.add_segment(segment.sequence, segment.base_index, segment.revision)

        def first_from(index: int) -> Entry | None:
            index = max(index, segments[0].base_index)
            return next(iter(reader.entries(index, last_index, 1)), None) if index <= last_index else None

        yield first_from


def _incarnation(backup: Path) -> int | None:
    try:
        return incarnation.decode((backup / incarnation.FILE_NAME).read_bytes()).incarnation
    except OSError, ValueError:
        return None


def _of_cluster(folder: Path, name: re.Pattern[str], origins: list[tuple[str, int] | None]) -> list[Path]:
    dated = [path for path in folder.iterdir() if name.fullmatch(path.name) and not path.is_symlink()]
    # By content first: backups that a wrong clock dated in the future would otherwise hold their places for good.
    own = [path for path in dated if _origins(path)[0] in origins]
    return sorted(own, key=lambda path: (_commit_index(path), path), reverse=True)


def _commit_index(backup: Path) -> int:
    try:
        return hard_state.commit_hint(str(backup))
    except OSError, StorageError:
        return 0


def _last_index(backup: Path) -> int:
    try:
        return next((each.last_index for each in Copy(str(backup)).candidates()), 0)
    except OSError, StorageError, LogError:
        return 0


def _kept_indexes(new: Path) -> dict[int, int]:
    """Read from a verified backup where each `raft-chat recover` cut the log: the last kept index, by epoch."""
    copy = Copy(str(new))
    best = next(copy.candidates(), None)
    return {} if best is None else replayed(copy, best, best.last_index, ()).state.takeovers.kept


def _name(new: Path, now_utc: datetime, suffix: str = "") -> Path:
    while os.path.lexists(made := new.with_name(f"{now_utc:{_TIME_FORMAT}}{suffix}")):
        now_utc += timedelta(seconds=1)
    new.rename(made)
    sync_directory(str(new.parent))
    return made


def _remove(*paths: Path) -> None:
    for path in paths:
        if path.is_symlink():  # Up to version 0.3, `latest` was one.
            path.unlink()
        shutil.rmtree(path, ignore_errors=True)


def _has_intact(backup: Path, digest: str) -> bool:
    try:
        return FileStore(backup).is_intact(digest)
    except OSError:
        return False


def _origins(backup: Path) -> list[tuple[str, int] | None]:
    """Return cluster and epoch, followed by those that `raft-chat recover` has ended. [None]: they are unreadable."""
    try:
        stored = identity.load(str(backup))
    except OSError, StorageError:
        stored = None
    return [None] if stored is None else [(stored.cluster_id, each) for each in (stored.epoch, *stored.ended_epochs)]
