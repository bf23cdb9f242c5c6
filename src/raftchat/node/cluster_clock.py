"""Chooses the cluster's time from the voters' wall clocks, so that one wrong clock cannot misdate entries.

A node uses its own clock if a majority agrees with it, and otherwise the clock with which a majority agrees. Without
such a majority, as with two voters or while the third is down, it keeps to the time that a majority last had. Failing
that, it takes the earliest clock that is not behind the log: a time that is too early ends and removes nothing.

Another node's clock is kept as an offset from this node's boot clock, so it still counts while that node is down.
Clock readings are passed in. `clock_watch.py` collects them. The only side effect is logging.
"""

from __future__ import annotations

import logging
from collections.abc import Callable, Collection
from math import inf

from raftchat.config import Config
from raftchat.node.log_clock import LogClock
from raftchat.raft.quorum import majority

log = logging.getLogger(__name__)

_STEP_MS = 100
"""How far the wall clock may move against the boot clock before the cluster's time is chosen again."""
_ROUND_TRIP_MAX_MS = 2_000
"""The longest round trip with which a reading of a peer's clock replaces an earlier one."""


class ClusterClock:
    """Chooses the cluster's time; one per process. An offset is a time minus `boot_ms`, the boot clock."""

    def __init__(
        self, config: Config, node_id: int, voters: Callable[[], Collection[int]], log_time_ms: Callable[[], int]
    ) -> None:
        """`log_time_ms()`: the time of the log's last entry."""
        self._config = config
        self._node_id = node_id
        self._voters = voters
        self._log_time_ms = log_time_ms
        self._log_clock = LogClock(config)
        self._others: dict[int, tuple[float, float]] = {}
        """By node, the least and the greatest offset that its clock may have."""
        self._own_ms = inf
        """The offset of this node's wall clock at the last choice."""
        self._agreed_ms: float | None = None
        """The last offset that a majority had."""
        self.offset_ms: int | None = None
        """The offset of the cluster's time. None: no other voter's clock is known."""
        self.correction_ms = 0
        """The cluster's time minus this node's wall clock. 0: that clock is right, as far as is known."""
        self.has_majority = False
        """Whether the clocks of a majority of voters show the cluster's time now."""
        self.restarts = 0
        """How often the time that this process had used since its start turned out to be wrong."""

    @property
    def has_leapt(self) -> bool:
        """Whether the cluster's time has leapt, and timestamps do not follow it yet."""
        return self._log_clock.jump_ms != 0

    @property
    def is_wrong(self) -> bool:
        """Whether this node's wall clock must not be used as it is. Another node should then lead."""
        return self.correction_ms != 0 or self._log_clock.jump_ms != 0

    def stamp(self, wall_ms: int, boot_ms: float, *, leads: bool) -> int:
        """Return the timestamp for entries that are appended now."""
        if abs(wall_ms - boot_ms - self._own_ms) > _STEP_MS:
            self.choose(wall_ms, boot_ms)
        return self._log_clock.read(wall_ms + self.correction_ms, boot_ms, leads=leads)

    def heard(self, node: int, time_ms: int, asked_ms: float, wall_ms: int, boot_ms: float) -> None:
        """Record another node's clock reading, taken between this node's boot clock times `asked_ms` and `boot_ms`."""
        if node in self._others and boot_ms - asked_ms > _ROUND_TRIP_MAX_MS:
            return
        self._others[node] = time_ms - boot_ms, time_ms - asked_ms
        was_agreed, before_ms = self._agreed_ms is not None, self.correction_ms
        self.choose(wall_ms, boot_ms)
        has_changed = abs(self.correction_ms - before_ms) > self._config.clock_skew_max_ms
        if not was_agreed and (has_changed or (self.has_majority and self.has_leapt)):
            # The time until now was only this node's guess, so the change is no leap.
            self._log_clock = LogClock(self._config)
            self.restarts += 1

    def choose(self, wall_ms: int, boot_ms: float) -> None:
        """Choose the cluster's time again. Call it now and then, because the voters and the log's time change."""
        voters, skew_max_ms = self._voters(), self._config.clock_skew_max_ms
        self._own_ms = own_ms = wall_ms - boot_ms
        # A slow answer gives a wide range of offsets. Use the offset nearest to this node's clock.
        others = sorted(min(max(own_ms, low), high) for node, (low, high) in self._others.items() if node in voters)
        votes = [*others, own_ms] if self._node_id in voters else others

        def has_majority(offset_ms: float) -> bool:
            return sum(abs(each - offset_ms) <= skew_max_ms for each in votes) >= majority(max(1, len(voters)))

        agreed_ms = next(filter(has_majority, [own_ms, *others]), None)
        self.has_majority = agreed_ms is not None
        if agreed_ms is None:
            chosen_ms = self._safest([own_ms, *others], self._log_time_ms() - boot_ms)
        else:
            chosen_ms = self._agreed_ms = agreed_ms
        correction_ms = round(chosen_ms - own_ms) if abs(chosen_ms - own_ms) > skew_max_ms else 0
        self._log_change(correction_ms)
        self.correction_ms = correction_ms
        self.offset_ms = round(own_ms) + correction_ms if others else None
        is_in_log = abs(wall_ms + correction_ms - self._log_time_ms()) <= skew_max_ms
        if self.has_leapt and self.has_majority and is_in_log:  # A leader has accepted the leap.
            self._log_clock = LogClock(self._config)

    def _safest(self, offsets: list[float], log_offset_ms: float) -> float:
        """Return the offset to use when no majority of the clocks agrees."""
        skew_max_ms = self._config.clock_skew_max_ms
        for offset_ms in offsets:
            if self._agreed_ms is not None and abs(offset_ms - self._agreed_ms) <= skew_max_ms:
                return offset_ms
        return min((each for each in offsets if each >= log_offset_ms - skew_max_ms), default=max(offsets))

    def _log_change(self, correction_ms: int) -> None:
        if correction_ms and not self.correction_ms:
            log.error(
                "This server's clock differs from the other servers', so the node goes by their time. Check the "
                "clocks with `timedatectl`",
                extra={"ahead_s": round(-correction_ms / 1000)},
            )
        elif self.correction_ms and not correction_ms:
            log.info("The node goes by this server's clock again")
