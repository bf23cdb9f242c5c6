"""Makes the table write its rows to files early."""

from __future__ import annotations

import pytest

from raftchat.backup import spill
from raftchat.chat.state import ChatState
from raftchat.table.layers import Run


def little_memory(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """Returns a list that collects the size of the table's memory after each slice of entries."""
    held, unwatched = [], spill.spill

    def watched(state: ChatState, directory: str) -> None:
        held.append(state.table.memory_bytes)
        unwatched(state, directory)

    monkeypatch.setattr(spill, "MEMORY_MAX_BYTES", 1000)
    monkeypatch.setattr(spill, "SLICE_ENTRIES", 20)
    monkeypatch.setattr(spill, "spill", watched)
    return held


def file_of(table, start, stop, index):
    return Run(b"".join(table.file(start, stop, index, 0)), "some.table", 1)


def flush(table):
    count = len(table.runs)
    table.adopt([*table.runs, file_of(table, count, count + 1, table.index)], table.index)
