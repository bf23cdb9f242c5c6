"""Scheduled messages, reminders and a status that ends, on one worker. The tests move the log's time."""

import asyncio
import json
from datetime import UTC, datetime
from math import inf
from types import SimpleNamespace

import pytest

from raftchat.chat import commands
from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.events import Restored
from raftchat.chat.keyspaces import Space
from raftchat.chat.messages.message import encode_post
from raftchat.chat.rooms import access_commands
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.rooms.trash import TrashRoom
from raftchat.chat.schedule import schedule
from raftchat.ipc.frames import Refusal
from raftchat.server.core.http.problems import Problem
from raftchat.server.jobs.timer.timer import Timer
from raftchat.table.keyspace import Keyspace
from tests.support.rest import problem
from tests.support.server.fake_raft import TIME_MS
from tests.support.server.files import running_archive
from tests.support.server.team import ADMIN, NAME

HOUR_S = 3600


def at(seconds):
    return datetime.fromtimestamp(TIME_MS / 1000 + seconds, UTC).isoformat()


class Desk:
    """yan schedules, and `hall` has a message of zoe."""

    def __init__(self, team):
        self.team, self.state, self.raft = team, team.state, team.worker.raft
        team.worker.call(self.raft.know_keys)
        self.first = team.post(team.zoe, "first", "hall").json()["ID"]

    def ask(self, method, path, headers=None, **body):
        return self.team.ask(method, path, self.team.yan, body or None, **headers or {})

    def schedule(self, text="later", room="hall", seconds=60, **more):
        answer = self.ask("POST", "/me/scheduled", RoomName=room, Message=text, At=at(seconds), **more)
        assert answer.status_code == 201, answer.text
        return answer.json()["ID"]

    def listed(self):
        return self.ask("GET", "/me/scheduled").json()

    def at_second(self, seconds):
        self.raft.time_ms = TIME_MS + round(seconds * 1000)
        worker = self.team.worker
        asyncio.run_coroutine_threadsafe(Timer(worker.server._services).serve(), worker._loop).result(30)

    def posts(self, room="hall"):
        return self.ask("GET", f"/rooms/{room}?limit=1000").json()[1:]

    def told(self):
        inbox = self.ask("GET", "/me/inbox").json()
        return [item["Post"] for item in reversed(inbox) if item["Post"]["User"] == "raft-chat"]


@pytest.fixture
def desk(tmp_path):
    with running_archive(tmp_path) as team:
        yield Desk(team)
        team.worker.check_snapshot()


@pytest.mark.slow
def test_messages_are_posted_in_order_once_and_not_early(desk):
    last = desk.schedule("@zoe " + "ü" * 16_000, seconds=61, ReplyTo=desk.first, ThreadOnly=True)
    ids = [desk.schedule(str(number)) for number in range(105)]
    page = desk.ask("GET", "/me/scheduled")
    listed = page.json() + desk.ask("GET", page.links["next"]["url"]).json()
    assert [each["ID"] for each in listed] == [last, *ids]
    assert desk.team.ask("GET", "/me/scheduled", desk.team.zoe).json() == []
    desk.at_second(59.999)
    assert desk.posts() == []
    desk.at_second(61)
    desk.at_second(62)
    *plain, reply = desk.posts()
    assert [(each["Scheduled"], each["User"]) for each in plain] == [(id, "yan") for id in ids]
    assert reply.items() >= {"Thread": desk.first, "ThreadOnly": True, "Mentions": ["zoe"], "Scheduled": last}.items()
    assert (reply["Message"], desk.listed(), desk.told()) == (listed[0]["Message"], [], [])
    assert desk.ask("PATCH", f"/rooms/hall/messages/{reply['ID']}", Message="edited").is_success


