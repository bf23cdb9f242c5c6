"""What is meant for a person, over REST on one worker: quiet threads, following, the inbox, and what counts as read."""

from __future__ import annotations

import json
import random
from collections.abc import Iterator
from pathlib import Path

import pytest

from raftchat.chat.accounts.settings import ChangePersonSettings
from raftchat.chat.attention.done_marks import MarkDone
from raftchat.chat.attention.push import NoteProgress
from raftchat.chat.attention.quiet import Quiet, SetQuiet
from raftchat.chat.attention.read_before import ReadAll
from raftchat.chat.attention.threads import BeginThread, mark_thread
from raftchat.chat.commands import Command
from raftchat.chat.state import COMMANDS, ChatState
from raftchat.maintenance.sweep import may_erase
from raftchat.server.core.views import inbox
from tests.support.rest import problem
from tests.support.server.people import FAST, member
from tests.support.server.plain_inbox import Person, Said, act_at_random, go_back_at_random, require_plain_scan
from tests.support.server.team import NAME, Office
from tests.support.server.worker import running


@pytest.fixture
def office(tmp_path: Path) -> Iterator[Office]:
    with running(tmp_path, config=FAST) as worker:
        office = Office(worker)
        yield office
        assert ChatState.decode(encoded := office.worker.call(office.state.encode)).encode() == encoded


def test_an_answer_reaches_who_asked_and_leaves_the_room_quiet(office: Office) -> None:
    question = office.write(office.yan, "who knows?")
    office.ask("PUT", "/me/rooms/a", office.bob, {"ReadID": question})
    with office.socket(office.yan, "?threads=true&room=a") as socket:
        office.wait_subscribed(1)
        answer = office.reply(office.zoe, question)
        told = {"RoomName": "a", "ID": question, "Following": True, "ReadID": office.account("yan")}
        assert json.loads(socket.recv(10)) == {"MyThread": told}
        assert json.loads(socket.recv(10))["Post"]["ThreadOnly"] is True
    assert office.inbox(office.yan) == office.inbox(office.yan, "unread=true") == [(answer, "reply", False)]
    assert office.inbox(office.bob) == office.inbox(office.zoe) == []
    assert office.mine("Unread", office.bob)["a"] == 0
    assert office.texts(room="a") == ["who knows?", "an answer"], "released programs get it as a message of the room"

    office.ask("PUT", "/me/rooms/a", office.yan, {"ReadID": answer})
    (shown,) = office.ask("GET", f"/me/threads/a?ids={question}", office.yan).json()
    assert (office.count(office.yan), shown["Unread"], shown["People"], shown["Replies"]) == (1, 1, ["zoe"], 1)
    assert office.thread(office.yan, question, ReadID=answer)["Unread"] == office.count(office.yan) == 0
    assert office.ask("GET", f"/me/threads/a?ids={question}", office.zoe).json()[0]["Unread"] == 0, "one's own reply"


def test_an_edit_keeps_a_reply_in_its_thread_and_search_finds_it(office: Office) -> None:
    answer = office.reply(office.zoe, office.write(office.yan, "who knows?"), "@bob does")
    assert [each["Post"]["ID"] for each in office.ask("GET", "/me/mentions", office.bob).json()] == [answer]
    office.ask("PATCH", f"/rooms/a/messages/{answer}", office.zoe, {"Message": "nobody"})
    assert office.ask("GET", "/search?q=nobody").json()[0]["Post"]["ThreadOnly"] is True


def test_a_newcomer_has_no_unread_history_but_can_mark_it_as_unread(office: Office) -> None:
    first, last = office.write(office.zoe, "@all hello"), office.write(office.zoe, "@new are you there?")
    office.worker.client.headers.clear()
    new = member(office.worker, "new")
    assert (office.mine("Unread", new)["a"], office.mine("ReadID", new)["a"], office.inbox(new)) == (0, last, [])
    assert office.ask("PUT", "/me/rooms/a?back=true", new, {"ReadID": first}).json()["Unread"] == 1


