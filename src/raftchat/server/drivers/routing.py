"""Finds the routes that modules declare with `@api.Route`, and tells which of them takes a path.

Where paths overlap, a fixed segment has priority over a parameter. So `/{room}` gets only what no other route takes.
"""

from __future__ import annotations

import pkgutil
import re
import sys
from collections.abc import Iterator
from functools import cached_property, partial
from importlib import import_module
from itertools import groupby

from starlette import routing
from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import Response
from starlette.types import Receive, Scope

from raftchat.server.core.access.identity import session_of
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Access, Handler
from raftchat.server.core.http.paths import is_room
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import Query
from raftchat.server.core.http.write_check import WriteCheck
from raftchat.server.core.services.room_addresses import may_be_new_title
from raftchat.server.core.services.services import Services

PACKAGES = (
    "raftchat.server.drivers.routes",
    "raftchat.server.drivers.hooks",
    "raftchat.server.drivers.websocket",
    "raftchat.server.core.feeds",
)
"""Every module in these is imported at a worker's start."""
ROOM_PATH = "/rooms/{room}"
"""The busiest path. Its handlers bypass Starlette: they take `scope, receive, send, segment` instead of a request."""
_PLAIN_SEGMENT = r"[0-9A-Za-z._~%:@!$&'()*+,;=-]+"
"""RFC 3986 section 3.3. The path of a cached head is not seen by the HTTP parser."""
_FORM = b"multipart/form-data"


def declared_routes() -> list[tuple[api.Route, Handler]]:
    """All routes with their handlers, in order of priority."""
    for package in PACKAGES:
        for module in _modules_in(package):
            import_module(module)
    return sorted(api.ROUTES.values(), key=lambda declared: _priority(declared[0]))


def _modules_in(package: str) -> Iterator[str]:
    for module in pkgutil.iter_modules(import_module(package).__path__, f"{package}."):
        yield from _modules_in(module.name) if module.ispkg else [module.name]


def _priority(route: api.Route) -> tuple[list[tuple[bool, str]], str]:
    return [(segment.startswith("{"), segment) for segment in route.path.split("/")], route.method


class Resource:
    """The routes of one path."""

    def __init__(self, routes: list[api.Route], handlers: dict[str, Handler], services: Services) -> None:
        self.path, self.access = routes[0].path, routes[0].access
        self._services, config = services, services.config
        if any(route.access is not self.access for route in routes):
            raise ValueError(f"The methods of {self.path} differ in `access`")
        self.routes = {route.method: route for route in routes}
        self.handlers = handlers | ({"HEAD": handlers["GET"]} if "GET" in handlers else {})
        self.body_types = {name.encode() for route in routes if route.body for name in route.body["content"]}
        self.extra_slashes = any(route.extra_slashes for route in routes)
        read = (self.routes["GET"], handlers["GET"]) if "GET" in handlers else None
        # Slack's API is stateless here, and checks its arguments itself: its errors have another form.
        writes = [route for route in routes if route.method != "GET" and route.access is not Access.STATELESS]
        self._checks = {route.method: WriteCheck(route, config, read) for route in writes}

    @cached_property
    def starlette_route(self) -> routing.Route:
        """Starlette's route for this path. It is lazy, since compiling all patterns would delay a worker's start."""
        is_exclusive = any(route.exclusive for route in self.routes.values())
        return routing.Route(self.path, self.handle, methods=api.METHODS if is_exclusive else self.handlers)

    async def check(self, scope: Scope, receive: Receive) -> None:
        """Call before a handler. Raises Problem if a write has a field or parameter that the handler would ignore."""
        if (check := self._checks.get(scope["method"])) is not None:
            await check.begin(scope, receive)

    async def handle(self, request: Request) -> Response:
        if request.method not in self.handlers:
            raise HTTPException(405)
        await self.check(request.scope, request.receive)
        if "room" in request.path_params and self._may_lack_title(request):
            await self._services.wait_current()
        response: Response = await self.handlers[request.method](request)
        return response

    def _may_lack_title(self, request: Request) -> bool:
        """Whether the path's room may be a title that this worker has not applied yet, so that it must catch up.

        The handler cannot do that: it resolves the title before it waits for anything.
        """
        services = self._services
        try:
            name = services.room_of_segment(request.path_params["room"].encode("latin-1"))
            is_new = may_be_new_title(services, session_of(request.scope), name)
            return is_new and not Query(request.scope["query_string"], services.config).local()
        except Problem:
            return False  # The handler refuses it, in the order of its own checks.


