"""Per-client limits of one worker: open connections, posts per second, and new accounts per hour.

The limits apply to the connecting address, or to the client that a trusted proxy names (`trusted_proxies.py`). All
clients of another proxy share them. Posts also count per account.
"""

from __future__ import annotations

import ipaddress
import math
from collections.abc import Callable, Hashable, Iterator, Sequence
from contextlib import contextmanager
from functools import lru_cache

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.rate_limit import RateLimit
from raftchat.config import Config
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.trusted_proxies import ForwardedClient


@lru_cache(4096)
def address_key(host: str) -> str:
    """The key under which an address is limited. An IPv6 client controls its whole /64, so that counts as one."""
    try:
        address = ipaddress.ip_address(host.partition("%")[0])
    except ValueError:
        return host
    if isinstance(address, ipaddress.IPv6Address):
        if address.ipv4_mapped is not None:
            return str(address.ipv4_mapped)
        return str(ipaddress.ip_network((address, 64), strict=False))
    return str(address)


@lru_cache(4096)
def is_local_address(host: str) -> bool:
    """Whether the address is on this machine. It may then be a proxy with many clients."""
    try:
        address = ipaddress.ip_address(host.partition("%")[0])
    except ValueError:
        return True  # A Unix socket.
    if isinstance(address, ipaddress.IPv6Address) and address.ipv4_mapped is not None:
        address = address.ipv4_mapped
    return address.is_loopback


def is_near(client: Sequence[object], is_local: Callable[[str], bool] = is_local_address) -> bool:
    """Whether ASGI's `client` is this machine itself. An address that a proxy names is one client, even 127.0.0.1."""
    return not isinstance(client, ForwardedClient) and is_local(str(client[0]))


class Connections:
    """Counts the open connections of each address."""

    def __init__(self, config: Config, exempt: Callable[[str], bool] = is_local_address) -> None:
        self._max = config.connections_per_address_max
        self._exempt = exempt
        self._counts: dict[str, int] = {}
        self.refused = 0

    def enter(self, host: str, *, exempt: bool | None = None) -> bool:
        """Count a connection and return whether it is allowed. Call `leave` once afterwards in either case.

        `exempt`: whether it may exceed the limit. By default, the address decides.
        """
        key = address_key(host)
        count = self._counts[key] = self._counts.get(key, 0) + 1
        if self._max and count > self._max and not (self._exempt(host) if exempt is None else exempt):
            self.refused += 1
            return False
        return True

    def leave(self, host: str) -> None:
        key = address_key(host)
        if self._counts[key] == 1:
            del self._counts[key]
        else:
            self._counts[key] -= 1

    def __len__(self) -> int:
        """How many addresses there are."""
        return len(self._counts)


class PostLimit:
    """Rate-limits posts per account and per address, over HTTP and WebSockets. A registration counts as a post.

    A local address may be a proxy or a bot, so a logged-in client there is limited by account only.
    """

    def __init__(
        self, config: Config, clock_s: Callable[[], float], near: Callable[[str], bool] = is_local_address
    ) -> None:
        self._clock_s = clock_s
        self._is_near = near
        self._rate_per_s = rate = config.post_rate_per_s
        if rate:
            burst = max(1.0, rate * config.post_burst_ms / 1000)
            # Separate tables, so that a flood of addresses cannot evict an account.
            self._accounts, self._addresses = RateLimit(rate, burst), RateLimit(rate, burst)

    def __len__(self) -> int:
        """How many accounts and addresses are remembered."""
        return len(self._accounts) + len(self._addresses) if self._rate_per_s else 0

    def check(self, client: tuple[str, int] | list[object] | None, session: Session | None) -> None:
        """Count one post, or raise Problem `too_many_posts` and count nothing. `client`: ASGI's host and port, or None
        if unknown. `session`: None for guests."""
        if not self._rate_per_s:
            return
        buckets: list[tuple[str, RateLimit, Hashable]] = []
        if session is not None:
            buckets.append(("account", self._accounts, session.account.id))
        if client is not None and (session is None or not is_near(client, self._is_near)):
            buckets.append(("address", self._addresses, address_key(str(client[0]))))
        now_s = self._clock_s()
        waits = [limit.take(key, now_s) for _, limit, key in buckets]
        wait_s = max(waits, default=0.0)
        if not wait_s:
            return
        for (_, limit, key), refused in zip(buckets, waits, strict=True):
            if not refused:
                limit.refund(key, now_s)
        whose = buckets[waits.index(wait_s)][0]
        seconds = math.ceil(wait_s)
        raise Problem(
            "too_many_posts",
            f"Too many posts, or new accounts, from this {whose}; try again in {{wait_seconds}} s.",
            headers=[(b"retry-after", b"%d" % seconds)],
            wait_seconds=seconds,
        )


class RegistrationLimit:
    """Rate-limits new accounts per address. Local addresses are exempt, because they may be a proxy."""

    def __init__(
        self, config: Config, clock_s: Callable[[], float], near: Callable[[str], bool] = is_local_address
    ) -> None:
        self._clock_s = clock_s
        self._is_near = near
        most = config.registrations_per_hour
        self._addresses = RateLimit(most / 3600, most) if most else None

    @contextmanager
    def one(self, client: tuple[str, int] | list[object] | None) -> Iterator[None]:
        """Count the registration in the block, unless it fails. Raises Problem `too_many_registrations`."""
        if self._addresses is None or client is None or is_near(client, self._is_near):
            yield
            return
        host = str(client[0])
        wait_s = self._addresses.take(address_key(host), self._clock_s())
        if wait_s:
            seconds = math.ceil(wait_s)
            raise Problem(
                "too_many_registrations",
                f"Too many new accounts from this address; the next one may be made in {seconds} s.",
                headers=[(b"retry-after", b"%d" % seconds)],
                wait_seconds=seconds,
            )
        try:
            yield
        except Problem:
            self._addresses.refund(address_key(host), self._clock_s())
            raise
