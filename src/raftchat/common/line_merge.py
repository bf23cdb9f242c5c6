"""Merges two people's changes of one text, line by line.

Unlike in diff3, changes of neighbouring lines do not conflict, and neither do additions at the same place: people tick
the boxes of one list, and add to its end. A change that the other side already has counts once, so a request can be
repeated.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from difflib import Match, SequenceMatcher
from typing import Literal, NamedTuple

STEPS_MAX = 100_000
"""How many pairs of lines one comparison looks at. What is left then counts as one change, which may conflict."""

Lines = tuple[str, ...]


class Conflict(NamedTuple):
    """The two versions of lines that both sides have changed."""

    theirs: Lines
    yours: Lines


class Merged(NamedTuple):
    parts: list[Lines | Conflict]

    @property
    def conflicts(self) -> list[Conflict]:
        return [part for part in self.parts if isinstance(part, Conflict)]

    def text(self, keeping: Literal["both", "yours", "theirs"] = "both") -> str:
        """Return the merged text, with these versions of the lines that conflict."""
        lines: list[str] = []
        for part in self.parts:
            if isinstance(part, Conflict):
                lines += {"both": part.theirs + part.yours, "yours": part.yours, "theirs": part.theirs}[keeping]
            else:
                lines += part
        return "\n".join(lines)


class _Change(NamedTuple):
    """Replaces the base's lines from `start` to below `stop`. They are equal for an addition."""

    start: int
    stop: int
    is_yours: bool
    lines: Lines


def merge(base: str, theirs: str, yours: str) -> Merged:
    """Combine what `theirs` and `yours` have each changed in `base`."""
    old = _lines(base)
    their_changes = list(_changes(old, _lines(theirs), is_yours=False))
    your_changes = _not_within(_changes(old, _lines(yours), is_yours=True), their_changes)
    changes = sorted(_not_within(their_changes, your_changes) + your_changes)
    parts: list[Lines | Conflict] = []
    done = 0
    for start, stop, group in _overlapping(changes):
        parts += old[done:start], _combined(old, start, stop, group)
        done = stop
    return Merged([*parts, old[done:]])


def _lines(text: str) -> Lines:
    return tuple(text.split("\n")) if text else ()


def _changes(old: Lines, new: Lines, *, is_yours: bool) -> Iterator[_Change]:
    """Yield the changes that turn `old` into `new`. Lines that are replaced one for one are a change each."""
    head = _common(old, new)
    tail = _common(old[head:][::-1], new[head:][::-1])
    before, after = old[head : len(old) - tail], new[head : len(new) - tail]
    for tag, start, stop, first, last in _BoundedMatcher(None, before, after).get_opcodes():
        if tag == "replace" and stop - start == last - first:
            for at, line in enumerate(after[first:last], head + start):
                if line != old[at]:
                    yield _Change(at, at + 1, is_yours, (line,))
        elif tag != "equal":
            yield _Change(head + start, head + stop, is_yours, after[first:last])


def _not_within(changes: Iterable[_Change], others: list[_Change]) -> list[_Change]:
    """Leave out the changes whose lines the other side has written at the same place, as when a request is repeated."""
    around: defaultdict[int, list[tuple[int, str]]] = defaultdict(list)
    for other in others:
        text = _framed(other.lines)
        for at in range(other.start, other.stop + 1):
            around[at].append((other.stop, text))

    def is_within(change: _Change) -> bool:
        # A deletion has no lines to look for, and must not be overruled unasked.
        own = _framed(change.lines)
        return any(change.lines) and any(change.stop <= stop and own in text for stop, text in around[change.start])

    return [change for change in changes if not is_within(change)]


def _framed(lines: Lines) -> str:
    """Join lines so that a search in the result finds only whole ones."""
    return "\n".join(("", *lines, ""))


def _common(one: Lines, other: Lines) -> int:
    """Count the lines with which both begin."""
    pairs = enumerate(zip(one, other, strict=False))
    return next((at for at, (left, right) in pairs if left != right), min(len(one), len(other)))


class _BoundedMatcher(SequenceMatcher[str]):
    """A matcher that finds nothing more after `STEPS_MAX`. Its base class takes cubic time if many lines are equal."""

    a: Lines
    b2j: dict[str, list[int]]
    """Where each line stands in the new text. In a long one it lacks the most frequent lines, such as blank ones."""
    _steps = 0

    def find_longest_match(self, alo: int = 0, ahi: int | None = None, blo: int = 0, bhi: int | None = None) -> Match:
        self._steps += sum(1 + len(self.b2j.get(line, ())) for line in self.a[alo:ahi])
        return super().find_longest_match(alo, ahi, blo, bhi) if self._steps <= STEPS_MAX else Match(alo, blo, 0)


def _overlapping(changes: Sequence[_Change]) -> Iterator[tuple[int, int, list[_Change]]]:
    """Group sorted changes that share a line of the base, or add lines at the same place. Yields each group's range."""
    group: list[_Change] = []
    start = stop = 0
    for change in changes:
        if group and (change.start < stop or change.stop == start):
            group.append(change)
            stop = max(stop, change.stop)
        else:
            if group:
                yield start, stop, group
            start, stop, group = change.start, change.stop, [change]
    if group:
        yield start, stop, group


def _combined(old: Lines, start: int, stop: int, group: list[_Change]) -> Lines | Conflict:
    """Return what becomes of the base's lines from `start` to below `stop`."""
    if len(group) == 1:
        return group[0].lines
    theirs, yours = (_applied(old, start, stop, [each for each in group if each.is_yours == side]) for side in (0, 1))
    if theirs == yours:
        return theirs
    return theirs + yours if start == stop else Conflict(theirs, yours)


def _applied(old: Lines, start: int, stop: int, changes: list[_Change]) -> Lines:
    lines: list[str] = []
    for change in changes:
        lines += old[start : change.start] + change.lines
        start = change.stop
    return (*lines, *old[start:stop])
