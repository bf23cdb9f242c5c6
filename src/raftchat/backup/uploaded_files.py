"""Finds the uploaded files that a copy's messages need, and copies them into a restored directory.

A copy of a running node has the files of everything that was committed before it began, if the node lacked none. A
later post may be in the copy without its file, if `files/` was copied before `log/`.
"""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Callable
from contextlib import closing

from raftchat import _log
from raftchat.backup.copies import Copy
from raftchat.chat.apply import advance
from raftchat.chat.errors import NewerState, UnknownKind
from raftchat.chat.state import ChatState
from raftchat.datadir import snapshot
from raftchat.datadir.errors import CorruptFile, StorageError
from raftchat.datadir.file_store import FileStore

DAMAGED = "its bytes do not match its name, which is their SHA-256"
MISSING = "a message or picture shows this file, and it is not here"
COPY_AGAIN = "copy files/ once more, from any member; a running node fetches what it lacks"


def missing_files(directory: str) -> list[str]:
    """The paths of files that the directory's last state shows, and lacks. Empty if that state cannot be read."""
    try:
        return _missing_files(directory)
    except (StorageError, _log.LogError, OSError, ValueError, NewerState, UnknownKind):
        return []  # `verify` reports these itself, or they come from a node that replaces its files meanwhile.


def _missing_files(directory: str) -> list[str]:
    copy, store = Copy(directory), FileStore(directory)
    if (candidate := next(copy.candidates(), None)) is None:
        return []
    state = ChatState()
    if candidate.snapshot is not None:
        encoded = snapshot.load(candidate.snapshot_path).state
        if not os.path.isdir(store.directory) and not re.search(rb'"Files":\{', encoded):
            return []  # No sign of any file, and decoding a state takes many times its size in memory.
        state = ChatState.decode(encoded)
    if candidate.tail:
        with closing(_log.LogReader(copy.log_directory)) as reader:
            for segment in candidate.tail:
                reader.add_segment(segment.sequence, segment.base_index, segment.revision)
            advance(state, reader, state.applied_index + 1, candidate.last_index)
    return sorted({store.path(digest) for digest in state.files.shown() if not store.has(digest)})


def restore_files(
    source: str, data_dir: str, state: ChatState, on_progress: Callable[[int, int], None], *, up_to_fault: bool
) -> list[str]:
    """Copy the files that the state shows, and no others. Returns a line for each that could not be copied.

    The state keeps these, so that one member with a better copy heals the others. Raises CorruptFile, OSError.
    """
    old, new = FileStore(source), FileStore(data_dir)
    shutil.rmtree(new.directory, ignore_errors=True)  # Of an earlier attempt.
    done_bytes, lost = 0, []
    for digest in sorted(set(state.files.shown())):
        if not old.has(digest):
            lost.append(f"{old.path(digest)}: {MISSING}")
            continue
        with open(old.path(digest), "rb") as file:
            found, size_bytes = new.add(file)
        if found != digest:
            if not up_to_fault:
                raise CorruptFile(old.path(digest), f"{DAMAGED}; restore another copy, or the rest with --up-to-fault")
            lost.append(f"{old.path(digest)}: {DAMAGED}")
            if not state.files.kept_until_ms(found):
                new.remove(found)
        done_bytes += size_bytes
        on_progress(done_bytes, max(done_bytes, state.files.references.size_bytes))
    return lost
