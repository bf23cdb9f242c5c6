"""The journal in which the parts of the chat state note what an entry changed, for a worker to tell its sockets.

An event is a small immutable value, whose class stands beside the part that notes it. Plain posts note nothing: the log
has them. The journal is no part of the state, so no snapshot or digest holds it.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import repeat
from typing import Any


class Journal:
    """Off at first, so that a process that never takes the events does not accumulate them."""

    __slots__ = ("_events", "_is_on")

    def __init__(self) -> None:
        self._is_on = False
        self._events: list[object] = []

    def turn_on(self) -> None:
        self._is_on = True

    def note(self, event: object) -> None:
        if self._is_on:
            self._events.append(event)

    def note_all(self, kind: type[tuple[Any, ...]], fields: Iterable[tuple[Any, ...]]) -> None:
        """Note one event of class `kind` for each tuple, faster than `note`. Each tuple must have all the fields."""
        if self._is_on:
            self._events += map(tuple.__new__, repeat(kind), fields)

    def take(self) -> list[object]:
        """The events since the last call, oldest first."""
        events, self._events = self._events, []
        return events
