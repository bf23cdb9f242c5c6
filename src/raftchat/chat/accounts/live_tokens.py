"""The digests of one consent's tokens that still work, and what a refresh does to them.

Clients refresh several times at once, lose answers, and share a stored login among processes that then each keep their
own tokens. So every refresh gives new tokens and takes none away at once, and a consent may have many chains of them.
A refresh token is in one of three lists:

| list | the token | works |
|---|---|---|
| `unused` | is the end of a chain | as long as the consent |
| `spare` | is unused, but another answer to the same refresh token was used | for `SPARE_AGE_MS` |
| `used` | was replaced | for `USED_AGE_MS` after its first use |

Most spare tokens lost a race, and nobody has them. But one may belong to a process that has slept since.

A thief's chain looks like a second process, and a new network like a laptop that has moved. So neither raises an alert,
and the person is shown the networks instead.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from raftchat.chat.events import TimeSetBack
from raftchat.chat.values import Digest

ACCESS_AGE_MS = 3_600_000
USED_AGE_MS = 86_400_000
SPARE_AGE_MS = 14 * 86_400_000
TOKENS_MAX = 500
"""The most tokens in each list of `LiveTokens`. A further one displaces the oldest. Each list has its own limit, so
that a process that refreshes often cannot displace the token of an idle one."""


class Expiring(NamedTuple):
    digest: Digest
    expires_ms: int


class Unused(NamedTuple):
    digest: Digest
    parent: Digest
    """The code or refresh token that it was issued for."""


class LiveTokens(NamedTuple):
    """Each list has its oldest token first. Expired tokens stay until the next refresh."""

    access: tuple[Expiring, ...]
    unused: tuple[Unused, ...]
    spare: tuple[Expiring, ...]
    used: tuple[Expiring, ...]

    def access_expires_ms(self, digest: str) -> int | None:
        """Return the log time at which this access token expires, or None if it is unknown."""
        return next((each.expires_ms for each in reversed(self.access) if each.digest == digest), None)

    def can_refresh(self, digest: str, time_ms: float) -> bool:
        expiring = _unexpired(self.spare + self.used, time_ms)
        return any(each.digest == digest for each in self.unused) or any(each.digest == digest for each in expiring)

    def refreshed(self, spent: str, access: str, refresh: str, time_ms: int) -> LiveTokens:
        """Return the tokens after `spent` was exchanged for a new pair. `can_refresh` must hold for `spent`."""
        parent = next((each.parent for each in self.unused if each.digest == spent), None)
        unused = [each for each in self.unused if each.parent != parent]
        siblings = [Expiring(each.digest, time_ms + SPARE_AGE_MS) for each in self.unused if each.parent == parent]
        spare = [each for each in (*_unexpired(self.spare, time_ms), *siblings) if each.digest != spent]
        used = _unexpired(self.used, time_ms)
        if all(each.digest != spent for each in used):
            used.append(Expiring(spent, time_ms + USED_AGE_MS))
        return LiveTokens(
            _newest([*_unexpired(self.access, time_ms), Expiring(access, time_ms + ACCESS_AGE_MS)]),
            _newest([*unused, Unused(refresh, spent)]),
            _newest(spare),
            _newest(used),
        )

    def shifted(self, back: TimeSetBack) -> LiveTokens:
        def shift(tokens: Iterable[Expiring]) -> tuple[Expiring, ...]:
            return tuple(Expiring(each.digest, back.shifted(each.expires_ms)) for each in tokens)

        return LiveTokens(shift(self.access), self.unused, shift(self.spare), shift(self.used))


def _unexpired(tokens: Iterable[Expiring], time_ms: float) -> list[Expiring]:
    return [each for each in tokens if time_ms < each.expires_ms]


def _newest[T](tokens: list[T]) -> tuple[T, ...]:
    return tuple(tokens[-TOKENS_MAX:])
