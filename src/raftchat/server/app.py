"""The ASGI application: authenticates and routes each request, and turns every error into a problem response.

Paths are matched before percent-decoding, so `/rooms/a%2Fb` is one segment and `/rooms/a/b` two. `/rooms/{room}`
bypasses Starlette, which serves all other paths. Does not know what the routes do.

A read-only token is refused here for every method that may change something. MCP and Slack's API also read by `POST`,
so they rely on `admit`.
"""

from __future__ import annotations

from functools import cache, cached_property
from importlib.resources.abc import Traversable

from starlette.applications import Starlette
from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import Response
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from raftchat.server.core.access.administration import administers_as_guest
from raftchat.server.core.access.former_requests import FormerRequests
from raftchat.server.core.access.guests import refuse_before_setup
from raftchat.server.core.access.identity import (
    SESSION,
    Credential,
    caller_of,
    credential_in,
    identify,
    is_current,
    refusal_of,
    session_of,
    session_or_guest,
)
from raftchat.server.core.access.origins import SAFE_METHODS, preflight_headers, require_origin, with_cors
from raftchat.server.core.access.respond import api_headers, respond, text_headers
from raftchat.server.core.access.rights import closed_to_guests, require_writable, settle_guest
from raftchat.server.core.http.api import Access
from raftchat.server.core.http.body import ClientGone
from raftchat.server.core.http.paths import ROOM_PREFIX, is_room, with_adjusted_links, without_extra_slashes
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.security import Headers
from raftchat.server.core.services.bot_refusals import BotRefusals
from raftchat.server.core.services.services import Services
from raftchat.server.drivers import openapi  # noqa: F401  It declares a route.
from raftchat.server.drivers.oauth import endpoints as oauth
from raftchat.server.drivers.routes.health import Probes
from raftchat.server.drivers.routes.page_start import PageStart
from raftchat.server.drivers.routes.static import WebClient
from raftchat.server.drivers.routing import Resource, Router
from raftchat.server.drivers.websocket.stream import Stream
from raftchat.server.jobs.reachability.watch import Reachability

_FAULT = "raftchat.fault"
"""Key in the scope: the unexpected error that the request was answered for."""

_WHY_NO_LEADER = (b"/raft", b"/team/health")
"""Routes that answer before the log has the current feature level, to show why no leader has raised it yet."""


