"""The ASGI application: authenticates and routes each request, and turns every error into a problem response.

Paths are matched before percent-decoding, so `/rooms/a%2Fb` is one segment and `/rooms/a/b` two. `/rooms/{room}`
bypasses Starlette, which serves all other paths. Does not know what the routes do.
"""

from __future__ import annotations

import logging
from importlib.resources.abc import Traversable

from starlette.applications import Starlette
from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route
from starlette.types import Message, Receive, Scope, Send

from raftchat.server import openapi, route_table
from raftchat.server.access.administration import administers_as_guest
from raftchat.server.access.identity import (
    SESSION,
    Credential,
    credential_in,
    identify,
    is_current,
    session_of,
    token_invalid,
    visitor,
)
from raftchat.server.access.origins import SAFE_METHODS, preflight_headers, require_origin, with_cors
from raftchat.server.access.respond import Headers, api_headers, respond, text_headers
from raftchat.server.access.rights import require_login
from raftchat.server.hooks.incoming import is_hook_url
from raftchat.server.http.body import ClientGone
from raftchat.server.http.paths import found_again, overlook_slashes
from raftchat.server.http.problems import Problem, internal_error
from raftchat.server.http.query import Query
from raftchat.server.routes import static
from raftchat.server.routes.messages import Pages
from raftchat.server.routes.post import post_message
from raftchat.server.routes.private_rooms import put_room
from raftchat.server.routes.rooms import remove_room
from raftchat.server.services.services import Services
from raftchat.server.websocket.stream import Stream

log = logging.getLogger(__name__)

_ROOM = b"/rooms/"
_ROOM_METHODS = "DELETE, GET, HEAD, POST, PUT"
_WEB = b"/web/"
_STATELESS = frozenset((b"/", b"/livez", b"/metrics", b"/openapi.json", b"/readyz"))
"""Paths that need no chat state, so a starting node answers them too. The same holds for all paths under `_WEB`."""
_LOGIN = frozenset((b"/login", b"/logout"))
"""Paths whose handlers authenticate the client themselves."""
_FOR_GUESTS = frozenset((b"/users", b"/team/check", b"/team/logo", b"/team/profile"))
"""Paths whose handlers decide what guests may do, whatever `--auth` says."""
_SLASH_TOLERANT = frozenset(("/", "/rooms", "/rooms/{room}/messages/{id}", "/web/{path:path}", "/{room}"))
"""Routes that tolerate extra slashes, as `/rooms/{room}` does."""
_STRICT = frozenset(("DELETE", "PUT"))
"""Methods that refuse unknown query parameters."""


