"""A route is declared once, above its handler. That serves and documents it."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from raftchat.config import Config
from raftchat.server import routes
from raftchat.server.http import api
from raftchat.server.openapi import document
from raftchat.server.routing import Resource, declared_routes
from tests.server.support import Worker, running
from tests.server.test_posts import problem

MODULE = """
from raftchat.server.access.respond import json_response
from raftchat.server.http import api

@api.Route("GET /zoo", "getZoo", "The zoo", answers=api.answer(api.ref("Zoo")))
@api.Route(
    "PUT /zoo",
    "putZoo",
    "Open the zoo",
    answers=api.answer(api.ref("Zoo")),
    errors=(400,),
    description=lambda config: f"With --auth {config.auth}.",
    parameters=[api.flag("early", "`true`: before nine.")],
)
async def _zoo(services, request):
    return json_response(services, {"Open": True})

@api.schemas
def _schemas(config):
    return {"Zoo": api.shape({"Open": {"type": "boolean"}})}
"""


async def handler() -> None:
    pass


@pytest.fixture
def add_module(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Callable[[str], object]]:
    """Puts a file into `server/routes/`. Other tests see nothing of what it declares."""
    declared_routes()
    monkeypatch.setattr(api, "ROUTES", dict(api.ROUTES))
    monkeypatch.setattr(api, "SCHEMAS", list(api.SCHEMAS))
    (folder := tmp_path / "routes").mkdir()
    monkeypatch.setattr(routes, "__path__", [*routes.__path__, str(folder)])
    yield (folder / "zoo.py").write_text
    sys.modules.pop(f"{routes.__name__}.zoo", None)


def test_a_new_module_is_served_and_documented(add_module: Callable[[str], object], tmp_path: Path) -> None:
    add_module(MODULE)
    with running(tmp_path) as worker:
        worker.post("zoo", "The short URL of this room must not hide the route.")
        assert worker.client.get("/zoo").json() == {"Open": True}
        assert worker.client.head("/zoo").status_code == 200
        assert worker.client.put("/zoo?early=true").status_code == 200
        problem(worker.client.put("/zoo?late=true"), 400, "invalid_query", retryable=False)
        assert worker.client.delete("/zoo").headers["allow"] == "GET, HEAD, PUT"
        served = worker.client.get("/openapi.json").json()
    assert served["paths"]["/zoo"].keys() == {"get", "put"}
    assert served["paths"]["/zoo"]["put"]["description"] == f"With --auth {worker.config.auth}."
    assert "Zoo" in served["components"]["schemas"]


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("GET /zoo", "GET /rooms", "GET /rooms is declared in raftchat.server.routes.rooms already"),
        ("GET /zoo", "get /zoo", "is not a method and a path"),
        ("GET /zoo", "GET zoo", "is not a method and a path"),
        ("GET /zoo", "GET /zoo/{animal}", r"needs `api.path\('animal'"),
        ('{"Zoo":', '{"Room":', r"declares schemas that another module has: \['Room'\]"),
    ],
)
def test_a_wrong_declaration_is_named(add_module: Callable[[str], object], old: str, new: str, message: str) -> None:
    add_module(MODULE.replace(old, new))
    with pytest.raises(ValueError, match=message):
        document(Config())


def test_the_methods_of_a_path_have_one_access_rule() -> None:
    both = [api.Route("GET /zoo", access=api.Access.GUESTS), api.Route("PUT /zoo")]
    with pytest.raises(ValueError, match="/zoo differ in `access`"):
        Resource(both, {"GET": handler, "PUT": handler})


def test_only_these_paths_skip_a_check() -> None:
    """A change here opens a path to guests under `--auth required`."""
    paths: dict[str, set[str]] = {}
    for route, _ in declared_routes():
        if route.access is not api.Access.USUAL:
            paths.setdefault(route.access.name, set()).add(route.path)
    assert paths == {
        "GUESTS": {"/users", "/team/check", "/team/logo", "/team/profile"},
        "LOGIN": {"/login", "/logout"},
        "SECRET_URL": {"/hooks/{id}/{secret}"},
        "STATELESS": {"/", "/livez", "/metrics", "/openapi.json", "/readyz", "/web/{path:path}"},
    }


@pytest.mark.parametrize(
    ("method", "path", "status"),
    [("GET", "/direct", 307), ("GET", "/login", 405), ("HEAD", "/logout", 405), ("DELETE", "/raft/transfer", 405)],
)
def test_another_method_reaches_a_later_route_unless_the_path_is_exclusive(
    shared: Worker, method: str, path: str, status: int
) -> None:
    shared.post(path.rpartition("/")[2], "m")
    answer = shared.client.request(method, path)
    assert (answer.status_code, answer.headers.get("allow")) == (status, "POST" if status == 405 else None)
