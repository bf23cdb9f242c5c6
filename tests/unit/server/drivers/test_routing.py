"""A route is declared once, above its handler. That serves and documents it."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from raftchat.config import Config
from raftchat.server.core.http import api
from raftchat.server.drivers import routes
from raftchat.server.drivers.openapi import document
from raftchat.server.drivers.routing import Resource, declared_routes
from tests.support.rest import problem
from tests.support.server import socketless_worker
from tests.support.server.people import FAST, member
from tests.support.server.worker import Worker, running

MODULE = """
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api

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

CHANGES = """
from raftchat.chat.cluster.due_notices import Told, Topic
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.access.respond import no_content
from raftchat.server.core.files.shapes import RAW_BODY
from raftchat.server.core.http import api

@api.Route("PUT /zoo/map", body=RAW_BODY)
@api.Route("PUT /zoo/sign", body={"content": {"text/plain": {"schema": {"type": "string"}}}})
@api.Route("PUT /zoo/name", body=api.json_body("Team"))
async def _take(services, request):
    return no_content(services)

@api.Route("PUT /zoo/topic")
async def _set_topic(services, request):
    await commit_change(services, Told([Topic.UPGRADE]).command())
    return no_content(services)
"""


async def handler() -> None:
    pass


@pytest.fixture
def add_module(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Callable[[str], object]]:
    """Puts a file into `server/drivers/routes/`. Other tests see nothing of what it declares."""
    declared_routes()
    monkeypatch.setattr(api, "ROUTES", dict(api.ROUTES))
    monkeypatch.setattr(api, "SCHEMAS", list(api.SCHEMAS))
    (folder := tmp_path / "routes").mkdir()
    monkeypatch.setattr(routes, "__path__", [*routes.__path__, str(folder)])
    yield (folder / "zoo.py").write_text
    sys.modules.pop(f"{routes.__name__}.zoo", None)


@pytest.mark.slow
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
        ("GET /zoo", "GET /rooms", "GET /rooms is declared in raftchat.server.drivers.routes.rooms already"),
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


def test_a_cookie_may_send_the_upload_that_a_route_declares(
    add_module: Callable[[str], object], tmp_path: Path
) -> None:
    add_module(CHANGES)
    with running(tmp_path, config=FAST) as worker:
        cookie = {"Cookie": f"raftchat={member(worker, 'alice')}", "Sec-Fetch-Site": "same-origin"}

        def put(path: str, media_type: str) -> int:
            return worker.client.put(path, content=b"x", headers=cookie | {"Content-Type": media_type}).status_code

        assert put("/zoo/map", "image/png") == put("/zoo/name", "application/json") == 204
        assert put("/zoo/name", "image/png") == put("/zoo/name", "multipart/form-data") == 415
        assert put("/zoo/sign", "text/plain") == 415, "any form can send that, and it is no upload"


def test_a_command_waits_for_the_level_of_its_kind(add_module: Callable[[str], object], tmp_path: Path) -> None:
    """An old member would halt at its entry. The handler does not ask for the level."""
    add_module(CHANGES)
    with running(tmp_path, config=replace(FAST, leader_wait_max_ms=50), level=6) as worker:
        assert worker.client.put("/zoo/topic").json()["code"] == "upgrade_pending"
        assert not worker.raft.proposals


@pytest.mark.parametrize(
    ("path", "more"),
    [("/zoo/gate", "access=api.Access.GUESTS"), ("/{zoo}/gate/pins", "")],
    ids=["it has its own access rule", "an earlier route matches its paths too"],
)
def test_a_route_that_the_fast_path_would_serve_differently_cannot_be_frequent(
    add_module: Callable[[str], object], tmp_path: Path, path: str, more: str
) -> None:
    async def start() -> None:
        socketless_worker.Worker(tmp_path / "log").close()

    add_module(CHANGES.replace('"PUT /zoo/topic"', f'"PUT {path}", is_frequent=True, {more}'))
    with pytest.raises(ValueError, match=f"PUT {path} needs the framework"):
        asyncio.run(start())


def test_the_methods_of_a_path_have_one_access_rule() -> None:
    both = [api.Route("GET /zoo", access=api.Access.GUESTS), api.Route("PUT /zoo")]
    with pytest.raises(ValueError, match="/zoo differ in `access`"):
        Resource(both, {"GET": handler, "PUT": handler}, SimpleNamespace(config=Config()))


def test_only_these_paths_skip_a_check() -> None:
    """A change here opens a path to guests under `--auth required`."""
    paths: dict[str, set[str]] = {}
    for route, _ in declared_routes():
        if route.access is not api.Access.USUAL:
            paths.setdefault(route.access.name, set()).add(route.path)
    assert paths == {
        "GUESTS": {"/users", "/team/check", "/team/logo", "/team/manifest", "/team/nodes", "/team/profile"},
        "LOGIN": {
            "/login",
            "/logout",
            "/login/oidc",
            "/login/oidc/callback",
            "/login/forgot",
            "/login/reset",
            "/login/reset/check",
            "/login/passkey",
            "/login/passkey/options",
        },
        "SECRET_URL": {
            "/hooks/{id}/{secret}",
            "/hooks/{id}/{secret}/{format}",
            "/login/shared",
            "/login/unsubscribe/{code}",
            "/slack/commands/{secret}",
            "/slack/upload/{secret}",
        },
        "STATELESS": {
            *("/", "/livez", "/me/pages", "/me/start", "/metrics", "/openapi.json", "/readyz"),
            *("/web/{path:path}", "/web/libraries/{path:path}", "/slack/api/{method}", "/api/{method}"),
        },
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
