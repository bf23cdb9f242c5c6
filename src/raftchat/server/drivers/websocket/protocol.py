"""uvicorn's WebSocket protocol, extended by raw frame writes, a limit on each socket's backlog, and a close timeout.

A transport's `close()` waits for its buffer to drain, so a peer that stopped reading must be aborted to free the
memory. A transport also keeps about 700 bytes per buffered write. So while it is paused, frames wait in a backlog
instead, where data shared by many sockets costs each only a reference.
"""

from __future__ import annotations

import asyncio
import contextlib
import socket
from collections import deque
from collections.abc import Callable
from typing import Any, ClassVar, cast
from uuid import uuid4

from uvicorn.protocols.websockets.websockets_sansio_impl import WebSocketsSansIOProtocol
from websockets import http11
from websockets.exceptions import InvalidState
from websockets.frames import Frame, Opcode
from websockets.http11 import Request

from raftchat.config import Config
from raftchat.net.socket_owner import PEER, Peer
from raftchat.server.core.http.rate_limits import Connections
from raftchat.server.core.services.fanout.hub import Detail

EXTENSION = "raftchat.socket"
"""Key in the scope's extensions under which a connection's own SocketProtocol is found."""

GOING_AWAY = 1001
INVALID_DATA = 1007
INTERNAL_ERROR = 1011
TRY_AGAIN_LATER = 1013

_TCP_NOTSENT_LOWAT = 25
"""Linux's number. Pythons that were built for old C libraries, such as conda's, lack the name."""
_LINE_EXTRA_BYTES = 64
"""Bytes of the request line that `HttpProtocol` does not count: the method and the version."""


def socket_protocol(limits: Config, addresses: Connections) -> type[SocketProtocol]:
    """Create the protocol class for one worker."""
    # `websockets` parses the head again, with process-wide limits. They must admit all that `HttpProtocol` accepts.
    http11.MAX_LINE_LENGTH = limits.request_head_max_bytes + _LINE_EXTRA_BYTES
    http11.MAX_NUM_HEADERS = limits.request_head_max_bytes
    return type("SocketProtocol", (SocketProtocol,), {"limits": limits, "addresses": addresses})


