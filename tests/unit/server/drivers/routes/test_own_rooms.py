"""`/me/rooms`, created rooms, finding people, and the socket's `me` and `heartbeat`, on one worker."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.commands import RoomTrim, remove_room, trim_json, trim_rooms
from raftchat.chat.rooms import my_rooms
from raftchat.chat.state import ChatState
from raftchat.client import AccountChanged, Client, MyRoom
from raftchat.server.core.services.read_queue import ReadQueue
from tests.support.rest import problem
from tests.support.server.people import FAST, member
from tests.support.server.team import ADMIN, Team
from tests.support.server.worker import running


@pytest.fixture
def team(tmp_path: Path) -> Iterator[Team]:
    with running(tmp_path, config=FAST) as worker:
        team = Team(worker)
        yield team
        assert ChatState.decode(encoded := team.worker.call(team.state.encode)).encode() == encoded


def test_counts_follow_from_the_mark_and_the_log(team: Team) -> None:
    def counts(path: str = "hall", **change: Any) -> tuple[int, int, int]:
        record = team.set(path, **change).json()
        return record["ReadID"], record["Unread"], record["Mentions"]

    first, second, third = (team.post(team.zoe, text, "hall").json()["ID"] for text in ("@YAN!", "@all", "plain"))
    team.post(team.zoe, "me@yan.org @yann @yan.li @all-hands `@yan`\n```\n@here\n```", "hall")
    last = team.post(team.yan, "@all", "hall").json()["ID"]
    assert counts() == (0, 4, 2)
    commands = team.state.commands
    assert counts(ReadID=first) == (first, 3, 1)
    entries = team.state.applied_index
    assert counts(ReadID=1) == (first, 3, 1)
    assert (team.state.commands, team.state.applied_index) == (commands, entries)
    assert counts(ReadID=2**60) == (last, 0, 0)
    assert counts("hall?back=true", ReadID=0) == (0, 4, 2)
    assert team.ask("DELETE", f"/rooms/hall/messages/{second}", team.zoe).is_success
    assert counts() == (0, 3, 1)
    assert team.ask("PATCH", f"/rooms/hall/messages/{third}", team.zoe, {"Message": "@here"}).is_success
    assert counts() == (0, 3, 2)
    team.commit(trim_rooms([trim_json(RoomTrim(b"hall", first, second, 1, 8, second))]))
    assert counts() == (0, 2, 1)
    team.say("hall", *["more"] * 1100)
    team.post(team.zoe, "@yan", "hall")
    team.say("hall", *["mine"] * 1100, user="yan")
    assert counts() == (0, 1000, 1)


def test_joining(team: Team) -> None:
    team.say("old", "x")
    team.create("empty")
    team.set("vault", Starred=True, Joined=False)
    for room in ("empty", "new"):
        team.say(room, "x")
    assert team.mine("Joined") == {"empty": True, "new": False, "old": True, "vault": True}
    assert team.mine("Joined", team.bob) == {"empty": True, "new": True, "old": True}
    for text, stays in (("@all", False), ("@yan", True)):
        last = team.post(team.zoe, text, "new").json()["ID"]
        assert team.mine("Joined")["new"] is stays
        assert team.set("new", ReadID=last).json()["Joined"] is stays
    last = team.post(team.zoe, "@yan", "new").json()["ID"]
    assert not team.set("new", Joined=False).json()["Joined"]
    assert not team.set("new", ReadID=last).json()["Joined"]

    def has_joined(room: bytes) -> bool:
        return team.state.my_rooms.record(team.account("yan"), room).joined

    # A repeated head takes the way in C.
    for way in ({}, {}, {}, {"Expect": "100-continue"}, {"Idempotency-Key": "k"}):
        team.set("new", Joined=False)
        team.post(team.yan, "hi", "new", **way)
        assert has_joined(b"new")
    with team.socket(team.yan) as stream:
        stream.send(json.dumps({"RoomName": "newest", "Message": "hi"}))
        stream.recv(timeout=10)
    assert has_joined(b"newest")
    before = team.state.applied_index
    assert team.post(team.yan, "hi", "new").json()["ID"] == before + 1


def test_gone_is_gone(team: Team) -> None:
    yan = team.account("yan")
    for room in ("removed", "expired", "closed", "kept", "vault"):
        team.say(room, "x")
        team.set(room, Starred=True)
    assert team.create("kept").status_code == 200
    team.commit(
        remove_room(b"removed"),
        *(remove_room(key, team.state.rooms[key].last_id) for key in (b"expired", b"kept")),
        account_commands.set_role(team.account("zoe"), Role.ADMIN, ADMIN),
    )
    team.ask("PUT", "/rooms/closed", team.zoe, {"Private": True, "Keep": []})
    team.take_out("yan")
    assert team.mine("Starred") == {"kept": True}
    for room in ("removed", "vault"):
        problem(team.set(room, Starred=True), 404, "room_not_found", retryable=False)
    assert list(dict(team.state.my_rooms.of(yan))) == [b"kept"]
    team.commit(account_commands.delete(yan, ADMIN))
    assert team.ask("DELETE", "/rooms/kept", team.zoe).status_code == 204
    assert not team.state.my_rooms


def test_a_long_list_pauses_and_obeys_what_happened_meanwhile(team: Team, monkeypatch: pytest.MonkeyPatch) -> None:
    team.say("zoo", *["x"] * 1100, user="yan")
    pauses = 0

    async def pause(_: object) -> None:
        nonlocal pauses
        pauses += 1
        if pauses == 3:  # After the vault, amid the zoo.
            team.entries(remove_room(b"vault"), remove_room(b"zoo"))
            await team.worker.server._replica.wait_applied(team.worker.raft.committed)

    monkeypatch.setattr(ReadQueue, "pause_if_due", pause)
    assert team.mine("Unread") == {}


def test_created_rooms_pages_and_limited_tokens(team: Team) -> None:
    team.set("vault", Starred=True)
    assert [team.create(room, team.yan).status_code for room in ("a", "a", "c", "d", "vault")] == [
        201,
        200,
        201,
        201,
        200,
    ]
    assert all(team.mine("Joined").values())
    team.say("b", "x")
    team.say("c", "x")
    problem(team.create("vault"), 403, "room_private", retryable=False)
    problem(team.put(team.bob, "a"), 409, "room_in_use", retryable=False)
    assert team.ask("GET", "/a").status_code == 307
    assert team.ask("GET", "/rooms?prefix=d").json() == ["d"]
    bot = team.ask("POST", "/me/tokens", team.yan, {"Label": "bot", "Rooms": ["a", "b", "z"]}).json()["Token"]
    for token, expected in ((team.yan, ["a", "b", "c", "d", "vault"]), (bot, ["a", "b"])):
        names, link = [], {"url": "/me/rooms?limit=1"}
        while link:
            answer = team.ask("GET", link["url"], token)
            names += [room["Name"] for room in answer.json()]
            link = answer.links.get("next", {})
        assert names == expected
    for refused in (team.ask("PUT", "/me/rooms/c", bot, {}), team.create("e", bot), team.ask("GET", "/me/people", bot)):
        problem(refused, 403, "room_forbidden", retryable=False)


def test_refusals(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with running(tmp_path, config=replace(FAST, leader_wait_max_ms=50)) as worker:
        team = Team(worker)
        for name, value in (("Joined", 1), ("Starred", None), ("Notify", []), ("ReadID", -1), ("ReadID", True)):
            assert team.set("vault", **{name: value}).status_code == 422
        assert [team.ask("GET", path).status_code for path in ("/me/rooms", "/me/people")] == [401, 401]
        monkeypatch.setattr(my_rooms, "CREATED_MAX", 1)
        team.create("a")
        problem(team.create("b"), 409, "too_many_rooms", retryable=False)
        assert team.post(team.yan, room="b").is_success


def test_people_are_found_by_a_part_of_their_name(team: Team) -> None:
    member(team.worker, "Chloé")
    team.commit(
        account_commands.set_role(team.account("yan"), Role.ADMIN, ADMIN),
        account_commands.disable(team.account("zoe"), ADMIN),
    )
    chloe = {"ID": team.account("Chloé"), "User": "Chloé", "Role": "member"}
    assert team.ask("GET", "/me/people?contains=OE", team.bob).json() == [chloe]
    first = team.ask("GET", "/users?contains=oe&limit=1", team.yan)
    second = team.ask("GET", first.links["next"]["url"], team.yan)
    assert [user["User"] for user in first.json() + second.json()] == ["Chloé", "zoe"]
    assert not second.links


def test_sockets_get_only_what_they_ask_for(team: Team) -> None:
    with (
        team.socket(team.yan) as plain,
        team.socket(team.zoe, "?me=true") as other,
        team.socket("", "?me=true") as late,
        team.socket("", "?heartbeat=1") as beating,
    ):
        late.send(json.dumps({"Token": team.yan}))
        assert "Login" in late.recv(timeout=10)
        record = team.set("vault", Notify="all").json()
        assert json.loads(late.recv(timeout=10)) == {"MyRoom": record, "Index": team.state.applied_index}
        team.post(team.zoe)
        assert all("Post" in json.loads(stream.recv(timeout=10)) for stream in (plain, other))
        assert json.loads(beating.recv(timeout=10))["Hello"].items() >= {("Heartbeat", 1), ("Ready", True)}
        assert "Heartbeat" in beating.recv(timeout=10)
    team.worker.call(lambda: team.worker.raft.lead(0, ready=False))
    with team.socket("", "?heartbeat=5") as stream:
        assert json.loads(stream.recv(timeout=10))["Hello"]["Ready"] is False


@pytest.mark.slow
def test_the_python_client(team: Team) -> None:
    async def use() -> None:
        async with (
            asyncio.timeout(30),
            Client([f"http://127.0.0.1:{team.worker.port}"], token=team.yan) as chat,
            chat.stream(me=True, heartbeat_s=5) as stream,
        ):
            await chat.create_room("hall")
            created = await anext(stream)
            assert isinstance(created, MyRoom)
            read = await chat.set_my_room("vault", starred=True, read_id=team.message)
            assert (read.starred, read.unread, read.room.role) == (True, 0, "member")
            assert await anext(stream) == read
            assert [room async for room in chat.my_rooms()] == [created, read]
            team.commit(account_commands.set_role(team.account("yan"), Role.ADMIN, ADMIN))
            assert await anext(stream) == AccountChanged("yan", "admin")
            assert (await chat.set_my_room("vault", read_id=0, back=True)).unread == 1
            assert await chat.people("o") == ("bob", "zoe")

    asyncio.run(use())
