"""Moving messages over REST and sockets, on one worker."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import patch
from urllib.parse import urlsplit

import pytest

from raftchat.backup.lost_rows import salvage_rows
from raftchat.backup.table_repair import LostKeys
from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.purges import begin_purge
from raftchat.chat.commands import KIND_POST, Command, delete_message, edit_message
from raftchat.chat.keyspaces import Space
from raftchat.chat.messages.message import encode_post
from raftchat.chat.moves.moves import BeginMove
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.server.jobs.moving import Moving
from raftchat.table.keyspace import Keyspace
from tests.support.server.moves import Movers, running_movers
from tests.support.server.people import FAST
from tests.support.server.team import ADMIN, NAME, Office
from tests.support.server.worker import running
from tests.support.storage.exports import Outcome, lines
from tests.support.waiting import wait_for


@pytest.fixture
def team(tmp_path: Path) -> Iterator[Movers]:
    with running_movers(tmp_path) as team:
        yield team


def code(answer: Any) -> str:
    return answer.json().get("code", "")


def texts(messages: list[dict[str, Any]]) -> list[str]:
    return [each["Message"] for each in messages]


def test_moved_thread_keeps_its_authors_times_files_reactions_and_marks(team: Movers) -> None:
    files = [{"Hash": "ab" * 32, "Name": "plan.png", "Type": "image/png", "Size": 8}]
    team.commit(Command(KIND_POST, b"a", encode_post("yan", "the plan", {"Files": files})))
    root = team.state.rooms[b"a"].last_id
    first = team.reply(team.bob, root, "first")
    second = team.write(team.zoe, "second", ReplyTo=first)
    assert team.ask("PATCH", f"/rooms/a/messages/{first}", team.bob, {"Message": "first!"}).is_success
    for path in (f"/rooms/a/messages/{root}/reactions/👍", f"/rooms/a/pins/{root}", f"/me/saved/a/{first}"):
        assert team.ask("PUT", path, team.bob).is_success
    assert team.ask("PUT", f"/me/saved/a/{root}", team.bob, {"RemindAt": "2024-01-01T00:00:00Z"}).is_success
    assert team.ask("PUT", f"/rooms/a/messages/{root}/task", team.zoe, {"Assignee": "bob"}).is_success
    team.thread(team.zoe, root, Following=False)
    before = [team.get(id, "a") for id in (root, first, second)]

    copy = team.moved(team.yan, root, Room="b")

    after = [team.get(copy), *team.replies(copy)]
    assert [each.pop("Moved") for each in after] == [
        {"ID": each["ID"], "PostedAt": each["PostedAt"]} for each in before
    ]
    assert [(each["ReplyTo"], each["Thread"]) for each in after[1:]] == [(copy, copy), (after[1]["ID"], copy)]
    places = ("ID", "PostedAt", "ReplyTo", "Thread", "LastReply", "LastReplyID")
    assert [{k: v for k, v in each.items() if k not in places} for each in after] == [
        {k: v for k, v in each.items() if k not in places} for each in before
    ]
    assert team.texts(team.zoe, "a") == ["Welcome."]
    assert list(team.state.files.references.messages()) == [(copy, b"b")]
    saved = team.ask("GET", "/me/saved", team.bob).json()
    assert [(row["RoomName"], row["Post"]["ID"], "RemindAt" in row) for row in saved] == [
        ("b", after[1]["ID"], False),
        ("b", copy, True),
    ]
    assert [team.thread(each, copy, "b")["Following"] for each in (team.yan, team.bob, team.zoe)] == [True, True, False]
    assert [row["Post"]["ID"] for row in team.ask("GET", "/me/tasks", team.bob).json()] == [copy]
    assert [(row["RoomName"], row["Post"]["ID"]) for row in team.ask("GET", "/search?q=plan", team.bob).json()] == [
        ("b", copy)
    ]
    (line,) = team.state.lines.within(b"a", range(root, root + 1))
    assert (line.target, line.message, line.moved) == (b"b", copy, 3)
    assert team.ask("PATCH", f"/rooms/b/messages/{copy}", team.yan, {"Message": "still mine"}).is_success
    assert team.get(copy)["Moved"]["ID"] == root


def test_message_moved_into_another_thread_takes_its_replies_along(team: Movers) -> None:
    question = team.write(team.zoe, "How?")
    team.reply(team.bob, question, "No idea.")
    answer = team.write(team.yan, "Like this.")
    team.reply(team.zoe, answer, "Thanks.")
    copy = team.moved(team.yan, answer, ReplyTo=question)
    assert texts(team.replies(question, "a")) == ["No idea.", "Like this.", "Thanks."]
    assert team.get(copy, "a")["ThreadOnly"]
    assert team.where(team.bob, answer).json() == {"RoomName": "a", "ID": copy, "Thread": question, "Left": 0}
    assert team.thread(team.yan, question)["Following"]

    alone = team.moved(team.yan, copy, Room="b")
    assert "Thread" not in team.get(alone), "a reply leaves its thread behind"
    assert texts(team.replies(question, "a")) == ["No idea.", "Thanks."]


def test_old_links_lead_on_through_several_moves_for_those_who_may_read_the_target(team: Movers) -> None:
    root = team.write(team.zoe, "secret")
    written = team.get(root, "a")["PostedAt"]
    second = team.moved(team.zoe, root, Room="b")
    third = team.moved(team.zoe, second, "b", Room=NAME)
    assert [team.where(team.yan, *old).json()["ID"] for old in ((root, "a"), (second, "b"))] == [third, third]
    assert team.get(third, NAME)["Moved"] == {"ID": second, "PostedAt": written}
    assert NAME in team.get(root, "a", team.yan)["detail"]
    for answer in (team.where(team.bob, root), team.ask("GET", f"/rooms/a/messages/{root}", team.bob)):
        assert (answer.status_code, NAME in answer.text) == (404, False)
    assert team.where(team.yan, root, "b").status_code == 404
    assert team.moved(team.zoe, root, Room=NAME) == third, "a repeated request gets the same answer"

    assert team.ask("DELETE", f"/rooms/{NAME}/messages/{third}", team.zoe).is_success
    assert team.where(team.yan, root).status_code == 404
    assert not list(team.state.moves.messages())


def test_a_move_needs_the_right_to_the_message_and_to_the_target(team: Movers) -> None:
    ada, root = team.register("ada", Role="admin"), team.write(team.bob, "mine")
    direct = team.ask("POST", "/direct", team.bob, {"Users": ["yan"]}).json()["Name"]
    team.commit(ChangeSettings.of({"Announcements": True}).command(b"b"))
    assert [
        code(team.move(team.yan, root, Room=NAME)),
        code(team.move(team.bob, root, Room=NAME)),
        code(team.move(team.bob, root, Room="nowhere")),
        code(team.move(team.bob, root, Room="b")),
        code(team.move(team.bob, root, Room="a")),
        code(team.move(team.bob, root, ReplyTo=root)),
        code(team.move(team.bob, root, ReplyTo=team.message)),
        code(team.move(team.bob, root)),
        code(team.move(team.bob, root, Room=direct)),
        code(team.move(team.bob, team.write(team.bob, "psst", direct), direct, Room="a", ShowToMore=True)),
        code(team.move(ada, team.message, NAME, Room="a", ShowToMore=True)),
        code(team.move(ada, root, Room="b")),
    ] == [
        *("move_forbidden", "room_not_found", "room_not_found", "announcements_only", "move_pointless"),
        *(
            "move_pointless",
            "message_not_found",
            "room_missing",
            "move_direct",
            "move_direct",
            "message_not_found",
            "",
        ),
    ]


def test_author_moves_others_replies_only_to_a_room_that_they_can_read_and_the_author_does_not_own(
    team: Movers,
) -> None:
    root, alone = team.write(team.yan, "question"), team.write(team.yan, "soliloquy")
    team.reply(team.bob, root)
    team.reply(team.yan, alone)
    team.put(team.yan, "den")
    team.let_in("bob", token=team.yan, room="den")
    team.create("stage", team.yan)  # As its owner, yan could move the thread on to den.
    assert [code(team.move(team.yan, root, Room=room)) for room in ("den", "stage", NAME)] == ["move_takes_replies"] * 3
    team.moved(team.yan, alone, Room="den")
    team.let_in("bob")
    copy = team.moved(team.yan, root, Room=NAME)
    team.put(team.zoe, "attic")
    team.moved(team.zoe, copy, NAME, Room="attic")  # An owner of the thread's room may.


def test_a_move_that_shows_messages_to_more_people_asks_first(team: Movers) -> None:
    asked = team.move(team.zoe, team.message, NAME, Room="a").json()
    assert (asked["code"], asked["values"]) == ("move_shows_more", {"people": 1})
    copy = team.get(team.moved(team.zoe, team.message, NAME, Room="a", ShowToMore=True), "a", team.bob)
    assert NAME not in json.dumps(copy)


def test_a_move_waits_for_the_feature_level(tmp_path: Path) -> None:
    with running(tmp_path, config=FAST, level=6) as worker:
        team = Office(worker)
        answer = team.ask("POST", f"/rooms/{NAME}/messages/{team.message}/move", team.zoe, {"Room": "a"})
        assert code(answer) == "upgrade_pending"


def test_move_keeps_each_message_read_or_unread(team: Movers) -> None:
    for token in (team.yan, team.bob):
        team.write(token, "Hello.", "b")
    root = team.write(team.zoe, "@yan @bob look")
    first, second = team.reply(team.zoe, root, "one"), team.reply(team.zoe, root, "two")
    for token, room, read_id in ((team.yan, "b", second), (team.bob, "b", second), (team.yan, "a", root)):
        assert team.ask("PUT", f"/me/rooms/{room}", token, {"ReadID": read_id}).is_success
    team.thread(team.yan, root, ReadID=first)
    assert [team.count(each) for each in (team.zoe, team.yan, team.bob)] == [0, 1, 3]

    copy = team.moved(team.zoe, root, Room="b")

    assert [team.count(each) for each in (team.zoe, team.yan, team.bob)] == [0, 1, 3]
    assert [team.thread(each, copy, "b")["Unread"] for each in (team.zoe, team.yan, team.bob)] == [0, 1, 2]
    assert [(team.mine("Unread", each)["b"], team.mine("Mentions", each)["b"]) for each in (team.yan, team.bob)] == [
        (0, 0),
        (1, 1),
    ]
    assert team.mine("Unread", team.bob)["a"] == 1, "only the room's welcome"
    assert team.ask("PUT", "/me/rooms/b", team.bob, {"ReadID": copy}).is_success
    assert (team.mine("Unread", team.bob)["b"], team.count(team.bob)) == (0, 2)


def test_the_copy_of_a_deleted_persons_message_does_not_belong_to_a_namesake(team: Movers) -> None:
    root = team.write(team.zoe, "@bob?")
    team.reply(team.bob, root, "by the first bob")
    team.commit(accounts.delete(team.account("bob"), ADMIN))
    bob = team.register("bob")
    copy = team.moved(team.zoe, root, Room="b")
    (reply,) = team.replies(copy)
    assert (reply["User"], reply["NoAccount"], "Mentions" in team.get(copy)) == ("bob", True, False)
    assert code(team.ask("PATCH", f"/rooms/b/messages/{reply['ID']}", bob, {"Message": "mine"})) == "not_author"


def test_replies_during_and_after_a_move_end_up_in_the_moved_thread_in_order(team: Movers) -> None:
    root = team.write(team.yan, "root")
    first = team.reply(team.zoe, root, "1")
    with team.replies_held_back():
        moving = team.move(team.yan, root, Room=NAME).json()
        assert moving["Left"] == 1
        team.reply(team.yan, root, "2")
        assert code(team.ask("POST", "/rooms/a", team.bob, {"Message": "no", "ReplyTo": root})) == "thread_moved"
        assert code(team.move(team.zoe, moving["ID"], NAME, Room="b", ShowToMore=True)) == "move_running"
    team.wait_moved()

    late = {"Message": "3", "ReplyTo": first}
    assert team.ask("POST", "/rooms/a", team.yan, late).headers["Location"].startswith(f"/rooms/{NAME}?")
    refused = team.ask("POST", "/rooms/a", team.bob, late)
    assert (code(refused), NAME in refused.text) == ("thread_moved", False)
    # As from a worker that has not seen the move yet.
    team.commit(Command(KIND_POST, b"a", encode_post("yan", "4", {"ReplyTo": root, "Thread": root})))
    team.wait_moved()
    replies = team.replies(moving["ID"], NAME)
    assert [(each["Message"], "Moved" in each) for each in replies] == [
        ("1", True),
        ("2", True),
        ("3", False),
        ("4", True),
    ]
    assert team.texts(team.bob, "a") == ["Welcome."]


def test_a_copy_is_void_if_its_original_has_changed_meanwhile(team: Movers) -> None:
    root = team.write(team.zoe, "root")
    edited, deleted, _ = (team.reply(team.yan, root, text) for text in ("old", "regretted", "last"))
    changes = [delete_message(b"a", deleted, 0), edit_message(b"a", edited, 0, "yan", "new", FAST, {"Thread": root})]
    copies = Moving._copies

    def overtaken(job: Moving, order: Any) -> list[bytes]:
        records = copies(job, order)
        if order.done and changes:
            team.entries(changes.pop())
        return records

    with patch.object(Moving, "_copies", overtaken):
        copy = team.moved(team.zoe, root, Room="b")
    assert texts(team.replies(copy)) == ["new", "last"]
    assert team.texts(team.zoe, "b").count("new") == 1


def test_replies_stay_where_they_are_if_the_target_is_deleted_during_the_move(team: Movers) -> None:
    root = team.write(team.zoe, "root")
    team.reply(team.yan, root, "stays")
    with team.replies_held_back():
        assert team.move(team.zoe, root, Room="b").is_success
        assert team.ask("DELETE", "/rooms/b", team.register("ada", Role="admin")).is_success
    team.wait_moved()
    assert texts(team.replies(root, "a")) == ["stays"]


def test_a_stream_shows_a_move_as_a_deletion_and_a_post_also_when_it_resumes(team: Movers) -> None:
    root = team.write(team.zoe, "root")
    assert team.ask("PUT", f"/rooms/a/messages/{root}/reactions/👍", team.bob).is_success
    since = team.state.applied_index

    def frames_of(socket: Any) -> list[dict[str, Any]]:
        found: list[dict[str, Any]] = []
        while not found or found[-1].get("Post", {}).get("Message") != "end":
            if {"Post", "Deleted"} & (frame := json.loads(socket.recv(10))).keys():
                found.append(frame)
        return found[:-1]

    with team.socket(team.yan, "?conversation=true") as insider, team.socket(team.bob) as outsider:
        team.wait_subscribed(2)
        copy = team.moved(team.zoe, root, Room=NAME)
        team.write(team.zoe, "end")
        deletion = {"RoomName": "a", "Deleted": {"ID": root, "Moved": True}, "Index": copy - 1}
        both = [deletion, {"RoomName": NAME, "Post": team.get(copy, NAME)}]
        assert (frames_of(insider), frames_of(outsider)) == (both, [deletion])
    for token, expected in ((team.yan, both), (team.bob, [deletion])):
        with team.socket(token, f"?conversation=true&since={since}") as resumed:
            assert frames_of(resumed) == expected


def test_no_position_of_a_stream_reaches_the_index_of_a_deletion_before_its_frame(team: Movers) -> None:
    """Clients drop a frame whose index they have seen, be it in a post, a heartbeat or a page's header."""
    raft, replica = team.worker.raft, team.worker.server._replica
    root = team.write(team.zoe, "root")
    raft.commit_at_once, gap, copies = False, raft.log.last_index + 2, Moving._copies

    def on_quiet_link(job: Moving, order: Any) -> list[bytes]:
        job._services.link._is_quiet = True  # It then sends the next proposal at once, and alone.
        return copies(job, order)

    with patch.object(Moving, "_copies", on_quiet_link):
        team.commit(BeginMove(root, team.account("zoe"), "b", is_author=True).command(b"a"))
        wait_for("the copy", lambda: raft.log.last_index > gap)
    assert raft.proposals[-1] == 2  # No post can come between the entries of one batch.
    team.worker.call(lambda: raft.commit(gap))
    wait_for("the commit", lambda: replica.committed_index == gap)
    assert team.worker.call(lambda: replica.applied_index) == gap - 1
    team.worker.call(raft.commit)
    team.wait_moved()
    assert team.state.moves.redirect(b"a", root).copy == gap + 1


