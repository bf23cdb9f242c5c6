"""A token bucket per key. Pure: the time is an argument.

Full buckets are dropped, so only active keys take memory. At most `keys_max` are kept, however many clients invent.
"""

from __future__ import annotations

from collections.abc import Hashable

_ROUNDING_S = 1e-6
"""A shorter wait counts as none. It exceeds the rounding error of a monotonic clock after decades of uptime."""


class RateLimit:
    """`rate_per_s` in the long run, up to `burst` at once."""

    def __init__(self, rate_per_s: float, burst: float, keys_max: int = 100_000) -> None:
        if rate_per_s <= 0 or burst < 1 or keys_max < 1:
            raise ValueError("expected a rate above 0, a burst of at least 1, and room for at least one key")
        self._rate_per_s = rate_per_s
        self._burst = burst
        self._keys_max = keys_max
        self._buckets: dict[Hashable, tuple[float, float]] = {}
        """Key → the tokens that its bucket lacked, and when. The least recently used key comes first.

        The two are kept apart, because adding small costs to a large time would accumulate rounding errors.
        """

    def __len__(self) -> int:
        return len(self._buckets)

    def take(self, key: Hashable, now_s: float, cost: float = 1) -> float:
        """Take `cost` tokens (at most `burst`) and return 0, or return the seconds to wait. `now_s` never goes back."""
        lacking = self._lacking(key, now_s)
        wait_s = (lacking + cost - self._burst) / self._rate_per_s
        if wait_s <= _ROUNDING_S:
            lacking, wait_s = lacking + cost, 0.0
        self._store(key, lacking, now_s)
        self._forget(now_s)
        return wait_s

    def refund(self, key: Hashable, now_s: float, cost: float = 1) -> None:
        """Undo a `take`."""
        self._store(key, self._lacking(key, now_s) - cost, now_s)

    def _lacking(self, key: Hashable, now_s: float) -> float:
        """Return how many tokens the key's bucket lacks to be full."""
        lacked, at_s = self._buckets.get(key, (0.0, now_s))
        return max(0.0, lacked - (now_s - at_s) * self._rate_per_s)

    def _store(self, key: Hashable, lacking: float, now_s: float) -> None:
        self._buckets.pop(key, None)
        if lacking > 0:
            self._buckets[key] = lacking, now_s

    def _forget(self, now_s: float) -> None:
        """Evict up to two full or surplus buckets, so that each call takes constant time."""
        for _ in range(2):
            oldest = next(iter(self._buckets), None)
            if oldest is None or (self._lacking(oldest, now_s) and len(self._buckets) <= self._keys_max):
                return
            del self._buckets[oldest]
