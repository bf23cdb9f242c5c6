"""Serves requests that come by a former domain, and notes who has sent them.

Only a browser that opens the page is redirected. All else is answered in place, because many senders of hooks follow no
redirect, and HTTP clients drop their token at one.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable

from starlette.types import ASGIApp, Receive, Scope, Send

from raftchat.chat.cluster.domain_names import NoteUses, Use, former_domain_of
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.access.identity import SESSION, credential_in, live_session, session_of
from raftchat.server.core.access.origins import header_of
from raftchat.server.core.access.respond import respond
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.security import Headers
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

HOOK = "raftchat.hook"
"""The ASGI scope's key for the ID of the incoming hook whose secret the request has."""
_NOTE_INTERVAL_S = 3600
"""A worker writes each user to the log at most this often."""
_BATCH_MAX = 100
_RETRY_S = 10
_STAY = b"__Host-stay=1"
"""The cookie of a browser that stays at the former name, which has its passkeys, drafts and sign-on."""


def host_of(headers: Iterable[tuple[bytes, bytes]]) -> str:
    host = next((value for name, value in headers if name == b"host"), b"")
    return host.decode("latin-1").lower().partition(":")[0].removesuffix(".")


class FormerRequests(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._open: dict[int, tuple[str, Scope]] = {}
        """The requests under way, with their domains. A WebSocket uses its name for as long as it is open."""
        self._noted_s: dict[Use, float] = {}
        self._unwritten: list[Use] = []
        self._writing: asyncio.Task[None] | None = None

    def domain_in(self, headers: Iterable[tuple[bytes, bytes]]) -> str:
        """Return the former domain that a request's Host belongs to. Empty if there is none."""
        own = self._services.config.domain
        return own and former_domain_of(self._services.replica.state.domain, own, host_of(headers))

    async def serve(self, domain: str, app: ASGIApp, scope: Scope, receive: Receive, send: Send) -> None:
        self._open[id(scope)] = domain, scope
        try:
            if redirect := self._redirect(scope):
                if credential := credential_in(self._services, scope):
                    scope[SESSION] = live_session(self._services, credential)
                # Browsers would remember a permanent redirect even after the domain is changed back.
                await respond(send, 307, [*redirect, (b"cache-control", b"no-store")], b"")
            else:
                await app(scope, receive, send)
        finally:
            self._note(*self._open.pop(id(scope)))

    def _redirect(self, scope: Scope) -> Headers:
        """Return the headers that send a browser on, or none if the request is answered here."""
        config, state = self._services.config, self._services.replica.state
        if scope.get("method") not in ("GET", "HEAD") or scope["raw_path"] != b"/" or not _wants_html(scope):
            return []
        if (query := scope["query_string"]) == b"stay":
            return [(b"location", b"/"), (b"set-cookie", _STAY + b"; Max-Age=3600; Path=/; Secure; HttpOnly")]
        is_listed = f"https://{host_of(scope['headers'])}" in config.public_urls
        if is_listed or _STAY in (header_of(scope, b"cookie") or b"") or state.domain_names.present != config.domain:
            return []
        certificate = state.domain.certificate(config.domain)
        if certificate is None or certificate.ends_ms <= self._services.time_ms():
            return []
        return [(b"location", f"https://{config.domain}/".encode() + (query and b"?" + query))]

    def _note(self, domain: str, scope: Scope) -> None:
        services, session = self._services, session_of(scope)
        # Until the change is complete, everybody uses the old name, and rightly so.
        if domain == services.replica.state.domain_names.present:
            return
        is_guest = (
            SESSION in scope and services.auth != "required" and scope["raw_path"].startswith((b"/rooms", b"/ws"))
        )
        if HOOK in scope:
            use = Use(domain, "hook", scope[HOOK])
        elif session is not None or is_guest:
            use = Use(domain, "browser" if _is_browser(scope) else "program", session.account.id if session else 0)
        else:
            return  # Scanners visit every name that has a certificate.
        if use not in self._noted_s or services.clock_s() >= self._noted_s[use] + _NOTE_INTERVAL_S:
            self._noted_s[use] = services.clock_s()
            self._unwritten.append(use)

    def tick(self) -> None:
        for domain, scope in self._open.values():
            self._note(domain, scope)
        if self._unwritten and (self._writing is None or self._writing.done()):
            self._writing = asyncio.create_task(self._write())

    async def _write(self) -> None:
        batch = self._unwritten[:_BATCH_MAX]
        with self._services.faults.contained("noting who uses a former domain"):
            try:
                await commit_change(self._services, NoteUses(batch).command())
            except Problem:
                await asyncio.sleep(_RETRY_S)  # There is no leader or no space, and health tells of both.
                return
        del self._unwritten[: len(batch)]


def _wants_html(scope: Scope) -> bool:
    return b"text/html" in (header_of(scope, b"accept") or b"")


def _is_browser(scope: Scope) -> bool:
    """Whether a browser sent the request. It takes two signs: PowerShell says Mozilla, and libraries send an Origin."""
    is_of_page = header_of(scope, b"sec-fetch-site") or header_of(scope, b"origin")
    return bool(is_of_page) and (header_of(scope, b"user-agent") or b"").startswith(b"Mozilla/")