def test_a_copy_opens_no_task_in_a_room_that_has_one_for_each_thread(team: Movers) -> None:
    team.commit(ChangeSettings.of({"TaskPerThread": True}).command(b"b"))
    assert "Task" not in team.get(team.moved(team.zoe, team.write(team.zoe, "no request"), Room="b"))


def test_moved_replies_are_not_unread_for_somebody_who_does_not_follow_the_thread(team: Movers) -> None:
    root = team.write(team.zoe, "root")
    first, _ = team.reply(team.zoe, root, "one"), team.reply(team.zoe, root, "two")
    team.thread(team.yan, root, ReadID=first)
    copy = team.moved(team.zoe, root, Room="b")
    path = f"/me/threads/b?ids={copy}"
    assert [team.ask("GET", path, each).json()[0]["Unread"] for each in (team.yan, team.bob)] == [1, 0]


def test_a_move_brings_no_reply_into_the_view_of_an_announcement_room(team: Movers) -> None:
    announcement, root = team.write(team.zoe, "News", "b"), team.write(team.bob, "root")
    team.write(team.bob, "look at me", ReplyTo=root)
    team.commit(ChangeSettings.of({"Announcements": True}).command(b"b"))
    team.moved(team.bob, root, Room="b", ReplyTo=announcement)
    assert [each["ThreadOnly"] for each in team.replies(announcement)] == [True, True]


