"""The *gap*: an entry without any effect before each copy, whose index the frame of the original's deletion takes.

Clients drop a frame whose index they have seen. So the leader proposes a gap and its copy in one batch, and no worker
stops applying between the two.
"""

from __future__ import annotations

from collections.abc import Sequence

from raftchat.chat.apply import Source
from raftchat.chat.entries import Run
from raftchat.chat.rooms.my_rooms import set_marks

GAP = set_marks(())


def ends_with_gap(source: Source, runs: Sequence[Run], last_index: int) -> bool:
    """Whether the entry `last_index`, at which the scanned `runs` end, is a gap. Raises the log's read errors."""
    if not any(run.kind == GAP.kind and run.indexes[-1] == last_index for run in runs):
        return False
    (entry,) = source.entries(last_index, last_index)
    return entry.value == GAP.value