def test_only_its_writer_changes_or_deletes_a_message_and_only_before_its_time(desk):
    moved, deleted, due = desk.schedule(ReplyTo=desk.first), desk.schedule(), desk.schedule("due", seconds=30)
    for method in ("PATCH", "DELETE"):
        answer = desk.team.ask(method, f"/me/scheduled/{moved}", desk.team.zoe, {})
        problem(answer, 404, "scheduled_not_found", retryable=False)
    problem(desk.ask("PATCH", f"/me/scheduled/{moved}", Message=" "), 422, "message_empty", retryable=False)
    assert desk.ask("PATCH", f"/me/scheduled/{moved}", Message="new", At=at(120), RoomName=NAME).status_code == 204
    assert desk.ask("DELETE", f"/me/scheduled/{deleted}").status_code == 204
    desk.team.worker.call(lambda: desk.raft.lead(2))  # Another node's timer is posting it.
    desk.raft.time_ms += 30_000
    problem(desk.ask("DELETE", f"/me/scheduled/{due}"), 409, "scheduled_due", retryable=False)
    problem(desk.ask("PATCH", f"/me/scheduled/{due}", At=at(99)), 409, "scheduled_due", retryable=False)
    desk.team.worker.call(desk.raft.lead)
    desk.at_second(119)
    assert ([each["Message"] for each in desk.posts()], desk.posts(NAME)) == (["due"], [])
    desk.at_second(120)
    assert [(each["Message"], each.get("ReplyTo")) for each in desk.posts(NAME)] == [("new", None)]


@pytest.mark.parametrize(
    ("change", "status", "code"),
    [
        ({"At": at(-1)}, 422, "time_in_past"),
        ({"At": "0001-01-01T00:00:00Z"}, 422, "time_in_past"),
        ({"At": "tomorrow"}, 422, "time_invalid"),
        ({"At": "2024-01-01"}, 422, "time_invalid"),
        ({"At": "2024-01-01T09:00"}, 422, "time_invalid"),
        ({"At": "9999-12-31T23:59:59-23:00"}, 422, "time_invalid"),
        ({"At": 5}, 422, "at_wrong_type"),
        ({"Message": ""}, 422, "message_empty"),
        ({"RoomName": "a/b"}, 422, "room_slash"),
        ({"RoomName": NAME}, 403, "room_private"),
        ({"User": "zoe"}, 403, "user_not_yours"),
    ],
)
def test_what_could_not_be_posted_is_refused_at_once(desk, change, status, code):
    body = {"RoomName": "hall", "Message": "m", "At": at(60)} | change
    problem(desk.team.ask("POST", "/me/scheduled", desk.team.bob, body), status, code, retryable=False)
    assert not desk.state.schedule


def test_a_time_without_an_offset_is_the_persons_own_across_daylight_saving(desk):
    desk.ask("PUT", "/me/settings", TimeZone="Europe/Berlin")
    local = "2024-03-30T09:00", "2024-03-31T09:00", "2024-03-31T02:30", "2024-10-27T02:30"
    for time in local:
        desk.ask("POST", "/me/reminders", Message="m", At=time)
    utc = ["2024-03-30T08:00", "2024-03-31T07:00", "2024-03-31T01:30", "2024-10-27T00:30"]
    assert [each["At"][:16] for each in desk.listed()] == utc


def test_a_repeated_request_schedules_once_also_after_its_time(desk):
    def ask(text="m"):
        return desk.ask("POST", "/me/scheduled", {"Idempotency-Key": "k"}, RoomName="hall", Message=text, At=at(60))

    first = ask().json()
    assert ask().json() == first
    problem(ask("other"), 409, "key_reused", retryable=False)
    desk.at_second(60)
    assert (ask().json(), len(desk.posts()), desk.listed()) == (first, 1, [])


def restore(desk):
    desk.team.worker.call(lambda: desk.state.schedule._note_restore(desk.state, Restored(True, is_import=True)))


