"""Finds the sealed segments that still hold the old text of edited or deleted messages.

`reclaim.py` rewrites them even if that frees little space. A result stays valid until one of the segment's messages or
edits changes. Results are kept only in memory, so each changed message is checked once after a start.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Sequence
from typing import Protocol

from raftchat.chat.change_rows import ChangeRows
from raftchat.chat.commands import KIND_POST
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
    entries = (entry for index in indexes for entry in source.entries(index, index))
    sizes = (RECORD_HEADER_BYTES + len(entry.key) + len(entry.meta) + len(entry.value) for entry in entries)
    return sum(size + -size % 8 for size in sizes)


class OldTextFinder:
    def __init__(self, files: Files, pause: Callable[[], None]) -> None:
        self._files = files
        self._pause = pause
        self._clean: dict[tuple[int, int], int] = {}
        """Segment (sequence, revision) without old text → how many of its entries were a message's last change."""
        self._due: set[tuple[int, int]] = set()
        self._index = 0
        """`_clean` holds for the changes up to here."""

    def is_due(self, name: tuple[int, int]) -> bool:
        """Whether the segment of that sequence and revision is to be rewritten."""
        return name in self._due

    def check(self, segments: Sequence[Segment], changes: ChangeRows, index: int) -> None:
        """Check these segments (oldest first) against the changes as of entry `index`. Raises `Unreadable`."""
        names = {(segment.sequence, segment.revision): segment for segment in segments}
        self._clean = {name: count for name, count in self._clean.items() if name in names}
        self._due &= names.keys()
        if index != self._index and self._clean:
            self._doubt(segments, changes, index)
        self._index = index
        for name, segment in names.items():
            if name not in self._clean and name not in self._due:
                if self._has_old_text(segment, changes):
                    self._due.add(name)
                else:
                    self._clean[name] = changes.count_between(segment.base_index, segment.last_index)
                self._pause()

    def _doubt(self, segments: Sequence[Segment], changes: ChangeRows, index: int) -> None:
        """Forget the results of the segments with a message that changed since, or with an edit that was superseded."""
        bases = [segment.base_index for segment in segments]
        touched = {
            bisect_right(bases, number) - 1 for number in changes.messages_changed_between(self._index + 1, index)
        }
        for at, segment in enumerate(segments):
            count = self._clean.get(name := (segment.sequence, segment.revision))
            if at in touched or (count and count != changes.count_between(segment.base_index, segment.last_index)):
                self._clean.pop(name, None)

    def _has_old_text(self, segment: Segment, changes: ChangeRows) -> bool:
        bounds = segment.base_index, segment.last_index
        if self._files.edit_count(segment) > len(changes.edits_between(*bounds)):
            return True
        return any(map(self._files.has_text, changes.ids_between(*bounds)))
