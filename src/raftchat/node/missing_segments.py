"""Refuses to open a log that has lost its oldest segments. Otherwise the node would serve and replicate the rest.

The check visits each room once. It reads the log only if something is missing.
"""

from __future__ import annotations

from raftchat import _log
from raftchat.chat.apply import advance
from raftchat.chat.errors import BadEntry
from raftchat.chat.state import ChatState
from raftchat.console.exits import Damaged
from raftchat.datadir import missing_segments, snapshot


def first_message(state: ChatState) -> int:
    """The ID of the oldest live message; 0 if there is none."""
    return min((room.first_id for room in state.rooms.values() if room.count), default=0)


def require_oldest(log_directory: str, opened: _log.Log, state: ChatState, snapshot_path: str) -> None:
    """Raise NodeFailed if live messages are missing. `state`: the snapshot's."""
    base_index = opened.segments()[0].base_index
    first_id = first_message(state)
    if not 0 < first_id < base_index or _was_removed_since(log_directory, opened, state, base_index):
        return
    reason = missing_segments.describe(log_directory, base_index, first_id, snapshot.load(snapshot_path).segments)
    raise Damaged(f"{log_directory}: {reason}; {missing_segments.REMEDY}", log_directory)


def _was_removed_since(log_directory: str, opened: _log.Log, state: ChatState, base_index: int) -> bool:
    """Whether entries after the snapshot removed the missing messages.

    That happens if segments were dropped because of a newer snapshot, which is unreadable or missing from a copy.
    """
    later = state.copy()
    reader = _log.LogReader(log_directory)
    try:
        for segment in opened.segments():
            reader.add_segment(segment.sequence, segment.base_index, segment.revision)
        if later.applied_index < opened.last_index:
            advance(later, reader, later.applied_index + 1, opened.last_index)
    except _log.LogError, BadEntry:
        return True  # The error is reported when these entries are applied.
    finally:
        reader.close()
    return not 0 < first_message(later) < base_index
