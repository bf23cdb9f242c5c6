"""Keeps the table of a state that no node maintains in files, so that a restore or an import needs little memory."""

from __future__ import annotations

import os
from collections.abc import Sequence

from raftchat.chat.apply import Source, advance
from raftchat.chat.migrations import rules
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.datadir import table_files
from raftchat.datadir.files import make_directory_durably
from raftchat.maintenance.tables import merge_start
from raftchat.table.layers import Run

MEMORY_MAX_BYTES = 16 << 20
SLICE_ENTRIES = 1 << 14


def advance_spilling(state: ChatState, source: Source, last_index: int, directory: str) -> None:
    """Apply the entries up to `last_index`. Raises like `advance` and `spill`."""
    while state.applied_index < last_index:
        advance(state, source, state.applied_index + 1, min(last_index, state.applied_index + SLICE_ENTRIES))
        spill(state, directory)


def spill(state: ChatState, directory: str) -> None:
    """If the changes in memory are many, move them into a file in `directory`. Raises OSError, CorruptLog."""
    table = state.table
    if rules.ROWS_IN_TABLE.holds(state) and table.memory_bytes > MEMORY_MAX_BYTES:
        start = merge_start([*(run.size_bytes for run in table.runs), table.memory_bytes])
        _merge_from(len(table.runs) if start is None else start, state, directory)


def settle(state: ChatState, directory: str) -> None:
    """Put all rows into one file in `directory`, unless they are few enough for a snapshot. Raises like `spill`.

    Removed rows are left behind, and every page that still counts is checked.
    """
    table = state.table
    if rules.ROWS_IN_TABLE.holds(state) and (table.runs or table.memory_bytes > Config().table_memory_max_bytes):
        _merge_from(0, state, directory)


def _merge_from(start: int, state: ChatState, directory: str) -> None:
    table, index = state.table, state.applied_index
    runs = table.runs
    make_directory_durably(directory)
    made = table_files.write(directory, index, table.file(start, len(runs) + 1, index, state.applied_time_ms))
    table.adopt((*runs[:start], made), index)
    _remove_own(runs[start:], directory, table.runs)


def _remove_own(replaced: Sequence[Run], directory: str, in_use: Sequence[Run]) -> None:
    """Files in other directories belong to the copy that is being read."""
    for path in {run.path for run in replaced} - {run.path for run in in_use}:
        if os.path.dirname(path) == directory:
            os.unlink(path)
