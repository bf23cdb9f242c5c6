"""The one clock of a node for all that is removed, sent or ended by time.

`chat/retention/retention_clock.py` has the rules. Maintenance feeds it and reads it for retention. Workers read it
through the Raft process's status (`server/core/services/trusted_time.py`), so it is shared between two threads.
"""

from __future__ import annotations

import threading
from typing import Any, NamedTuple

from raftchat.chat.retention.retention_clock import Doubt, RetentionClock
from raftchat.config import Config
from raftchat.maintenance.interfaces import Clock


class Trust(NamedTuple):
    now_ms: int
    """The trusted time: whatever has expired by then has expired by all clocks."""
    doubt: Doubt | None
    settling: tuple[int, int] | None
    """For a doubt that ends by itself: its beginning and its end, by the wall clock."""


class TrustedTime:
    def __init__(self, config: Config, clock: Clock, log_time_ms: int) -> None:
        """`log_time_ms`: the time of the log's last entry at the start; 0: none."""
        self._config = config
        self._clock = clock
        self._lock = threading.Lock()
        self.restart(log_time_ms)

    def restart(self, log_time_ms: int) -> None:
        """Reset the trusted time as at process start, because the clock or the log's time has been corrected."""
        with self._lock:
            self._rules = RetentionClock(
                *self._clocks(),
                clock_leap_max_ms=self._config.clock_leap_max_ms,
                clock_settle_ms=self._config.clock_settle_ms,
                log_time_ms=log_time_ms,
            )

    def _clocks(self) -> tuple[int, int]:
        return self._clock.wall_ms(), round(self._clock.monotonic_ms())

    def follow(self, log_time_ms: int) -> Doubt | None:
        """As a follower, compare the wall clock with a leader's timestamp."""
        with self._lock:
            return self._rules.follow(*self._clocks(), log_time_ms)

    def stop_leading(self) -> None:
        with self._lock:
            self._rules.stop_leading()

    def read(self, log_time_ms: int) -> Trust:
        """Return the trusted time and any doubt about it. Only for the leader. `log_time_ms`: of the last entry."""
        with self._lock:
            wall_ms, boot_ms = self._clocks()
            now_ms, doubt = self._rules.read(wall_ms, boot_ms, log_time_ms)
            began_ms, ends_ms = self._rules.led_from_ms, self._rules.settles_ms
        if began_ms is None or ends_ms is None:
            return Trust(now_ms, doubt, None)
        return Trust(now_ms, doubt, (wall_ms + began_ms - boot_ms, wall_ms + ends_ms - boot_ms))

    def as_status(self, log_time_ms: int) -> dict[str, Any]:
        """Return the result of `read` as the field `Clock` of the status that the workers ask for."""
        now_ms, doubt, settling = self.read(log_time_ms)
        is_log_ahead = doubt in (Doubt.LEAPT_BACK, Doubt.LOG_AHEAD) and log_time_ms > now_ms
        return {"NowMs": now_ms, "DoubtedFromMs": settling[0] if settling else 0, "IsLogAhead": is_log_ahead}
