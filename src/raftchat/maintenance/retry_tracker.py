"""Schedules retries of failed maintenance steps. Logs the first failure of each step, and its recovery."""

from __future__ import annotations

import logging
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from math import inf
from typing import Any

from raftchat._log import CorruptLog
from raftchat.datadir import table_files
from raftchat.datadir.errors import DISK_FULL
from raftchat.maintenance.interfaces import Counters, Unreadable

log = logging.getLogger(__name__)


class RetryTracker:
    def __init__(self, retry_ms: int, now_ms: Callable[[], float], counters: Counters) -> None:
        self._retry_ms = retry_ms
        self._now_ms = now_ms
        self._counters = counters
        self._not_before_ms: dict[str, float] = {}
        self._out_of_space: set[str] = set()
        self._repeated: dict[str, str] = {}
        """By step: the error, if its last two attempts failed, and not for lack of space."""
        self._damaged: set[tuple[str, str]] = set()
        """The step and the path of each damage to the table that was logged."""

    def may_try(self, what: str) -> bool:
        return what not in self._not_before_ms or self._now_ms() >= self._not_before_ms[what]

    @property
    def due_ms(self) -> float:
        """When the next retry is due; inf: none is pending."""
        return min(self._not_before_ms.values(), default=inf)

    @property
    def waits_for_space(self) -> bool:
        """Whether a step waits for a retry because the disk is full."""
        return not self._out_of_space.isdisjoint(self._not_before_ms)

    @property
    def stuck(self) -> str:
        """For `Counters.stuck`."""
        what = min(self._repeated.keys() & self._not_before_ms.keys(), default="")
        return what and f"the {_NAMES.get(what, what)} keeps failing: {self._repeated[what]}"

    def space_freed(self) -> None:
        """Space was freed: retry the steps that wait for it in the next round."""
        for what in self._out_of_space & self._not_before_ms.keys():
            self._not_before_ms[what] = self._now_ms()

    def forget(self, began_ms: float) -> None:
        """After a round that began at `began_ms`, drop the retries that were due in it: they had no work left."""
        if self._not_before_ms:
            self._not_before_ms = {what: due_ms for what, due_ms in self._not_before_ms.items() if due_ms > began_ms}

    def attempt(
        self, what: str, unreadable: set[tuple[int, int]] | None = None, segments: Sequence[Any] = ()
    ) -> Attempt:
        """A context for one attempt. OSError schedules a retry. A corrupt segment goes into `unreadable` instead."""
        return Attempt(self, what, unreadable, segments)

    @contextmanager
    def reading_table(self, what: str) -> Iterator[None]:
        """A context for a step that the node can do without. Damage to a file of the table postpones it."""
        try:
            yield
        except CorruptLog as error:
            if not table_files.is_damage(error):
                raise
            self._counters.failures += 1
            self._not_before_ms[what] = self._now_ms() + self._retry_ms
            if (what, error.path) not in self._damaged:
                self._damaged.add((what, error.path))
                log.error(
                    "The %s waits, as the table is damaged: %s", _NAMES.get(what, what), table_files.explained(error)
                )

    def _worked(self, what: str) -> None:
        if self._not_before_ms.pop(what, None) is not None:
            log.info("The %s succeeded after a retry", _NAMES.get(what, what))

    def _failed(self, what: str, error: OSError) -> None:
        self._counters.failures += 1
        # If only the ballast or a merge fails (little space, or a quota), everything else may still fit.
        lacks_space = error.errno in DISK_FULL and what not in ("ballast", "merge")
        (self._out_of_space.add if lacks_space else self._out_of_space.discard)(what)
        first = what not in self._not_before_ms
        self._not_before_ms[what] = self._now_ms() + self._retry_ms
        if first or error.errno in DISK_FULL:
            self._repeated.pop(what, None)
        else:
            self._repeated[what] = str(error)
        if first:
            log.warning("The %s failed and will be retried: %s", _NAMES.get(what, what), error)

    def _unreadable(self, unreadable: set[tuple[int, int]] | None, segments: Sequence[Any], error: Unreadable) -> None:
        assert unreadable is not None
        # If the error names an auxiliary file, the segment is unknown, so mark them all.
        bad = [segment for segment in segments if segment.path == error.path] or segments
        unreadable.update((segment.sequence, segment.revision) for segment in bad)
        self._counters.failures += 1
        log.error("Maintenance skips a segment with a corrupt record: %s", error)


class Attempt:
    """The context manager of one attempt. Afterwards, `done` tells whether it succeeded."""

    __slots__ = ("_retries", "_segments", "_unreadable", "_what", "done")

    def __init__(
        self, retries: RetryTracker, what: str, unreadable: set[tuple[int, int]] | None, segments: Sequence[Any]
    ) -> None:
        self.done = False
        self._retries = retries
        self._what = what
        self._unreadable = unreadable
        self._segments = segments

    def __enter__(self) -> Attempt:
        return self

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> bool:
        retries = self._retries
        if error is None:
            self.done = True
            retries._worked(self._what)
        elif isinstance(error, Unreadable):
            retries._unreadable(self._unreadable, self._segments, error)
        elif isinstance(error, OSError):
            retries._failed(self._what, error)
        else:
            return False
        return True


_NAMES = {
    "ballast": "allocation of the ballast",
    "index": "indexing of a segment",
    "orphans": "search for unused uploads and emoji",
    "merge": "merge of the table's files",
    "prepare": "creation of the next segment",
    "reclaim": "compaction",
    "roll": "creation of the next segment",
    "spend": "release of the ballast",
    "table": "writing of a file of the table",
    "unlink": "deletion of obsolete files",
}
