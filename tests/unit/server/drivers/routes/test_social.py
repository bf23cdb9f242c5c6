"""Direct rooms, topics, typing, presence and the claims of notifications, on one worker."""

from __future__ import annotations

import itertools
from typing import Any

import pytest

from raftchat.chat.accounts import account_commands
from raftchat.chat.commands import remove_room, set_retention
from raftchat.chat.retention.policy import Policy
from raftchat.chat.rooms import access_commands, direct, topics
from raftchat.chat.rooms.access_commands import RoomRole
from raftchat.server.core.feeds.presence import EXPIRY_S, INTERVAL_S
from raftchat.server.core.services import claims as notifications
from raftchat.server.core.services.claims import Claims
from tests.support.server.people import member
from tests.support.server.team import ADMIN
from tests.unit.server.social_team import People, team

__all__ = ["team"]


def test_the_same_people_get_the_same_room_and_nobody_else_sees_it(team: People) -> None:
    made = team.direct(team.zoe, "YAN").json()
    name = made["Name"]
    assert made["Direct"] == ["yan", "zoe"]
    team.commit(direct.open_direct(b"late", map(team.account, made["Direct"])))
    assert team.direct(team.yan, "zoe", "yan", "zoe").json() == made
    assert team.mine("Direct") == {name: ["yan", "zoe"], "hall": None, "vault": None}
    assert team.post(team.zoe, "psst", name).status_code == 201
    assert [team.texts(token, name) for token in (team.yan, team.bob, "")] == [["psst"], [], []]
    assert team.ask("GET", "/rooms", team.bob).json() == ["hall"]
    assert team.direct(team.bob, "zoe", "yan").json()["Name"] != name
    team.commit(direct.open_direct(b"hall", map(team.account, ("bob", "yan"))))
    assert team.texts("", "hall") == ["hello"]
    team.say("direct", "a room of that name")
    assert team.ask("GET", "/direct").status_code == 307


def test_the_people_of_a_direct_room_never_change(team: People) -> None:
    name = team.direct(team.zoe, "yan").json()["Name"]
    key, bob = name.encode(), team.account("bob")
    team.commit(
        access_commands.set_member(key, bob, RoomRole.OWNER, ADMIN),
        access_commands.remove_member(key, team.account("yan"), ADMIN),
        access_commands.open_to_all(key, ADMIN),
    )
    assert team.let_in("bob", room=name).json()["code"] == "room_direct"
    assert team.ask("DELETE", f"/rooms/{name}/members/zoe", team.zoe).json()["code"] == "room_direct"
    assert tuple(team.state.access.rooms[key].members) == team.state.directs.people[key]
    team.post(team.zoe, "removed", name)
    team.commit(remove_room(key))
    assert team.put(team.bob, name).status_code == 403
    assert team.direct(team.yan, "zoe").json()["Name"] == name
    team.post(team.zoe, "kept", name)
    team.commit(account_commands.delete(team.account("yan"), ADMIN))
    heir = member(team.worker, "yan")
    assert team.direct(heir, "zoe").json()["Name"] != name
    assert (team.texts(heir, name), team.texts(team.zoe, name)) == ([], ["kept"])
    assert team.mine("Direct", team.zoe)[name] == ["zoe"]


