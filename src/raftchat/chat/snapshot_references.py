"""The log entries that a snapshot refers to. A node that starts from it needs them, even if they were removed later."""

from __future__ import annotations

from typing import NamedTuple

from raftchat.chat.messages.change_rows import ChangeRows
from raftchat.chat.state import ChatState


class SnapshotReferences(NamedTuple):
    floors: dict[bytes, int]
    """For each room the lowest index that a message of it can have."""
    changes: ChangeRows
    """As they were at the snapshot. They name the entries that hold the text of a message."""
    oldest_table: int | None
    """The ID of the table's oldest file. It changes when a merge drops the rows that were removed."""


def references_of(state: ChatState) -> SnapshotReferences:
    table = state.table
    changes = ChangeRows(table.copy(), state.dead.of_messages())
    return SnapshotReferences(state.rooms.floors(), changes, table.runs[0].id if table.runs else None)
