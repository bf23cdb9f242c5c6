"""Serves the routes with `Route.is_frequent`, such as reactions and edits, without ASGI and Starlette.

Their handlers run unchanged. What is skipped is decided once for each head (`selection.py`): its origin and its token.
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import partial
from typing import NamedTuple

from starlette.requests import Request
from starlette.types import Message

from raftchat.chat.accounts.accounts import Session
from raftchat.net.socket_owner import PEER
from raftchat.server.core.access.identity import SESSION, Credential
from raftchat.server.core.access.origins import Cors
from raftchat.server.core.access.rights import require_writable
from raftchat.server.core.http.api import Handler
from raftchat.server.core.http.body import TRANSPORT
from raftchat.server.core.http.security import Headers
from raftchat.server.core.http.trusted_proxies import ForwardedClient
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.fast_path.cycle import Connection, FastCycle, MakeCycle, status_line
from raftchat.server.drivers.routing import Router


class CommandHead(NamedTuple):
    """The parsed head of a small command, without its path, so that requests for other paths can reuse it."""

    services: Services
    router: Router
    method: str
    headers: Headers
    keep_alive: bool
    is_bodiless: bool
    """Whether the head is the whole request, and has no idempotency key. Only such a head is worth caching."""
    credential: Credential
    named: ForwardedClient | None
    """The client's address according to a proxy's headers. Used only if the connection is a trusted proxy's."""
    cors: Cors | None

    def for_path(self, path: bytes) -> MakeCycle | None:
        """Return the cycle factory for the request with this raw path, or None if it must go through ASGI."""
        found = self.router.frequent(self.method, path)
        return None if found is None else partial(CommandCycle, self, path, *found)


@dataclass(frozen=True, slots=True)
class ParsedCommand:
    """The cycle factory of a command whose head went through the parser."""

    head: CommandHead
    make: MakeCycle

    def __call__(self, protocol: Connection) -> FastCycle:
        return self.make(protocol)


class CommandCycle(FastCycle):
    changes = True

    def __init__(
        self, head: CommandHead, path: bytes, handler: Handler, parameters: dict[str, str], protocol: Connection
    ) -> None:
        super().__init__(head.services, path, head.keep_alive, head.credential, protocol)
        self._head, self._handler, self._parameters, self._cors = head, handler, parameters, head.cors

    @property
    def _call(self) -> str:
        return f"{self._head.method} {self._segment.decode()}"

    def _run(self, session: Session | None) -> None:
        if self.changes:
            require_writable(session)
        head, protocol = self._head, self._protocol
        scope = {
            "type": "http",
            "method": head.method,
            "scheme": protocol.scheme,
            "raw_path": self._segment,
            "path_params": self._parameters,
            "query_string": b"",
            "headers": head.headers,
            "client": self._client(head.named),
            SESSION: session,
            TRANSPORT: protocol.transport,
            PEER: protocol.peer,
        }
        # The loop keeps only a weak reference to the task.
        self._task = protocol.loop.create_task(self._serve(Request(scope, self._receive)))

    async def _receive(self) -> Message:
        return {"type": "http.request", "body": bytes(self.body), "more_body": False}

    async def _serve(self, request: Request) -> None:
        try:
            response = await self._handler(request)
        except Exception as error:
            self._fail(error)
        else:
            self._send_response(response.status_code, self._lines(response.raw_headers), response.body)

    def _send_response(self, status: int, header_lines: bytes, body: bytes) -> None:
        ending = b"" if self.keep_alive else b"connection: close\r\n"
        self._send(b"%b%b%b%b\r\n%b" % (status_line(status), self._protocol.default_lines, header_lines, ending, body))