class SocketProtocol(WebSocketsSansIOProtocol):
    """A `hub.Sink`."""

    limits: ClassVar[Config]
    addresses: ClassVar[Connections]
    may_restart: ClassVar[bool] = True
    """Whether this node, once shut down, is likely to be started again."""
    lagged = False
    """Closed because it read too slowly."""
    conversation = Detail.NOTHING
    """How the client asked for changes of reactions, pins and replies."""

    def __init__(self, *arguments: Any, **keywords: Any) -> None:
        super().__init__(*arguments, **keywords)
        self._backlog: deque[bytes] = deque()
        """Whole frames that wait until the transport takes more."""
        self._backlog_bytes = 0
        self._paused = False
        self.held: Callable[[], bytes] | None = None
        """Returns frames that must go ahead of the next write. It is called once."""
        self.shortcut: Callable[[str], bool] | None = None
        """Is offered the client's text frames while none is queued for the application. True: it took this one."""
        self.on_pong: Callable[[bytes], None] | None = None
        """Is told the payload of each pong."""
        self._probes: dict[bytes, asyncio.Event] = {}

    def connection_lost(self, exc: Exception | None) -> None:
        super().connection_lost(exc)
        self._drop_backlog()
        # `HttpProtocol` counted the connection before the upgrade.
        self.addresses.leave(self.client[0] if self.client else "")

    def serve_for(self, client: tuple[str, int]) -> None:
        """Take the client that a trusted proxy named. Called before the application's task runs."""
        self.client = client
        if not self.close_sent and self.handshake_initiated:
            self.scope["client"] = client

    def allow_messages(self, size_max_bytes: int) -> None:
        """Replace `socket_frame_max_bytes` for this client."""
        # `websockets` 15 has the shorter name.
        setattr(self.conn, "max_size" if hasattr(self.conn, "max_size") else "max_message_size", size_max_bytes)

    def handle_connect(self, event: Request) -> None:
        super().handle_connect(event)
        if not self.close_sent:
            self._bound_unsent()
            # The application's task, made just now, runs in a later iteration.
            cast("dict[str, Any]", self.scope)[PEER] = Peer(self.transport)
            extensions: dict[str, Any] = self.scope["extensions"]
            extensions[EXTENSION] = self

    def _bound_unsent(self) -> None:
        """Limit unsent data in the kernel, which would otherwise hold megabytes per socket outside our limits. Data in
        flight, and so throughput, is not limited (tcp(7))."""
        sock = self.transport.get_extra_info("socket")
        if sock is not None:
            with contextlib.suppress(OSError):  # not TCP, or gone already
                sock.setsockopt(socket.IPPROTO_TCP, _TCP_NOTSENT_LOWAT, self.limits.socket_unsent_max_bytes)

    async def send(self, message: Any) -> None:
        await super().send(message)
        if message["type"] == "websocket.http.response.body" and not message.get("more_body", False):
            # A refusal completes the handshake as well. uvicorn takes it for an application's fault, and logs it.
            self.handshake_complete = True

    @property
    def is_closing(self) -> bool:
        """Whether the socket is closed or closing."""
        return self.close_sent or self.disconnected or self.transport.is_closing()

    async def drained(self) -> None:
        """Wait until the socket is writable or closed."""
        await self.writable.wait()

    def write(self, data: bytes) -> None:
        """Send whole frames, or close with 1013 if the backlog would exceed `socket_queue_max_bytes`.

        An empty backlog accepts any size, because a burst does not indicate a slow reader. Closing drops the backlog:
        the client resumes after the last ID that it received.
        """
        if self.held is not None:
            held, self.held = self.held, None
            data = held() + data
        if not data or self.is_closing:
            return
        waiting_bytes = self.transport.get_write_buffer_size() + self._backlog_bytes
        if waiting_bytes and waiting_bytes + len(data) > self.limits.socket_queue_max_bytes:
            self.lagged = True
            self._drop_backlog()
            self.end(TRY_AGAIN_LATER, "reading too slowly")
        elif self._paused:
            self._backlog.append(data)
            self._backlog_bytes += len(data)
        else:
            self.transport.write(data)

    def pause_writing(self) -> None:
        self._paused = True
        super().pause_writing()

    def resume_writing(self) -> None:
        self._paused = False
        while self._backlog and not self._paused:
            if self.is_closing:
                self._drop_backlog()
                break
            data = self._backlog.popleft()
            self._backlog_bytes -= len(data)
            self.transport.write(data)
        if not self._paused:
            super().resume_writing()

    def _flush_backlog(self) -> None:
        """Move the backlog to the transport, because nothing may follow the close frame."""
        if self._backlog:
            self.transport.writelines(self._backlog)
            self._drop_backlog()

    def _drop_backlog(self) -> None:
        self._backlog.clear()
        self._backlog_bytes = 0

    def data_received(self, data: bytes) -> None:
        # The library answers pings without checking the size of the write buffer.
        if self.transport.get_write_buffer_size() > self.limits.socket_queue_max_bytes:
            self.transport.abort()
            return
        super().data_received(data)

    def handle_cont(self, event: Any) -> None:
        # Drop empty fragments: the message size limit would never stop them from piling up.
        if event.data or event.fin:
            super().handle_cont(event)

    def send_receive_event_to_app(self) -> None:
        if self.curr_msg_data_type == "text" and not self.close_sent:
            try:
                text = b"".join(self.frames).decode()
            except UnicodeDecodeError:
                # uvicorn would log this with its traceback: anybody could fill the log.
                self.frames = []
                self.end(INVALID_DATA, "a text that is not UTF-8")
                return
            if self.shortcut is not None and self.queue.empty() and self.shortcut(text):
                self.frames = []
                return
        super().send_receive_event_to_app()

    def ping(self, payload: bytes) -> None:
        """Its pong proves that the client has read all that was written before. `payload` has at most 125 bytes."""
        self.write(Frame(Opcode.PING, payload).serialize(mask=False))

    async def is_reading(self, timeout_s: float) -> bool:
        """Whether the client answers a ping. A frozen one would find what is written now when it wakes up."""
        answered = self._probes[payload := uuid4().bytes] = asyncio.Event()
        self.ping(payload)
        try:
            return await asyncio.wait_for(answered.wait(), timeout_s)
        except TimeoutError:
            return False
        finally:
            del self._probes[payload]

    def handle_pong(self, event: Frame) -> None:
        super().handle_pong(event)
        if (probe := self._probes.get(bytes(event.data))) is not None:
            probe.set()
        if self.on_pong is not None:
            self.on_pong(bytes(event.data))

    def keepalive_timeout(self) -> None:
        super().keepalive_timeout()
        self._abort_later()

    def handle_parser_exception(self) -> None:
        super().handle_parser_exception()
        self._abort_later()

    def handle_close(self, event: Any) -> None:
        super().handle_close(event)
        self._abort_later()

    def shutdown(self) -> None:
        if not self.may_restart and self.handshake_complete:
            self.end(GOING_AWAY, "this node was removed from the cluster")
        if not self.is_closing:
            self._flush_backlog()
        with contextlib.suppress(InvalidState):  # the closing handshake is under way already
            super().shutdown()
        self._abort_later()

    def end(self, code: int, reason: str) -> None:
        """Start the closing handshake, unless it is under way. Abort if the peer does not complete it."""
        if self.is_closing:
            return
        self.stop_keepalive()
        self.queue.put_nowait({"type": "websocket.disconnect", "code": code, "reason": reason})
        self._flush_backlog()
        with contextlib.suppress(InvalidState):
            self.conn.send_close(code, reason)
            self.transport.write(b"".join(self.conn.data_to_send()))
        self.close_sent = True
        if self.read_paused:
            self.read_paused = False
            self.transport.resume_reading()
        # With this timer set, uvicorn does not close the transport when the application's task ends.
        self.close_timer = self._abort_later()

    def fail(self) -> None:
        self.end(INTERNAL_ERROR, "internal_error")

    def _abort_later(self) -> Any:
        return self.loop.call_later(self.limits.socket_close_timeout_ms / 1000, self.transport.abort)
