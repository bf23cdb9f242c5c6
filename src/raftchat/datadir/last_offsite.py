"""The file `last-offsite`, by which a backup tells the node how the command of `--after-backup` went.

While the command runs, the backup's process locks `offsite.lock`. So a run that was killed can be told from a slow one.
"""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Iterator

from msgspec import Struct
from msgspec.structs import replace

from raftchat.datadir import last_backup, notes

FILE_NAME = "last-offsite"
LOCK_NAME = "offsite.lock"
OF_NODE = "node"
"""The origin of a command that is among the node's options."""


class OffsiteOutcome(Struct, rename="pascal", frozen=True):
    """How the command of --after-backup last went, and whether the node expects it to run."""

    origin: str = ""
    """Where the command is set: `OF_NODE`, or a digest of the folder that `raft-chat backup` was given."""
    expected_ms: int = 0
    """Since when the node's options have had a command. 0: they have none."""
    is_outside_file: bool = False
    """Whether the node has its command from a flag or a variable, which `raft-chat backup` cannot see."""
    started_ms: int = 0
    """When the command's current run began. 0: it is not running."""
    is_repeat: bool = False
    """Whether the current run follows one that was interrupted."""
    time_ms: int = 0
    """When the command last succeeded. 0: never."""
    failed_ms: int = 0
    """When the command last failed. 0: never, or it has succeeded since."""
    error: str = ""
    """How the last run failed, as words that follow "the command"."""
    output: str = ""
    """The end of what the failed run printed."""
    turned_off: bool = False
    """The administrator has removed the command. A replaced server has no note at all."""


def read(data_dir: str) -> OffsiteOutcome:
    """Return the last outcome, with a killed run as a failure. Inside `running`, this would release the lock."""
    last = _stored(data_dir)
    # It is read twice, because the run may have ended in order meanwhile.
    if last.started_ms and not _is_locked(data_dir) and last == _stored(data_dir):
        return _as_interrupted(last)
    return last


def _as_interrupted(last: OffsiteOutcome) -> OffsiteOutcome:
    error = "was interrupted, for example by a restart"
    return replace(last, started_ms=0, failed_ms=last.started_ms, error=error, output="")


@contextlib.contextmanager
def running(data_dir: str, origin: str) -> Iterator[None]:
    """Note that the command runs during the block. Raises BlockingIOError if another process is running it."""
    with contextlib.ExitStack() as stack:
        try:
            if last_backup.is_of_node(data_dir):
                if not os.path.exists(path := os.path.join(data_dir, LOCK_NAME)):
                    notes.write(data_dir, LOCK_NAME, None)
                os.lockf(stack.enter_context(open(path, "r+b")).fileno(), os.F_TLOCK, 0)
        except BlockingIOError:
            raise
        except OSError:
            pass  # The copy matters more than its note. The next line warns of a directory that cannot be written.
        last = _stored(data_dir)
        # A run that a restart has interrupted is no problem while it is repeated. A second one in a row is.
        if last.started_ms and last.is_repeat:
            last = _as_interrupted(last)
        _write(data_dir, replace(last, started_ms=_now_ms(), is_repeat=bool(last.started_ms)), origin)
        yield


def note_success(data_dir: str, origin: str) -> None:
    last = _stored(data_dir)
    _write(data_dir, OffsiteOutcome(origin, last.expected_ms, last.is_outside_file, time_ms=_now_ms()), origin)


def note_failure(data_dir: str, origin: str, error: str, output: str = "") -> None:
    _write(data_dir, replace(_stored(data_dir), started_ms=0, failed_ms=_now_ms(), error=error, output=output), origin)


def note_node_option(data_dir: str, *, is_set: bool, is_from_file: bool) -> None:
    """Note at a node's start whether it has a command, so that health can tell of one that never runs."""
    last = _stored(data_dir)
    if is_set and (not last.expected_ms or last.is_outside_file == is_from_file):
        _write(data_dir, replace(last, is_outside_file=not is_from_file), OF_NODE)
    elif not is_set and last.origin == OF_NODE:
        _note_turned_off(data_dir)


def forget(data_dir: str, origin: str) -> None:
    """Note that the command of this origin was turned off. The outcome of a command from elsewhere stays."""
    if (last := _stored(data_dir)).origin == origin and not last.is_outside_file:
        _note_turned_off(data_dir)


def _note_turned_off(data_dir: str) -> None:
    last_backup.write_note(data_dir, FILE_NAME, OffsiteOutcome(turned_off=True))


def _stored(data_dir: str) -> OffsiteOutcome:
    return notes.read(data_dir, FILE_NAME, OffsiteOutcome) or OffsiteOutcome()


def _write(data_dir: str, outcome: OffsiteOutcome, origin: str) -> None:
    # A run by hand does not take over the note of a node that has a command itself.
    expected_ms = outcome.expected_ms or (_now_ms() if origin == OF_NODE else 0)
    outcome = replace(outcome, origin=OF_NODE if expected_ms else origin, expected_ms=expected_ms, turned_off=False)
    last_backup.write_note(data_dir, FILE_NAME, outcome)


def _is_locked(data_dir: str) -> bool:
    with contextlib.suppress(OSError), open(os.path.join(data_dir, LOCK_NAME), "rb") as file:
        try:
            os.lockf(file.fileno(), os.F_TEST, 0)
        except BlockingIOError, PermissionError:
            return True
    return False


def _now_ms() -> int:
    return time.time_ns() // 1_000_000