@pytest.mark.slow
def test_a_purge_deletes_moved_messages_of_the_account_and_its_hooks(team: Movers) -> None:
    root = team.write(team.zoe, "root")
    hook = urlsplit(team.ask("POST", "/rooms/a/hooks", team.bob, {}).json()["URL"]).path
    team.reply(team.bob, root, "by bob")
    assert team.ask("POST", hook, body={"text": "by his hook", "thread_ts": str(root)}).text == "ok"
    copy = team.moved(team.zoe, root, Room="b")
    assert team.ask("POST", hook, body={"text": "late", "thread_ts": str(root)}).text == "ok"
    assert texts(team.replies(copy)) == ["by bob", "by his hook", "late"]
    team.commit(begin_purge(team.account("bob"), ADMIN))
    wait_for("the purge has ended", lambda: not team.state.purges)
    assert team.replies(copy) == []


@pytest.mark.slow
def test_an_import_keeps_both_times_of_a_moved_message(tmp_path: Path) -> None:
    written = {"PostedAt": "2020-01-01T00:00:00.000Z"}
    line = {"RoomName": "a", "ID": 9, "PostedAt": "2021-01-01T00:00:00.000Z", "User": "zoe", "Message": "moved"}
    outcome = Outcome(tmp_path, ("jsonl", lines(tmp_path / "in.jsonl", line | {"Moved": {"ID": 3} | written})))
    assert (outcome.column("PostedAt"), outcome.column("Moved")) == ([line["PostedAt"]], [written])