def test_refusals_and_limits(team: People, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(direct, "OPENED_MAX", 1)
    assert team.direct(team.zoe, "yan").is_success
    assert team.topic(team.zoe, "vault", topics.fitted("ü\n" * 999)).is_success
    for answer, code in (
        (team.direct("", "yan"), "login_required"),
        *((team.direct(team.zoe, *users), "users_invalid") for users in ([], [1], ["yan"] * 10)),
        (team.direct(team.zoe, "nobody"), "account_not_found"),
        (team.direct(team.zoe, "bob"), "too_many_private_rooms"),
        (team.topic("", "hall", "x"), "login_required"),
        (team.topic(team.bob, "vault", "x"), "room_not_found"),
        (team.ask("GET", "/rooms/vault/topic", team.bob), "room_not_found"),
        (team.topic(team.bob, "hall", 1), "topic_wrong_type"),
        (team.topic(team.bob, "hall", "ü" * 501), "topic_too_long"),
        (team.topic(team.bob, "hall", "a\nb"), "topic_control_character"),
        (team.ask("GET", "/me/presence"), "login_required"),
        (team.ask("POST", "/me/notifications", team.bob, {"RoomName": "hall", "ID": "1"}), "notification_invalid"),
    ):
        assert answer.json()["code"] == code
    assert team.direct(team.bob, "zoe").is_success


def test_a_topic_reaches_the_readers_that_ask_and_ends_with_its_room(team: People) -> None:
    query, since = "?conversation=true", team.state.applied_index
    with team.socket(team.yan, query) as yan, team.socket(team.bob, query) as bob, team.socket(team.yan) as old:
        for room, text in (("vault", "secret"), ("hall", "open"), ("hall", "open"), ("hall", "")):
            assert team.topic(team.yan, room, text).json() == {"Topic": text}
        assert [team.told(each, "Topic") for each in (yan, bob, old)] == [["secret", "open", ""], ["open", ""], []]
    for token, missed in ((team.yan, ["secret", ""]), (team.bob, [""])):
        with team.socket(token, f"{query}&since={since}") as stream:
            assert team.told(stream, "Topic") == missed
    assert [room.get("Topic") for room in team.ask("GET", "/rooms?details=true", team.yan).json()] == [None, "secret"]
    team.put(team.zoe, "plan")
    assert team.topic(team.zoe, "plan", "secret").is_success
    team.put(team.zoe, "plan", private=False)
    team.commit(remove_room(b"vault"))
    assert b"secret" not in team.state.encode()


def test_typing_is_told_to_readers_once_in_a_while_and_is_not_in_the_log(team: People) -> None:
    query, index, zoe = "?presence=true", team.state.applied_index, team.account("zoe")
    with team.socket(team.yan, query) as yan, team.socket(team.bob, query) as bob, team.socket(team.yan) as old:
        bob.send('{"Typing":{"RoomName":"vault"}}')
        for _ in range(2):
            assert team.ask("POST", "/rooms/vault/typing", team.zoe).status_code == 204
        team.signal("typing", zoe, "hall", index)
        told = [team.told(each, "Typing") for each in (bob, yan, old)]
        assert told == [[], [{"RoomName": "vault", "User": "zoe"}], []]
        assert team.state.applied_index == index
        team.wait(INTERVAL_S)
        # The sender knows already that yan is out.
        team.signal("typing", zoe, "vault", index + 1)
        team.signal("typing", "malformed")
        team.signal("of a newer version")
        team.take_out("yan")
        yan.send('{"Typing":{"RoomName":"hall"}}')
        assert team.told(yan, "Typing") == team.told(bob, "Typing") == [{"RoomName": "hall", "User": "yan"}]


def test_presence_ignores_a_reload_and_expires_with_its_worker(team: People) -> None:
    zoe, query = team.account("zoe"), "?presence=true"
    team.signal("online", "other", [zoe])
    with team.socket(team.yan, query) as yan, team.socket("", query) as guest:
        team.wait(1)
        assert team.told(yan, "Presence") == [{"User": "zoe", "Online": True}, {"User": "yan", "Online": True}]
        team.signal("online", "other", [])
        team.wait(1)
        team.signal("online", "third", [zoe])
        team.wait(EXPIRY_S)
        assert team.told(yan, "Presence") == []
        team.wait(INTERVAL_S)
        team.signal("online", "other", [zoe])
        assert team.told(yan, "Presence") == [{"User": "zoe", "Online": False}]
        assert team.ask("GET", "/me/presence", team.bob).json() == [{"User": "yan"}]
        team.wait(INTERVAL_S)
        assert team.told(yan, "Presence") == [{"User": "zoe", "Online": True}]
        assert team.told(guest, "Presence") == []


def test_the_first_claim_of_an_unread_message_wins(team: People) -> None:
    def shows(token: str, message: int) -> bool:
        return bool(team.ask("POST", "/me/notifications", token, {"RoomName": "vault", "ID": message}).json()["Show"])

    read, deleted, elsewhere, new = (team.post(team.zoe).json()["ID"] for _ in range(4))
    team.set("vault", ReadID=read)
    team.ask("DELETE", f"/rooms/vault/messages/{deleted}", team.zoe)
    team.signal("claim", team.account("yan"), elsewhere, "of another worker")
    assert not any(shows(team.yan, message) for message in (read, deleted, elsewhere, 2**64 - 1))
    assert [shows(token, new) for token in (team.bob, team.yan, team.yan, team.zoe)] == [False, True, False, True]


def test_a_claim_whose_signal_is_lost_is_repeated(team: People, monkeypatch: pytest.MonkeyPatch) -> None:
    def claim() -> Any:
        message = team.post(team.zoe).json()["ID"]
        return team.ask("POST", "/me/notifications", team.yan, {"RoomName": "vault", "ID": message}).json()

    services = team.worker.server._services
    send, lost = services.link.send_signal, iter([True, True])
    monkeypatch.setattr(notifications, "REPEAT_S", 0.01)
    monkeypatch.setattr(services.link, "send_signal", lambda *a, **k: next(lost, False) or send(*a, **k))
    assert claim() == {"Show": True}
    lost = itertools.repeat(True)
    monkeypatch.setattr(Claims.of(services), "_timeout_s", 0.03)
    assert claim()["code"] == "overloaded"


def test_no_room_is_created_beyond_max_rooms(team: People) -> None:
    team.commit(set_retention(b"", Policy(max_rooms=3)))
    assert [team.create(room).status_code for room in ("third", "third", "hall")] == [201, 200, 200]
    assert team.create("fourth").json()["code"] == "too_many_rooms"
    team.commit(remove_room(b"third"))
    assert team.create("fourth").status_code == 201
    team.say("posted", "retention would never unlist it")
    assert team.create("posted").is_success
    team.say("another", "nor this one")
    assert team.create("another").status_code == 409


def test_an_administrator_lists_private_rooms_without_their_topics(team: People) -> None:
    name = team.direct(team.zoe, "yan").json()["Name"]
    for room in (name, "hall", "vault"):
        team.topic(team.zoe, room, "words").raise_for_status()
    team.commit(account_commands.set_role(team.account("bob"), account_commands.Role.ADMIN, ADMIN))
    listed = team.ask("GET", "/rooms?all=true&details=true", team.bob).json()
    assert {room["Name"]: room.get("Topic") for room in listed} == {name: None, "hall": "words", "vault": None}