def test_a_room_that_was_joined_by_a_mention_stays_when_everything_is_marked_as_read(office: Office) -> None:
    office.write(office.zoe, "hello")
    office.set("a", Starred=True)
    for room, text in {"invited": "@yan", "left": "@yan", "called": "@all", "other": "hello"}.items():
        office.write(office.zoe, text, room)
    office.set("left", Joined=False)
    joined = office.mine("Joined")
    assert joined.items() >= {"invited": True, "left": False, "called": False, "other": False}.items()
    assert office.ask("POST", "/me/read", office.yan).status_code == 204
    assert office.mine("Joined") == joined


def test_groups_reach_only_who_has_joined_and_bring_nobody_back(office: Office) -> None:
    office.write(office.zoe, "hello")
    office.set("a", Joined=False)
    called = [office.write(office.zoe, text, room) for text, room in (("@here", "a"), ("@all", "new"))]
    assert (office.inbox(office.yan), office.count(office.yan)) == ([], 0)
    assert [[office.mine(field)[room] for room in ("a", "new")] for field in ("Joined", "Mentions")] == [[0, 0]] * 2
    office.set("new", Joined=True)
    assert office.inbox(office.yan, "unread=true") == [(called[1], "mention", False)]


def test_who_leaves_a_room_leaves_its_threads_until_called_by_name(office: Office) -> None:
    answered, open_question = (office.write(office.yan, "who knows?") for _ in range(2))
    office.reply(office.zoe, answered)
    office.set("a", Joined=False)
    for root in (answered, open_question):
        office.reply(office.zoe, root)
    assert office.inbox(office.yan) == []
    called, later = office.reply(office.zoe, answered, "@yan?"), office.reply(office.zoe, answered)
    assert office.inbox(office.yan) == [(later, "reply", False), (called, "mention", False)]


def test_a_reply_in_a_direct_room_makes_its_people_follow_no_thread_elsewhere(office: Office) -> None:
    direct = office.ask("POST", "/direct", office.zoe, {"Users": ["bob"]}).json()["Name"]
    roots = {room: office.write(office.zoe, "who knows?", room) for room in (direct, NAME)}
    for room, root in roots.items():
        office.reply(office.zoe, root, room=room)
    bob, threads = office.account("bob"), office.state.threads
    assert [threads.place(bob, room.encode(), root).following for room, root in roots.items()] == [True, False]


def test_a_reply_is_marked_as_unread_also_after_everything_was_read(office: Office) -> None:
    root = office.write(office.zoe, "who knows?")
    first, second = office.reply(office.zoe, root), office.reply(office.zoe, root)
    assert office.ask("POST", "/me/read", office.yan).status_code == 204

    def go_back(body):
        return office.ask("PUT", f"/me/threads/a/{root}?back=true", office.yan, body).json()

    assert go_back({})["code"] == "read_id_invalid"
    assert go_back({"ReadID": first}).items() >= {"Following": True, "ReadID": first, "Unread": 1}.items()
    assert office.inbox(office.yan, "unread=true") == [(second, "reply", False)]
    assert ChatState.decode(office.state.encode()).read_before.in_all_threads(office.account("yan")) == 0
    assert office.thread(office.yan, root, ReadID=second)["Unread"] == office.count(office.yan) == 0


def test_a_thread_of_a_hidden_room_cannot_be_asked_about(office: Office) -> None:
    office.reply(office.yan, office.message, room=NAME)
    assert office.ask("GET", f"/me/threads/{NAME}?ids={office.message}", office.bob).json() == []
    refused = office.ask("PUT", f"/me/threads/{NAME}/{office.message}", office.bob, {"Following": True})
    problem(refused, 404, "room_not_found", retryable=False)
    problem(office.ask("GET", "/me/threads/a?ids=1,x", office.bob), 400, "invalid_query", retryable=False)


