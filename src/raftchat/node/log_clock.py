"""Protects log time from jumps of the clock that `cluster_clock.py` has chosen, here called the wall clock.

A jump ahead would permanently expire all sessions and idempotency keys. All servers may make it together, or there may
be only one.

The wall clock is trusted at process start. If it then differs from the boot clock by more than `clock_leap_max_ms`,
time continues without the jump, and another node should lead. If this node still leads for `clock_settle_ms` with the
jump, the jump is accepted: the machine may have been suspended.

Clock readings are passed in. The only side effect is logging.
"""

from __future__ import annotations

import logging

from raftchat.config import Config

log = logging.getLogger(__name__)

_DRIFT_PER_MS = 0.001
"""The drift between two clocks of one machine that does not count as a jump (`chat/retention/retention_clock.py`)."""
_COMPARED_FROM_MS = 3_600_000
"""Maximum age of the reference point, which keeps the allowed drift small."""


class LogClock:
    """One per process. `boot_ms` is a monotonic clock that keeps running during suspend."""

    def __init__(self, config: Config) -> None:
        self._leap_max_ms = config.clock_leap_max_ms
        self._settle_ms = config.clock_settle_ms
        self._reference: tuple[int, float] | None = None
        """The reference point: both clocks when the wall clock was trusted. None before the first reading."""
        self.jump_ms = 0
        """Size of the wall clock's jump; 0: the clock is trusted."""
        self._led_from_ms: float | None = None
        """Since when this node has led with that leap; None: it does not lead."""

    def read(self, wall_ms: int, boot_ms: float, *, leads: bool) -> int:
        """The time to stamp with, in milliseconds since 1970."""
        if self._reference is None:
            self._reference = wall_ms, boot_ms
        trusted_ms, trusted_boot_ms = self._reference
        passed_ms = boot_ms - trusted_boot_ms
        expected_ms = trusted_ms + int(passed_ms)
        offset_ms = wall_ms - expected_ms
        allowed_ms = self._leap_max_ms + passed_ms * _DRIFT_PER_MS
        if -allowed_ms <= offset_ms <= allowed_ms:
            if self.jump_ms:
                log.info("The wall clock is right again")
                self.jump_ms = 0
            if passed_ms > _COMPARED_FROM_MS:
                self._reference = wall_ms, boot_ms
            return wall_ms
        if abs(offset_ms - self.jump_ms) > allowed_ms:
            log.error(
                "The wall clock leapt: posts are stamped as if it had not. Correct it, or it is trusted once this "
                "node has led with it for a while",
                extra={"by_ms": offset_ms, "believed_after_ms": self._settle_ms},
            )
            self.jump_ms, self._led_from_ms = offset_ms, None
        if not leads:
            self._led_from_ms = None
        elif self._led_from_ms is None:
            self._led_from_ms = boot_ms
        if self._led_from_ms is not None and boot_ms - self._led_from_ms >= self._settle_ms:
            log.warning("The wall clock is trusted again: it has not been set back", extra={"by_ms": self.jump_ms})
            self.jump_ms, self._reference = 0, (wall_ms, boot_ms)
            return wall_ms
        return min(wall_ms, expected_ms)
