"""Lets the workers in one process share what each of them would compute alike at its start.

Each result is remembered by all that it depends on, so a test that changes an input gets a new one. Real nodes share
nothing.
"""

import pkgutil
from functools import cache, lru_cache
from types import SimpleNamespace

import starlette.routing

from raftchat.server.drivers import routing
from raftchat.server.drivers.routes import static


def remember_between_workers():
    read, bundle, web = static._read, static.bundle, str(static.web_directory())
    web_files = cache(lambda: list(read(web)))
    bundled = lru_cache(4)(lambda files: bundle(dict(files)))
    modules = cache(lambda folders, prefix: list(pkgutil.iter_modules(folders, prefix)))

    static._read = lambda folder, *rest: web_files() if folder == web else read(folder, *rest)
    static.bundle = lambda files: bundled(tuple(files.items()))
    routing.pkgutil = SimpleNamespace(iter_modules=lambda folders, prefix: modules(tuple(folders), prefix))
    starlette.routing.compile_path = cache(starlette.routing.compile_path)