def test_the_number_of_the_inbox_costs_nothing_for_what_is_read(
    office: Office, monkeypatch: pytest.MonkeyPatch
) -> None:
    old = office.reply(office.zoe, office.write(office.yan, "never opened"))
    for _ in range(3):
        root = office.write(office.yan, "who knows?")
        office.thread(office.yan, root, ReadID=office.reply(office.zoe, root))
        seen_in_room = office.write(office.zoe, "I do", ReplyTo=root)
    office.set("a", ReadID=seen_in_room)
    offered, offer = [], inbox.Candidates.offer
    monkeypatch.setattr(inbox.Candidates, "offer", lambda self, key, ids: (offered.extend(ids), offer(self, key, ids)))
    assert (office.count(office.yan), offered) == (1, [old])
    assert len(list(office.state.threads.maybe_unread(office.account("yan"), b"a", seen_in_room, 0))) == 1


@pytest.mark.parametrize(
    "command",
    [
        BeginThread(5, [3]).command(b"a"),
        mark_thread(b"a", 5, 3, None, 6),
        SetQuiet(3, paused_until_ms=0).command(),
        ReadAll(3, 5).command(),
        MarkDone(3, 5).command(b"a"),
        ChangePersonSettings(3, ["outage"]).command(),
        NoteProgress(5, []).command(),
    ],
)
def test_a_restore_can_skip_a_damaged_mark(command: Command) -> None:
    kind, key, value = command[:3]
    assert COMMANDS[kind].dispensable_if(len(key), key + value)


def test_marks_of_threads_make_no_node_rewrite_its_log() -> None:
    assert not any(may_erase(each.kind) for each in (mark_thread(b"a", 5, 3, None, 6), ReadAll(3, 5).command()))


def test_a_page_may_ring_only_outside_quiet_times(office: Office) -> None:
    def rings(message: int) -> bool:
        claim = {"RoomName": "a", "ID": message, "IfMeant": True}
        return office.ask("POST", "/me/notifications", office.yan, claim).json()["Show"]

    plain, mention = office.write(office.zoe, "hello"), office.write(office.zoe, "@yan hello")
    paused = office.ask("PUT", "/me/settings", office.yan, {"PausedUntil": "2999-01-01T01:00:00+01:00"})
    assert paused.json()["PausedUntil"].startswith("2999-01-01T00:00:00")
    assert (rings(mention), office.count(office.yan)) == (False, 1)
    assert office.ask("PUT", "/me/settings", office.yan, {"PausedUntil": None}).json()["PausedUntil"] is None
    assert (rings(plain), rings(mention)) == (False, True)
    assert office.ask("PUT", "/me/settings", office.yan, {"QuietFrom": "7pm"}).json()["code"] == "quiet_invalid"


@pytest.mark.parametrize(
    ("time_s", "is_quiet"),
    # Berlin changed its clocks on 29 March 2026: 17:30 UTC was 18:30 on the day before, and 19:30 on that day.
    [(1774719000, False), (1774805400, True), (1774850340, True), (1774850400, False)],
)
def test_quiet_hours_span_midnight_in_the_accounts_time_zone(time_s: int, is_quiet: bool) -> None:
    assert Quiet("19:00", "08:00").covers(time_s * 1000, "Europe/Berlin") == is_quiet


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.deep) for seed in range(2, 10))])
def test_inbox_and_badges_equal_a_plain_scan(office: Office, seed: int) -> None:
    choose = random.Random(seed)
    people = zoe, yan, bob = [Person(name, getattr(office, name)) for name in ("zoe", "yan", "bob")]
    direct = office.ask("POST", "/direct", zoe.token, {"Users": ["yan"]}).json()["Name"]
    talk, bob.lost = [Said(office.message, NAME, "zoe", set())], {NAME, direct}
    for room in "ab":  # Everybody joins the rooms that are older than their first mark.
        office.create(room)
    for step in range(1, 181):
        act_at_random(office, choose, people, talk, ("a", "b", NAME, direct))
        if seed % 2 and step % 6 == 0:
            go_back_at_random(office, choose, people, talk)
        if step == 150:
            office.take_out("yan")
            yan.lost.add(NAME)
        for each in people if step % 60 == 0 else ():
            require_plain_scan(office, each, talk)
