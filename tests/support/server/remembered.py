"""Lets the workers in one process share what each of them would compute alike at its start.

Each result is remembered by all that it depends on, so a test that changes an input gets a new one. Real nodes share
nothing.
"""

import pkgutil
from functools import cache, cached_property, lru_cache
from importlib import import_module
from types import SimpleNamespace

import starlette.routing

from raftchat.server.core.feeds import feed
from raftchat.server.core.http import api
from raftchat.server.drivers import routing
from raftchat.server.drivers.routes import static

_NO_MATCH = starlette.routing.Match.NONE, {}


def remember_between_workers():
    read, bundle, web = static._read, static.bundle, str(static.web_directory())
    web_files = cache(lambda: list(read(web)))
    bundled = lru_cache(4)(lambda files: bundle(dict(files)))
    modules = cache(lambda folders, prefix: list(pkgutil.iter_modules(folders, prefix)))

    static._read = lambda folder, *rest: web_files() if folder == web else read(folder, *rest)
    static.bundle = lambda files: bundled(tuple(files.items()))
    routing.pkgutil = SimpleNamespace(iter_modules=lambda folders, prefix: modules(tuple(folders), prefix))
    feed.pkgutil = routing.pkgutil
    routing.routing = SimpleNamespace(Route=_Route)
    declared, routes = routing.declared_routes, {}

    def declared_routes():
        folders = [folder for name in routing.PACKAGES for folder in import_module(name).__path__]
        key = *folders, *map(id, api.ROUTES.values())
        if key not in routes:
            routes[key] = declared()
        return list(routes[key])

    routing.declared_routes = declared_routes


class _Route(starlette.routing.Route):
    """A route that is cheap to create: it reuses its compiled path, and wraps its endpoint at the first request."""

    def __init__(self, path, endpoint, methods):
        vars(self).update(_route_without_app(path, tuple(methods)), endpoint=endpoint)

    def matches(self, scope):
        """Compare the path's fixed prefix before the pattern, because Starlette tries a hundred routes in turn."""
        return super().matches(scope) if scope["path"].startswith(self.prefix) else _NO_MATCH

    @cached_property
    def app(self):
        return starlette.routing.request_response(self.endpoint)


@cache
def _route_without_app(path, methods):
    route = starlette.routing.Route(path, routing.Resource.handle, methods=methods)
    return {name: value for name, value in vars(route).items() if name != "app"} | {"prefix": path.partition("{")[0]}
