"""A read-only token reads what its account reads, and changes nothing through any route or driver."""

from __future__ import annotations

import asyncio
import json
import re
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from raftchat.chat.accounts import account_commands
from raftchat.chat.state import ChatState
from raftchat.cli.token import token as token_command
from raftchat.client import Client
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.feeds.presence import PresenceFeed
from raftchat.server.core.feeds.typing import TypingFeed
from raftchat.server.core.http.api import Access
from raftchat.server.core.http.problems import Problem
from raftchat.server.drivers.routing import declared_routes
from tests.support.rest import problem
from tests.support.server.people import FAST, member
from tests.support.server.sockets import frames
from tests.support.server.team import NAME, TEXT, Team
from tests.support.server.worker import running
from tests.unit.server.core.all_drivers import drivers

WITHOUT_TOKEN = {
    "POST /hooks/{id}/{secret}",
    "POST /hooks/{id}/{secret}/{format}",
    "POST /login",
    "POST /login/forgot",
    "POST /login/oidc",
    "POST /login/passkey",
    "POST /login/passkey/options",
    "POST /login/reset",
    "POST /login/reset/check",
    "POST /login/shared",
    "POST /login/unsubscribe/{code}",
}
"""These have another credential. A token adds nothing to it."""


@pytest.fixture
def team(tmp_path: Path) -> Iterator[Team]:
    with running(tmp_path, config=FAST) as worker:
        root = member(worker, "root", Role="admin")
        team = Team(worker)
        team.root = root
        yield team


def read_only(team: Team, login: str, **wish: Any) -> str:
    response = team.ask("POST", "/me/tokens", login, {"ReadOnly": True, **wish})
    assert (response.status_code, response.json()["ReadOnly"]) == (201, True)
    return response.json()["Token"]


@pytest.mark.slow
def test_every_route_that_changes_refuses_a_read_only_token_and_no_route_writes_to_the_log(team: Team) -> None:
    assert team.let_in("root", "owner").status_code == 200
    token, refused = read_only(team, team.root), 0
    team.ask("GET", "/team/push", team.root)  # Whoever asks first, the cluster makes its key.
    before = team.worker.raft.log.last_index
    values = {"room": NAME, "user": "bob", "id": str(team.message), "emoji": "👍"}
    for route, _ in declared_routes():
        path = re.sub(r"{(\w+)[^}]*}", lambda found: values.get(found[1], "x"), route.path)
        if route.path.startswith("/raft") and route.method == "GET":
            continue  # The Raft process of these tests does not answer.
        has_own_rule = route.also_reads or (
            route.path.startswith(("/slack/", "/api/")) and route.access is not Access.USUAL
        )
        response = team.ask(route.method, path, token, None if route.method == "GET" else {})
        if route.method == "GET":
            assert b"token_read_only" not in response.content or route.path == "/openapi.json", route.request
        elif route.request not in WITHOUT_TOKEN and not has_own_rule:
            assert (response.status_code, response.json()["code"]) == (403, "token_read_only"), route.request
            refused += 1
    assert refused > 60
    assert team.worker.raft.log.last_index == before
    assert team.texts(token) == [TEXT]


def test_a_read_only_token_finds_a_direct_room_but_opens_none(team: Team) -> None:
    opened = team.ask("POST", "/direct", team.zoe, {"Users": ["yan"]}).json()
    token, before = read_only(team, team.yan), team.worker.raft.log.last_index
    assert team.ask("POST", "/direct", token, {"Users": ["zoe"]}).json() == opened
    problem(team.ask("POST", "/direct", token, {"Users": ["bob"]}), 403, "token_read_only", retryable=False)
    assert team.worker.raft.log.last_index == before


def test_no_driver_posts_for_a_read_only_token(team: Team) -> None:
    token = read_only(team, team.yan)
    with ExitStack() as stack:
        for way, post in drivers(team, token, stack).items():
            # The fast path takes a head from its second use on.
            assert {post(NAME, {"Message": "hello"}) for _ in range(3)} == {"token_read_only"}, way
    assert team.texts(token) == [TEXT]


def test_a_read_only_socket_hears_posts_but_does_not_mark_type_or_count_as_online(
    team: Team, monkeypatch: pytest.MonkeyPatch
) -> None:
    services, signals = team.worker.server._services, []
    monkeypatch.setattr(TypingFeed.of(services)._signals, "send", lambda *values: signals.append(values))
    with team.socket(read_only(team, team.yan), "?compact=true&presence=true") as stream:
        stream.send(json.dumps({"Typing": {"RoomName": NAME}}))
        stream.send(json.dumps({"Read": {"RoomName": NAME, "ID": team.message}}))
        while "Error" not in (frame := json.loads(stream.recv(15))):
            pass
        assert frame["Error"]["code"] == "token_read_only"
        team.worker.call(PresenceFeed.of(services).tick)
        team.post(team.zoe, "news")
        assert [frame["Post"]["Message"] for frame in frames(stream) if "Post" in frame] == ["news"]
    assert {(values[0], *values[2]) for values in signals} == {("online",)}
    assert team.mine("ReadID")[NAME] < team.message


def test_a_driver_that_forgets_the_check_still_commits_no_command_of_a_read_only_token(team: Team) -> None:
    read_only(team, team.yan)
    (session,) = (each for each in team.state.accounts.sessions.values() if each.read_only)
    command = account_commands.revoke(session.account.id, None)
    with pytest.raises(Problem, match="read-only"):
        asyncio.run(commit_account_change(team.worker.server._services, session, command))


def test_the_flag_is_listed_and_survives_a_snapshot_and_other_sessions_keep_their_form(team: Team) -> None:
    token = read_only(team, team.yan)
    assert [each["ReadOnly"] for each in team.ask("GET", "/me/sessions", token).json()] == [False, True]
    stored = json.loads(json.dumps(team.state.accounts.to_json(), default=list))
    assert [len(row) for row in stored["Sessions"]] == [8, 8, 8, 8, 9]
    loaded = ChatState().accounts
    loaded.load(stored, team.state)
    assert [each.read_only for each in loaded.sessions.values()] == [False, False, False, False, True]


@pytest.mark.parametrize(
    ("wish", "code"), [({"readonly": True}, "body_unknown_member"), ({"ReadOnly": "true"}, "read_only_wrong_type")]
)
def test_a_mistaken_wish_makes_no_token_that_may_write(team: Team, wish: dict[str, Any], code: str) -> None:
    problem(team.ask("POST", "/me/tokens", team.yan, wish), 422, code, retryable=False)


def test_client_and_command_make_read_only_tokens(team: Team) -> None:
    url = f"http://127.0.0.1:{team.worker.port}"

    async def by_client() -> bool:
        async with Client(url, token=team.yan) as chat:
            return (await chat.create_token(read_only=True)).session.read_only

    def by_command(*words: str) -> Any:
        return CliRunner().invoke(token_command, [*words, "--url", url], env={"RAFTCHAT_TOKEN": team.yan})

    assert asyncio.run(by_client())
    assert by_command("create", "--read-only").exit_code == 0
    assert by_command("list").output.count("(read-only)") == 2
