"""A closed team acts as `--auth required` at once, and guests of an open team are marked. On one worker."""

from __future__ import annotations

import asyncio
import json
import re
import socket
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import httpx2
import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By
from raftchat.chat.cluster.feature_level import KNOWN, raise_level
from raftchat.chat.state import ChatState
from raftchat.chat.team.commands import set_closed
from raftchat.client import Client
from tests.support.chat.settings import IN_TEAM_FRAME, IN_TEAM_PROFILE
from tests.support.server.fake_raft import record
from tests.support.server.people import FAST, PASSWORD, login
from tests.support.server.sockets import frames_until_closed
from tests.support.server.team import POST, PROXY, Door
from tests.support.server.worker import Worker, read_answer, running
from tests.support.waiting import later, wait_for

CLOSE = set_closed(By(LOCAL_ADMIN, ""), closed=True)
FRAME = json.dumps({"RoomName": "a", **POST})


class Team(Door):
    """A cluster before its setup."""

    def __init__(self, worker: Worker) -> None:
        self.worker = worker
        self.state = worker.server._replica.state
        worker.client.headers.update(PROXY)
        worker.call(lambda: self.entries(raise_level(KNOWN, "code")))
        assert self.ask("GET", "/team/profile").is_success

    def set_up(self, **members: Any) -> Team:
        assert self.register("ada", Setup="code", **members) == "admin"
        self.ada = login(self.worker, "ada")
        return self

    def change(self, **profile: Any) -> dict[str, Any]:
        return dict(self.ask("PUT", "/team/profile", self.ada, profile).json())

    def close_elsewhere(self) -> None:
        """The closing and a later message are committed, but this worker is not told yet."""
        raft = self.worker.raft

        def commit() -> None:
            raft.append(self.worker.server._services.pack(*CLOSE))
            raft.append(record("a", "secret"))
            raft.committed, raft.reads = raft.log.last_index, 0

        self.worker.call(commit)

    def catch_up_when_asked(self) -> None:
        wait_for("it asks the leader", lambda: self.worker.raft.reads)
        self.worker.call(self.worker.raft.commit)


@pytest.fixture
def team(tmp_path: Path) -> Iterator[Team]:
    with running(tmp_path, config=FAST) as worker:
        yield Team(worker)


def answers_to_a_guest(team: Team) -> dict[tuple[str, str], tuple[int, str]]:
    """To every route of the API."""
    answers = {}
    for path, methods in team.ask("GET", "/openapi.json").json()["paths"].items():
        for method in methods.keys() & {"get", "post", "put", "patch", "delete"}:
            body = {"User": "eve", "Password": PASSWORD} | ({} if path in ("/users", "/login") else {"Message": "m"})
            body = None if method in ("get", "delete") else body
            answer = team.ask(method.upper(), re.sub(r"\{\w+\}", "1", path), body=body)
            answers[method, path] = answer.status_code, "" if answer.is_success else answer.json()["code"]
    return answers


@pytest.mark.slow
@pytest.mark.parametrize("auth", [pytest.param("open", marks=pytest.mark.deep), "optional"])
def test_every_route_answers_a_guest_as_with_auth_required(
    tmp_path: Path, tmp_path_factory: pytest.TempPathFactory, auth: str
) -> None:
    with running(tmp_path_factory.mktemp("flag"), config=replace(FAST, auth="required")) as worker:
        expected = answers_to_a_guest(Team(worker).set_up())
    with running(tmp_path, config=replace(FAST, auth=auth)) as worker:
        assert answers_to_a_guest(Team(worker).set_up(Closed=True)) == expected
    assert expected["post", "/users"] == (403, "registration_closed")
    assert expected["get", "/search"] == expected["post", "/files"] == (401, "login_required")


@pytest.mark.parametrize(("method", "body"), [("GET", None), ("POST", POST)])
def test_guest_of_a_closed_team_is_told_why_and_how_to_log_in(team: Team, method: str, body: Any) -> None:
    detail = team.set_up(Closed=True).ask(method, "/rooms/a", body=body).json()["detail"]
    for part in ("closed to guests", "POST /login", "User", "Password", "Authorization: Bearer"):
        assert part in detail


def test_setup_without_the_member_leaves_the_team_open(team: Team) -> None:
    team.set_up()
    assert team.ask("GET", "/team/profile").json() == {
        "Name": "",
        "Logo": None,
        "Closed": False,
        **IN_TEAM_PROFILE,
    }
    assert team.register("eve") == "member"
    assert "Closed" not in team.state.team.to_json()


def test_a_refused_setup_closes_nothing(team: Team) -> None:
    assert team.register("bob") == "member"
    assert team.register("bob", Setup="code", Closed=True) == "name_taken"
    assert team.register("ada", Setup="wrong", Closed=True) == "setup_invalid"
    assert team.register("ada", Setup="code", Closed="yes") == "closed_wrong_type"
    assert team.register("ada", Closed="yes") == "closed_wrong_type"
    team.set_up(Closed=False)
    assert team.register("eve", Setup="code", Closed=True) == "setup_done"
    assert team.register("eve", Invite=team.code(), Closed=True) == "closed_invalid"
    assert not team.state.team.closed


