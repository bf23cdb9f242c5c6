"""Chooses the time for all that expires, so that a wrong clock neither removes too much nor stops removal unnoticed.

Pure: the clock readings are arguments.
"""

from __future__ import annotations

import enum
from typing import NamedTuple

_DRIFT_PER_MS = 0.001
"""Drift between a machine's two clocks that is no leap. NTP slews by at most 500 ppm; quartz drifts less."""

_GAIN_MIN_MS = 1_000
"""During catch-up, log time gains more than this on the clock within a minute. With fresh entries it does not."""

_COMPARED_FROM_MS = 3_600_000
"""The reference point for comparing clocks is renewed at this age, to keep the allowed drift small."""

_WARNED_FROM_MS = 6 * 3_600_000
"""A clock less far ahead of the log is usually right: the node was idle, or off for the night."""


class Doubt(enum.Enum):
    """Why the wall clock is not trusted. The value is a text for operators. All but `WAS_QUIET` deserve a warning."""

    LEAPT_FORWARD = (
        "the wall clock leapt forward, so ages are counted without that leap, and messages that are too old by the new "
        "time stay. Make sure that the clock is right before this node starts again: then it will be trusted"
    )
    NOT_SETTLED = (
        "the wall clock is far ahead of this node's log: that is normal after an import, a restore or a long stop. "
        "Old messages, the trash and overdue scheduled messages stay for some minutes, then the clock is trusted; if "
        "it is wrong, set it right or stop this node"
    )
    WAS_QUIET = (
        "nothing was posted for a while before this node started, or its clock is ahead: expired messages "
        "stay for as long as that gap, but at most for some minutes"
    )
    AHEAD_OF_LEADER = (
        "the wall clock is far ahead of the leader's clock: one of the two is wrong. Set it right before this node "
        "leads; messages then stay for some minutes, and after that its clock is trusted"
    )
    LEAPT_BACK = "the wall clock leapt back: messages that are too old stay until it has caught up"
    LOG_AHEAD = (
        "the log's time is ahead of the wall clock, as a leader's clock once was: messages posted since stay until "
        "the log's time has been set back"
    )


class Reading(NamedTuple):
    now_ms: int
    """Log time for `retention.plan`."""
    doubt: Doubt | None


class _Sample(NamedTuple):
    """A time in milliseconds since 1970, and the boot clock's reading at that moment."""

    time_ms: int
    boot_ms: int

    def at(self, boot_ms: int) -> int:
        """This time, extrapolated to `boot_ms`."""
        return self.time_ms + boot_ms - self.boot_ms

    def drift_ms(self, boot_ms: int) -> int:
        """The possible error of that extrapolation."""
        return int((boot_ms - self.boot_ms) * _DRIFT_PER_MS)


