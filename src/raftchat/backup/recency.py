"""Finds out how recent a data directory is, without changing it. Its node may be running."""

from __future__ import annotations

from typing import NamedTuple

from raftchat._log import CorruptLog, LogError
from raftchat.backup.copies import NO_CANDIDATE, Copy
from raftchat.backup.failed_entries import replayed
from raftchat.backup.uploaded_files import lacked_files
from raftchat.chat.errors import NewerState
from raftchat.datadir import hard_state
from raftchat.datadir.errors import CorruptFile, StorageError

_ADVICE = "a damaged node cannot go on alone: `raft-chat restore` a backup, or this directory with --up-to-fault"


class Recency(NamedTuple):
    last_term: int
    last_index: int
    complete_index: int
    """The directory has every entry that the cluster has acknowledged up to here."""
    complete_time_ms: int
    missing_files: int
    """The number of uploads that its messages and pictures show, and that it lacks. Without those of a bucket."""
    unrecorded_files: int = 0
    """The number of those that it lacks, and that the bucket may have."""


def complete_index(snapshot_index: int, commit_hint: int, last_index: int) -> int:
    """Return the last entry that is known to be committed. Another leader may have replaced the later ones."""
    return max(snapshot_index, min(commit_hint, last_index))


def last_time_ms(directory: str) -> int:
    """Return the time of the directory's last entry, or 0 if that cannot be read."""
    try:
        return next((each.last_time_ms for each in Copy(directory).candidates()), 0)
    except OSError, StorageError, LogError:
        return 0


def recency_of(directory: str) -> Recency:
    """Read the newest snapshot and all later entries. Raises CorruptFile, StorageError, BadEntry, OSError."""
    copy = Copy(directory)
    if (best := next(copy.candidates(), None)) is None:
        raise CorruptFile(directory, f"{'; '.join(copy.faults) or NO_CANDIDATE}; {_ADVICE}")
    if best.lost:
        raise CorruptFile(best.lost[0].path, f"{best.lost[0].reason}; {_ADVICE}")
    try:
        state = replayed(copy, best, best.last_index, ()).state
    except NewerState as error:
        raise StorageError(f"{directory}: {error}") from error
    except (CorruptLog, ValueError) as error:
        raise CorruptFile(directory, f"{error}; {_ADVICE}") from error
    files = lacked_files(state, directory)
    index = complete_index(best.snapshot_index, hard_state.commit_hint(directory), best.last_index)
    time_ms = best.snapshot.time_ms if best.snapshot else 0
    if index > best.snapshot_index:
        with best.tail_reader(copy.log_directory) as reader:
            time_ms = reader.entries(index, index)[0].time_ms
    return Recency(best.last_term, best.last_index, index, time_ms, len(files.missing), len(files.unrecorded))
