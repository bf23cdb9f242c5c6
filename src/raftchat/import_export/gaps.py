"""Tells which of an import's losses are gaps in the history, as opposed to settings and changes of form.

The command's last line counts the gaps, and only `--allow-incomplete` accepts them.
"""

from __future__ import annotations

from collections import Counter

from raftchat.import_export.model import (
    CUT,
    DELETED,
    LOST_FILE,
    SAME_ID,
    UNKNOWN_LINE,
    UNREADABLE,
    UNREADABLE_FILE,
    WITHOUT_ROOM,
    WRONG_DATE,
)

_FILES, _RECORDS, _MESSAGES, _ATTACHED = "file{} of messages", "unreadable record{}", "message{}", "attached file{}"
_PARTS = "part{} of an export"
_KINDS = {
    CUT: _PARTS,
    UNREADABLE_FILE: _FILES,
    UNREADABLE: _RECORDS,
    **dict.fromkeys((WITHOUT_ROOM, WRONG_DATE, SAME_ID), _MESSAGES),
}


class Incomplete(Exception):
    """A strict import has gaps, and has made no data directory."""

    def __init__(self, losses: Counter[str]) -> None:
        super().__init__(gaps_in(losses))
        self.losses = losses


def gaps_in(losses: Counter[str]) -> str:
    """Return the gaps in words, such as "1 file of messages, 2 attached files". Empty if there are none."""
    counts = dict.fromkeys((_PARTS, _FILES, _RECORDS, _MESSAGES, _ATTACHED), 0)
    for what, count in losses.items():
        if what in _KINDS:
            counts[_KINDS[what]] += count
        elif what.startswith(UNKNOWN_LINE):
            counts[_RECORDS] += count
        elif what.startswith(LOST_FILE) and what != LOST_FILE + DELETED:
            counts[_ATTACHED] += count
    return ", ".join(f"{count:,} {noun.format('s' * (count > 1))}" for noun, count in counts.items() if count)
