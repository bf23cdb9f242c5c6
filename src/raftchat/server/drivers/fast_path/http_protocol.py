"""uvicorn's HTTP/1.1 protocol, extended by the fast path, request deadlines, size limits and problem details.

Only a WebSocket handshake at `/ws` or `/slack/socket` upgrades a connection. Any other `Upgrade` header is ignored
(RFC 9110 section 7.8): clients that prefer HTTP/2 send one with every request.
"""

from __future__ import annotations

import asyncio
import logging
from collections import deque
from typing import Any, ClassVar, Literal, cast

import httptools
from uvicorn.protocols.http.flow_control import FlowControl
from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol

from raftchat.config import Config
from raftchat.net.socket_owner import PEER, Peer
from raftchat.server.core.http.body import IS_UPLOAD, TRANSPORT, carries_files
from raftchat.server.core.http.host_and_tls import require_host
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.rate_limits import Connections, is_local_address
from raftchat.server.core.http.security import API_HEADERS, Headers
from raftchat.server.core.http.slow_clients import Progress, SlowClients
from raftchat.server.core.http.trusted_proxies import ForwardedClient, TrustedProxies
from raftchat.server.drivers.fast_path._fast_connection import FastConnection
from raftchat.server.drivers.fast_path._fast_posts import FastPosts
from raftchat.server.drivers.fast_path.commands import ParsedCommand
from raftchat.server.drivers.fast_path.cycle import CycleSelector, FastCycle, MakeCycle, lines, status_line
from raftchat.server.drivers.fast_path.posts import ParsedPost
from raftchat.server.drivers.fast_path.request_head_cache import RequestHeadCache

log = logging.getLogger(__name__)

_FIELD_EXTRA_BYTES = 4
"""Colon, space and line end."""


class _Flow(FlowControl):
    """Resumes reading only when the pipeline is empty. uvicorn resumes after each response, so requests pile up."""

    def __init__(self, transport: asyncio.Transport, pipeline: deque[Any]) -> None:
        super().__init__(transport)
        self._pipeline = pipeline

    def resume_reading(self) -> None:
        if not self._pipeline:
            super().resume_reading()


def _parse_always(protocol: FastConnection, data: bytes) -> bool:
    return False


