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
from collections.abc import Iterable, Iterator
from datetime import datetime, timedelta
from pathlib import Path

from raftchat.backup.path_overlap import require_apart
from raftchat.datadir import identity
from raftchat.datadir.errors import StorageError
from raftchat.datadir.file_store import FileStore
from raftchat.datadir.files import make_directory_durably, sync_directory

LATEST = "latest"
"""A symbolic link to the newest backup."""
INCOMPLETE = ".incomplete"
_DATED = re.compile(r"\d{4}-\d\d-\d\dT\d{6}Z")


@contextlib.contextmanager
def staged(source: str, folder: Path) -> Iterator[Path]:
    """Lock the folder, and yield the path for the new backup. It is removed unless `rotate` is called in the block.

    Raises StorageError, OSError.
    """
    require_apart(source, str(folder / INCOMPLETE))
    make_directory_durably(str(folder))
    with open(folder / ".lock", "a") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise StorageError(f"another backup is being made in {folder}") from None
        shutil.rmtree(folder / INCOMPLETE, ignore_errors=True)
        try:
            yield folder / INCOMPLETE
        finally:
            shutil.rmtree(folder / INCOMPLETE, ignore_errors=True)


def rotate(new: Path, keep: int, now_utc: datetime, lacking: Iterable[str] = ()) -> tuple[Path, list[Path]]:
    """Give the staged backup its name, and remove the oldest beyond `keep`. Returns its path and the removed ones.

    `lacking`: the digests of uploaded files that are not intact in it. For each, the newest backup that has it stays.
    """
    folder, origin = new.parent, _origin(new)
    # The new one is not among them, so it stays even if the clock was set back. Backups of another cluster stay, too:
    # a single node that lost its directory begins an empty one, and must not rotate the real history away.
    dated = [path for path in folder.iterdir() if _DATED.fullmatch(path.name) and not path.is_symlink()]
    older = sorted((path for path in dated if _origin(path) == origin), reverse=True)
    needed = {next((path for path in older if _has_intact(path, digest)), None) for digest in lacking}
    removed = [path for path in older[keep - 1 :] if path not in needed]
    while os.path.lexists(made := folder / f"{now_utc:%Y-%m-%dT%H%M%SZ}"):
        now_utc += timedelta(seconds=1)
    new.rename(made)
    link = folder / f".{LATEST}"
    link.unlink(missing_ok=True)
    link.symlink_to(made.name)
    link.replace(folder / LATEST)
    sync_directory(str(folder))
    for path in removed:
        shutil.rmtree(path.rename(new))
    return made, removed


def _has_intact(backup: Path, digest: str) -> bool:
    try:
        return FileStore(backup).is_intact(digest)
    except OSError:
        return False


def _origin(backup: Path) -> tuple[str, int] | None:
    """Cluster and epoch; None if they cannot be read."""
    try:
        stored = identity.load(str(backup))
    except (OSError, StorageError):
        return None
    return None if stored is None else (stored.cluster_id, stored.epoch)