class RetentionClock:
    """One per process. `boot_ms` is the boot clock: it cannot be set, and it keeps running during suspend.

    A wall clock far ahead of other leaders' timestamps is doubted. The doubt ends when timestamps agree with it and
    cannot be this node's own. If this node leads meanwhile, it uses the others' time for `clock_settle_ms`, then its
    own. A leap against the boot clock is accepted only if the others' timestamps confirm it.

    This works because a leader's timestamp is never earlier than its clock. A new object takes over when the log's time
    is set back.
    """

    def __init__(
        self, wall_ms: int, boot_ms: int, *, clock_leap_max_ms: int, clock_settle_ms: int = 0, log_time_ms: int = 0
    ) -> None:
        """Takes the clocks at process start, and the time of the log's last entry (0: no log).

        The wall clock is trusted at the start. If it is far ahead of the log, the node must first lead for
        `clock_settle_ms`. A week of downtime looks the same as a wrong clock, and the operator needs time to fix that.
        """
        self._wall = _Sample(wall_ms, boot_ms)
        """The last trusted reading of the wall clock."""
        self._log = _Sample(log_time_ms, boot_ms) if log_time_ms else None
        """The last known time of other nodes' clocks, from their timestamps."""
        self._found_ms = log_time_ms
        """Entries up to this time are this node's own log, replayed at the start."""
        self._doubted = 0 < log_time_ms < wall_ms - clock_leap_max_ms
        """New entries may carry this clock's own time, so they do not confirm it."""
        self._confirmed_from_ms: int | None = None
        """The first of an unbroken series of timestamps, received as a follower, that agree with the wall clock."""
        self._behind: _Sample | None = None
        """Since when the log's time has been far behind the wall clock without gaining on it."""
        self.led_from_ms: int | None = None
        """Since when (`boot_ms`) this node has led with a clock that was ahead of the log."""
        self.settles_ms: int | None = None
        """When (`boot_ms`) the doubt of the last `read` expires. None: no doubt, or it does not expire."""
        self._settled = False
        """The node has led through the settling time, and no other leader's timestamps have lagged since."""
        self._leap_max_ms = clock_leap_max_ms
        self._settle_ms = clock_settle_ms

    def follow(self, wall_ms: int, boot_ms: int, log_time_ms: int) -> Doubt | None:
        """As a follower, note the time of the last committed entry. Returns a doubt to warn about, if any.

        During catch-up, entries are behind the clock too, but log time advances faster than the clock. That causes no
        warning. The node only delays retention if it leads before it has caught up and then followed for a minute.
        """
        if log_time_ms == self._found_ms:
            self._found_ms -= 1  # Replay is complete: further entries with this time are new.
            return None
        if log_time_ms < self._found_ms:
            if not self._stays_behind(boot_ms, log_time_ms):
                return None
            self._found_ms = 0  # The log's tail at the start was never committed, and another leader replaced it.
        stays_behind = False
        others_ms = wall_ms - self._leap_max_ms if self._log is None else self._log.at(boot_ms)
        if wall_ms - log_time_ms > self._leap_max_ms:
            self._settled, self.led_from_ms, self._confirmed_from_ms = False, None, None
            self._doubted = True
            stays_behind = self._stays_behind(boot_ms, log_time_ms)
        else:
            self._behind = None
            if log_time_ms - wall_ms > self._leap_max_ms:
                self._confirmed_from_ms = None
            elif self._confirmed_from_ms is None:
                self._confirmed_from_ms = log_time_ms
            elif log_time_ms - self._confirmed_from_ms > self._leap_max_ms:
                # This node stamped nothing that late as leader, so another clock confirms it.
                self._doubted = False
        if not self._doubted or log_time_ms <= others_ms:
            self._log = _Sample(log_time_ms, boot_ms)
        if not self._agrees_with_log(wall_ms, boot_ms):
            self._is_steady(wall_ms, boot_ms)
        return Doubt.AHEAD_OF_LEADER if stays_behind and self._is_ahead(wall_ms, boot_ms) else None

    def stop_leading(self) -> None:
        """Another node leads. An unfinished settling time restarts when this node leads again."""
        if not self._settled:
            self.led_from_ms = None

    def read(self, wall_ms: int, boot_ms: int, last_log_time_ms: int) -> Reading:
        """As the leader, the time to measure ages against: normally the timestamp that a new entry would get.

        If a clock is in doubt, the earliest candidate is used. A message that is too old by it is too old by all.
        """
        assert boot_ms >= self._wall.boot_ms, "the clock that nobody sets went back"
        self._confirmed_from_ms = self._behind = self.settles_ms = None
        agrees = self._agrees_with_log(wall_ms, boot_ms)
        if self._log is not None and not agrees and self._is_ahead(wall_ms, boot_ms):
            if self.led_from_ms is None:
                self.led_from_ms = boot_ms
            ahead_ms = self._ahead_ms(self._log, wall_ms, boot_ms)
            settles_ms = self.led_from_ms + min(self._settle_ms, ahead_ms)
            if boot_ms < settles_ms:
                self._doubted, self.settles_ms = True, settles_ms
                doubt = Doubt.NOT_SETTLED if ahead_ms > _WARNED_FROM_MS else Doubt.WAS_QUIET
                return Reading(self._log.at(boot_ms), doubt)
            self._settled = True
        expected_ms = self._wall.at(boot_ms)
        if not self._is_steady(wall_ms, boot_ms):
            if wall_ms > expected_ms:
                self._doubted = True
                return Reading(expected_ms, Doubt.LEAPT_FORWARD)
            if wall_ms < self._wall.time_ms:
                return Reading(wall_ms, Doubt.LEAPT_BACK)
            # The clock has passed the time from which it was set back. Which setting was right is unknown.
        if last_log_time_ms > wall_ms + self._leap_max_ms:
            return Reading(wall_ms, Doubt.LOG_AHEAD)
        return Reading(max(wall_ms, last_log_time_ms), None)

    def _agrees_with_log(self, wall_ms: int, boot_ms: int) -> bool:
        """Whether other clocks confirm the wall clock. It is then trusted, even if it was corrected since the start."""
        if self._log is None or abs(wall_ms - self._log.at(boot_ms)) > self._allowed_ms(self._log, boot_ms):
            return False
        self._wall = _Sample(wall_ms, boot_ms)
        if boot_ms - self._log.boot_ms > _COMPARED_FROM_MS:
            self._log = self._wall
        return True

    def _is_steady(self, wall_ms: int, boot_ms: int) -> bool:
        """Whether the wall clock has run without a leap since it was last trusted."""
        if abs(wall_ms - self._wall.at(boot_ms)) > self._allowed_ms(self._wall, boot_ms):
            return False
        if boot_ms - self._wall.boot_ms > _COMPARED_FROM_MS:
            self._wall = _Sample(wall_ms, boot_ms)
        return True

    def _stays_behind(self, boot_ms: int, log_time_ms: int) -> bool:
        """Whether log time has lagged for so long that the cause is the leader's clock, not catch-up."""
        if self._behind is not None and log_time_ms != self._behind.time_ms:
            gained_ms = log_time_ms - self._behind.at(boot_ms)
            if gained_ms > _GAIN_MIN_MS or gained_ms < -self._leap_max_ms:
                self._behind = None  # Catch-up, or a pause after which old entries may arrive.
        if self._behind is None:
            self._behind = _Sample(log_time_ms, boot_ms)
        return boot_ms - self._behind.boot_ms >= self._leap_max_ms

    def _is_ahead(self, wall_ms: int, boot_ms: int) -> bool:
        """Whether the wall clock is far ahead of the log, and already was when last trusted (so not by a leap)."""
        if self._log is None:
            return False  # Nothing is known of others' clocks.
        return self._ahead_ms(self._log, wall_ms, boot_ms) > self._allowed_ms(self._log, boot_ms)

    def _ahead_ms(self, seen: _Sample, wall_ms: int, boot_ms: int) -> int:
        return min(wall_ms, self._wall.at(boot_ms)) - seen.at(boot_ms)

    def _allowed_ms(self, seen: _Sample, boot_ms: int) -> int:
        """How far a clock may differ from `seen` without being doubted."""
        return self._leap_max_ms + seen.drift_ms(boot_ms)