def test_missing_members_of_the_profile_stay(team: Team) -> None:
    team.set_up(Closed=True)
    assert team.change(Name="Acme") == {"Name": "Acme", "Logo": None, "Closed": True, **IN_TEAM_PROFILE}
    assert ChatState.decode(team.state.encode()).team.closed
    assert team.ask("PUT", "/team/profile", team.join("bob"), {"Closed": False}).json()["code"] == "admin_only"
    for wrong in (None, 0, "false"):
        assert team.change(Name="Other", Closed=wrong)["code"] == "closed_wrong_type"
    assert team.change(Name=7, Closed=False)["code"] == "name_wrong_type"
    assert team.change(Closed=False) == {"Name": "Acme", "Logo": None, "Closed": False, **IN_TEAM_PROFILE}
    assert team.post(room="a").status_code == 201
    assert team.change(Name="New", Closed=True) == {"Name": "New", "Logo": None, "Closed": True, **IN_TEAM_PROFILE}
    audit = [each.what for each in team.worker.call(team.state.audit.records) if "team" in each.what]
    assert audit == ["close team and register admin", "name team", "open team", "name and close team"]


def raw(method: str, path: str, body: Any = None, *headers: str) -> bytes:
    content = b"" if body is None else json.dumps(body).encode()
    lines = [f"{method} {path} HTTP/1.1", "Host: chat", *headers, *[f"Content-Length: {len(content)}"] * bool(content)]
    return "\r\n".join([*lines, "", ""]).encode() + content


def status_of(connection: socket.socket, request: bytes) -> int:
    connection.sendall(request)
    return int(read_answer(connection).split()[1])


def test_cached_requests_and_pages_are_refused_after_setup(team: Team) -> None:
    requests = [raw("POST", "/rooms/a", POST), raw("GET", "/rooms/a"), raw("GET", "/rooms/a?consistency=local")]
    with socket.create_connection(("127.0.0.1", team.worker.port), 30) as connection:
        assert [status_of(connection, each) for each in requests * 3] == [201, 200, 200] * 3
        team.set_up(Closed=True)
        assert [status_of(connection, each) for each in requests * 2] == [401] * 6
        team.change(Closed=False)
        assert [status_of(connection, each) for each in requests] == [201, 200, 200]


def test_a_team_without_an_administrator_can_be_closed_too(team: Team) -> None:
    with socket.create_connection(("127.0.0.1", team.worker.port), 30) as connection:
        assert [status_of(connection, raw("POST", "/rooms/a", POST)) for _ in range(3)] == [201] * 3
        team.worker.call(lambda: team.entries(CLOSE))
        assert team.ask("GET", "/team/profile").json()["Closed"]
        assert status_of(connection, raw("POST", "/rooms/a", POST)) == 401
    team.set_up(Closed=False)
    assert not team.state.team.closed


@pytest.mark.parametrize(
    ("method", "path", "body", "headers"),
    [
        ("GET", "/rooms/a", None, {}),
        ("GET", "/rooms/a/messages/3", None, {}),
        ("GET", "/rooms", None, {}),
        ("GET", "/search?q=secret", None, {}),
        ("POST", "/rooms/a", POST, {}),
        ("POST", "/rooms/a", POST, {"Idempotency-Key": "k"}),
        ("PUT", "/rooms/b", {"Create": True}, {}),
        ("POST", "/files", "bytes", {}),
    ],
)
def test_a_node_that_lags_lets_no_guest_in(team: Team, method: str, path: str, body: Any, headers: Any) -> None:
    team.set_up()
    for _ in range(3):  # The third goes by the cached head.
        team.ask("GET", "/rooms/a")
        team.ask("POST", "/rooms/a", body=POST)
    team.close_elsewhere()
    proposals = len(team.worker.raft.proposals)
    answer = later(lambda: team.ask(method, path, body=body, **headers))
    team.catch_up_when_asked()
    assert answer.result(20).json()["code"] == "login_required"
    assert len(team.worker.raft.proposals) == proposals


def test_a_node_that_lags_registers_nobody(team: Team) -> None:
    assert team.register("bob") == "member"
    team.close_elsewhere()
    assert team.register("eve") == "registration_closed"
    assert team.state.accounts.named("eve") is None


def test_a_node_that_lags_takes_no_post_from_a_guests_socket(team: Team) -> None:
    with team.set_up().socket() as stream:
        team.wait_subscribed(1)
        team.close_elsewhere()
        stream.send(FRAME)
        team.catch_up_when_asked()
        assert frames_until_closed(stream) == ([], "1008 login_required")
    assert team.texts(team.ada, "a") == ["secret"]


@pytest.mark.parametrize("path", ["/rooms/a", "/rooms/a?x"])
def test_a_guests_slow_body_is_refused_once_the_team_is_closed(team: Team, path: str) -> None:
    team.set_up()
    with socket.create_connection(("127.0.0.1", team.worker.port), 30) as connection:
        request = raw("POST", path, POST)
        connection.sendall(request[:-5])
        team.change(Closed=True)
        assert status_of(connection, request[-5:]) == 401


