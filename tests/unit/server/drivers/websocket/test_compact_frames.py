"""Sockets with `compact=true`: presence as lists, reactions as differences, and read marks, on one worker."""

from __future__ import annotations

import json
from typing import Any

import pytest
from websockets.sync.client import ClientConnection

from raftchat.chat.accounts import account_commands
from raftchat.chat.commands import Command, delete_message, remove_room
from raftchat.chat.conversation.commands import react
from raftchat.ipc.frames import Refusal
from raftchat.server.core.feeds import presence
from raftchat.server.core.services.fanout import conversation_frames, reaction_frames
from raftchat.server.drivers.websocket import marks
from tests.support.server.fake_raft import record
from tests.support.server.team import ADMIN
from tests.support.waiting import wait_for
from tests.unit.server.social_team import People, team

__all__ = ["team"]

CONVERSATION = "?conversation=true&compact=true"
MARKS = "?me=true&compact=true"


def frame(stream: ClientConnection) -> Any:
    return json.loads(stream.recv(timeout=20))


def greeted(stream: ClientConnection) -> ClientConnection:
    assert frame(stream)["Hello"]["Compact"] is True
    return stream


def reaction(team: People, user: str, message: int, *, room: bytes = b"hall", on: bool = True) -> Command:
    return react(room, message, team.account(user), "👍", on)


def reacted(message: int, added: list[str], removed: list[str]) -> dict[str, Any]:
    return {"ID": message, "Emoji": "👍", "Added": added, "Removed": removed}


def read(room: Any, message: Any) -> str:
    return json.dumps({"Read": {"RoomName": room, "ID": message}})


@pytest.fixture
def held(team: People, monkeypatch: pytest.MonkeyPatch) -> int:
    """The ID of a message in the hall. Only the first reaction is sent without a cause."""
    monkeypatch.setattr(reaction_frames, "HOLD_MIN_S", 3600)
    return team.say("hall", "applaud this")


