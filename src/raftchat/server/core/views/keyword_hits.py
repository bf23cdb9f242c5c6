"""Which messages of a room tail (`tails.py`) have which keywords.

A message is searched once for everybody's keywords, when the first account with keywords counts it as unread. A keyword
counts only in later messages, so no new one outdates what was found.
"""

from __future__ import annotations

from array import array
from bisect import bisect_left, bisect_right, insort
from collections.abc import Mapping, Sequence
from itertools import chain

import orjson

from raftchat._log import KIND_POST, Entry, LogError
from raftchat.search.keyword_patterns import Pattern
from raftchat.search.keywords import KeywordIndex
from raftchat.server.core.services.applying.replica import Replica

_STEP_POSTS = 128
_STEP_CHARACTERS = 64_000
"""How many characters of candidate texts one step searches. Further texts wait for later steps."""
_PATTERN_ROWS = 30
"""The memory that a pattern takes besides its IDs, in rows of 8 bytes."""


class KeywordHits:
    __slots__ = ("_floor", "_ids", "_last_id", "changed", "size")

    def __init__(self, last_id: int) -> None:
        self._floor, self._last_id = last_id + 1, last_id
        """The first and the last ID of the range that was searched."""
        self._ids: dict[Pattern, array[int]] = {}
        self.changed: set[int] = set()
        """IDs of the messages that were edited or deleted after they were searched, or that a step has left."""
        self.size = 0
        """The memory that the hits take, in rows of 8 bytes."""

    def of(self, patterns: Mapping[Pattern, int], floor: int, last_id: int) -> set[int]:
        """Return the IDs in a range that have one of an account's patterns."""
        found: set[int] = set()
        for pattern in patterns.keys() & self._ids.keys():
            ids = self._ids[pattern]
            found.update(ids[bisect_right(ids, max(floor - 1, patterns[pattern])) : bisect_right(ids, last_id)])
        return found

    def covers(self, floor: int, last_id: int) -> bool:
        return not self.changed and self._floor <= floor and last_id <= self._last_id

    def extend(self, replica: Replica, index: KeywordIndex, key: bytes, floor: int, last_id: int) -> None:
        """Search some more messages, towards covering a range."""
        ids: Sequence[int] = ()
        if self.changed:
            number = self.changed.pop()
            ids = [number] if self._floor <= number <= self._last_id else []
            self._forget(number, number)
        elif self._last_id < last_id:
            ids = replica.reader.above(key, self._last_id, _STEP_POSTS, last_id)
            self._last_id = max(ids) if len(ids) == _STEP_POSTS else last_id
        elif floor < self._floor:
            ids = replica.reader.below(key, self._floor, _STEP_POSTS, floor)
            self._floor = min(ids) if len(ids) == _STEP_POSTS else floor
        characters = 0
        for number, text in _candidates(replica, index, key, ids) if ids else ():
            if characters >= _STEP_CHARACTERS:
                self.changed.add(number)
                continue
            characters += len(text)
            for pattern in index.patterns_in(text):
                self.size += 1 + _PATTERN_ROWS * (pattern not in self._ids)
                insort(self._ids.setdefault(pattern, array("Q")), number)

    def drop_below(self, floor: int) -> None:
        self._floor, self._last_id = max(self._floor, floor), max(self._last_id, floor - 1)
        self.changed = {number for number in self.changed if number >= floor}
        self._forget(0, floor - 1)

    def _forget(self, first_id: int, last_id: int) -> None:
        for ids in self._ids.values():
            del ids[bisect_left(ids, first_id) : bisect_right(ids, last_id)]
        self._ids = {pattern: ids for pattern, ids in self._ids.items() if ids}
        self.size = _PATTERN_ROWS * len(self._ids) + sum(map(len, self._ids.values()))


def _candidates(replica: Replica, index: KeywordIndex, key: bytes, ids: Sequence[int]) -> list[tuple[int, str]]:
    """Return the ID and current text of each message in `ids` that may have a keyword, with false positives."""
    changes, reader = replica.state.changes, replica.reader
    changed = changes.rows_among(key, ids) if changes.in_room(key) else {}
    edited = {entry: number for number, (entry, deleted) in changed.items() if not deleted}
    try:
        posts = reader.posts(key, [each for each in index.not_ruled_out(ids) if each not in changed])
        entries = {each.index: each for each in chain(posts, *map(reader.entries, edited, edited, strict=True))}
        return [(edited.get(each, each), _text_of(entries[each])) for each in index.candidates(entries.values())]
    except LogError, OSError, LookupError, ValueError:
        return [(number, _present_text(replica, key, number)) for number in ids]


def _text_of(entry: Entry) -> str:
    """Return the text of a post or an edit. Raises KeyError or ValueError if it is malformed."""
    return str(orjson.loads(b"{%b}" % entry.value if entry.kind == KIND_POST else entry.value)["Message"])


def _present_text(replica: Replica, key: bytes, message_id: int) -> str:
    """Return a message's text after its last edit. It is empty if the message is deleted or damaged."""
    try:
        return str((replica.stored_fields(key, message_id) or {}).get("Message", ""))
    except LogError, OSError, LookupError, ValueError:
        return ""  # The tail reports the damage, and counts the message as unread.