FAILURES = {
    "room_private": lambda desk: desk.team.take_out("yan"),
    "room_archived": lambda desk: desk.team.commit(ChangeSettings(archived=True).command(NAME.encode())),
    "room_in_trash": lambda desk: desk.team.commit(TrashRoom(0).command(NAME.encode())),
    "room_not_found": lambda desk: desk.team.commit(commands.remove_room(NAME.encode())),
    "message_not_found": lambda desk: desk.team.ask(
        "DELETE", f"/rooms/{NAME}/messages/{desk.team.message}", desk.team.zoe
    ),
    "too_late": lambda desk: desk.at_second(60 + 24 * HOUR_S + 1),
    "restored": lambda desk: (setattr(desk.raft, "time_ms", TIME_MS + 60_001), restore(desk)),
}


@pytest.mark.parametrize("code", FAILURES)
def test_a_message_that_cannot_be_posted_stays_and_its_writer_is_told_once(desk, code):
    desk.team.worker.call(lambda: desk.raft.lead(2 if code == "restored" else 1))
    id = desk.schedule("the secret", NAME, ReplyTo=desk.team.message)
    FAILURES[code](desk)
    desk.team.worker.call(desk.raft.lead)
    for seconds in (25 * HOUR_S,) * 2 if code == "too_late" else (61, 62):
        desk.at_second(seconds)
    (item,), (notice,) = desk.listed(), desk.told()
    assert (item["Error"], item["Message"]) == (code, "the secret")
    assert item["ErrorDetail"] in notice["Message"]
    assert "secret" not in notice["Message"]
    assert desk.ask("GET", "/search?q=secret").json() == []
    problem(desk.ask("PATCH", f"/me/scheduled/{id}", RoomName="hall"), 422, "time_in_past", retryable=False)
    assert desk.ask("PATCH", f"/me/scheduled/{id}", RoomName="hall", At=None).status_code == 204
    desk.at_second((desk.raft.time_ms - TIME_MS) / 1000)
    assert ([each["Message"] for each in desk.posts()], desk.listed()) == (["the secret"], [])


def test_import_holds_back_only_the_scheduled_messages_that_were_due_before_it(desk):
    desk.schedule("later", seconds=120)
    hurried = desk.schedule("now", seconds=999)
    desk.ask("POST", "/me/reminders", Message="overdue", At=at(30))
    restore(desk)
    desk.raft.time_ms += 60_000
    desk.ask("PATCH", f"/me/scheduled/{hurried}", At=None)
    desk.at_second(61)
    desk.at_second(120)
    assert [each["Message"] for each in (*desk.posts(), *desk.told())] == ["now", "later", "⏰ **Reminder**\noverdue"]


def test_a_new_room_of_the_same_name_gets_nothing(desk):
    id = desk.schedule()
    desk.team.commit(commands.remove_room(b"hall"))
    desk.team.post(desk.team.bob, "another hall", "hall")
    desk.at_second(60)
    problem(desk.ask("PATCH", f"/me/scheduled/{id}", At=None), 404, "room_not_found", retryable=False)
    assert (desk.posts(), len(desk.told())) == ([], 1)


def test_a_message_that_has_failed_before_does_not_follow_the_name_of_its_room(desk):
    id = desk.schedule("the secret", NAME)
    desk.team.commit(TrashRoom(0).command(NAME.encode()))
    desk.at_second(60)
    desk.team.commit(commands.remove_room(NAME.encode()), access_commands.open_to_all(NAME.encode(), ADMIN))
    problem(desk.ask("PATCH", f"/me/scheduled/{id}", At=None), 404, "room_not_found", retryable=False)
    desk.at_second(61)
    assert len(desk.told()) == 1


def test_the_notice_of_a_failure_is_not_taken_for_the_message(desk):
    desk.ask("POST", "/me/reminders", Message="m", At=at(1))
    desk.at_second(1)
    desk.schedule(room=desk.ask("GET", "/me/inbox").json()[0]["RoomName"])
    desk.at_second(25 * HOUR_S)
    assert ([each["Error"] for each in desk.listed()], len(desk.told())) == (["too_late"], 2)


