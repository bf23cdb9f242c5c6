"""Keeps one peer connected: redials with back-off and logs failures, with advice for the operator if they last."""

from __future__ import annotations

import asyncio
import errno
import logging
import os
import socket
from collections.abc import Callable, Sequence
from typing import Protocol
from urllib.parse import urlsplit

from raftchat.console.logs import LogThrottle
from raftchat.peers import handshake
from raftchat.peers.callers import showing_dial
from raftchat.peers.connection import Outgoing
from raftchat.peers.listen import address_text, is_loopback

log = logging.getLogger(__name__)

LOG_INTERVAL_S = 600.0
"""How often the same connection failure is logged again."""
ADVICE_AFTER_S = 15.0
"""A peer that is unreachable for this long is not just starting."""


class Connector(Protocol):
    """What a dialler needs of `Peers`."""

    async def dial(self, peer: int, url: str, found: Callable[[Sequence[str]], None]) -> Outgoing:
        """Connect and complete the handshake. `found` is called with the resolved addresses of the URL's host.

        Raises OSError, HandshakeFailed, TimeoutError.
        """

    def broken(self, peer: int) -> None: ...
    def not_member(self, peer: int, index: int) -> None: ...
    def epoch_ended(self, url: str) -> None: ...
    def redial_delay_s(self, attempt: int) -> float: ...


class Dialler:
    def __init__(self, peers: Connector, peer: int, url: str) -> None:
        self.url = url
        self.connection: Outgoing | None = None
        self.differs_in = ""
        """`key` or `cluster`, if the peer refused the last attempt because it has another one. Otherwise empty."""
        self._peers = peers
        self._peer = peer
        self._addresses: Sequence[str] = ()
        self._hurry = asyncio.Event()
        self.task = asyncio.create_task(self._run(), name=f"dial {peer}")

    def hurry(self) -> None:
        """The peer is known to be up: do not wait for the next attempt."""
        self._hurry.set()

    def stop(self) -> None:
        self.task.cancel()

    async def _run(self) -> None:
        with showing_dial(self.url):
            await self._keep_connected()

    async def _keep_connected(self) -> None:
        loop = asyncio.get_running_loop()
        attempt, began_s = 0, loop.time()
        throttle = LogThrottle(LOG_INTERVAL_S, 8)
        while True:
            try:
                self._addresses = ()
                connection = await self._peers.dial(self._peer, self.url, self._found)
            except Exception as error:
                # Catch everything: if this task ended, the member would silently never be dialled again.
                if isinstance(error, handshake.HandshakeFailed) and error.has_epoch_ended:
                    self._peers.epoch_ended(self.url)
                elif isinstance(error, handshake.HandshakeFailed) and error.not_member_at is not None:
                    self._peers.not_member(self._peer, error.not_member_at)
                self.differs_in = error.differs_in if isinstance(error, handshake.HandshakeFailed) else ""
                self._log_failure(error, throttle, loop.time() - began_s >= ADVICE_AFTER_S)
            else:
                self.differs_in = ""
                fields = {"peer": self._peer, "url": self.url, "encrypted": connection.is_encrypted}
                log.info("Connected to a peer", extra=fields)
                throttle = LogThrottle(LOG_INTERVAL_S, 8)
                await self._use_until_lost(connection)
                log.info("Lost the connection to a peer", extra={"peer": self._peer, "url": self.url})
                attempt, began_s = 0, loop.time()
            self._hurry.clear()
            try:
                async with asyncio.timeout(self._peers.redial_delay_s(attempt)):
                    await self._hurry.wait()
            except TimeoutError:
                attempt += 1

    def _found(self, addresses: Sequence[str]) -> None:
        self._addresses = addresses

    def _log_failure(self, error: Exception, throttle: LogThrottle, lasting: bool) -> None:
        # A peer that is down or stopping is normal. A refusal deserves a warning.
        is_down = isinstance(error, OSError) or getattr(error, "closed", False)
        reason = _plain(error)
        if lasting and isinstance(error, OSError):
            reason = f"{reason}. {self._advice(error)}"
        if throttle.seen(reason, asyncio.get_running_loop().time()) is not None:
            log.log(
                logging.INFO if is_down and not lasting else logging.WARNING,
                "Cannot connect to a peer, will keep trying: %s",
                reason,
                extra={"peer": self._peer, "url": self.url, **self._where()},
            )

    def _where(self) -> dict[str, str]:
        port = urlsplit(self.url).port
        return {"address": ", ".join(address_text((host, port)) for host in self._addresses)} if self._addresses else {}

    def _advice(self, error: OSError) -> str:
        """What the operator should check after a lasting failure."""
        parts, node = urlsplit(self.url), self._peer
        if isinstance(error, socket.gaierror):
            return f"Add {parts.hostname} to DNS, or to /etc/hosts on this machine"
        if not is_loopback(str(parts.hostname)) and self._addresses and all(map(is_loopback, self._addresses)):
            return (
                f"{parts.hostname} is {self._addresses[0]} on this machine, which is this machine itself: unless node "
                f"{node} is to run here, correct the name in /etc/hosts or DNS"
            )
        if isinstance(error, ConnectionRefusedError):
            return (
                f"Nothing listens there: is node {node} running? If it is, the line `Listening` of its log says where "
                "it does"
            )
        return f"Is that the machine of node {node}, is it up, and does its firewall let port {parts.port} through?"

    async def _use_until_lost(self, connection: Outgoing) -> None:
        self.connection = connection
        try:
            await connection.lost
        finally:
            self.connection = None
            connection.abort()
            self._peers.broken(self._peer)


def _plain(error: Exception) -> str:
    """The reason for a connection failure, without the event loop's wording."""
    if isinstance(error, TimeoutError) and error.errno in (None, errno.ETIMEDOUT):
        return "no answer in time"
    if isinstance(error, socket.gaierror):
        return str(error.strerror)
    if isinstance(error, OSError) and error.errno:
        return os.strerror(error.errno)
    return str(error)