def test_salvage_rebuilds_the_lost_index_of_redirects(team: Movers) -> None:
    team.write(team.yan, "Hello.", "b")
    team.moved(team.zoe, team.write(team.zoe, "unread by yan"), Room="b")
    state = team.worker.call(team.state.copy)
    whole = state.state_hash()
    Keyspace(state.table, Space.ORIGINALS_OF_COPY).cut()
    lost = LostKeys(bytes([Space.ORIGINALS_OF_COPY]), bytes([Space.ORIGINALS_OF_COPY, 0xFF]))
    assert salvage_rows(state, [lost], None, [], has_gaps=False, spill=lambda: None) == []
    assert state.state_hash() == whole


def test_move_and_its_old_link_work_by_a_rooms_title_and_after_archiving(team: Movers) -> None:
    root = team.write(team.zoe, "root")
    team.commit(*(ChangeSettings.of({"Title": title}).command(key) for key, title in ((b"a", "Old"), (b"b", "New"))))
    copy = team.moved(team.zoe, root, "Old", Room="New")
    team.commit(ChangeSettings.of({"Archived": True}).command(b"a"))
    assert team.where(team.bob, root, "Old").json()["ID"] == copy
    team.reply(team.bob, root, "late", "Old")
    assert texts(team.replies(copy)) == ["late"]
