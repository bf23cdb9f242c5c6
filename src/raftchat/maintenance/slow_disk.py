"""Warns when this node's log flushes are slow. Posts then wait, and nothing else shows which machine is the cause."""

from __future__ import annotations

import logging

log = logging.getLogger(__name__)

SLOW_S = 0.2
"""A busy spinning disk takes a tenth of this."""
WEIGHT = 1 / 16
LONGEST_S = 1.0
"""A flush enters the moving average with `WEIGHT`, capped at this time, so a single stall causes no warning."""
REPEAT_INTERVAL_S = 600.0
"""The warning is repeated at this interval."""


class SlowDisk:
    def __init__(self, data_dir: str) -> None:
        self._data_dir = data_dir
        self._usual_s = 0.0
        self._warned_s: float | None = None
        """Time of the last warning; None while the disk is not slow."""

    def flushed(self, took_s: float, now_s: float) -> None:
        """`now_s`: from a monotonic clock."""
        self._usual_s += (min(took_s, LONGEST_S) - self._usual_s) * WEIGHT
        if self._usual_s > SLOW_S:
            if self._warned_s is None or now_s - self._warned_s >= REPEAT_INTERVAL_S:
                self._warned_s = now_s
                log.warning(
                    "The disk is slow: flushes of the log take up to %.1f s. Posts wait for the disks of a majority: "
                    "check this disk for other load and for faults",
                    took_s,
                    extra={"data_dir": self._data_dir},
                )
        elif self._warned_s is not None and self._usual_s < SLOW_S / 2:
            self._warned_s = None
            log.info("The disk is no longer slow")