class HttpProtocol(FastConnection, HttpToolsProtocol):  # type: ignore[misc]  # Transports pass no memoryview.
    limits: ClassVar[Config]
    select_cycle: ClassVar[CycleSelector]
    head_cache: ClassVar[RequestHeadCache]
    fast_posts: ClassVar[FastPosts]
    addresses: ClassVar[Connections]
    slow_clients: ClassVar[SlowClients]
    proxies: ClassVar[TrustedProxies]
    parser: Any
    is_half_closed = False
    admitted: tuple[tuple[str, int], Literal["http", "https"]] | None = None
    """The client and scheme of a connection from the admin socket, which has neither an address nor TLS."""

    def __init__(self, *arguments: Any, **keywords: Any) -> None:
        super().__init__(*arguments, **keywords)
        self.trust_cache(False)
        self._in_head = False
        self._made_progress = False
        """The last read contained body bytes or the end of a request."""
        self._head_bytes = 0
        """Bytes of a head, trailer or chunk extension that were read since such a read."""
        self._read_bytes = 0
        """Size of the last read."""
        self._discarded_bytes = 0
        self._begun = 0
        """Number of requests that began in the last read."""
        self._make: MakeCycle | None = None
        """The cycle factory of the latest request; None if it went through ASGI."""
        self._default_headers: list[tuple[bytes, bytes]] | None = None
        self._default_lines = b""
        self._progress = Progress()
        self._opens_socket = False
        """The latest head is a WebSocket handshake."""
        self._head_to_reparse: bytes | None = None
        """The latest head without its unsupported `Upgrade` header, waiting to be parsed again."""
        self.proxy: tuple[str, int] | None = None
        """The other end, if it is a trusted proxy. `client` then changes with each head that is parsed."""
        self._counted_as = ""
        """The address against whose limit the connection counts."""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        super().connection_made(transport)  # type: ignore[arg-type]
        if self.admitted is not None:
            self.client, self.scheme = self.admitted
            self.server = ("localhost", 0)
        self.flow = _Flow(self.transport, self.pipeline)
        self.arriving_since_s = self.loop.time()
        self.peer = Peer(transport)
        self._counted_as = host = self.client[0] if self.client else ""
        if self.client and host in self.proxies:
            # Scripts on this machine have the same address as a proxy there, and stay local clients.
            self.proxy = self.client if is_local_address(host) else ForwardedClient(host)
            self.addresses.enter(host, exempt=True)
        elif not self.addresses.enter(host):
            self._refuse(_too_many_connections())

    def trust_cache(self, trusts: bool) -> None:
        """Whether the next requests may skip the parser if any connection has sent the same head before."""
        self.begin_fast = self.fast_posts.begin if trusts else _parse_always

    def connection_lost(self, exc: Exception | None) -> None:
        super().connection_lost(exc)
        self.slow_clients.end(self)
        # After an upgrade, `SocketProtocol` does this instead.
        self.addresses.leave(self._counted_as)

    def handle_websocket_upgrade(self) -> None:
        self.slow_clients.end(self)
        super().handle_websocket_upgrade()
        if self.proxy is not None:
            cast("Any", self.transport.get_protocol()).serve_for(self.client)

    def _count_as(self, host: str, *, exempt: bool) -> bool:
        """Move a proxy's connection to the limit of another address. Returns whether that allows it."""
        self.addresses.leave(self._counted_as)
        self._counted_as = host
        return self.addresses.enter(host, exempt=exempt)

    def pause_writing(self) -> None:
        super().pause_writing()
        self.slow_clients.begin(self)

    def resume_writing(self) -> None:
        self.slow_clients.end(self)
        super().resume_writing()

    def parse(self, data: bytes) -> None:
        """Take what the fast path has left."""
        cycle = self.cycle
        in_between = self.arriving_since_s is None and (cycle is None or cycle.response_complete)
        self._parse(data)
        if in_between and (make := self._make) is not None and self._begun == 1 and self.cycle.keep_alive:
            self.head_cache.store(data, make.head if isinstance(make, ParsedPost | ParsedCommand) else make)

    def _parse_held_head(self) -> None:
        """Leave a post whose body is late to the parser, which knows about deadlines and incomplete requests."""
        if (head := self.held_head) is not None:
            self.held_head = None
            self.parse(head)

    def shutdown(self) -> None:
        self._parse_held_head()
        super().shutdown()

    def _parse(self, data: bytes) -> None:
        self._begun = 0
        self._made_progress = False
        self._read_bytes = len(data)
        try:
            if self._feed(data):
                if self.cycle is None or self.cycle.response_complete:
                    self.handle_websocket_upgrade()
                else:
                    # Its frames would come before the answers that are still due.
                    self._refuse(Problem("bad_request", "An upgrade cannot be pipelined."))
                return
        except httptools.HttpParserError as error:
            if isinstance(error.__context__, Problem):  # raised in a callback
                self._refuse(error.__context__)
                return
            self._refuse(Problem("bad_request", f"This is not a request of HTTP/1.1: {_reason(error)}."))
            return
        if self._made_progress:
            self._head_bytes = 0
        elif self.arriving_since_s is not None:
            self._head_bytes += len(data)
            if self._head_bytes > self.limits.request_head_max_bytes:
                self._end_arrival(self._head_too_large())

    def _feed(self, data: bytes | memoryview) -> bool:
        """Feed the parser. Returns True if the connection becomes a WebSocket."""
        while data:
            try:
                self.parser.feed_data(data)
                return False
            except httptools.HttpParserUpgrade as upgrade:
                if self._head_to_reparse is None:
                    return True
                # The parser takes everything after such a head for another protocol, even the body. So a new parser
                # gets the same request without `Upgrade`.
                data = memoryview(data)[upgrade.args[0] :]
                head, self._head_to_reparse = self._head_to_reparse, None
                self.parser = httptools.HttpRequestParser(self)
                self.parser.set_dangerous_leniencies(lenient_data_after_close=True)  # as uvicorn has it
                since_s = self.arriving_since_s
                self._begun -= 1
                self.parser.feed_data(head)
                if self.arriving_since_s is not None:
                    self.arriving_since_s = since_s
        return False

    def _should_upgrade(self) -> bool:
        return self._opens_socket

    def on_message_begin(self) -> None:
        self._begun += 1
        self._make = None
        self._head_bytes = 0
        self.arriving_since_s = self.loop.time()
        self._in_head = True
        self._discarded_bytes = 0
        self.url = b""
        self.headers = []
        self.expect_100_continue = False

    def on_header(self, name: bytes, value: bytes) -> None:
        # Trailers are dropped: nothing uses them, and their number is unbounded.
        if self._in_head:
            super().on_header(name, value)

    def on_headers_complete(self) -> None:
        self._in_head = False
        limit_bytes = self.limits.request_head_max_bytes
        # A read may include bodies, so this is an upper bound. Count exactly only if it exceeds the limit.
        if self._head_bytes + self._read_bytes > limit_bytes:
            fields_bytes = sum(len(name) + len(value) + _FIELD_EXTRA_BYTES for name, value in self.headers)
            if len(self.url) + fields_bytes > limit_bytes:
                raise self._head_too_large()
        version = self.parser.get_http_version()
        require_host(version, self.headers)
        upgrades = self.parser.should_upgrade()
        if upgrades:
            head = (self.parser.get_method(), self.url, version, self.headers)
            if head[0] == b"CONNECT":
                raise Problem("bad_request", "This server is not a proxy.")
            self._opens_socket = _is_socket_handshake(*head)
            if not self._opens_socket:
                self._head_to_reparse = _head_without_upgrade(*head)
                return
        named = None
        if self.proxy is not None:
            named = self.proxies.named_client(self.headers)
            self.client = named or self.proxy
        answered = self.cycle is None or self.cycle.response_complete
        if answered and not self.flow.write_paused and not upgrades:
            make = type(self).select_cycle(self)
            if make is not None:
                self._make = make
                self.cycle = make(self)
                return
        # Uploads, downloads and WebSockets can hold a proxy's connection for long, so it counts as the client's.
        if self.proxy is not None and not self._count_as((named or self.proxy)[0], exempt=named is None):
            raise _too_many_connections()
        # Only ASGI needs a scope, so the base class builds it this late.
        url, headers, expects = self.url, self.headers, self.expect_100_continue
        super().on_message_begin()
        self.url, self.expect_100_continue = url, expects
        self.headers += headers
        scope = cast("dict[str, Any]", self.scope)
        scope[TRANSPORT], scope[PEER] = self.transport, self.peer
        super().on_headers_complete()

    @property
    def default_lines(self) -> bytes:
        """The header lines of every response, such as Date."""
        if self._default_headers is not self.server_state.default_headers:
            self._default_headers = self.server_state.default_headers
            self._default_lines = lines(self._default_headers)
        return self._default_lines

    def on_body(self, body: bytes) -> None:
        self._made_progress = True
        if self.cycle is not None and self.cycle.response_complete:
            self._discarded_bytes += len(body)
            # Many clients read no answer until they have sent the whole file. `expire` limits how long that may take.
            if self._discarded_bytes > self.limits.request_discard_max_bytes and not carries_files(
                self.url, self.headers
            ):
                self.transport.close()
            return
        if self._make is None and self.arriving_since_s is not None and IS_UPLOAD in self.scope:
            earned_s = len(body) / self.limits.upload_rate_min_bytes_per_s
            self.arriving_since_s = min(self.loop.time(), self.arriving_since_s + earned_s)
        super().on_body(body)

    def on_message_complete(self) -> None:
        if self._head_to_reparse is not None:
            return
        self._made_progress = True
        self.arriving_since_s = None
        cycle = self.cycle
        # An upgrade has no cycle. `cycle` then belongs to the previous request, which is already running.
        arrives = isinstance(cycle, FastCycle) and cycle.more_body
        super().on_message_complete()
        if arrives and not cycle.response_complete:
            cycle.run()

    def on_response_complete(self) -> None:
        # Like the base class, but without a keep-alive timer per request: `expire` closes idle connections.
        self.server_state.total_requests += 1
        if self.proxy is not None and not self.pipeline and not self.transport.is_closing():
            self._count_as(self.proxy[0], exempt=True)
        self.start_next()

    def start_next(self) -> None:
        """After a response, start the next pipelined request, if there is one."""
        if self.transport.is_closing():
            return
        if self.flow.read_paused:
            self.flow.resume_reading()
        if self.pipeline:
            self._start_asgi_task(*self.pipeline.pop())
        else:
            self.idle_since_s = self.loop.time()

    def eof_received(self) -> bool | None:  # type: ignore[override]
        self._parse_held_head()
        if self.arriving_since_s is not None and (self._in_head or self._awaits_body()):
            self._refuse(Problem("incomplete_request", "The connection ended before the request did."))
            return None
        if self.cycle is not None and not self.cycle.response_complete:
            # Closed for writing only: the answer is still wanted.
            self.cycle.keep_alive = False
            self.is_half_closed = True
            return True
        return None

    def expire(self, now_s: float) -> None:
        """Close the connection if it is idle, or sends or reads too slowly. Called every second with the loop time."""
        self._parse_held_head()
        if self._progress.stalled_s(self.transport, now_s) >= self.limits.unread_timeout_ms / 1000:
            self.slow_clients.cut(self)
            return
        since_s = self.arriving_since_s
        if since_s is None and (self.cycle is None or self.cycle.response_complete):
            if now_s - self.idle_since_s >= self.limits.keep_alive_timeout_ms / 1000:
                self.transport.close()
            return
        if since_s is None or now_s - since_s < self.limits.request_header_timeout_ms / 1000:
            return
        seconds = self.limits.request_header_timeout_ms // 1000
        self._end_arrival(Problem("request_timeout", f"The request did not arrive within {seconds} seconds."))

    def _end_arrival(self, problem: Problem) -> None:
        if self._in_head or self._awaits_body():
            self._refuse(problem)
        else:
            # Nothing was ever sent, or a body that was refused is dribbling in.
            self.transport.close()

    def _head_too_large(self) -> Problem:
        return Problem("head_too_large", f"The request head is larger than {self.limits.request_head_max_bytes} bytes.")

    def _awaits_body(self) -> bool:
        return self.cycle is not None and self.cycle.more_body and not self.cycle.response_complete

    def _refuse(self, problem: Problem) -> None:
        """Answer the request that is arriving, and close."""
        cycle = self.cycle
        self.arriving_since_s = None
        self._in_head = False
        if cycle is not None and not cycle.response_complete:
            if not cycle.more_body or cycle.response_started:
                # Earlier requests are still to be answered, in order. Then the connection is closed.
                cycle.keep_alive = False
                self.flow.pause_reading()
                return
            # The application is waiting for a body that will not come. Report a disconnect to it.
            cycle.disconnected = True
            cycle.message_event.set()
        body = problem.body()
        head = status_line(problem.status) + self.default_lines + lines([*problem.headers(), *API_HEADERS])
        self.transport.write(b"%bcontent-length: %d\r\nconnection: close\r\n\r\n%b" % (head, len(body), body))
        self.transport.close()