def test_open_sockets_stay_only_if_their_token_covers_their_rooms(team: Team) -> None:
    team.set_up()
    limited = team.ask("POST", "/me/tokens", team.ada, {"Label": "bot", "Rooms": ["b"]}).json()["Token"]
    with team.socket() as guest, team.socket() as bot, team.socket(query="?team=true") as member:
        assert json.loads(member.recv(30)) == {"Team": {"Name": "", **IN_TEAM_FRAME}}
        for stream, token in ((bot, limited), (member, team.ada)):
            stream.send(json.dumps({"Token": token}))
            assert "Login" in json.loads(stream.recv(30))
        team.wait_subscribed(3)
        team.close_elsewhere()
        team.worker.call(team.worker.raft.commit)
        assert frames_until_closed(guest) == frames_until_closed(bot) == ([], "1008 login_required")
        assert json.loads(member.recv(30)) == {"Team": {"Name": "", "Closed": True, **IN_TEAM_FRAME}}
        assert json.loads(member.recv(30))["Post"]["Message"] == "secret"
    with team.socket(query="?since=0") as late:
        late.send(FRAME)
        assert frames_until_closed(late) == ([], "1008 login_required")


def test_closing_overrides_auth_open_until_the_team_is_opened(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, auth="open")) as worker:
        team = Team(worker).set_up()
        foreign = raw(
            "POST", "/rooms/a", POST | {"User": "ada"}, f"Authorization: Bearer {team.ada}", "Origin: http://x"
        )
        with socket.create_connection(("127.0.0.1", worker.port), 30) as connection:
            assert [status_of(connection, foreign) for _ in range(3)] == [201] * 3
            team.change(Closed=True)
            assert status_of(connection, foreign) == 403
        assert team.ask("POST", "/rooms/a", team.ada, POST).json()["code"] == "user_not_yours"
        assert team.put(team.ada, "board").status_code == 201
        with team.socket(team.ada) as stream:
            team.wait_subscribed(1)
            team.post(team.ada, "seen", "board")
            team.change(Closed=False)
            worker.call(lambda: (worker.raft.post("board", "hidden"), worker.raft.post("a", "public")))
            assert [json.loads(stream.recv(30))["Post"]["Message"] for _ in range(2)] == ["seen", "public"]


def test_every_way_to_post_marks_a_guest(team: Team) -> None:
    team.set_up()
    first = team.ask("POST", "/rooms/a", team.ada, {"Message": "mine", "Guest": True}).json()["ID"]
    with team.socket() as stream, socket.create_connection(("127.0.0.1", team.worker.port), 30) as connection:
        team.wait_subscribed(1)
        assert [status_of(connection, raw("POST", "/rooms/a", POST)) for _ in range(3)] == [201] * 3
        for more in ({"Guest": False}, {"ReplyTo": first}, {"Message": "@ada"}, {"Hook": {"ID": 1}}):
            assert team.ask("POST", "/rooms/a", body=POST | more).status_code == 201
        assert team.ask("POST", "/rooms/a", body=POST, **{"Idempotency-Key": "k"}).status_code == 201
        form = {name: (None, value) for name, value in POST.items()}
        assert team.worker.client.post("/rooms/a", files=form).status_code == 201
        stream.send(FRAME)
        assert [json.loads(stream.recv(30))["Post"].get("Guest") for _ in range(10)] == [True] * 10
    assert team.register(POST["User"]) == "member", "the mark stays when the name gets an account"
    assert [each.get("Guest") for each in team.ask("GET", "/rooms/a").json()] == [None, *[True] * 10]
    assert [each["Post"]["Guest"] for each in team.ask("GET", "/search?q=money").json()] == [True] * 9


def test_no_account_edits_a_guests_message(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, auth="open")) as worker:
        team = Team(worker).set_up()
        forged = worker.post("a", "forged", "ada").json()["ID"]
        team.change(Closed=True)
        assert team.ask("PATCH", f"/rooms/a/messages/{forged}", team.ada, POST).json()["code"] == "not_author"


def test_a_post_from_before_setup_is_unmarked_and_can_be_repeated(team: Team) -> None:
    def post() -> httpx2.Response:
        return team.ask("POST", "/rooms/a", body=POST, **{"Idempotency-Key": "k"})

    team.worker.call(team.worker.raft.know_keys)
    first = post().json()
    team.set_up()
    assert post().json() == first
    assert team.ask("GET", "/rooms/a").json() == [first | POST]


def test_the_python_client_closes_and_opens(tmp_path: Path) -> None:
    async def use(team: Team) -> None:
        async with Client([f"http://127.0.0.1:{team.worker.port}"]) as chat:
            await chat.register("ada", PASSWORD, setup="code", closed=True)
            assert (await chat.team_profile()).closed
            await chat.login("ada", PASSWORD)
            await chat.set_closed(False)
            assert not (await chat.team_profile()).closed
            team.post(room="a")
            await chat.post("a", "hello")
            assert [each.guest async for each in chat.history("a")] == [True, False]

    with running(tmp_path, config=FAST) as worker:
        asyncio.run(use(Team(worker)))