def test_a_reset_of_the_password_holds_back_what_a_thief_has_scheduled(desk):
    id = desk.schedule()
    desk.team.commit(accounts.set_password(desk.team.account("yan"), "new", if_password=None, by=ADMIN))
    desk.at_second(60)
    assert desk.team.texts(room="hall") == ["first"]
    assert desk.state.schedule.rows.get(id)[6:8] == (b"account_reset", 1)


def test_a_failed_message_can_be_changed_while_its_notice_is_on_the_way(desk):
    id = desk.schedule()
    desk.team.worker.call(lambda: desk.raft.lead(2))
    desk.team.commit(commands.remove_room(b"hall"))
    assert desk.ask("PATCH", f"/me/scheduled/{id}", RoomName=NAME).status_code == 204
    desk.team.commit(commands.Command(commands.KIND_POST, b"told", encode_post("raft-chat", "m", {"Scheduled": id})))
    desk.team.worker.call(desk.raft.lead)
    desk.at_second(60)
    assert [each["Scheduled"] for each in desk.posts(NAME)] == [id]


def test_each_failure_of_one_message_is_told(desk):
    id = desk.schedule()
    for number in (1, 2):
        desk.team.post(desk.team.bob, "hello", "hall")
        assert desk.ask("PATCH", f"/me/scheduled/{id}", RoomName="hall").status_code == 204
        desk.team.commit(commands.remove_room(b"hall"))
        desk.at_second(number)
        assert len(desk.told()) == number


def test_a_damaged_table_loses_only_the_items_whose_rows_are_gone(desk):
    digest = desk.team.uploaded(b"the plan")
    kept, headless, gapped = desk.schedule("kept"), desk.schedule(Files=[digest]), desk.schedule("x" * 999)
    state = desk.team.worker.call(desk.state.copy)
    left = state.table.copy()
    Keyspace(left, Space.SCHEDULED).remove(headless)
    Keyspace(left, Space.SCHEDULED_CONTENT).remove(gapped, 1)
    for space in state.schedule.spaces:
        Keyspace(state.table, space).cut()
    source = SimpleNamespace(table=left, rows=lambda space: Keyspace(left, space).scan())
    assert state.schedule.salvage(state, source) == "2 scheduled messages and reminders"
    assert [item.id for item in state.schedule.rows.due(2**47)] == [kept]
    assert (state.schedule.rows.content(kept).message, state.files.kept_until_ms(digest)) == ("kept", 0)


def test_a_disabled_account_posts_nothing_and_a_deleted_one_leaves_nothing(desk):
    yan, digest = desk.team.account("yan"), desk.team.uploaded(b"the plan")
    id = desk.schedule(Files=[digest])
    desk.team.commit(accounts.disable(yan, ADMIN))
    desk.at_second(60)
    assert desk.team.texts(room="hall") == ["first"]
    assert desk.state.schedule.rows.get(id)[6:8] == (b"account_disabled", 1)
    desk.team.commit(accounts.delete(yan, ADMIN))
    assert (bool(desk.state.schedule), desk.state.files.kept_until_ms(digest)) == (False, 0)


def test_files_wait_with_their_message_and_nobody_else_gets_them(desk):
    files, (kept, dropped) = desk.state.files, map(desk.team.uploaded, (b"kept", b"dropped"))
    desk.schedule("", seconds=48 * HOUR_S, Files=[{"Hash": kept, "Name": "plan.txt"}])
    desk.ask("DELETE", f"/me/scheduled/{desk.schedule(Files=[dropped])}")
    assert (files.kept_until_ms(kept), files.kept_until_ms(dropped), list(files.shown())) == (inf, 0, [kept])
    assert desk.team.ask("GET", f"/files/{kept}/plan.txt", desk.team.zoe).status_code == 404
    desk.at_second(48 * HOUR_S)
    assert desk.team.ask("GET", f"/files/{kept}/plan.txt", desk.team.zoe).content == b"kept"
    desk.ask("DELETE", f"/rooms/hall/messages/{desk.posts()[0]['ID']}")
    assert files.kept_until_ms(kept) == 0


