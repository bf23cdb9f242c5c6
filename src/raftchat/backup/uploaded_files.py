"""Finds the uploaded files that a copy's messages need, and copies them into a restored directory.

A copy of a running node has the files of everything that was committed before it began, if the node lacked none. A
later post may be in the copy without its file: see `late_files.py`.
"""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Callable
from typing import NamedTuple

from raftchat import _log
from raftchat.backup.copies import Copy, RecoveryCandidate
from raftchat.backup.failed_entries import replayed
from raftchat.backup.late_files import last_whole_index
from raftchat.chat.errors import BadCommand, BadEntry, EntryFailed, NewerState
from raftchat.chat.state import ChatState
from raftchat.datadir import snapshot
from raftchat.datadir.bad_sectors import UNREADABLE, has_bad_sector
from raftchat.datadir.errors import CorruptFile, StorageError
from raftchat.datadir.file_store import FileStore

DAMAGED = "its bytes do not match its name, which is their SHA-256"
MISSING = "a message or picture shows this file, and it is not here"
COPY_AGAIN = "copy it into files/ of any member, from another member or a backup; a running node fetches what it lacks"
LATE = "later entries came while the copy was made, and their files are not in it"


class CopiedFiles(NamedTuple):
    missing: list[str]
    """The paths of files that the directory's last state shows, and lacks."""
    whole_index: int | None = None
    """A restore ends at this entry, and `missing` is as of then. None: it takes the whole log."""


def copied_files(directory: str) -> CopiedFiles:
    """Nothing is missing if the directory's state cannot be read."""
    try:
        return _copied_files(directory)
    except (StorageError, _log.LogError, OSError, ValueError, NewerState, BadEntry):
        # `verify` and `restore` report these themselves, or they come from a node that replaces its files meanwhile.
        return CopiedFiles([])


def _copied_files(directory: str) -> CopiedFiles:
    copy, store = Copy(directory), FileStore(directory)
    if (candidate := next(copy.candidates(), None)) is None:
        return CopiedFiles([])
    state = _state_at(copy, candidate, candidate.last_index)
    whole_index = None if all(map(store.has, state.files.shown())) else last_whole_index(copy, state)
    if whole_index is not None:
        candidate = next(each for each in copy.candidates() if each.snapshot_index <= whole_index <= each.last_index)
        state = _state_at(copy, candidate, whole_index)
    return CopiedFiles(sorted({store.path(each) for each in state.files.shown() if not store.has(each)}), whole_index)


def _state_at(copy: Copy, candidate: RecoveryCandidate, index: int) -> ChatState:
    """An empty state if there is no sign of any file: decoding a state takes many times its size in memory."""
    if candidate.snapshot is not None and not os.path.isdir(FileStore(copy.directory).directory):
        encoded, _ = snapshot.load_state(candidate.snapshot_path)
        if not re.search(rb'"Files":\{', encoded):
            return ChatState()
    return replayed(copy, candidate, index, (EntryFailed, BadCommand)).state


def restore_files(
    source: str, data_dir: str, state: ChatState, on_progress: Callable[[int, int], None], *, up_to_fault: bool
) -> list[str]:
    """Copy the files that the state shows, and no others. Returns a line for each that could not be copied.

    The state keeps these, so that one member with a better copy heals the others. Raises CorruptFile, OSError.
    """
    old, new = FileStore(source), FileStore(data_dir)
    shutil.rmtree(new.directory, ignore_errors=True)  # Of an earlier attempt.
    done_bytes, lost = 0, []
    for digest in state.files.shown():
        if not old.has(digest):
            lost.append(f"{old.path(digest)}: {MISSING}")
            continue
        try:
            with open(old.path(digest), "rb") as file:
                found, size_bytes = new.add(file)
        except OSError:
            if not has_bad_sector(old.path(digest)):
                raise
            found, size_bytes = "", 0
        if found != digest:
            reason = DAMAGED if found else UNREADABLE
            if not up_to_fault:
                raise CorruptFile(old.path(digest), f"{reason}; restore another copy, or the rest with --up-to-fault")
            lost.append(f"{old.path(digest)}: {reason}")
            if found and not state.files.kept_until_ms(found):
                new.remove(found)
        done_bytes += size_bytes
        on_progress(done_bytes, max(done_bytes, state.files.references.size_bytes))
    return lost
