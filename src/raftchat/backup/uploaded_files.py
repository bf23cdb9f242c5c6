"""Finds the uploaded files that a copy's messages need, and copies them into a restored directory.

A copy of a running node has the files of everything that was committed before it began, if the node lacked none. A
later post may be in the copy without its file: see `late_files.py`.
"""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Callable, Sequence
from typing import NamedTuple

from raftchat import _log
from raftchat.backup.bucket_files import Reliance, had_option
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
UNRECORDED = "a message shows this file, and it is neither here nor known to be in the bucket"
COPY_AGAIN = "copy it into files/ of any member, from another member or a backup; a running node fetches what it lacks"
LATE = "later entries came while the copy was made, and their files are not in it"


class CopiedFiles(NamedTuple):
    missing: list[str]
    """The paths of files that the directory's last state shows, and lacks."""
    whole_index: int | None = None
    """A restore ends at this entry, and `missing` is as of then. None: it takes the whole log."""
    in_bucket: Reliance | None = None
    """What it lacks besides `missing`. None: the team has no bucket."""
    unrecorded: Sequence[str] = ()
    """The digests of `in_bucket.unrecorded`."""


def copied_files(directory: str) -> CopiedFiles:
    """Nothing is missing if the directory's state cannot be read."""
    try:
        return _copied_files(directory)
    except StorageError, _log.LogError, OSError, ValueError, NewerState, BadEntry:
        # `verify` and `restore` report these themselves, or they come from a node that replaces its files meanwhile.
        return CopiedFiles([])


def _copied_files(directory: str) -> CopiedFiles:
    copy = Copy(directory)
    if (candidate := next(copy.candidates(), None)) is None:
        return CopiedFiles([])
    state = _state_at(copy, candidate, candidate.last_index)
    found = lacked_files(state, directory)
    if (found.missing or found.unrecorded) and (whole_index := last_whole_index(copy, state)) is not None:
        candidate = next(each for each in copy.candidates() if each.snapshot_index <= whole_index <= each.last_index)
        return lacked_files(_state_at(copy, candidate, whole_index), directory)._replace(whole_index=whole_index)
    return found


def lacked_files(state: ChatState, directory: str) -> CopiedFiles:
    """Sort the files that the state shows, and that the directory lacks."""
    store, relied, missing, unrecorded = FileStore(directory), Reliance.of(state, directory), [], []
    for digest in state.files.shown():
        if store.has(digest):
            continue
        if relied is None or not relied.add(state, digest):
            missing.append(store.path(digest))
        elif state.files.objects.get(digest) is None:
            unrecorded.append(digest)
    return CopiedFiles(sorted(missing), None, relied, unrecorded)


def _state_at(copy: Copy, candidate: RecoveryCandidate, index: int) -> ChatState:
    """An empty state if there is no sign of any file: decoding a state takes many times its size in memory."""
    may_have_files = os.path.isdir(FileStore(copy.directory).directory) or had_option(copy.directory)
    if candidate.snapshot is not None and not may_have_files:
        encoded, _ = snapshot.load_state(candidate.snapshot_path)
        if not re.search(rb'"Files":\{', encoded):
            return ChatState()
    return replayed(copy, candidate, index, (EntryFailed, BadCommand)).state


def restore_files(
    source: str, data_dir: str, state: ChatState, on_progress: Callable[[int, int], None], *, up_to_fault: bool
) -> tuple[list[str], Reliance | None]:
    """Copy the files that the state shows, and no others. Returns a line for each that is lost, and what is left to
    the bucket.

    The state keeps the lost ones, so that one member with a better copy heals the others. Raises CorruptFile, OSError.
    """
    old, new = FileStore(source), FileStore(data_dir)
    shutil.rmtree(new.directory, ignore_errors=True)  # Of an earlier attempt.
    done_bytes, lost, relied = 0, [], Reliance.of(state, source)
    for digest in state.files.shown():
        if not old.has(digest):
            if relied is None or not relied.add(state, digest):
                lost.append(f"{old.path(digest)}: {MISSING}")
            continue
        try:
            with open(old.path(digest), "rb") as file:
                found, size_bytes = new.add(file)
        except OSError:
            is_evicted = state.files.is_offloaded(digest) and not old.has(digest)  # The source's node may be running.
            if not (is_evicted or has_bad_sector(old.path(digest))):
                raise
            found, size_bytes = "", 0
        if found != digest:
            reason = DAMAGED if found else UNREADABLE
            if relied is not None and state.files.objects.get(digest) is not None:
                relied.add(state, digest)
            elif up_to_fault:
                lost.append(f"{old.path(digest)}: {reason}")
            else:
                raise CorruptFile(old.path(digest), f"{reason}; restore another copy, or the rest with --up-to-fault")
            if found and not state.files.kept_until_ms(found):
                new.remove(found)
        done_bytes += size_bytes
        total_bytes = state.files.references.size_bytes - (relied.size_bytes if relied else 0)
        on_progress(done_bytes, max(done_bytes, total_bytes))
    return lost, relied
