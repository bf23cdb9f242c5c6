"""Schedules the scrub, which reads every file once in each period.

The period is divided into slots of wall time, and a hash of a file's name gives it one of them. So the work is spread
evenly, needs no list of files, and its whole progress is one number: the last slot that was done, in the file `scrub`.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable

import xxhash

FILE_NAME = "scrub"
SLOTS = 168
"""An hour each, if the period is a week."""


class ScrubSchedule:
    def __init__(self, data_dir: str, period_ms: int, node_id: int, wall_ms: Callable[[], int]) -> None:
        """Nodes read their copies of an uploaded file at different times, because `node_id` salts the hash."""
        self._path = os.path.join(data_dir, FILE_NAME)
        self._slot_ms = max(1, period_ms // SLOTS)
        self._node_id = node_id
        self._wall_ms = wall_ms
        try:
            with open(self._path, "rb") as file:
                self._done = int(file.read(32))
        except OSError, ValueError:
            self.finish(wall_ms() // self._slot_ms)

    def due(self) -> int | None:
        """The next slot to scrub, if it has begun. After a long pause, one period is made up for."""
        now = self._wall_ms() // self._slot_ms
        # A clock that was set back must not put the scrub off.
        self._done = min(now, max(self._done, now - SLOTS))
        return self._done + 1 if self._done < now else None

    def wait_ms(self) -> int:
        """Until the next slot begins."""
        return self._slot_ms - self._wall_ms() % self._slot_ms

    def has(self, slot: int, name: str) -> bool:
        return xxhash.xxh3_64_intdigest(name.encode(), self._node_id) % SLOTS == slot % SLOTS

    def finish(self, slot: int) -> None:
        self._done = slot
        # Not flushed: if the number is lost, some files only wait for their next turn.
        with contextlib.suppress(OSError), open(self._path, "w") as file:
            file.write(f"{slot}\n")
