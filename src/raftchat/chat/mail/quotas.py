"""Daily quotas of mails that people can cause, so that nobody can use the chat to flood an address."""

from __future__ import annotations

from collections.abc import Mapping
from hashlib import sha256
from itertools import takewhile

DAY_MS = 86_400_000
TO_ADDRESS_MAX = 3
"""Invites and confirmations to one address in a day."""
CONFIRMATIONS_MAX = 5
"""That one account asks for in a day."""
RESETS_MAX = 5
"""Mails about one account's forgotten password in a day. The last link lasts until the next may be sent."""
MEMBER_INVITES_MAX = 25
"""That one member mails in a day."""
OF_MEMBERS_MAX = 1000
"""That all members together send in a day to addresses of their own choice."""


def address_quota(address: str) -> str:
    """Return the quota's name for an address. Spellings that large providers deliver to one person share it."""
    local, _, domain = address.casefold().rpartition("@")
    plain = f"{local.partition('+')[0].replace('.', '')}@{domain}"
    return f"to {sha256(plain.encode()).hexdigest()[:16]}"


class Quotas:
    def __init__(self) -> None:
        self.used: dict[str, tuple[int, int]] = {}
        """By name, oldest first: the log time at which its day began, and the mails since."""

    def take(self, limits: Mapping[str, int], now_ms: int) -> None:
        """Count a mail against each of these quotas. Ask `allow` first."""
        for name in limits:
            began_ms, count = self.used.get(name, (now_ms, 0))
            self.used[name] = began_ms, count + 1

    def allow(self, limits: Mapping[str, int], now_ms: int) -> bool:
        """Whether each of these quotas, given by name with its limit, has room for a mail."""
        self.expire(now_ms)
        return all(self.used.get(name, (0, 0))[1] < most for name, most in limits.items())

    def expire(self, now_ms: int) -> None:
        for name in list(takewhile(lambda name: self.used[name][0] + DAY_MS <= now_ms, self.used)):
            del self.used[name]
