"""Recognises the backup of a chat that nobody has used yet, such as that of a new server which awaits its restore."""

from __future__ import annotations

from raftchat._log import LogError
from raftchat.backup.copies import Copy
from raftchat.backup.failed_entries import replayed
from raftchat.chat.errors import BadEntry, NewerState
from raftchat.datadir import hard_state
from raftchat.datadir.errors import StorageError

_ENTRIES_MAX = 10_000
"""An unused node writes far fewer, so a longer log is not read."""


def is_empty(backup: str) -> bool:
    """Whether it has neither a room nor an account. False if it cannot be read."""
    try:
        if hard_state.commit_hint(backup) > _ENTRIES_MAX:
            return False
        copy = Copy(backup)
        if (best := next(copy.candidates(), None)) is None:
            return False
        state = replayed(copy, best, best.last_index, ()).state
    except (OSError, ValueError, StorageError, LogError, BadEntry, NewerState):
        return False
    return not (len(state.rooms) or state.accounts.by_id)
