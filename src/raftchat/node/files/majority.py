"""Decides from the members' answers whether a majority stores some files. No I/O, no clock."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection

from raftchat.config import Config
from raftchat.ipc.file_requests import Holding


class Majority:
    """The caller asks each member again and again, which also renews its promise."""

    def __init__(self, config: Config, now_ms: float) -> None:
        self._fresh_ms = config.file_answer_age_ms
        self._patience_ms = float(config.leader_wait_max_ms)
        """Runs down only while no majority is storing or fetching: a large file may take any time."""
        self._checked_ms = now_ms
        self._is_stuck = False
        self._answers: dict[int, tuple[Holding, float]] = {}

    def answered(self, member: int, holding: Holding, asked_ms: float) -> None:
        self._answers[member] = holding, asked_ms

    def outcome(self, voters: Collection[int], now_ms: float) -> Holding:
        """FETCHING: not decided yet."""
        answers = [self._answers[voter] for voter in voters if voter in self._answers]
        counts = Counter(holding for holding, asked_ms in answers if now_ms - asked_ms <= self._fresh_ms)
        needed = len(voters) // 2 + 1
        if counts[Holding.STORED] >= needed:
            return Holding.STORED
        for final in (Holding.DISK_FULL, Holding.NOWHERE):
            if counts[final] and len(voters) - counts[final] < needed:
                return final
        if self._is_stuck:
            self._patience_ms -= now_ms - self._checked_ms
        self._checked_ms, self._is_stuck = now_ms, counts[Holding.STORED] + counts[Holding.FETCHING] < needed
        return Holding.FAILED if self._is_stuck and self._patience_ms <= 0 else Holding.FETCHING
