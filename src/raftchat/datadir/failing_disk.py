"""The file `failing-disk`, which remembers the last read that the disk has failed, beyond its repair and a restart."""

from __future__ import annotations

import contextlib
import logging
import os
import time
from functools import partial

from msgspec import Struct

from raftchat._log import suspects
from raftchat.datadir import bad_sectors, found_damage, notes
from raftchat.datadir.copy_detection import Fingerprint, fingerprint_of, is_different_file
from raftchat.log import bus_errors

log = logging.getLogger(__name__)

FILE_NAME = "failing-disk"
_NOTE_INTERVAL_MS = 60_000


class FailedRead(Struct):
    time_ms: int
    file: str
    """The file's path within the data directory."""
    directory: Fingerprint
    """The data directory's fingerprint, so that a copy on a new disk does not inherit the failure."""


_failed_here: dict[str, FailedRead] = {}
"""The failed reads of this process, by path. They are reported even if the note cannot be written."""


def watch(data_dir: str) -> None:
    """Make this process of a node survive unreadable pages where it can, and note each failed read."""
    bus_errors.install(os.path.join(data_dir, found_damage.FILE_NAME))
    bad_sectors.listeners.append(partial(_note, data_dir))


def guard_command() -> None:
    """Make a command see an unreadable mapped page as damage, instead of dying of SIGBUS."""
    bus_errors.install()


def retry_mapped_pages() -> bool:
    """Let this process try its unreadable mapped pages again. Return whether it had any."""
    return bus_errors.uncover() > 0


def last_failed_read(data_dir: str) -> FailedRead | None:
    """Return the last read that the disk failed in this data directory, or None. Raises OSError."""
    known = filter(None, [notes.read(data_dir, FILE_NAME, FailedRead), *_failed_here.values()])
    here = (each for each in known if not is_different_file(each.directory, fingerprint_of(data_dir)))
    return max(here, key=lambda each: each.time_ms, default=None)


def _note(data_dir: str, path: str) -> None:
    suspects.add(path)
    now_ms, earlier = time.time_ns() // 1_000_000, _failed_here.get(path)
    if earlier is None:
        log.error("The disk has failed to read a file, and should be replaced", extra={"path": path})
    if earlier is None or abs(now_ms - earlier.time_ms) >= _NOTE_INTERVAL_MS:
        with contextlib.suppress(OSError):
            _failed_here[path] = FailedRead(now_ms, os.path.relpath(path, data_dir), fingerprint_of(data_dir))
            notes.write(data_dir, FILE_NAME, _failed_here[path])
