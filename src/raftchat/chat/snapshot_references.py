"""The log entries that a snapshot refers to. A node that starts from it needs them, even if they were removed later."""

from __future__ import annotations

from array import array
from typing import NamedTuple

from raftchat.chat.state import ChatState


class SnapshotReferences(NamedTuple):
    floors: dict[bytes, int]
    """For each room the lowest index that a message of it can have."""
    edits: array[int]
    """The entries that hold the text of a message, ascending ('Q')."""


def references_of(state: ChatState) -> SnapshotReferences:
    return SnapshotReferences(state.rooms.floors(), array("Q", state.changes.edits_between(0, state.applied_index)))
