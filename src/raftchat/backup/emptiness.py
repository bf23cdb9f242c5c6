"""Recognises the backup of a chat that nobody has used yet, such as that of a new server which awaits its restore."""

from __future__ import annotations

from raftchat.backup.failed_entries import state_in
from raftchat.datadir import hard_state
from raftchat.datadir.errors import StorageError
from raftchat.datadir.id_gap import SKIPPED_IDS

_ENTRIES_MAX = 10_000
"""The longest log that `is_empty` reads. An unused node writes far fewer entries."""


def is_empty(directory: str) -> bool:
    """Whether the chat in a backup or data directory has no room and no account. False if it cannot be read."""
    try:
        state = state_in(directory) if hard_state.commit_hint(directory) % SKIPPED_IDS <= _ENTRIES_MAX else None
    except OSError, ValueError, StorageError:
        return False
    return state is not None and not (len(state.rooms) or state.accounts.by_id)
