"""The two ends of a connection between nodes: `Outgoing` dials and writes, `Incoming` was accepted and reads.

Both are asyncio protocols around `handshake.py` and `codec.py`. They do not know the members, when to redial, or what a
message means.
"""

from __future__ import annotations

import asyncio
import errno
import os
import socket
from collections.abc import Callable, Sequence
from typing import cast

from raftchat.config import FEATURE_LEVEL_OLDEST, Config
from raftchat.ipc.frames import BadFrame, FrameSplitter
from raftchat.peers import handshake
from raftchat.peers._fast_codec import decode
from raftchat.peers._sending import Writer
from raftchat.peers.address_book import Announcement
from raftchat.peers.codec import HEADER_SIZE_BYTES, AnyMessage, ParseBatch
from raftchat.peers.handshake_messages import hung_up
from raftchat.peers.key_tls import SERVER_NAME
from raftchat.peers.listen import address_text
from raftchat.peers.sealed_frames import Opener, OpeningCheck, opening
from raftchat.peers.tls import Tls, TlsFailed, begin_tls

KEEPALIVE_IDLE_S, KEEPALIVE_INTERVAL_S, KEEPALIVE_PROBES = 10, 5, 3
BAD_FRAME = "bad frame"
"""A kind of refusal, beside those of the handshake."""


def _retrieve_exception(welcomed: asyncio.Future[None]) -> None:
    """Retrieve the exception, so that asyncio does not report it if the dialler has given up meanwhile."""
    if not welcomed.cancelled():
        welcomed.exception()


async def connect(
    loop: asyncio.AbstractEventLoop, make: Callable[[], Outgoing], addresses: Sequence[str], port: int, timeout_s: float
) -> tuple[asyncio.Transport, Outgoing]:
    """Connect to the first address that answers, or raise OSError. Each address gets a share of the timeout, so that a
    dead one (usually IPv6) does not block the others.

    `create_connection` never gets a name: if a lookup fails after the caller gave up, uvloop reports that to the loop's
    exception handler as an unexpected failure.
    """
    failure = OSError("it has no address")
    for number, address in enumerate(addresses, start=1):
        try:
            async with asyncio.timeout(timeout_s / len(addresses) if number < len(addresses) else None):
                return await loop.create_connection(make, address, port)
        except OSError as error:
            failure = error
    raise failure


class Outgoing(Writer, asyncio.Protocol):
    """`welcomed` is done once frames may be written, or fails with the handshake. `lost` is done on disconnect."""

    def __init__(self, dialled: handshake.Dialled, loop: asyncio.AbstractEventLoop, tls: Tls | None = None) -> None:
        self._dialled = dialled
        self._tls = tls
        self._welcome: handshake.Welcome | None = None
        self.welcomed: asyncio.Future[None] = loop.create_future()
        self.welcomed.add_done_callback(_retrieve_exception)
        self.lost: asyncio.Future[None] = loop.create_future()
        self.peer_is_new = False
        """The peer has no term and no entry yet. Valid once `welcomed`."""
        self.peer_level = FEATURE_LEVEL_OLDEST
        """The highest feature level that it understands."""
        self.peer_process = 0
        """The random number that identifies the peer's process; 0: unknown."""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        # The caller limits the write buffer itself.
        self._transport.set_write_buffer_limits(high=1 << 30)
        self.write([self._dialled.request])

    def data_received(self, data: bytes) -> None:
        assert self._transport is not None
        try:
            if self._tls is not None:
                data = _decrypted(self._tls, self._transport, data)
            if data and self._welcome is not None:
                # Frames travel the other way only.
                self._transport.abort()
                return
            if data:
                self._handshake(data)
        except (TlsFailed, handshake.HandshakeFailed) as error:
            if not self.welcomed.done():
                is_tls = isinstance(error, TlsFailed)
                self.welcomed.set_exception(handshake.HandshakeFailed(f"TLS: {error}") if is_tls else error)
            self._transport.abort()
            return
        if self._welcome is not None and not self.welcomed.done() and (self._tls is None or self._tls.is_established):
            self.welcomed.set_result(None)

    def _handshake(self, data: bytes) -> None:
        match self._dialled.feed(data):
            case handshake.Continue(request):
                self.write([request])
            case handshake.Welcome() as welcome:
                self._welcome = welcome
                self.peer_is_new, self.peer_process = welcome.is_new, welcome.process
                self.peer_level = welcome.level
                if welcome.tls is not None:
                    self._tls = Tls(welcome.tls, SERVER_NAME)
                    self.write([])
                if welcome.session is not None and welcome.tls is not None:
                    self.write(opening(welcome.session.dialled))
                elif welcome.session is not None:
                    self._mac = welcome.session.dialled

    @property
    def is_encrypted(self) -> bool:
        return self._tls is not None

    def connection_lost(self, error: Exception | None) -> None:
        self._transport = None
        if not self.welcomed.done():
            try:
                if self._welcome is None:
                    self._dialled.feed(b"")
                failure = hung_up()
            except handshake.HandshakeFailed as refusal:
                failure = refusal
            self.welcomed.set_exception(failure)
        if not self.lost.done():
            self.lost.set_result(None)