class Router:
    """One worker's routes."""

    def __init__(self, services: Services, *instances: object) -> None:
        """`instances`: of the handlers' classes that need more than `services`."""
        self._services = services
        self._instances = {type(instance): instance for instance in instances}
        routes: dict[str, list[api.Route]] = {}
        handlers: dict[str, dict[str, Handler]] = {}
        for route, handler in declared_routes():
            routes.setdefault(route.path, []).append(route)
            handlers.setdefault(route.path, {})[route.method] = self._bind(handler)
        resources = {path: Resource(routes[path], handlers[path], services) for path in routes}
        self.room = resources.pop(ROOM_PATH)
        self.others = list(resources.values())
        """In order of priority."""
        groups = {segment: tuple(group) for segment, group in groupby(self.others, _fixed_first_segment)}
        self._of_any_segment = groups.pop(None, ())
        self._by_first_segment = {segment: group + self._of_any_segment for segment, group in groups.items()}
        special = [resource for resource in self.others if resource.access is not Access.USUAL]
        self._access_by_path = {each.path.encode(): each.access for each in special if "{" not in each.path}
        self.before_factor = {
            (method, each.path.encode())
            for each in self.others
            for method, route in each.routes.items()
            if route.before_factor
        }
        """Method and raw path of the routes with `Route.before_factor`."""
        self._access_by_pattern = [(_pattern(each.path), each.access) for each in special if "{" in each.path]
        self._frequent: dict[str, list[tuple[re.Pattern[str], Handler]]] = {}
        for at, each in enumerate(self.others):
            for method in (method for method, route in each.routes.items() if route.is_frequent):
                if each.access is not Access.USUAL or any(_overlap(each.path, it.path) for it in self.others[:at]):
                    raise ValueError(f"{method} {each.path} needs the framework, so it cannot be `is_frequent`")
                pattern = re.compile(re.sub(r"{(\w+)}", lambda name: f"(?P<{name[1]}>{_PLAIN_SEGMENT})", each.path))
                self._frequent.setdefault(method, []).append((pattern, each.handle))

    def _bind(self, handler: Handler) -> Handler:
        class_name = handler.__qualname__.rpartition(".")[0]
        if not class_name:
            return partial(handler, self._services)
        owner = getattr(sys.modules[handler.__module__], class_name)
        if owner not in self._instances:
            self._instances[owner] = owner(self._services)
        return partial(handler, self._instances[owner])

    def candidates(self, path: bytes) -> tuple[Resource, ...]:
        """Return the resources in `others` whose first segment can match a raw path, in order of priority."""
        return self._by_first_segment.get(path[1:].partition(b"/")[0], self._of_any_segment)

    def find(self, path: bytes) -> Resource | None:
        """The first resource that matches a raw path, whatever the method."""
        if is_room(path):
            return self.room
        text = path.decode("latin-1")
        return next((each for each in self.candidates(path) if each.starlette_route.path_regex.match(text)), None)

    def frequent(self, method: str, url: bytes) -> tuple[Handler, dict[str, str]] | None:
        """Return the handler and the path's parameters, if a route with `is_frequent` takes this URL."""
        for pattern, handler in self._frequent.get(method, ()):
            if found := pattern.fullmatch(url.decode("latin-1")):
                return handler, found.groupdict()
        return None

    def is_upload(self, path: bytes, media_type: bytes) -> bool:
        """Whether the path accepts a file in a body of this media type: raw bytes of any type, or a form."""
        declared = resource.body_types if (resource := self.find(path)) is not None else set()
        return b"application/octet-stream" in declared or (media_type == _FORM and _FORM in declared)

    def also_reads(self, method: str, path: bytes) -> bool:
        """`Route.also_reads` of the route that takes this request."""
        resource = self.find(path)
        return resource is not None and method in resource.routes and resource.routes[method].also_reads

    def access(self, path: bytes) -> Access:
        """The access rule of a raw path. Every request asks, so this does not try all routes as `find` does."""
        for pattern, access in self._access_by_pattern:
            if pattern.fullmatch(path):
                return access
        return self._access_by_path.get(path, Access.USUAL)


def _fixed_first_segment(resource: Resource) -> bytes | None:
    """Return the first segment of a resource's path, or None if that segment is a parameter."""
    segment = resource.path.split("/")[1]
    return None if segment.startswith("{") else segment.encode()


def _overlap(path: str, other: str) -> bool:
    """Whether some request could match both paths."""
    pairs = list(zip(path.split("/"), other.split("/"), strict=False))
    is_as_long = path.count("/") == other.count("/") or other.endswith(":path}")
    return is_as_long and all(ours == theirs or "{" in ours + theirs for ours, theirs in pairs)


def _pattern(path: str) -> re.Pattern[bytes]:
    """Also matches if a parameter is empty: such a request gets its 404 without a login."""
    return re.compile(re.sub(r"{\w+}", "[^/]*", re.sub(r"{\w+:path}", ".*", path)).encode())
