"""The base class of requests that bypass ASGI and are answered with one write.

A `FastCycle` replaces uvicorn's `RequestResponseCycle` for one request. It has the same attributes, so body collection,
pipelining, keep-alive, deadlines and shutdown work unchanged. `selection.py` decides which requests get one.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from functools import cache
from http import HTTPStatus
from typing import Any, Protocol

from raftchat.chat.accounts.accounts import Session
from raftchat.server.core.access.identity import Credential, live_session, session_or_guest
from raftchat.server.core.access.origins import Cors, login_is_on
from raftchat.server.core.access.rights import require_login, settle_guest
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.security import API_HEADERS, Headers
from raftchat.server.core.http.trusted_proxies import ForwardedClient
from raftchat.server.core.services.bot_refusals import BotRefusals
from raftchat.server.core.services.services import Services


@cache
def status_line(code: int) -> bytes:
    return b"HTTP/1.1 %d %b\r\n" % (code, HTTPStatus(code).phrase.encode())


class Connection(Protocol):
    """The part of `HttpProtocol` that is needed here. What uvicorn sets is `Any`, as there."""

    client: Any
    headers: Any
    loop: Any
    parser: Any
    peer: Any
    proxy: Any
    scheme: Any
    transport: Any
    url: Any

    @property
    def default_lines(self) -> bytes: ...
    def on_response_complete(self) -> None: ...
    def trust_cache(self, trusts: bool) -> None: ...


def lines(headers: Headers) -> bytes:
    return b"".join([b"%b: %b\r\n" % header for header in headers])


class _NoEvent:
    """A no-op replacement for the event that wakes an ASGI application."""

    __slots__ = ()

    def set(self) -> None:
        pass


NO_EVENT = _NoEvent()

ANSWER = b"%b%b%bx-raft-index: %d\r\ncontent-length: %d\r\n%b\r\n%b"
"""Status line, default headers, other headers, applied index, body size, `connection: close` or nothing, body."""


class FastCycle:
    """One request, from its head to its answer."""

    message_event = NO_EVENT
    # Class-level defaults save assignments for each request.
    body = b""
    more_body = True
    disconnected = False
    response_started = False
    response_complete = False
    changes = False
    """Whether the request writes."""
    is_current = False
    """Whether the worker has caught up with the leader since the request arrived."""
    _cors: Cors | None = None

    def __init__(
        self,
        services: Services,
        segment: bytes,
        keep_alive: bool,
        credential: Credential | None,
        protocol: Connection,
    ) -> None:
        """`segment`: the raw path segment that names the room, or a command's path. `credential`: None for guests."""
        self._services = services
        self._segment = segment
        self.keep_alive = keep_alive
        self._credential = credential
        self._protocol = protocol

    def run(self) -> None:
        """Handle the complete request. It is answered exactly once, now or later."""
        try:
            services, credential = self._services, self._credential
            session = None if credential is None else live_session(services, credential)
            if credential is None:
                may_be_closed = self.changes and not self.is_current and services.watches_guests
                is_unsure = services.auth == "required" or may_be_closed
            else:
                is_unsure = session is None
            if is_unsure or (self.changes and not services.replica.caught_up):
                # The loop keeps only a weak reference to the task.
                self._identifying = asyncio.get_running_loop().create_task(self._identify(credential))
            else:
                self._run(session)
        except Exception as error:
            self._fail(error)

    async def _identify(self, credential: Credential | None) -> None:
        try:
            await self._services.wait_started(to_change=self.changes)
            session = await session_or_guest(self._services, credential)
            if session is None and self.changes:
                await settle_guest(self._services)
            require_login(self._services, session)
            self._run(session)
        except Exception as error:
            self._fail(error)

    def _fail(self, error: Exception) -> None:
        method, _, path = self._call.partition(" ")
        self._refuse(self._services.faults.problem_of("answering a request", error, method=method, path=path))

    def _run(self, session: Session | None) -> None:
        """`session`: None for a guest. Raises Problem."""
        raise NotImplementedError

    @property
    def _call(self) -> str:
        """Method and path, for the log and for the author of a bot."""
        return f"{'POST' if self.changes else 'GET'} /rooms/{self._segment.decode('latin-1')}"

    def _client(self, named: ForwardedClient | None) -> Any:
        """`named`: the client that the head names. A cached head may come from anybody, so only a proxy is believed."""
        proxy = self._protocol.proxy
        return self._protocol.client if proxy is None else named or proxy

    def _refuse(self, problem: Problem) -> None:
        self._services.faults.note_if_unexpected("answering a request", problem)
        if problem.status < 500:
            self._services.counters.requests_refused += 1
        if self._credential is not None:
            BotRefusals.of(self._services).note(
                live_session(self._services, self._credential), self._call, problem.code, problem.detail
            )
        self._answer(status_line(problem.status), self._lines([*problem.headers(), *API_HEADERS]), problem.body())

    def _lines(self, headers: Headers) -> bytes:
        return lines(self._cors(headers) if self._cors is not None and login_is_on(self._services) else headers)

    def _answer(self, status_line: bytes, header_lines: bytes, body: bytes) -> None:
        self._send(
            ANSWER
            % (
                status_line,
                self._protocol.default_lines,
                header_lines,
                self._services.replica.applied_index,
                len(body),
                b"" if self.keep_alive else b"connection: close\r\n",
                body,
            )
        )

    def _send(self, answer: bytes) -> None:
        """Write a whole response, including its status line."""
        protocol = self._protocol
        transport = protocol.transport
        # Of pipelined requests, only the last is told that the client is gone.
        if self.disconnected or transport.is_closing():
            return
        self.response_started = True
        self.response_complete = True
        transport.write(answer)
        if not self.keep_alive:
            transport.close()
        protocol.on_response_complete()


MakeCycle = Callable[[Connection], FastCycle]
CycleSelector = Callable[[Connection], MakeCycle | None]
"""Returns the cycle factory for a request whose head is complete, or None if it must go through ASGI."""