def test_other_sockets_get_a_crowded_message_once_for_many_reactions_and_can_resume_from_it(
    team: People, held: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(conversation_frames, "CROWD", 1)
    with team.socket(team.bob, "?conversation=true") as socket:
        team.wait_subscribed(1)
        team.commit(reaction(team, "zoe", held))
        first = frame(socket)
        team.commit(reaction(team, "yan", held))
        team.commit(reaction(team, "yan", team.message, room=b"vault"))
        team.commit(reaction(team, "zoe", held, on=False))
        later = team.say("hall", "later")
        merged = frame(socket)
        assert [each["Changed"]["Reactions"][0]["Users"] for each in (first, merged)] == [["zoe"], ["yan"]]
        assert frame(socket)["Post"]["ID"] == later
    assert first["Index"] <= merged["Index"] == later - 4, "the entry before the first reaction that was held"


def test_presence_comes_as_lists_whose_changes_are_merged(team: People, monkeypatch: pytest.MonkeyPatch) -> None:
    query = "?presence=true&compact=true"
    with team.socket(team.yan, query) as yan, team.socket(team.yan, "?presence=true") as released:
        team.wait_subscribed(2)
        team.signal("online", "second worker", [team.account("zoe")])
        team.signal("online", "third worker", [team.account("bob")])
        team.signal("online", "fourth worker", [team.account("yan")])
        assert team.told(yan, "Present") == [{"Online": ["zoe"], "Offline": []}]
        team.wait(1)
        assert team.told(yan, "Present") == [{"Online": ["bob", "yan"], "Offline": []}]
        assert team.told(released, "Presence") == [{"User": name, "Online": True} for name in ("zoe", "bob", "yan")]
        monkeypatch.setattr(presence, "NAMES_MAX", 2)
        with team.socket(team.yan, query) as later:
            assert [each["Online"] for each in team.told(later, "Present")] == [["zoe", "bob"], ["yan"]]
        team.wait(presence.EXPIRY_S + presence.INTERVAL_S)
        (left,) = team.told(yan, "Present")
        assert (left["Online"], sorted(left["Offline"])) == ([], ["bob", "zoe"])
        with team.socket(team.yan, query) as later:
            assert team.told(later, "Present") == [{"Online": ["yan"], "Offline": []}]


def test_a_token_for_some_rooms_gets_no_lists_and_marks_no_other_room(team: People) -> None:
    team.signal("online", "second worker", [team.account("zoe")])
    token = team.ask("POST", "/me/tokens", team.yan, {"Rooms": ["vault"]}).json()["Token"]
    with team.socket(token, "?room=vault&presence=true&compact=true") as limited:
        assert team.told(limited, "Present") == []
        limited.send(read("hall", 1))
        assert frame(limited)["Error"]["code"] == "room_forbidden"


def test_reactions_are_merged_and_go_ahead_of_the_next_frame(team: People, held: int) -> None:
    with team.socket(query=CONVERSATION) as guest, team.socket(query="?conversation=true") as released:
        team.wait_subscribed(2)
        team.commit(reaction(team, "zoe", held))
        assert frame(greeted(guest)) == {"RoomName": "hall", "Reacted": reacted(held, ["zoe"], []), "AsOf": held + 1}
        for user, on in (("yan", True), ("yan", True), ("bob", True), ("zoe", False)):
            team.commit(reaction(team, user, held, on=on))
        later = team.say("hall", "later")
        assert frame(guest)["Reacted"] == reacted(held, ["yan", "bob"], ["zoe"])
        assert frame(guest)["Post"]["ID"] == later
        assert [each["Reactions"][0]["Count"] for each in team.told(released, "Changed")] == [1, 2, 3, 2]


def test_held_reactions_come_without_a_further_frame(team: People, held: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(reaction_frames, "HOLD_MIN_S", 0.1)
    with team.socket(query=CONVERSATION) as guest:
        greeted(guest)
        for user in ("zoe", "yan"):
            team.commit(reaction(team, user, held))
        assert [frame(guest)["Reacted"]["Added"] for _ in range(2)] == [["zoe"], ["yan"]]


def test_reactions_in_a_room_that_is_not_shown_wait_until_it_is(team: People, held: int, monkeypatch) -> None:
    monkeypatch.setattr(reaction_frames, "UNSHOWN_MAX_S", 3600)
    query = f"{CONVERSATION}&focus=true"
    with team.socket(team.yan, f"{query}&show=hall") as watching, team.socket(team.bob, query) as elsewhere:
        greeted(watching), greeted(elsewhere)
        team.commit(reaction(team, "zoe", held))
        assert frame(watching)["Reacted"]["Added"] == ["zoe"]
        team.commit(reaction(team, "yan", held))
        elsewhere.send(json.dumps({"Show": {"Rooms": ["hall"]}}))
        assert frame(elsewhere)["Reacted"]["Added"] == ["zoe", "yan"]


def test_a_guest_with_focus_gets_the_reactions_of_all_rooms_at_once(team: People, held: int, monkeypatch) -> None:
    monkeypatch.setattr(reaction_frames, "UNSHOWN_MAX_S", 3600)
    with team.socket(query=f"{CONVERSATION}&focus=true") as guest:
        greeted(guest)
        team.commit(reaction(team, "zoe", held))
        assert frame(guest)["Reacted"]["Added"] == ["zoe"]


def test_reactions_in_a_room_that_is_never_shown_come_after_the_longest_hold(
    team: People, held: int, monkeypatch
) -> None:
    monkeypatch.setattr(reaction_frames, "UNSHOWN_MAX_S", 0.05)
    with team.socket(team.bob, f"{CONVERSATION}&focus=true") as elsewhere:
        greeted(elsewhere)
        for user in ("zoe", "yan"):
            team.commit(reaction(team, user, held))
            assert frame(elsewhere)["Reacted"]["Added"] == [user]


def test_an_own_reaction_is_not_held(team: People, held: int) -> None:
    with team.socket(team.yan, CONVERSATION) as yan:
        greeted(yan)
        for user in ("zoe", "bob", "yan"):
            team.commit(reaction(team, user, held))
        assert [frame(yan)["Reacted"]["Added"] for _ in range(2)] == [["zoe"], ["bob", "yan"]]


def test_a_resumed_stream_gets_the_reactions_that_were_held_when_it_broke(team: People, held: int) -> None:
    with team.socket(query=CONVERSATION) as guest:
        since = frame(guest)["Hello"]["Since"]
        for user in ("zoe", "yan"):
            team.commit(reaction(team, user, held))
        assert "Index" not in frame(guest)
    with team.socket(query=f"{CONVERSATION}&since={since}") as guest:
        assert frame(greeted(guest))["Changed"]["Reactions"] == [{"Emoji": "👍", "Count": 2, "Users": ["zoe", "yan"]}]
        team.commit(reaction(team, "bob", held))
        assert team.told(guest, "Reacted") == [reacted(held, ["bob"], [])]


def test_a_reaction_never_comes_before_its_message(team: People, held: int) -> None:
    def post_and_react() -> None:
        team.worker.raft.append(record("hall", "new"))
        team.entries(reaction(team, "zoe", held + 1))

    with team.socket(query=CONVERSATION) as guest:
        greeted(guest)
        team.worker.call(post_and_react)
        assert frame(guest)["Post"]["ID"] == held + 1
        assert frame(guest)["Changed"]["Reactions"][0]["Users"] == ["zoe"]


def test_a_deleted_account_s_held_reaction_is_taken_back(team: People, held: int) -> None:
    with team.socket(query=CONVERSATION) as guest:
        greeted(guest)
        team.commit(reaction(team, "zoe", held))
        team.commit(reaction(team, "bob", held), account_commands.delete(team.account("bob"), ADMIN))
        assert [frame(guest)["Reacted"]["Added"] for _ in range(2)] == [["zoe"], ["bob"]]
        assert frame(guest)["Changed"]["Reactions"][0]["Users"] == ["zoe"]


def test_a_held_reaction_is_dropped_with_its_message_even_if_another_socket_got_it(team: People, held: int) -> None:
    with team.socket(team.yan, CONVERSATION) as yan, team.socket(query=CONVERSATION) as guest:
        greeted(yan), greeted(guest)
        for user in ("zoe", "yan"):
            team.commit(reaction(team, user, held))
        assert [frame(yan)["Reacted"]["Added"] for _ in range(2)] == [["zoe"], ["yan"]]
        team.commit(delete_message(b"hall", held, 0))
        assert team.told(guest, "Reacted") == [reacted(held, ["zoe"], [])]


@pytest.mark.parametrize("ending", ["none", "taken out", "removed"])
def test_held_reactions_of_a_private_room_reach_only_its_members(team: People, held: int, ending: str) -> None:
    with (
        team.socket(team.yan, CONVERSATION) as yan,
        team.socket(team.bob, CONVERSATION) as bob,
        team.socket(team.yan, f"{CONVERSATION}&room=hall") as elsewhere,
    ):
        team.wait_subscribed(3)
        team.commit(reaction(team, "zoe", held))
        team.commit(reaction(team, "zoe", team.message, room=b"vault"))
        if ending == "taken out":
            assert team.take_out("yan").is_success
        elif ending == "removed":
            team.commit(remove_room(b"vault"))
        told = [[each["ID"] for each in team.told(stream, "Reacted")] for stream in (yan, bob, elsewhere)]
        assert told == [[held, team.message] if ending == "none" else [held], [held], [held]]


def test_marks_of_many_sockets_share_an_entry_and_are_answered_by_records(
    team: People, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(marks, "_GATHER_S", 3)
    last = team.say("hall", "one", "two")
    with team.socket(team.yan, MARKS) as yan, team.socket(team.zoe, MARKS) as zoe:
        greeted(yan), greeted(zoe)
        for stream, message in ((yan, last - 1), (yan, last - 2), (zoe, 2**60)):
            stream.send(read("hall", message))
        records = [frame(stream)["MyRoom"] for stream in (yan, zoe)]
        assert [(each["ReadID"], each["Unread"]) for each in records] == [(last - 1, 1), (last, 0)]
        assert records[0] == next(each for each in team.ask("GET", "/me/rooms", team.yan).json() if each["Unread"])
        monkeypatch.setattr(marks, "_GATHER_S", 0)
        yan.send(read("hall", 1))
        assert frame(yan)["MyRoom"] == records[0]
        assert team.state.applied_index == last + 1


def test_a_mark_counts_right_after_a_token_and_right_before_a_close(team: People) -> None:
    last = team.say("hall", "one")
    with team.socket(query=MARKS) as stream:
        stream.send(json.dumps({"Token": team.yan}))
        stream.send(read("hall", last))
    wait_for("the mark", lambda: team.mine("ReadID")["hall"] == last)


def test_a_room_that_was_joined_by_a_mention_stays_when_the_socket_marks_it(team: People) -> None:
    team.set("hall", Starred=True)
    mention = team.post(team.zoe, "@yan", "new").json()["ID"]
    with team.socket(team.yan, MARKS) as yan:
        greeted(yan).send(read("new", mention))
        assert frame(yan)["MyRoom"].items() >= {"Name": "new", "ReadID": mention, "Joined": True}.items()


def test_a_refused_mark_is_named_in_its_error(team: People, monkeypatch: pytest.MonkeyPatch) -> None:
    def refusal(stream: ClientConnection, text: str) -> tuple[str, Any]:
        stream.send(text)
        answer = frame(stream)
        return answer["Error"]["code"], answer["Read"]

    hall = {"RoomName": "hall", "ID": team.say("hall", "one")}
    valid = json.dumps({"Read": hall})
    with team.socket(team.bob, MARKS) as bob, team.socket(query=MARKS) as guest:
        assert refusal(greeted(guest), valid) == ("login_required", hall)
        greeted(bob)
        for room in ("vault", "nowhere"):
            assert refusal(bob, read(room, 5)) == ("room_not_found", {"RoomName": room, "ID": 5})
        for number in (-1, 2**64, 1.5, True, "1", None):
            assert refusal(bob, read("hall", number)) == ("read_id_invalid", None)
        for text, code in (
            (read(1, 1), "room_missing"),
            (read("a/b", 1), "room_slash"),
            ('{"Read":[]}', "room_missing"),
            ('{"Read"', "invalid_json"),
        ):
            assert refusal(bob, text) == (code, None)
        team.worker.raft.refuse = Refusal.DISK_FULL
        assert refusal(bob, valid) == ("disk_full", hall)
        team.worker.raft.refuse, team.worker.raft.leaderless_reads = None, True
        assert refusal(bob, valid) == ("no_leader", hall)
        team.worker.raft.leaderless_reads = False
        monkeypatch.setattr(marks, "WAITING_MAX", 0)
        assert refusal(bob, valid) == ("overloaded", hall)
    assert team.mine("ReadID", team.bob) == {"hall": 0}


def test_a_socket_that_is_not_compact_cannot_mark(team: People) -> None:
    with team.socket(team.yan, "?epoch=0") as released:
        assert "Compact" not in frame(released)["Hello"]
        released.send(read("hall", 1))
        answer = frame(released)
        assert (answer["Error"]["code"], list(answer)) == ("room_missing", ["Error", "Key"])
