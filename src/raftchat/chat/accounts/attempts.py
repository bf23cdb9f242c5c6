"""Limits failed logins per name, per address, and per pair of both. Pure: the time is an argument.

Names and addresses are stored only as digests. A name without an account counts like any other. An attempt counts from
its start, so parallel attempts cannot bypass the limit. A successful attempt is taken back. `node/login_attempts.py`
shares attempts between nodes.
"""

from __future__ import annotations

from collections.abc import Hashable
from typing import NamedTuple

AGGREGATE_FACTOR = 10
"""The limits per address and per name are this multiple of the limit per pair."""
KEYS_MAX = 30_000
"""Per window. Password hashing is so slow that no cluster sees this many keys within the window's time."""
FAMILIAR_MAX = 30_000


class LoginSource(NamedTuple):
    account: bytes
    """Digest of the folded name; whether there is such an account does not matter."""
    address: bytes
    near: bool
    """The client is on a node's own machine. It may be a proxy for everybody, so the limit per address is off."""


class Window:
    """A sliding window: at most `limit` events per key in any `window_s`. It holds at most `keys_max` keys, however
    many clients invent. `now_s` must never go back."""

    def __init__(self, limit: int, window_s: float, keys_max: int = KEYS_MAX) -> None:
        if limit < 1 or window_s <= 0 or keys_max < 1:
            raise ValueError("expected a limit of at least 1, a window above 0 s, and room for at least one key")
        self._limit = limit
        self._window_s = window_s
        self._keys_max = keys_max
        self._times_s: dict[Hashable, list[float]] = {}
        """At most `limit` times per key, oldest first. The least recently counted key comes first."""

    def __len__(self) -> int:
        return len(self._times_s)

    def wait_s(self, key: Hashable, now_s: float) -> float:
        """Seconds until another event is allowed; 0: now."""
        times_s = self._times_s.get(key)
        if times_s is None or len(times_s) < self._limit:
            return 0.0
        return max(0.0, times_s[-self._limit] + self._window_s - now_s)

    def count(self, key: Hashable, now_s: float) -> None:
        times_s = self._times_s.pop(key, [])
        # Drop times that have expired or exceed the limit: they cannot affect `wait_s`.
        while times_s and (times_s[0] + self._window_s <= now_s or len(times_s) >= self._limit):
            del times_s[0]
        times_s.append(now_s)
        self._times_s[key] = times_s
        self._forget(now_s)

    def take_back(self, key: Hashable) -> None:
        """Undo the latest `count`."""
        times_s = self._times_s.get(key)
        if times_s is not None:
            times_s.pop()
            if not times_s:
                del self._times_s[key]

    def clear(self, key: Hashable) -> None:
        self._times_s.pop(key, None)

    def _forget(self, now_s: float) -> None:
        """Evict up to two expired or surplus keys, so that each call takes constant time."""
        for _ in range(2):
            oldest = next(iter(self._times_s))
            if self._times_s[oldest][-1] + self._window_s > now_s and len(self._times_s) <= self._keys_max:
                return
            del self._times_s[oldest]
            if not self._times_s:
                return


class Attempts:
    """The login attempts that one node knows of. `limit`: per name and address within `window_s`; 0: no limit."""

    def __init__(self, limit: int, window_s: float) -> None:
        self._limited = limit > 0
        self._pairs = Window(max(limit, 1), window_s)
        self._addresses = Window(max(limit, 1) * AGGREGATE_FACTOR, window_s)
        self._accounts = Window(max(limit, 1) * AGGREGATE_FACTOR, window_s)
        self._familiar: dict[tuple[bytes, bytes], None] = {}
        """The (name, address) pairs that logged in successfully, the latest last."""

    def wait_s(self, source: LoginSource, now_s: float) -> float:
        """Seconds until an attempt is allowed; 0: now.

        An address that logged in to the account before is exempt from the limit per name. So others cannot lock the
        owner out by guessing.
        """
        if not self._limited:
            return 0.0
        wait_s = self._pairs.wait_s(source[:2], now_s)
        if not source.near:
            wait_s = max(wait_s, self._addresses.wait_s(source.address, now_s))
        if source[:2] not in self._familiar:
            wait_s = max(wait_s, self._accounts.wait_s(source.account, now_s))
        return wait_s

    def count(self, source: LoginSource, now_s: float) -> None:
        if self._limited:
            self._pairs.count(source[:2], now_s)
            self._addresses.count(source.address, now_s)
            self._accounts.count(source.account, now_s)

    def succeeded(self, source: LoginSource) -> None:
        """An attempt that was counted had the right password."""
        if not self._limited:
            return
        self._pairs.clear(source[:2])
        self._addresses.take_back(source.address)
        self._accounts.take_back(source.account)
        self._familiar.pop(source[:2], None)
        self._familiar[source[:2]] = None
        if len(self._familiar) > FAMILIAR_MAX:
            del self._familiar[next(iter(self._familiar))]
