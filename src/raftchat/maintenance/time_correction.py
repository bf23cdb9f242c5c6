"""On the leader, sets the log's time back if it is ahead of a majority's clocks (`chat/time_corrections.py`).

Clocks that are behind look the same at first, above all on a single server. The log tells them apart: a clock that was
ahead has left a gap around the present, at least as long as the log is ahead. Without such a gap the clocks are
believed only after `clock_settle_ms`, and the correction is marked as uncertain.
"""

from __future__ import annotations

import logging
from bisect import bisect_left
from math import inf

from raftchat.chat.state import ChatState
from raftchat.chat.time_corrections import LEVEL, SetTimeBack
from raftchat.common.units import rfc3339
from raftchat.config import Config
from raftchat.maintenance.interfaces import Clock, Files, LogOwner, LogView, Reader
from raftchat.maintenance.trusted_time import TrustedTime

log = logging.getLogger(__name__)

EARLIEST_MS = 1_798_761_600_000
"""The earliest plausible time: 2027-01-01, before this version was made. A clock with a dead battery shows less."""
_LOOK_MS = 1_000


class TimeCorrection:
    def __init__(
        self, config: Config, time: TrustedTime, reader: Reader, files: Files, owner: LogOwner, clock: Clock
    ) -> None:
        self._config = config
        self._time = time
        self._reader = reader
        self._faults = files.faults
        self._owner = owner
        self._clock = clock
        self._ahead_since_ms = inf
        """Since when this node has led with a log that is ahead."""
        self._followed_index: int | None = None
        """`TimeCorrections.last_index` at the last round."""
        self.due_ms = inf

    def round(self, view: LogView, state: ChatState) -> None:
        if self._followed_index not in (None, state.time_corrections.last_index):
            self._time.restart(state.applied_time_ms)
        self._followed_index = state.time_corrections.last_index
        now_ms, wall_ms = self._clock.monotonic_ms(), self._clock.wall_ms()
        is_ahead = EARLIEST_MS <= wall_ms < state.applied_time_ms - self._config.clock_leap_max_ms
        if not (is_ahead and view.leads and state.level >= LEVEL):
            self._ahead_since_ms = self.due_ms = inf
            return
        if now_ms < self.due_ms < inf:
            return
        self.due_ms, self._ahead_since_ms = now_ms + _LOOK_MS, min(self._ahead_since_ms, now_ms)
        before_ms, after_ms = self._gap_around(state, wall_ms)
        has_leapt = after_ms - before_ms + self._config.clock_leap_max_ms >= state.applied_time_ms - wall_ms
        if not has_leapt and now_ms - self._ahead_since_ms < self._config.clock_settle_ms:
            return
        # Uncertain without an earlier entry: the log may just be new, and this node's clock behind.
        if self._owner.set_time_back(SetTimeBack(is_certain=has_leapt and before_ms > 0).command()):
            log.warning(
                "A wrong clock has dated the log ahead: setting its time back to the present",
                extra={"log_time": rfc3339(state.applied_time_ms).decode()},
            )

    def _gap_around(self, state: ChatState, time_ms: int) -> tuple[int, int]:
        """Return the dates of the entries just before and just after `time_ms`.

        The first date is 0 if there is no earlier entry. Both are `time_ms` if the entries cannot be read.
        """

        def date_ms(index: int) -> int:
            """Return the date of this entry or, if compaction has dropped it, of the next one."""
            found = self._reader.entries(index, state.applied_index, 0)
            return (
                state.time_corrections.ordered_ms(found[0].index, found[0].time_ms) if found else state.applied_time_ms
            )

        try:
            first = self._reader.mapped(state.applied_index)[0].base_index
            after = bisect_left(range(state.applied_index + 1), time_ms, first, key=date_ms)
            if after > first or first == 1:
                return date_ms(after - 1) if after > 1 else 0, date_ms(after)
        except self._faults:
            pass  # Other readers of these entries report the damage.
        return time_ms, time_ms
