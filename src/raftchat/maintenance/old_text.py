"""Finds the sealed segments that still hold the old text of edited or deleted messages.

`reclaim.py` rewrites them even if that frees little space. A result stays valid until there are further changes.
Results are kept only in memory, so each changed message is checked once after a start.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from typing import Protocol

from raftchat.chat.commands import KIND_POST
from raftchat.chat.message_edits import Changes
from raftchat.maintenance.interfaces import Entry, Files, Segment

RECORD_HEADER_BYTES = 48
BLANK = b'"User":"","Message":""'
"""What compaction leaves of a post (docs/log-format.md, "Compacted segment"), before spaces."""


class Source(Protocol):
    def entries(self, first_index: int, last_index: int) -> Sequence[Entry]: ...


def has_text(source: Source, index: int) -> bool:
    """See `ports.Files.has_text`."""
    entries = source.entries(index, index)
    return any(entry.kind != KIND_POST or entry.value.rstrip(b" ") not in (b"", BLANK) for entry in entries)


def bytes_of(source: Source, indexes: Sequence[int]) -> int:
    """The size of these entries' records, with their padding."""
    entries = [entry for index in indexes for entry in source.entries(index, index)]
    sizes = (RECORD_HEADER_BYTES + len(entry.key) + len(entry.meta) + len(entry.value) for entry in entries)
    return sum(size + -size % 8 for size in sizes)


class OldTextFinder:
    def __init__(self, files: Files) -> None:
        self._files = files
        self._clean: dict[tuple[int, int], int] = {}
        """Segment (sequence, revision) → index up to which no change has left old text in it."""
        self._due: set[tuple[int, int]] = set()
        self._checked: tuple[int, tuple[tuple[int, int], ...]] | None = None

    def is_due(self, name: tuple[int, int]) -> bool:
        """Whether the segment of that sequence and revision is to be rewritten."""
        return name in self._due

    def check(self, segments: Sequence[Segment], changes: Changes, index: int) -> None:
        """Check these segments (oldest first) against the changes up to `index`. Raises `Unreadable`."""
        names = tuple((segment.sequence, segment.revision) for segment in segments)
        if self._checked == (index, names):
            return
        self._clean = {name: clean for name, clean in self._clean.items() if name in names}
        self._due &= set(names)
        bases = [segment.base_index for segment in segments]

        def check_entry(place: int, changed_at: int) -> None:
            """Check the entry at `place`, which the entry `changed_at` superseded."""
            at = bisect_right(bases, place) - 1
            if at < 0 or place > segments[at].last_index:
                return
            name = names[at]
            if name not in self._due and self._clean.get(name, 0) < changed_at and self._files.has_text(place):
                self._due.add(name)

        for number, change in changes.of.items():
            if change.entry <= index:
                check_entry(number, change.entry)
        for entry, number in changes.entries.items():
            change = changes.of[number]
            if entry != change.entry and max(entry, change.entry) <= index:
                check_entry(entry, max(entry, change.entry))
        for name in names:
            if name not in self._due:
                self._clean[name] = index
        self._checked = index, names
