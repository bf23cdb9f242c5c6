"""Finds the sealed segments that still hold the old text of edited or deleted messages.

`reclaim.py` rewrites them even if that frees little space. A result stays valid until one of the segment's messages or
edits changes. Results are kept only in memory, so each changed message is checked once after a start.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Iterator, Sequence
from typing import Protocol

from raftchat.chat.commands import KIND_POST
from raftchat.chat.messages.change_rows import ChangeRows
from raftchat.maintenance.interfaces import Entry, Files, Segment

RECORD_HEADER_BYTES = 48
BLANK = b'"User":"","Message":""'
"""What compaction leaves of a post (docs/dev/log-format.md, "Compacted segment"), before spaces."""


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


def _outdated(before: ChangeRows, before_index: int, changes: ChangeRows, index: int) -> Iterator[int]:
    """The entries whose text a change has replaced in between. What retention removed is left to `sweep.py`."""
    for number in changes.messages_changed_between(before_index + 1, index):
        if number <= before_index:
            yield number
            if (earlier := before.of(number)) is not None:
                yield earlier.entry


class OldTextFinder:
    def __init__(self, files: Files, pause: Callable[[], None]) -> None:
        self._files = files
        self._pause = pause
        self._clean: set[tuple[int, int]] = set()
        """(sequence, revision) of the segments without old text."""
        self._due: set[tuple[int, int]] = set()
        self._checked: tuple[ChangeRows, int] | None = None
        """The changes for which `_clean` holds, and the entry as of which they are."""

    def is_due(self, name: tuple[int, int]) -> bool:
        """Whether the segment of that sequence and revision is to be rewritten."""
        return name in self._due

    def check(self, segments: Sequence[Segment], changes: ChangeRows, index: int) -> None:
        """Check these segments (oldest first) against the changes as of entry `index`. Raises `Unreadable`."""
        names = {(segment.sequence, segment.revision): segment for segment in segments}
        self._due &= names.keys()
        clean, self._clean = self._clean & names.keys(), set()  # If the rows are damaged, no result stays.
        before, self._checked = self._checked, (changes, index)
        if clean and before is not None and before[1] != index:
            bases, in_order = [segment.base_index for segment in segments], list(names)
            outdated = _outdated(*before, changes, index)
            clean -= {in_order[bisect_right(bases, entry) - 1] for entry in outdated if entry >= bases[0]}
        self._clean = clean
        for name, segment in names.items():
            if name not in self._clean and name not in self._due:
                if self._has_old_text(segment, changes):
                    self._due.add(name)
                else:
                    self._clean.add(name)
                self._pause()

    def _has_old_text(self, segment: Segment, changes: ChangeRows) -> bool:
        bounds = segment.base_index, segment.last_index
        if self._files.edit_count(segment) > len(changes.edits_between(*bounds)):
            return True
        return any(map(self._files.has_text, changes.ids_between(*bounds)))
