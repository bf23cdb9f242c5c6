"""The types of log entries as the state receives them: one by one, or in runs where their order does not matter."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol


class Run(Protocol):
    """Entries of one kind and key within a range; `indexes` ascend. `_log.KeyRun` is one."""

    @property
    def kind(self) -> int: ...
    @property
    def key(self) -> bytes: ...
    @property
    def indexes(self) -> Sequence[int]: ...
    @property
    def bytes(self) -> int: ...
    @property
    def last_time_ms(self) -> int: ...
    @property
    def rich(self) -> Sequence[int]:
        """Those of `indexes` that are rich posts (`message.py`)."""

    @property
    def referring(self) -> Sequence[int]:
        """Those of `rich` with a member other than `Mentions`, `Bot` and `Guest`. Only they can change the state."""

    @property
    def principals(self) -> Sequence[int]:
        """The principals of the run's posts (`principals.py`), each at least once."""


class Entry(Protocol):
    """One entry. `_log.Entry` is one."""

    @property
    def index(self) -> int: ...
    @property
    def time_ms(self) -> int: ...
    @property
    def kind(self) -> int: ...
    @property
    def key(self) -> bytes: ...
    @property
    def meta(self) -> bytes: ...
    @property
    def value(self) -> bytes: ...
