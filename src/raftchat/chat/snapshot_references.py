"""The log entries that a snapshot refers to. A node that starts from it needs them, even if they were removed later."""

from __future__ import annotations

from typing import NamedTuple

from raftchat.chat.files.text_rows import TextRows
from raftchat.chat.messages.change_rows import ChangeRows
from raftchat.chat.state import ChatState


class SnapshotReferences(NamedTuple):
    floors: dict[bytes, int]
    """For each room the lowest index that a message of it can have."""
    changes: ChangeRows
    """As they were at the snapshot. They name the entries that hold the text of a message."""
    oldest_table: int | None
    """The ID of the table's oldest file. It changes when a merge drops the rows that were removed."""
    file_texts: TextRows
    """The snapshot's rows that name the entries with the texts of files."""

    def texts_between(self, first_index: int, last_index: int) -> list[int]:
        """Return the entries of a range that must stay besides posts: current edits, and texts of files."""
        bounds = first_index, last_index
        return sorted(self.changes.edits_between(*bounds) + self.file_texts.entries_between(*bounds))

    def count_between(self, first_index: int, last_index: int) -> tuple[int, int]:
        """Count a range's changes and texts of files. A later snapshot has fewer if one of `texts_between` is gone."""
        bounds = first_index, last_index
        return self.changes.count_between(*bounds), self.file_texts.count_between(*bounds)


def references_of(state: ChatState) -> SnapshotReferences:
    table = state.table.copy()
    changes, oldest_table = ChangeRows(table, state.dead.of_messages()), table.runs[0].id if table.runs else None
    return SnapshotReferences(state.rooms.floors(), changes, oldest_table, TextRows(table))
