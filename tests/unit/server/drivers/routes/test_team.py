"""Setup and invite links and the team's name, on one worker that requires a login and has only remote clients."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.state import ChatState
from raftchat.chat.team import commands
from raftchat.chat.team import team as team_part
from raftchat.client import Client
from raftchat.config import FEATURE_LEVEL
from tests.support.chat.settings import IN_TEAM_FRAME
from tests.support.server.people import FAST, PASSWORD
from tests.support.server.team import Door, Team
from tests.support.server.worker import running


@pytest.fixture
def door(tmp_path: Path) -> Iterator[Door]:
    with running(tmp_path, config=replace(FAST, auth="required")) as worker:
        door = Door(worker)
        yield door
        assert ChatState.decode(door.state.encode()).team.to_json() == door.state.team.to_json()


def test_only_a_new_account_uses_an_invite(door: Door) -> None:
    assert door.register("eve", Setup="first") == "setup_done"
    assert door.register("eve") == "registration_closed"
    assert door.register("ada", Invite="wrong") == "invite_invalid", "strangers learn no names"
    code = door.code(Uses=1)
    assert door.register("eve", Invite=code, Role="admin") == "admin_only"
    # Other nodes found the invite valid and the names free.
    door.worker.call(lambda: door.entries(*(commands.accept(code, name, "", "") for name in ("ADA", "bob", "eve"))))
    assert door.register("eve", Invite=code) == "invite_used_up"
    assert [account.name for account in door.state.accounts.by_id.values()] == ["ada", "bob"]
    assert (door.worker.call(door.state.audit.records)[-1].by, door.worker.call(door.state.audit.records)[-1].of) == (
        "ada",
        "bob",
    )
    assert all(code.encode() not in path.read_bytes() for path in door.worker.raft.directory.glob("*.log"))


def test_an_invite_ends_with_its_time_or_its_creators_role(door: Door, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(team_part, "INVITES_MAX", 3)
    bob = door.join("bob")
    door.ask("PUT", "/users/bob/role", door.ada, {"Role": "admin"})
    bobs, short = door.code(bob), door.code(ExpiresIn="1h")
    assert door.wish().json()["code"] == "too_many_invites"
    door.ask("PUT", "/users/bob/role", door.ada, {"Role": "member"})
    assert door.ask("PUT", "/users/bob/role", door.ada, {"Role": "admin"}).is_success
    door.worker.raft.time_ms += 3_600_000
    assert [door.register("eve", Invite=code) for code in (short, bobs)] == ["invite_expired", "invite_invalid"]
    assert door.wish().status_code == 201
    assert [each["State"] for each in door.ask("GET", "/invites", door.ada).json()] == ["valid", "expired", "valid"]


def test_an_invite_opens_only_the_private_rooms_that_were_meant(door: Door) -> None:
    bob = door.join("bob")
    door.put(door.ada, "board")
    door.worker.call(lambda: door.worker.raft.post("later", "hello"))
    code = door.code(Rooms=["board", "later"])
    assert door.ask("DELETE", "/rooms/later", door.ada).is_success
    door.worker.raft.time_ms += 1
    door.put(bob, "later")
    assert door.ask("GET", "/rooms", door.join("zoe", code)).json() == ["board"]
    direct = door.ask("POST", "/direct", bob, {"Users": ["zoe"]}).json()["Name"]
    assert door.wish(Rooms=[direct]).json()["code"] == "room_not_found"


def test_an_invite_to_a_private_room_is_audited_and_ends_with_the_room(door: Door) -> None:
    door.put(bob := door.join("bob"), "board")
    code = door.code(Rooms=["board", "general"])
    assert door.worker.call(door.state.audit.records)[-1].of.endswith(" for board")
    assert door.ask("DELETE", "/rooms/board", bob).is_success
    assert door.ask("PUT", "/rooms/board/members/ada", door.ada, {"Role": "owner"}).is_success
    assert door.ask("GET", "/rooms", door.join("zoe", code)).json() == []


def test_the_setup_code_makes_one_existing_account_the_administrator(tmp_path: Path) -> None:
    with running(tmp_path, config=FAST) as worker:
        team = Team(worker)
        team.commit(raise_level(FEATURE_LEVEL, "code"))
        code, api = team.state.team.setup_code, team.ask("POST", "/me/tokens", team.zoe, {}).json()["Token"]
        tries = [("", code), (api, code), (team.bob, "guess"), (team.bob, ""), (team.zoe, code), (team.bob, code)]
        answers = [team.ask("POST", "/team/setup", token, {"Setup": given}) for token, given in tries]
        expected = ["login_required", "api_token", "setup_invalid", "setup_invalid", b"", "setup_done"]
        assert [each.content and each.json()["code"] for each in answers] == expected
        assert [team.ask("GET", "/me", token).json()["Role"] for token in (team.zoe, team.bob)] == ["admin", "member"]


def test_refusals_and_rooms_named_like_the_routes(door: Door) -> None:
    bob = door.join("bob")
    for route in (("POST", "/invites"), ("GET", "/invites"), ("DELETE", "/invites/1"), ("PUT", "/team/profile")):
        assert [door.ask(*route, token, {}).status_code for token in ("", bob)] == [401, 403]
    assert door.wish(door.ask("POST", "/me/tokens", door.ada, {}).json()["Token"]).json()["code"] == "api_token"
    for wish in ({"Uses": 0}, {"Uses": True}, {"uses": 1}, {"ExpiresIn": "x"}, {"Rooms": "a"}, {"Address": "chat"}):
        assert door.wish(**wish).status_code == 422, wish
    assert door.wish(Address="https://a.test/chat/").json()["URL"].startswith("https://a.test/chat/#//invite/")
    for room in ("invites", "team"):
        door.worker.create_rooms(room)
        assert door.ask("GET", f"/{room}", door.ada).headers["location"] == f"rooms/{room}"
    assert len(door.ask("GET", "/invites?list=true", door.ada).json()) == 2


def test_the_python_client_and_the_socket(door: Door) -> None:
    async def use() -> None:
        urls = [f"http://127.0.0.1:{door.worker.port}"]
        async with Client(urls, token=door.ada) as admin, Client(urls) as guest:
            await admin.rename_team("Acme")
            assert (await guest.team_profile()).name == "Acme"
            invite = await admin.create_invite(uses=2)
            await guest.register("bob", PASSWORD, invite=invite.url)
            assert await admin.invites() == (replace(invite, url=None, used=1, users=("bob",)),)
            await admin.revoke_invite(invite.id)
            assert await admin.invites() == ()

    with door.socket(door.ada, "?team=true") as asking, door.socket(door.ada) as plain:
        assert json.loads(asking.recv(10)) == {"Team": {"Name": "", "Closed": True, **IN_TEAM_FRAME}}
        asyncio.run(use())
        door.post(door.ada, room="general")
        assert json.loads(asking.recv(10)) == {"Team": {"Name": "Acme", "Closed": True, **IN_TEAM_FRAME}}
        assert "Post" in json.loads(plain.recv(10))
