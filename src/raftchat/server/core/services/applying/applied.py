"""What the replica hands to its subscribers: each slice of applied entries, with the events that they caused."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from enum import IntEnum, auto

from msgspec import Struct


class Stage(IntEnum):
    """The order in which subscribers get a slice. Its messages go to the sockets after the last stage."""

    FIRST = auto()
    """Caches, which no answer may outrun, and frames that a socket must get even if this slice closes it."""
    ANSWERS = auto()
    """The requests that proposed these entries are answered."""
    LOGINS = auto()
    """Sockets whose login has ended are closed."""
    RIGHTS = auto()
    """The other sockets gain and lose rooms."""
    FEATURES = auto()
    """Everything else. What is sent here reaches only sockets that may still hear it."""


class Slice(Struct):
    """Consecutive entries that were applied together. The state is as the last of them left it."""

    first_index: int
    last_index: int
    edits: Sequence[int]
    """The entries that edited or deleted a message (`Changes.between`)."""
    all_events: Sequence[object]

    def events[E](self, kind: type[E]) -> Sequence[E]:
        """The events of one class that these entries noted in the journal (`chat/journal.py`), oldest first."""
        return [event for event in self.all_events if type(event) is kind] if self.all_events else ()


Subscriber = Callable[[Slice], None]
"""It must not wait. `Replica.subscribe` says what happens if it raises."""