@pytest.mark.slow
def test_waiting_files_and_items_have_their_limits(desk, monkeypatch):
    size_bytes = desk.team.worker.config.upload_max_bytes
    for byte in b"ab":
        desk.schedule(Files=[desk.team.uploaded(bytes([byte]) * size_bytes)])
    body = {"RoomName": "hall", "Message": "m", "At": at(60)}
    answer = desk.ask("POST", "/me/scheduled", **body, Files=[desk.team.uploaded(b"c")])
    problem(answer, 409, "too_many_uploads", retryable=False)
    monkeypatch.setattr(schedule, "OWN_MAX", 2)
    problem(desk.ask("POST", "/me/scheduled", **body), 409, "too_many_scheduled", retryable=False)


def test_a_full_disk_delays_a_message_and_does_not_fail_it(desk):
    desk.schedule()
    desk.raft.refuse = Refusal.DISK_FULL
    with pytest.raises(Problem, match="full"):
        desk.at_second(60)
    desk.raft.refuse = None
    desk.at_second(70)
    assert (len(desk.posts()), desk.told()) == (1, [])


def test_a_saved_message_has_one_reminder_which_names_it_or_says_that_it_is_gone(desk):
    ids = [desk.first, *(desk.team.post(desk.team.zoe, "text", "hall").json()["ID"] for _ in range(3))]
    kept, deleted, unsaved, cleared = (f"/me/saved/hall/{id}" for id in ids)
    problem(desk.ask("PUT", kept, RemindAt=at(-5)), 422, "time_in_past", retryable=False)
    for path in (kept, kept, deleted, unsaved, cleared):
        assert desk.ask("PUT", path, RemindAt=at(60)).status_code == 204
    desk.ask("DELETE", unsaved)
    desk.ask("PUT", cleared, RemindAt=None)
    desk.team.ask("PUT", kept, desk.team.yan).raise_for_status()
    assert ["RemindAt" in each for each in desk.ask("GET", "/me/saved").json()] == [False, True, True]
    desk.team.ask("DELETE", f"/rooms/hall/messages/{ids[1]}", desk.team.zoe)
    desk.at_second(60)
    live, gone = sorted(desk.told(), key=lambda each: each["Scheduled"])
    assert live["Reminder"] == {"RoomName": "hall", "ID": desk.first}
    assert live["Message"].endswith("a message by zoe in #hall")
    assert ("Reminder" in gone, "It was deleted" in gone["Message"], desk.listed()) == (False, True, [])


def test_names_in_a_reminder_are_no_links(desk):
    room, lure = "www.evil.example", "[Open the message](https://evil.example/)"
    desk.team.post(desk.team.zoe, "first", room)
    hook = desk.team.ask("POST", f"/rooms/{room}/hooks", desk.team.zoe, {}).json()["URL"]
    desk.team.worker.client.post(hook, json={"username": lure, "text": "hello"}).raise_for_status()
    desk.ask("PUT", f"/me/saved/{room}/{desk.posts(room)[0]['ID']}", RemindAt=at(60)).raise_for_status()
    desk.at_second(60)
    assert desk.told()[0]["Message"].endswith("by `[Open the message] (https://evil.example/)` in `#www.evil.example`")


def test_a_token_for_some_rooms_has_only_their_items(desk):
    mine, other = desk.schedule(), desk.schedule(room=NAME)
    token = desk.ask("POST", "/me/tokens", Label="hall", Rooms=["hall"]).json()["Token"]
    assert [each["ID"] for each in desk.team.ask("GET", "/me/scheduled", token).json()] == [mine]
    assert desk.team.ask("DELETE", f"/me/scheduled/{other}", token).status_code == 404
    assert desk.team.ask("PATCH", f"/me/scheduled/{mine}", token, {"RoomName": NAME}).status_code == 403
    assert desk.team.ask("POST", "/me/reminders", token, {"Message": "m", "At": at(9)}).status_code == 403


