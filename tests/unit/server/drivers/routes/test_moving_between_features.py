"""A move together with streams, the trash, polls, confirmations and bots' layouts, on one worker."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

from raftchat.chat.rooms.trash import TrashRoom
from raftchat.server.jobs.moving import Moving
from tests.support.server.moves import Movers, running_movers
from tests.support.server.team import NAME
from tests.support.waiting import wait_for

ONE, TWO = "1\ufe0f\u20e3", "2\ufe0f\u20e3"
BUTTON = [{"Type": "controls", "Controls": [{"Type": "button", "Name": "go", "Label": "Go"}]}]


@pytest.fixture
def team(tmp_path: Path) -> Iterator[Movers]:
    with running_movers(tmp_path) as team:
        yield team


def reactions(message: dict[str, Any]) -> dict[str, list[str]]:
    return {each["Emoji"]: each["Users"] for each in message["Reactions"]}


def next_with(socket: Any, name: str) -> dict[str, Any]:
    while name not in (frame := json.loads(socket.recv(10))):
        pass
    return frame[name]


def without_repeats(socket: Any) -> list[tuple[str, int]]:
    """Return the posts and deletions up to the post `end`, skipping repeated indexes as a client does."""
    found, position = [], 0
    while (frame := json.loads(socket.recv(10))).get("Post", {}).get("Message") != "end":
        for kind in {"Post", "Deleted", "Changed"} & frame.keys():
            index = frame.get("Index", frame[kind]["ID"])
            if index > position and kind != "Changed":
                found.append((kind, frame[kind]["ID"]))
            position = max(position, index)
    return found


@pytest.mark.parametrize("flags", ["", "conversation=true"])
def test_a_client_that_skips_indexes_it_has_seen_gets_every_deletion_of_a_move(team: Movers, flags: str) -> None:
    root = team.write(team.yan, "root")
    originals = [root, *(team.reply(team.zoe, root, text) for text in "123")]
    since = team.state.applied_index
    with team.socket(team.yan, f"?{flags}") as live:
        team.wait_subscribed(1)
        copy = team.moved(team.yan, root, Room=NAME)
        team.write(team.zoe, "end")
        copies = [copy, *(each["ID"] for each in team.replies(copy, NAME))]
        expected = [x for old, new in zip(originals, copies, strict=True) for x in (("Deleted", old), ("Post", new))]
        assert without_repeats(live) == expected
    with team.socket(team.yan, f"?{flags}&since={since}") as resumed:
        assert without_repeats(resumed) == expected


@pytest.mark.parametrize("trashed", "ab")
def test_a_move_waits_while_one_of_its_rooms_is_in_the_trash_and_then_goes_on(team: Movers, trashed: str) -> None:
    ada, root = team.register("ada", Role="admin"), team.write(team.zoe, "root")
    team.reply(team.yan, root, "follows")
    copies, trashings = Moving._copies, [TrashRoom(0).command(trashed.encode())]

    def overtaken(job: Moving, order: Any) -> list[bytes]:
        records = copies(job, order)
        if order.done and trashings:
            team.entries(trashings.pop())
        return records

    with patch.object(Moving, "_copies", overtaken):
        with team.replies_held_back():
            copy = team.move(team.zoe, root, Room="b").json()["ID"]
        wait_for("the room is in the trash", lambda: team.state.trash.rooms)
    team.write(team.zoe, "later", NAME)
    assert team.replies(copy) == []

    assert team.ask("POST", f"/rooms/{trashed}/restore", ada).is_success
    team.wait_moved()
    assert ([each["Message"] for each in team.replies(copy)], team.replies(root, "a")) == (["follows"], [])


def test_a_moved_poll_keeps_its_votes_and_takes_new_ones_until_it_is_closed(team: Movers) -> None:
    poll = team.ask("POST", "/rooms/a/polls", team.zoe, {"Question": "Lunch?", "Options": ["Pizza", "Soup"]}).json()
    for token in (team.yan, team.bob):
        assert team.ask("PUT", f"/rooms/a/messages/{poll['ID']}/reactions/{ONE}", token).is_success
    before = team.get(poll["ID"], "a")

    copy = team.moved(team.zoe, poll["ID"], Room="b")
    assert [team.get(copy)[name] for name in ("Poll", "Reactions")] == [before["Poll"], before["Reactions"]]
    assert team.ask("PUT", f"/rooms/b/messages/{copy}/reactions/{TWO}", team.bob).is_success
    assert reactions(team.get(copy)) == {ONE: ["yan"], TWO: ["bob"]}
    assert team.ask("PUT", f"/rooms/b/polls/{copy}", team.zoe, {"Closed": True}).is_success
    assert team.get(copy)["Moved"]["PostedAt"] == before["PostedAt"]

    back = team.moved(team.zoe, copy, "b", Room="a")
    assert team.ask("PUT", f"/rooms/a/messages/{back}/reactions/{TWO}", team.yan).json()["code"] == "poll_closed"
    assert reactions(team.get(back, "a")) == {ONE: ["yan"], TWO: ["bob"]}


def test_a_moved_request_for_confirmation_keeps_who_has_confirmed_and_stays_uneditable(team: Movers) -> None:
    for token in (team.yan, team.bob):
        team.write(token, "here", "b")
    asking = team.write(team.zoe, "Lock the door", Confirm=True)
    assert team.ask("PUT", f"/rooms/a/messages/{asking}/reactions/✅", team.yan).is_success

    path = f"/rooms/b/messages/{(copy := team.moved(team.zoe, asking, Room='b'))}"
    assert (team.get(copy)["Confirm"], reactions(team.get(copy))) == (True, {"✅": ["yan"]})
    assert team.ask("GET", f"{path}/missing", team.zoe).json() == {"Asked": 2, "Missing": ["bob"]}
    assert not team.ask("PATCH", path, team.zoe, {"Message": "Leave it open"}).is_success


def test_a_click_on_a_moved_layout_reaches_its_bot_which_can_edit_the_copy(team: Movers) -> None:
    ada = team.register("ada", Role="admin")
    bot = team.ask("POST", "/team/bots", ada, {"Name": "clerk"}).json()["Token"]
    original = team.write(bot, "Deploy?", Layout=BUTTON)
    layout = team.get(original, "a")["Layout"]

    copy = team.moved(ada, original, Room="b")
    assert team.get(copy)["Layout"] == layout
    with team.socket(bot, "?interactions=true") as socket:
        team.wait_subscribed(1)
        answer = team.ask("POST", f"/rooms/b/messages/{copy}/clicks", team.bob, {"Control": "go"})
        assert answer.is_success, answer.text
        click = next_with(socket, "Click")
    assert (click["RoomName"], click["ID"]) == ("b", copy)
    assert team.ask("PATCH", f"/rooms/b/messages/{copy}", bot, {"Message": "Deployed."}).is_success
    assert (team.get(copy)["Message"], team.get(copy)["Moved"]["ID"]) == ("Deployed.", original)


def test_a_moved_thread_keeps_the_time_of_its_last_reply(team: Movers) -> None:
    root = team.write(team.zoe, "root")
    written = team.get(team.reply(team.yan, root, "answer"), "a")["PostedAt"]
    team.worker.raft.time_ms += 3_600_000
    copy = team.moved(team.zoe, root, Room="b")
    (thread,) = team.ask("GET", f"/me/threads/b?ids={copy}", team.zoe).json()
    assert thread["LastReplyAt"] == written