class Incoming(asyncio.Protocol):
    """Reads frames of one peer. `peer` is 0 until the handshake is over."""

    def __init__(
        self,
        config: Config,
        accepted: handshake.Accepted,
        parse_batch: ParseBatch,
        on_welcome: Callable[[Incoming], None],
        on_message: Callable[[int, AnyMessage], None],
        on_lost: Callable[[Incoming], None],
        on_refused: Callable[[Incoming, str, str], None],
        on_snapshot: Callable[[handshake.Welcome, asyncio.Transport, Tls | None], None],
        loop: asyncio.AbstractEventLoop,
        tls: Tls | None = None,
    ) -> None:
        """`on_refused(self, kind, reason)` reports a refused handshake or a bad frame. `on_snapshot(welcome, transport,
        tls)` takes over a connection for a snapshot, files or a join, and must send the handshake's reply."""
        self._tls = tls
        self.peer = 0
        self.host = ""
        self.address = ""
        """The remote host with its port."""
        self.announcement: Announcement | None = None
        self.peer_is_new = False
        """The peer has no term and no entry yet."""
        self.peer_level = FEATURE_LEVEL_OLDEST
        self._accepted = accepted
        self._frame_max_bytes = config.peer_frame_max_bytes + HEADER_SIZE_BYTES
        self._opener: Opener | None = None
        """Verifies the MAC of each record. None if the connection needs no MAC per record."""
        self._opening: OpeningCheck | None = None
        """Verifies the single MAC that opens the stream. None once that is done, or if no such MAC was agreed."""
        self._splitter = FrameSplitter(self._frame_max_bytes)
        self._parse_batch = parse_batch
        self._on_welcome, self._on_message, self._on_lost = on_welcome, on_message, on_lost
        self._on_refused = on_refused
        self._on_snapshot = on_snapshot
        self._transport: asyncio.Transport | None = None
        self._timeout = loop.call_later(config.peer_handshake_timeout_ms / 1000, self.abort)
        self._closing = False

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        if self._closing:
            # `abort` was called before the transport existed: too many handshakes are pending.
            self._transport.abort()
            return
        remote = transport.get_extra_info("peername")
        self.host, self.address = (str(remote[0]), address_text(remote)) if remote else ("unknown", "unknown")
        try:
            tune(transport)
            if self._tls is None:
                self._accepted.examine(transport.get_extra_info("socket"))
        except OSError:
            self.abort()

    def data_received(self, data: bytes) -> None:
        if self._closing:
            return
        try:
            if self._tls is not None:
                assert self._transport is not None
                data = _decrypted(self._tls, self._transport, data)
            if not self.peer and data:
                data = self._handshake(data)
            if self._opening is not None:
                if (frames := self._opening.feed(data)) is None:
                    return
                data, self._opening = frames, None
            # Read once: replaced by a newer connection of the same peer, this one must not go on delivering.
            for chunk in (data,) if self._opener is None else self._opener.feed(data):
                for frame in self._splitter.feed(chunk):
                    self._on_message(self.peer, decode(frame, self.peer, self._parse_batch))
        except BadFrame as error:
            self._on_refused(self, BAD_FRAME, str(error))
            self.abort()
        except TlsFailed as error:
            assert self._transport is not None
            self._on_refused(self, "TLS", f"no mutual TLS: {error}")
            self._transport.close()
            self._closing = True
        except handshake.HandshakeFailed:
            self.abort()

    def _handshake(self, data: bytes) -> bytes:
        """Feed the handshake. Return the bytes that followed it, if any."""
        assert self._transport is not None
        outcome = self._accepted.feed(data)
        if isinstance(outcome, handshake.Welcome):
            outcome, self._tls = begin_tls(outcome, self._tls)
        match outcome:
            case handshake.Welcome(target=handshake.SNAPSHOT | handshake.FILES | handshake.JOIN) as welcome:
                transport, self._transport = self._transport, None
                self._on_snapshot(welcome, transport, self._tls)
                self.connection_lost(None)
            case handshake.Welcome() as welcome:
                self._timeout.cancel()
                self.peer = welcome.peer
                self.announcement = welcome.announcement
                self.peer_is_new = welcome.is_new
                self.peer_level = welcome.level
                if welcome.session is not None and welcome.tls is not None:
                    self._opening = OpeningCheck(welcome.session.dialled)
                elif welcome.session is not None:
                    self._opener = Opener(welcome.session.dialled, self._frame_max_bytes)
                self._write(welcome.reply)
                self._on_welcome(self)
                return welcome.trailing
            case handshake.Continue(reply):
                self._write(reply)
            case handshake.Refused(reply, reason, kind):
                self._on_refused(self, kind, reason)
                self._write(reply)
                self._transport.close()
                self._closing = True
            case handshake.Answered(reply):
                self._write(reply)
                self._transport.close()
                self._closing = True
        return b""

    def _write(self, data: bytes) -> None:
        assert self._transport is not None
        if self._tls is not None:
            self._tls.send([data])
            data = self._tls.outgoing()
        self._transport.write(data)

    def connection_lost(self, error: Exception | None) -> None:
        self._timeout.cancel()
        self._closing = True
        self._on_lost(self)

    def abort(self) -> None:
        """Nothing is delivered any more; `on_lost` follows."""
        self._closing = True
        if self._transport is not None:
            self._transport.abort()


def _decrypted(tls: Tls, transport: asyncio.Transport, data: bytes) -> bytes:
    """Decrypt `data` and send any TLS reply or alert. Raises TlsFailed."""
    try:
        return tls.receive(data)
    finally:
        if reply := tls.outgoing():
            transport.write(reply)


def tune(transport: asyncio.BaseTransport, user_timeout_ms: int = 0) -> None:
    """Set TCP_NODELAY, and detect a vanished peer by keep-alive and by a timeout for unacknowledged data.

    Raises OSError if the connection is already gone.
    """
    sock = transport.get_extra_info("socket")
    if sock is None:
        raise ConnectionAbortedError(errno.ECONNABORTED, os.strerror(errno.ECONNABORTED))
    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    if hasattr(socket, "TCP_KEEPIDLE"):
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, KEEPALIVE_IDLE_S)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPINTVL, KEEPALIVE_INTERVAL_S)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPCNT, KEEPALIVE_PROBES)
    if user_timeout_ms and hasattr(socket, "TCP_USER_TIMEOUT"):
        # Without it, retransmission backs off so far that a healed network goes unnoticed for minutes.
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, user_timeout_ms)
