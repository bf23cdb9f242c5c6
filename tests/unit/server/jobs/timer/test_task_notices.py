"""Who is told of a task's changes, on one worker."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from pathlib import Path
from unittest.mock import patch

import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.commands import remove_room
from raftchat.chat.tasks.commands import ExpiryNotified, TaskNotified
from raftchat.server.core.http.problems import Problem
from raftchat.server.jobs.timer import tasks
from raftchat.server.jobs.timer.tasks import EXPIRY_PAUSE_S, UNDO_S, TaskNotices
from tests.support.server.tasks import ROOM, Helpdesk, running_helpdesk
from tests.support.server.team import ADMIN, NAME


@pytest.fixture
def desk(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Helpdesk]:
    monkeypatch.setattr(tasks, "_LOOK_S", 3600)  # Only the tests let the job look.
    with running_helpdesk(tmp_path) as desk:
        desk.worker.call(desk.worker.raft.know_keys)
        yield desk


def wait(desk: Helpdesk, seconds: float = UNDO_S) -> None:
    """Let a new leader look twice, with this much time in between."""
    look(desk, TaskNotices(desk.worker.server._services), 0, seconds)


def look(desk: Helpdesk, job: TaskNotices, *times_s: float) -> None:
    for now_s in times_s:
        asyncio.run_coroutine_threadsafe(job.serve(now_s), desk.worker._loop).result(30)


def told(desk: Helpdesk) -> dict[str, list[str]]:
    """By name, the notices in each inbox that has any, oldest first."""
    inboxes = {name: desk.ask("GET", "/me/inbox", getattr(desk, name)).json() for name in ("zoe", "yan", "bob")}
    texts = {
        name: [item["Post"]["Message"] for item in reversed(items) if item["Post"]["User"] == "raft-chat"]
        for name, items in inboxes.items()
    }
    return {name: found for name, found in texts.items() if found}


def test_the_assignee_is_told_once_and_the_asker_when_it_is_done(desk: Helpdesk) -> None:
    id = desk.question()
    desk.ask("PUT", "/me/profile", desk.bob, {"DisplayName": "Bob *@all*"}).raise_for_status()
    desk.task(desk.bob, id, Assignee="yan")
    wait(desk, UNDO_S / 2)
    assert told(desk) == {}
    wait(desk)
    wait(desk)
    assert told(desk) == {"yan": ["📋 `Bob *@all* (@bob)` assigned a task in #support to you."]}
    (item,) = desk.ask("GET", "/me/inbox?unread=true", desk.yan).json()
    assert (item["Reason"], item["Post"]["Reminder"]) == ("direct", {"RoomName": ROOM, "ID": id})

    desk.task(desk.yan, id, State="done")
    wait(desk)
    assert told(desk)["zoe"] == ["✅ yan marked a task in #support that you waited for as done."]
    assert (len(told(desk)["yan"]), "bob" in told(desk), desk.state.tasks.news) == (1, False, {})


def test_inbox_marks_a_notice_while_its_task_is_open_and_ones_own(desk: Helpdesk) -> None:
    def marks(token: str = desk.yan) -> list[bool]:
        items = desk.ask("GET", "/me/inbox", token).json()
        return [item.get("AboutOwnTask", False) for item in items if "Reminder" in item["Post"]]

    desk.task(desk.bob, id := desk.question(), Assignee="yan")
    wait(desk)
    (notice,) = desk.ask("GET", "/me/inbox", desk.yan).json()
    limited = desk.ask("POST", "/me/tokens", desk.yan, {"Rooms": [notice["RoomName"]]}).json()["Token"]
    assert (marks(), marks(limited)) == ([True], [False])
    desk.task(desk.yan, id, State="done")
    assert marks() == [False]
    desk.task(desk.bob, id, State="open", Assignee="bob")
    assert marks() == [False]


def test_a_notice_is_not_repeated_by_a_leader_that_does_not_know_of_it(desk: Helpdesk) -> None:
    desk.task(desk.bob, desk.question(), Assignee="yan")
    with patch.object(tasks, "commit_change"):
        wait(desk)
    assert desk.state.tasks.news
    wait(desk)
    assert len(told(desk)["yan"]) == 1


def test_a_change_while_a_notice_is_posted_gets_its_own(desk: Helpdesk) -> None:
    desk.task(desk.bob, id := desk.question(), Assignee="yan")
    notified = TaskNotified(id, desk.state.tasks.news[ROOM.encode(), id].changed_at)
    desk.task(desk.yan, id, State="done")
    desk.commit(notified.command(ROOM.encode()))
    wait(desk)
    assert list(told(desk)) == ["zoe"]


def test_a_refused_notice_does_not_hold_up_the_others(desk: Helpdesk, caplog: pytest.LogCaptureFixture) -> None:
    for name in ("yan", "bob"):
        desk.task(desk.zoe, desk.question(), Assignee=name)
    with patch.object(tasks, "post_once", side_effect=[Problem("no_leader")]), pytest.raises(Problem):
        wait(desk)
    assert len(desk.state.tasks.news) == 2, "a failure that passes loses no notice"
    with patch.object(tasks, "post_once", side_effect=[Problem("too_many_rooms"), None]) as post:
        wait(desk)
    assert (post.call_count, desk.state.tasks.news) == (2, {})
    assert "A notice about a task was refused: too_many_rooms" in caplog.text


def test_nobody_is_told_of_their_own_change_or_of_one_that_was_undone(desk: Helpdesk) -> None:
    taken, undone = desk.question(), desk.question()
    desk.task(desk.yan, taken, Assignee="yan")
    wait(desk)
    desk.task(desk.zoe, taken, State="done", Assignee="bob", Replaces="yan")
    desk.task(desk.zoe, taken, State="open", Assignee="yan", Replaces="bob")
    desk.task(desk.zoe, undone, Assignee="bob")
    desk.ask("DELETE", f"/rooms/{ROOM}/messages/{undone}/task", desk.zoe)
    wait(desk)
    desk.reply(desk.zoe, undone, room=ROOM)
    assert (told(desk), desk.inbox(desk.bob)) == ({}, [])


def test_a_reply_that_reopens_a_task_reaches_its_assignee_once(desk: Helpdesk) -> None:
    followed, left = desk.question(), desk.question()
    for id in (followed, left):
        desk.task(desk.yan, id, Assignee="yan", State="done")
    desk.thread(desk.yan, left, ROOM, Following=False)
    wait(desk)
    replies = [desk.reply(desk.zoe, id, room=ROOM) for id in (followed, left)]
    wait(desk)
    assert told(desk)["yan"] == ["📋 Your task in #support is open again."]
    assert [item[:2] for item in desk.inbox(desk.yan)][1:] == [(replies[0], "reply")]


def test_inbox_marks_the_replies_since_a_reply_reopened_ones_task_until_it_is_done(desk: Helpdesk) -> None:
    def marked(token: str = desk.yan) -> list[int]:
        return [item["Post"]["ID"] for item in desk.ask("GET", "/me/inbox", token).json() if "TaskReopened" in item]

    desk.task(desk.yan, id := desk.question(), Assignee="yan")
    desk.reply(desk.bob, id, room=ROOM)
    desk.reply(desk.zoe, id, room=ROOM)
    desk.task(desk.yan, id, State="done")
    wait(desk)
    replies = [desk.reply(desk.zoe, id, room=ROOM) for _ in range(2)]
    wait(desk)
    assert (marked(), marked(desk.bob), "yan" in told(desk)) == (replies[::-1], [], False)
    desk.task(desk.yan, id, State="done")
    desk.task(desk.yan, id, State="open")
    assert marked() == []


def test_an_assignee_follows_the_thread(desk: Helpdesk) -> None:
    desk.task(desk.bob, id := desk.question(), Assignee="yan")
    wait(desk)
    assert (desk.reply(desk.zoe, id, room=ROOM), "reply", False) in desk.inbox(desk.yan)


def test_an_asker_who_has_lost_the_room_is_not_told(desk: Helpdesk) -> None:
    desk.task(desk.zoe, desk.write(desk.yan, "mine", NAME), NAME, State="done")
    desk.take_out("yan")
    wait(desk)
    assert told(desk) == {}


def test_people_are_told_how_many_of_their_open_tasks_retention_has_removed(desk: Helpdesk) -> None:
    desk.commit(accounts.set_role(desk.account("bob"), accounts.Role.ADMIN, ADMIN))
    taken, done, _free, _mailed, _kept = desk.question(), desk.question(), desk.question(), desk.mail(), desk.question()
    desk.task(desk.yan, taken, Assignee="yan")
    desk.task(desk.zoe, done, State="done")
    for messages in (2, 3):
        desk.expire(messages)
    wait(desk)
    wait(desk)
    assert told(desk) == {
        "zoe": ["📋 The retention policy removed 2 tasks in #support that were still open."],
        "yan": ["📋 The retention policy removed 1 task in #support that was still open."],
        "bob": ["📋 The retention policy removed 2 tasks in #support that were still open."],
    }
    assert desk.state.tasks.expired == {}


def test_later_expired_tasks_of_a_room_are_told_together_a_day_later(desk: Helpdesk) -> None:
    job, ids = TaskNotices(desk.worker.server._services), [desk.question() for _ in range(4)]
    for number, messages in enumerate((2, 1, 1)):
        desk.expire(messages)
        look(desk, job, 60 * number, 60 * number + UNDO_S)
    desk.commit(ExpiryNotified(ids[1]).command(ROOM.encode()))
    assert len(told(desk)["zoe"]) == 1
    look(desk, job, EXPIRY_PAUSE_S + UNDO_S)
    assert told(desk)["zoe"][1:] == ["📋 The retention policy removed 2 tasks in #support that were still open."]


def test_a_private_rooms_expired_task_is_told_to_its_owner_and_to_nobody_outside(desk: Helpdesk) -> None:
    desk.commit(accounts.set_role(desk.account("bob"), accounts.Role.ADMIN, ADMIN))
    desk.task(desk.yan, last := desk.write(desk.yan, "mine", NAME), NAME, State="open")
    desk.take_out("yan")
    desk.commit(remove_room(NAME.encode(), last))
    wait(desk)
    assert told(desk) == {"zoe": [f"📋 The retention policy removed 1 task in #{NAME} that was still open."]}


def test_a_room_that_somebody_deletes_leaves_no_notice_of_expired_tasks(desk: Helpdesk) -> None:
    desk.question(), desk.question()
    desk.expire(2)
    assert desk.state.tasks.expired
    desk.commit(remove_room(ROOM.encode()))
    assert not desk.state.tasks