class App:
    def __init__(self, services: Services, web: Traversable, health: Probes) -> None:
        self._services = services
        self._stream = Stream(services)
        self._former = FormerRequests.of(services)
        self.router = Router(services, WebClient(web, services), PageStart(services, self._serve), health)
        # Starlette tries its routes one by one, so each first segment of a path has its own application.
        self._application = cache(self._new_application)

    def _new_application(self, resources: tuple[Resource, ...]) -> Starlette:
        application = Starlette(
            routes=[resource.starlette_route for resource in resources],
            exception_handlers={
                Problem: self._on_problem,
                ClientGone: self._on_client_gone,
                HTTPException: self._on_http_exception,
                Exception: self._on_fault,
            },
        )
        application.router.redirect_slashes = False
        return application

    @cached_property
    def _bots_sockets(self) -> ASGIApp:
        from raftchat.server.drivers.slack.socket_mode.sockets import (
            Sockets,  # Late, so that other teams never load it.
        )

        return Sockets(self._services)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if domain := self._former.domain_in(scope["headers"]):
            await self._former.serve(domain, self._serve, scope, receive, send)
        else:
            await self._serve(scope, receive, send)

    async def _serve(self, scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] == "websocket":
            # `fast_path/http_protocol.py` upgrades only at these two paths.
            serve = self._bots_sockets if scope["raw_path"].rstrip(b"/").endswith(b"/slack/socket") else self._stream
            Reachability.of(self._services).note_visitor(scope)
            await serve(scope, receive, send)
            return
        send = with_adjusted_links(scope, with_cors(self._services, scope, send))
        path: bytes = scope["raw_path"]
        if path.endswith(b"/") or b"//" in path:
            scope["raw_path"] = path = without_extra_slashes(
                scope["method"], path, self._takes, self._tolerates_slashes
            )
        if scope["method"] == "OPTIONS" and (allowed := preflight_headers(self._services, scope)):
            await respond(send, 204, allowed, b"")
            return
        to_change = scope["method"] not in SAFE_METHODS
        access, credential = self.router.access(path), None
        if path == b"/mcp":
            send = oauth.with_challenge(self._services, scope, send)
        try:
            endpoint = oauth.ENDPOINTS.get((scope["method"], path))
            if endpoint and await oauth.serve_if_on(self._services, endpoint, scope, receive, send):
                return
            if access is not Access.STATELESS:
                # An incoming hook waits for a leader itself, so that its log tells if there was none.
                is_hook = access is Access.SECRET_URL and path.startswith(b"/hooks/")
                if to_change or not (self._services.replica.awaits_level and path in _WHY_NO_LEADER):
                    await self._services.wait_started(to_change=to_change and not is_hook)
                credential = await self._authenticate(scope, access, to_change=to_change)
        except Exception as error:
            await self._answer(send, self._problem_of(scope, error))
            return
        if credential is not None:
            if to_change:
                receive = self._recheck_after_body(scope, receive, credential)
            else:
                send = self._recheck_before_response(scope, send, credential)
        elif access is Access.USUAL and scope["method"] != "OPTIONS" and self._services.auth != "required":
            if to_change:
                receive = self._recheck_guest_after_body(scope, receive)
            else:
                send = self._recheck_guest_before_response(scope, send)
        if is_room(path):
            await self._room(scope, receive, send, path[len(ROOM_PREFIX) :])
        else:
            await self._other(scope, receive, send, path)

    async def _authenticate(self, scope: Scope, access: Access, *, to_change: bool) -> Credential | None:
        """Check origin and token, and put the session into the scope. Returns None for a guest. Raises Problem."""
        services = self._services
        if access is Access.SECRET_URL:
            return None
        if to_change:
            require_origin(services, scope, self.router.is_upload)
        if access is Access.LOGIN or scope["method"] == "OPTIONS":
            return None
        credential = credential_in(services, scope)
        if scope["raw_path"] == b"/mcp":
            credential = await oauth.assistant_credential(services, scope) or credential
        try:
            session = await session_or_guest(
                services, credential, to_change=to_change, before_factor=self._is_before_factor(scope)
            )
        except Problem as problem:
            oauth.refuse_access_token(services, scope)
            # The page that sets up the factor shows the team's name and logo, as a guest's does.
            is_public = access is Access.GUESTS and not to_change and scope["raw_path"].startswith(b"/team/")
            if problem.code != "factor_required" or not is_public:
                raise
            session = None
        scope[SESSION] = session
        if session is not None:
            if to_change and session.read_only and not self.router.also_reads(scope["method"], scope["raw_path"]):
                require_writable(session)
            return credential
        if access is not Access.GUESTS:
            if to_change:
                await settle_guest(services)
            self._admit_guest(scope)
        return None

    def _is_before_factor(self, scope: Scope) -> bool:
        return (scope["method"], scope["raw_path"]) in self.router.before_factor

    def _admit_guest(self, scope: Scope) -> None:
        """Raises Problem `login_required`."""
        services = self._services
        if services.auth != "required":
            refuse_before_setup(services, scope)
        elif not administers_as_guest(services, caller_of(scope), scope["raw_path"]):
            raise closed_to_guests(services)

    def _recheck_guest_after_body(self, scope: Scope, receive: Receive) -> Receive:
        """Wrap `receive` to refuse a guest, if the team was closed while a slow body arrived."""

        async def receive_if_admitted() -> Message:
            message = await receive()
            if message["type"] == "http.request" and not message["more_body"]:
                self._admit_guest(scope)
            return message

        return receive_if_admitted

    def _recheck_guest_before_response(self, scope: Scope, send: Send) -> Send:
        """Wrap `send` to answer `login_required` instead, if the read has caught up with the closing of the team."""
        refused = False

        async def send_if_admitted(message: Message) -> None:
            nonlocal refused
            if message["type"] == "http.response.start":
                try:
                    self._admit_guest(scope)
                except Problem as problem:
                    refused = True
                    await self._answer(send, problem)
            if not refused:
                await send(message)

        return send_if_admitted

    def _recheck_after_body(self, scope: Scope, receive: Receive, credential: Credential) -> Receive:
        """Wrap `receive` to check the token again after the body: the session may end while a slow body arrives."""

        async def receive_if_known() -> Message:
            message = await receive()
            if message["type"] == "http.request" and not message["more_body"]:
                await identify(self._services, credential, to_change=True, before_factor=self._is_before_factor(scope))
            return message

        return receive_if_known

    def _recheck_before_response(self, scope: Scope, send: Send, credential: Credential) -> Send:
        """Wrap `send` to answer `token_invalid` instead, if the session ended while the request waited."""
        services, session, before = self._services, session_of(scope), self._is_before_factor(scope)
        refused = False

        async def send_if_current(message: Message) -> None:
            nonlocal refused
            if message["type"] == "http.response.start" and not is_current(services, session, before_factor=before):
                refused = True
                await self._answer(send, refusal_of(services, session, credential))
            if not refused:
                await send(message)

        return send_if_current

    async def _other(self, scope: Scope, receive: Receive, send: Send, path: bytes) -> None:
        scope["path"] = path.decode("latin-1")
        try:
            await self._application(self.router.candidates(path))(scope, receive, send)
        except Problem as problem:
            await self._answer(send, problem)
        except Exception as error:
            # Starlette raises it again after `_on_fault`.
            if scope.get(_FAULT) is not error:
                await self._answer(send, self._problem_of(scope, error))

    async def _room(self, scope: Scope, receive: Receive, send: Send, segment: bytes) -> None:
        method, room = scope["method"], self.router.room
        try:
            if method not in room.handlers:
                raise _not_allowed("A room", room)
            await room.check(scope, receive)
            await room.handlers[method](scope, receive, send, segment)
        except Problem as problem:
            self._tell_author(scope, problem)
            await self._answer(send, problem)
        except ClientGone:
            pass
        except Exception as error:
            await self._answer(send, self._problem_of(scope, error))

    def _problem_of(self, scope: Scope, error: Exception) -> Problem:
        faults = self._services.faults
        return faults.problem_of("answering a request", error, method=scope["method"], path=scope["path"])

    def _refuse(self, problem: Problem) -> Headers:
        """Count a refused request, and return the headers of its response."""
        if problem.status < 500:
            self._services.counters.requests_refused += 1
        self._services.faults.note_if_unexpected("answering a request", problem)
        return [*problem.headers(), *api_headers(self._services)]

    def _tell_author(self, scope: Scope, problem: Problem) -> None:
        call = f"{scope['method']} {scope['path']}"
        BotRefusals.of(self._services).note(session_of(scope), call, problem.code, problem.detail)

    async def _answer(self, send: Send, problem: Problem) -> None:
        await respond(send, problem.status, self._refuse(problem), problem.body())

    async def _on_problem(self, request: Request, error: Exception) -> Response:
        assert isinstance(error, Problem)
        self._tell_author(request.scope, error)
        return Response(error.body(), error.status, headers=text_headers(self._refuse(error)))

    async def _on_client_gone(self, request: Request, error: Exception) -> Response:
        return Response(status_code=400)  # Nobody reads it.

    async def _on_http_exception(self, request: Request, error: Exception) -> Response:
        assert isinstance(error, HTTPException)
        if error.status_code == 405 and (resource := self.router.find(request.scope["raw_path"])) is not None:
            problem = _not_allowed("This path", resource)
        elif error.status_code == 404:
            empty = b"" in request.scope["raw_path"].split(b"/")[1:]
            why = ": a name is missing in it, or it has an extra slash" if empty else ""
            problem = Problem("not_found", f"There is nothing at this path{why}.")
        else:
            raise error
        return await self._on_problem(request, problem)

    async def _on_fault(self, request: Request, error: Exception) -> Response:
        request.scope[_FAULT] = error
        if isinstance(error, RuntimeError) and isinstance(error.__cause__, Problem):
            error = error.__cause__  # Starlette wraps a refusal that comes while an answer is being streamed.
        return await self._on_problem(request, self._problem_of(request.scope, error))

    def _takes(self, method: str, path: bytes) -> bool:
        return is_room(path) or ((resource := self.router.find(path)) is not None and method in resource.handlers)

    def _tolerates_slashes(self, path: bytes) -> bool:
        return (resource := self.router.find(path)) is not None and resource.extra_slashes


def _not_allowed(subject: str, resource: Resource) -> Problem:
    allow = ", ".join(sorted(resource.handlers))
    return Problem("method_not_allowed", f"{subject} takes {allow}.", headers=[(b"allow", allow.encode())])