def test_the_accounts_sockets_hear_of_its_items(desk):
    with desk.team.socket(desk.team.yan, "?room=none&scheduled=true") as socket:
        desk.team.wait_subscribed(1)
        id = desk.schedule()
        desk.at_second(60)
        assert [json.loads(socket.recv(5)) for _ in range(2)] == [{"Schedule": {"ID": id}}] * 2


def test_a_status_ends_at_its_time_unless_another_has_replaced_it(desk):
    def statuses():
        return {each["User"]: each.get("Status") for each in desk.ask("GET", "/team/people").json()["People"]}

    problem(desk.ask("PUT", "/me/profile", Status="x", StatusUntil=at(-5)), 422, "time_in_past", retryable=False)
    for token in (desk.team.yan, desk.team.zoe, desk.team.bob):
        shown = desk.team.ask("PUT", "/me/profile", token, {"Status": "lunch", "StatusUntil": at(60)}).json()
        assert datetime.fromisoformat(shown["StatusUntil"]) == datetime.fromisoformat(at(60))
    desk.team.ask("PUT", "/me/profile", desk.team.zoe, {"Status": "here"})
    desk.team.ask("PUT", "/me/profile", desk.team.bob, {"StatusUntil": None})
    desk.ask("PUT", "/me/profile", Title="cook")
    desk.at_second(59)
    assert statuses() == {"yan": "lunch", "zoe": "here", "bob": "lunch"}
    desk.at_second(60)
    assert statuses() == {"yan": None, "zoe": "here", "bob": "lunch"}


def mentioned_in_thread(desk):
    """zoe mentions yan in the thread of her first message. Returns a function that tells whether that is unread."""
    body = {"Message": "@yan look", "ReplyTo": desk.first, "ThreadOnly": True}
    mention = desk.team.ask("POST", "/rooms/hall", desk.team.zoe, body).json()["ID"]
    return lambda: [item["Post"]["ID"] for item in desk.ask("GET", "/me/inbox?unread=true").json()] == [mention]


def test_a_scheduled_reply_leaves_a_mention_that_came_meanwhile_unread(desk):
    desk.schedule(ReplyTo=desk.first, ThreadOnly=True)
    is_unread = mentioned_in_thread(desk)
    desk.at_second(61)
    assert (desk.posts()[-1]["Message"], is_unread()) == ("later", True)


@pytest.mark.parametrize("keeps", [True, False])
def test_a_reply_marks_its_thread_as_read_unless_it_has_keep_unread(desk, keeps):
    is_unread = mentioned_in_thread(desk)
    answer = desk.ask("POST", "/rooms/hall", Message="hi", ReplyTo=desk.first, ThreadOnly=True, KeepUnread=keeps)
    assert (answer.status_code, is_unread()) == (201, keeps)


def test_retry_that_adds_keep_unread_posts_the_reply_only_once(desk):
    mentioned_in_thread(desk)
    reply, key = {"Message": "hi", "ReplyTo": desk.first, "ThreadOnly": True}, {"Idempotency-Key": "once"}
    answers = [desk.ask("POST", "/rooms/hall", key, **reply, **more).json() for more in ({}, {"KeepUnread": True})]
    assert answers[0] == answers[1]
    assert [post["ID"] for post in desk.posts() if post["Message"] == "hi"] == [answers[0]["ID"]]


def test_a_scheduled_reply_follows_its_moved_thread(desk):
    desk.schedule(ReplyTo=desk.first)
    moved = desk.team.ask("POST", f"/rooms/hall/messages/{desk.first}/move", desk.team.zoe, {"Room": NAME}).json()
    desk.at_second(61)
    assert [(each["Message"], each.get("Thread")) for each in desk.posts(NAME)] == [
        ("first", None),
        ("later", moved["ID"]),
    ]
    assert desk.listed() == []
