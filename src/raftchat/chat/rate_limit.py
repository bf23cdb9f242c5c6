"""A token bucket per key. Pure: the time is an argument.

Full buckets are dropped, so only active keys take memory. At most `keys_max` are kept, however many clients invent.
"""

from __future__ import annotations

from collections.abc import Hashable


class RateLimit:
    """`rate_per_s` in the long run, up to `burst` at once."""

    def __init__(self, rate_per_s: float, burst: float, keys_max: int = 100_000) -> None:
        if rate_per_s <= 0 or burst < 1 or keys_max < 1:
            raise ValueError("expected a rate above 0, a burst of at least 1, and room for at least one key")
        self._rate_per_s = rate_per_s
        self._burst = burst
        self._keys_max = keys_max
        self._full_at_s: dict[Hashable, float] = {}
        """Key → when its bucket will be full again. The least recently used key comes first."""

    def __len__(self) -> int:
        return len(self._full_at_s)

    def take(self, key: Hashable, now_s: float, cost: float = 1) -> float:
        """Take `cost` tokens (at most `burst`) and return 0, or return the seconds to wait. `now_s` never goes back."""
        full_at_s = max(self._full_at_s.pop(key, now_s), now_s)
        # Taking tokens delays the time at which the bucket is full.
        after_s = full_at_s + cost / self._rate_per_s
        wait_s = after_s - now_s - self._burst / self._rate_per_s
        if wait_s <= 1e-9:
            full_at_s, wait_s = after_s, 0.0
        if full_at_s > now_s:
            self._full_at_s[key] = full_at_s
        self._forget(now_s)
        return wait_s

    def refund(self, key: Hashable, now_s: float, cost: float = 1) -> None:
        """Undo a `take`."""
        full_at_s = self._full_at_s.get(key, now_s) - cost / self._rate_per_s
        if full_at_s > now_s:
            self._full_at_s[key] = full_at_s
        else:
            self._full_at_s.pop(key, None)

    def _forget(self, now_s: float) -> None:
        """Evict up to two full or surplus buckets, so that each call takes constant time."""
        for _ in range(2):
            oldest = next(iter(self._full_at_s), None)
            if oldest is None or (self._full_at_s[oldest] > now_s and len(self._full_at_s) <= self._keys_max):
                return
            del self._full_at_s[oldest]