def _too_many_connections() -> Problem:
    retry_after = [(b"retry-after", b"60")]
    return Problem("too_many_connections", "This address has too many connections already.", headers=retry_after)


def _is_socket_handshake(method: bytes, url: bytes, version: str, headers: Headers) -> bool:
    """Whether an upgrade request is a WebSocket handshake for one of our paths (RFC 6455 section 4.2.1)."""
    wanted = [value.strip().lower() for name, value in headers if name == b"upgrade"]
    if wanted != [b"websocket"] or method != b"GET" or version == "1.0":
        return False
    path: bytes | None = httptools.parse_url(url).path
    return path is not None and path.strip(b"/") in (b"ws", b"slack/socket")


def _head_without_upgrade(method: bytes, url: bytes, version: str, headers: Headers) -> bytes:
    kept = lines([header for header in headers if header[0] != b"upgrade"])
    return b"%b %b HTTP/%b\r\n%b\r\n" % (method, url, version.encode(), kept)


def _reason(error: httptools.HttpParserError) -> str:
    """The parser's error message as one short printable line."""
    text = str(error) or "it cannot be parsed"
    if "url query" in text:  # curl encodes a path by itself, but sends ?q=café as typed
        text += ". Percent-encode it, as curl -G --data-urlencode does"
    return "".join(character if character.isprintable() else " " for character in text)[:200].rstrip(".")
