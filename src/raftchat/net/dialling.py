"""How nodes, commands and the client reach a server: which of its addresses they use, and whom they trust."""

from __future__ import annotations

import asyncio
import errno
import os
import socket
import ssl
from collections.abc import Callable, Coroutine, Sequence
from itertools import chain, zip_longest
from typing import Any, Protocol

HEAD_START_S = 0.25
"""For one address, before the next is tried beside it."""
_NO_WAY = (errno.ENETUNREACH, errno.EADDRNOTAVAIL, errno.EAFNOSUPPORT)


class _Closable(Protocol):
    def close(self) -> None: ...


def client_context() -> ssl.SSLContext:
    """Trusts the system's authorities, or those of SSL_CERT_FILE."""
    context = ssl.create_default_context()
    # This flag refuses what `openssl req -x509` makes, though curl accepts that.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context


async def resolve(host: str, port: int) -> list[str]:
    """Raises socket.gaierror, or UnicodeError for a malformed name."""
    return _addresses(await asyncio.get_running_loop().getaddrinfo(host, port, type=socket.SOCK_STREAM))


def resolve_blocking(host: str, port: int) -> list[str]:
    """Like `resolve`, in the calling thread."""
    return _addresses(socket.getaddrinfo(host, port, type=socket.SOCK_STREAM))


def lookup(host: str) -> list[str]:
    """Like `resolve`, but it blocks, and is empty if the name has no record. Raises socket.gaierror."""
    try:
        # The dot keeps the resolver's search domains out of it.
        return _addresses(socket.getaddrinfo(f"{host}.", None, type=socket.SOCK_STREAM))
    except socket.gaierror as error:
        if error.errno in (socket.EAI_NONAME, socket.EAI_NODATA):
            return []
        raise


def _addresses(found: Sequence[tuple[Any, ...]]) -> list[str]:
    # A link-local IPv6 address (from mDNS, say) needs its scope id.
    return list(dict.fromkeys(f"{a[0]}%{a[3]}" if len(a) > 3 and a[3] else str(a[0]) for *_, a in found))


async def race[C: _Closable](addresses: Sequence[str], connect: Callable[[str], Coroutine[Any, Any, C]]) -> C:
    """The first connection that succeeds, by "Happy Eyeballs", which uvloop lacks. Raises OSError.

    IPv6 and IPv4 take turns, so a family whose packets are dropped costs one head start.
    """
    if len(addresses) == 1:
        return await connect(addresses[0])
    families: dict[bool, list[str]] = {}
    for address in addresses:
        families.setdefault(":" in address, []).append(address)
    waiting = list(filter(None, chain(*zip_longest(*families.values()))))
    attempts: set[asyncio.Task[C]] = set()
    errors = []
    try:
        while waiting or attempts:
            if waiting:
                attempts.add(asyncio.create_task(connect(waiting.pop(0))))
            done, _ = await asyncio.wait(attempts, timeout=HEAD_START_S, return_when=asyncio.FIRST_COMPLETED)
            for attempt in done:
                attempts.remove(attempt)
                try:
                    return attempt.result()
                except OSError as error:
                    errors.append(error)
    finally:
        for attempt in attempts:
            attempt.cancel()
            attempt.add_done_callback(_close_loser)
    # What a server said helps more than the fact that this machine has no IPv6.
    raise min(errors, key=lambda error: (not isinstance(error, ssl.SSLError), error.errno in _NO_WAY))


def _close_loser[C: _Closable](attempt: asyncio.Task[C]) -> None:
    if not attempt.cancelled() and attempt.exception() is None:
        attempt.result().close()


async def open_socket(addresses: Sequence[str], port: int) -> socket.socket:
    """A non-blocking socket to the address that answers first. Raises OSError."""

    async def connect(address: str) -> socket.socket:
        sock = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
        try:
            sock.setblocking(False)
            await asyncio.get_running_loop().sock_connect(sock, (address, port))
        except BaseException:
            sock.close()
            raise
        return sock

    return await race(addresses, connect)


def create_connection(host: str, port: int, timeout_s: float) -> socket.socket:
    """Like `socket.create_connection`, which would spend the whole timeout on each dead address. It blocks."""
    addresses = resolve_blocking(host, port)
    if len(addresses) == 1:
        return socket.create_connection((addresses[0], port), timeout_s)
    try:
        sock = asyncio.run(asyncio.wait_for(open_socket(addresses, port), timeout_s))
    except OSError as error:
        # The texts of asyncio do not say why.
        number = error.errno or errno.ETIMEDOUT
        raise OSError(number, os.strerror(number)) from None
    sock.settimeout(timeout_s)
    return sock