class App:
    def __init__(self, services: Services, web: Traversable) -> None:
        self._services = services
        self._pages = Pages(services)
        self._stream = Stream(services)
        self._parameters = openapi.query_parameters(services.config)
        self._others = Starlette(
            routes=[
                *static.routes(web, services.config),
                *openapi.routes(services.config),
                *(route for module in route_table.WITH_ROUTES for route in module.routes(services)),
            ],
            exception_handlers={
                Problem: self._on_problem,
                ClientGone: self._on_client_gone,
                HTTPException: self._on_http_exception,
                Exception: self._on_fault,
            },
        )
        self._others.router.redirect_slashes = False

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] == "websocket":
            await self._stream(scope, receive, send)  # The only WebSocket route (`fast_path/http_protocol.py`).
            return
        send = found_again(scope, with_cors(self._services, scope, send))
        path: bytes = scope["raw_path"]
        if path.endswith(b"/") or b"//" in path:
            scope["raw_path"] = path = overlook_slashes(scope["method"], path, self._takes, self._tolerates_slashes)
        if scope["method"] == "OPTIONS" and (allowed := preflight_headers(self._services, scope)):
            await respond(send, 204, allowed, b"")
            return
        to_change = scope["method"] not in SAFE_METHODS
        credential = None
        try:
            if path not in _STATELESS and not path.startswith(_WEB):
                await self._services.wait_started(to_change=to_change)
                credential = await self._authenticate(scope, path, to_change=to_change)
        except Problem as problem:
            await self._answer(send, problem)
            return
        if credential is not None:
            if to_change:
                receive = self._recheck_after_body(receive, credential)
            else:
                send = self._recheck_before_response(scope, send, credential)
        if _is_room(path):
            await self._room(scope, receive, send, path[7:])
        else:
            scope["path"] = path.decode("latin-1")
            try:
                if to_change and scope["query_string"] and scope["method"] in self._methods(scope["path"]):
                    # An unknown path or method gets its 404 or 405 instead.
                    self._require_known(scope, self._routes(scope["path"])[0].path)
                await self._others(scope, receive, send)
            except Problem as problem:
                await self._answer(send, problem)
            except Exception:
                # `_on_fault` has answered. Starlette raises the exception again so that it can be logged.
                log.exception("A request failed", extra={"method": scope["method"], "path": scope["path"]})

    async def _authenticate(self, scope: Scope, path: bytes, *, to_change: bool) -> Credential | None:
        """Check origin and token, and put the session into the scope. Returns None for a guest. Raises Problem."""
        services = self._services
        if is_hook_url(path):
            return None
        if to_change:
            require_origin(services, scope)
        if path in _LOGIN or scope["method"] == "OPTIONS":
            return None
        credential = credential_in(services, scope)
        scope[SESSION] = session = await visitor(services, credential, to_change=to_change)
        if path not in _FOR_GUESTS and not administers_as_guest(services, scope):
            require_login(services, session)
        return None if session is None else credential

    def _recheck_after_body(self, receive: Receive, credential: Credential) -> Receive:
        """Wrap `receive` to check the token again after the body: the session may end while a slow body arrives."""

        async def receive_if_known() -> Message:
            message = await receive()
            if message["type"] == "http.request" and not message["more_body"]:
                await identify(self._services, credential, to_change=True)
            return message

        return receive_if_known

    def _recheck_before_response(self, scope: Scope, send: Send, credential: Credential) -> Send:
        """Wrap `send` to answer `token_invalid` instead, if the session ended while the request waited."""
        services, session = self._services, session_of(scope)
        refused = False

        async def send_if_current(message: Message) -> None:
            nonlocal refused
            if message["type"] == "http.response.start" and not is_current(services, session):
                refused = True
                await self._answer(send, token_invalid(credential, session))
            if not refused:
                await send(message)

        return send_if_current

    def _require_known(self, scope: Scope, route: str) -> None:
        """Raises Problem `invalid_query` if a PUT or DELETE has an unknown query parameter."""
        if scope["method"] in _STRICT:
            known = self._parameters.get((scope["method"], route), ())
            Query(scope["query_string"], self._services.config).require_known(*known)

    async def _room(self, scope: Scope, receive: Receive, send: Send, segment: bytes) -> None:
        method = scope["method"]
        try:
            self._require_known(scope, "/rooms/{room}")
            if method == "POST":
                await post_message(self._services, scope, receive, send, segment)
            elif method in ("GET", "HEAD"):
                await self._pages.get(scope, send, segment)
            elif method == "DELETE":
                await remove_room(self._services, scope, receive, send, segment)
            elif method == "PUT":
                await put_room(self._services, scope, receive, send, segment)
            else:
                raise Problem(
                    "method_not_allowed",
                    f"A room takes {_ROOM_METHODS}.",
                    headers=[(b"allow", _ROOM_METHODS.encode())],
                )
        except Problem as problem:
            await self._answer(send, problem)
        except ClientGone:
            pass
        except Exception:
            log.exception("A request failed", extra={"method": method, "path": scope["path"]})
            await self._answer(send, internal_error())

    def _refuse(self, problem: Problem) -> Headers:
        """Count a refused request, and return the headers of its response."""
        if problem.status < 500:
            self._services.counters.requests_refused += 1
        return [*problem.headers(), *api_headers(self._services)]

    async def _answer(self, send: Send, problem: Problem) -> None:
        await respond(send, problem.status, self._refuse(problem), problem.body())

    async def _on_problem(self, request: Request, error: Exception) -> Response:
        assert isinstance(error, Problem)
        return Response(error.body(), error.status, headers=text_headers(self._refuse(error)))

    async def _on_client_gone(self, request: Request, error: Exception) -> Response:
        return Response(status_code=400)  # Nobody reads it.

    async def _on_http_exception(self, request: Request, error: Exception) -> Response:
        assert isinstance(error, HTTPException)
        if error.status_code == 405:
            allow = ", ".join(self._methods(request.scope["path"]))
            problem = Problem("method_not_allowed", f"This path takes {allow}.", headers=[(b"allow", allow.encode())])
        elif error.status_code == 404:
            empty = b"" in request.scope["raw_path"].split(b"/")[1:]
            why = ": a name is missing in it, or it has an extra slash" if empty else ""
            problem = Problem("not_found", f"There is nothing at this path{why}.")
        else:
            raise error
        return await self._on_problem(request, problem)

    def _methods(self, path: str) -> list[str]:
        """The methods of all routes of a path. Routes outside the schema only refuse requests, and do not count."""
        return sorted({method for route in self._routes(path) for method in route.methods or ()})

    def _takes(self, method: str, path: bytes) -> bool:
        return _is_room(path) or method in self._methods(path.decode("latin-1"))

    def _tolerates_slashes(self, path: bytes) -> bool:
        return _is_room(path) or any(route.path in _SLASH_TOLERANT for route in self._routes(path.decode("latin-1")))

    def _routes(self, path: str) -> list[Route]:
        routes = [route for route in self._others.routes if isinstance(route, Route) and route.path_regex.match(path)]
        return [route for route in routes if route.path == routes[0].path and route.include_in_schema]

    async def _on_fault(self, request: Request, error: Exception) -> Response:
        return await self._on_problem(request, internal_error())


def _is_room(path: bytes) -> bool:
    return path.startswith(_ROOM) and b"/" not in path[len(_ROOM) :]
