"""What a takeover pauses because lost entries may have cancelled it, and who is notified. On one worker."""

import asyncio
from dataclasses import replace
from datetime import UTC, datetime

import pytest

from raftchat.chat.cluster.takeovers import TakeOver
from raftchat.chat.commands import set_retention
from raftchat.chat.events import Restored
from raftchat.chat.retention.policy import Policy
from raftchat.chat.state import ChatState
from raftchat.languages.catalog import ENGLISH
from raftchat.server.core.services.translation import Markdown
from raftchat.server.jobs.health import templates
from raftchat.server.jobs.timer.accounts import AccountDuties
from raftchat.server.jobs.timer.timer import Timer
from raftchat.server.jobs.trash_expiry import TrashExpiry
from tests.support.server.fake_raft import TIME_MS
from tests.support.server.people import FAST
from tests.support.server.replay import administrator
from tests.support.server.team import Office
from tests.support.server.upgrades import before_upgrade
from tests.support.server.worker import running

PAUSED = "paused_since_recover"


def day(number):
    return TIME_MS + round(number * 86_400_000)


def text_of(number):
    return datetime.fromtimestamp(day(number) / 1000, UTC).isoformat()


class Survivor(Office):
    """An `Office` to take over, whose room `old` has been in the trash since day 0."""

    def __init__(self, worker):
        self.ada = administrator(worker, "ada")
        super().__init__(worker)
        worker.call(worker.raft.know_keys)
        for room in ("old", "hall"):
            self.write(self.zoe, "first", room)
        assert self.ask("POST", "/rooms/old/trash", self.ada).status_code == 204

    def on_day(self, number):
        """Move the log's time to that day, and run the leader's tasks once."""
        self.worker.raft.time_ms = day(number)
        for task in (TrashExpiry, Timer):
            asyncio.run_coroutine_threadsafe(task(self.worker.server._services).serve(), self.worker._loop).result(30)

    def in_trash(self):
        return [key.decode() for key in self.state.trash.rooms]

    def schedule(self, text, number):
        return self.ask("POST", "/me/scheduled", self.yan, {"RoomName": "hall", "Message": text, "At": text_of(number)})

    def waiting(self):
        return {each["Message"]: each.get("Error") for each in self.ask("GET", "/me/scheduled", self.yan).json()}

    def posted(self):
        return [each["Message"] for each in self.ask("GET", "/rooms/hall", self.yan).json()[1:]]

    def take_over(self):
        self.commit(TakeOver(1, 1, 2, self.state.applied_index, day(0)).command())

    def problems(self):
        return {each["Code"]: each for each in self.ask("GET", "/team/health", self.ada).json()["Problems"]}

    def dismiss(self):
        return self.ask("POST", "/team/health/dismiss", self.ada, {"Code": PAUSED})

    def told(self, person):
        posts = [item["Post"] for item in self.ask("GET", "/me/inbox", person).json()]
        return [post["Message"] for post in posts if post["User"] == "raft-chat"]


@pytest.fixture
def desk(tmp_path):
    with running(tmp_path, config=replace(FAST, retention_interval_ms=3_600_000)) as worker:
        yield (desk := Survivor(worker))
        assert ChatState.decode(encoded := worker.call(desk.state.encode)).encode() == encoded


def test_takeover_holds_back_scheduled_messages_until_their_writer_confirms_them(desk):
    _, confirmed = (desk.schedule(text, 1).json()["ID"] for text in ("cancelled meanwhile", "still wanted"))
    note = {"Message": "water the plants", "At": text_of(1)}
    assert desk.ask("POST", "/me/reminders", desk.yan, note).status_code == 201
    desk.take_over()
    desk.on_day(0.1)
    assert sum("sent, changed or deleted already" in text for text in desk.told(desk.yan)) == 2
    assert desk.ask("PATCH", f"/me/scheduled/{confirmed}", desk.yan, {"At": text_of(1)}).status_code == 204
    desk.on_day(1.1)
    assert (desk.posted(), desk.waiting()) == (["still wanted"], {"cancelled meanwhile": "recovered"})
    assert any("water the plants" in text for text in desk.told(desk.yan))


@pytest.mark.parametrize("level", [5, 6])
@pytest.mark.parametrize("is_import", [False, True])
def test_restore_holds_back_scheduled_messages_even_from_an_older_backup(desk, level, is_import):
    desk.schedule("next week", 7)
    schedule = desk.state.schedule
    with before_upgrade(desk.worker, level):
        desk.worker.call(lambda: schedule.handlers[Restored](schedule, desk.state, Restored(True, is_import)))
    desk.on_day(0.001)
    assert desk.waiting() == {"next week": None if is_import and level >= 6 else "restored"}


def test_takeover_pauses_the_trash_until_seven_days_after_an_administrator_decides(desk):
    desk.take_over()
    desk.on_day(8)
    assert desk.in_trash() == ["old"]
    assert "the trash (1 room)" in desk.problems()[PAUSED]["Detail"]
    assert desk.dismiss().status_code == 200
    assert PAUSED not in desk.problems()
    desk.on_day(8)
    desk.on_day(14.9)
    assert desk.in_trash() == ["old"]
    desk.on_day(15)
    assert desk.in_trash() == []


@pytest.mark.parametrize("ending", ["dismissal", "the cluster's policy"])
def test_takeover_pauses_retention_until_an_administrator_decides(desk, ending):
    assert desk.ask("POST", "/rooms/old/restore", desk.ada).is_success
    desk.take_over()
    assert PAUSED not in desk.problems()  # Nothing would be removed anyway.
    desk.commit(set_retention(b"hall", Policy(max_messages=1)))
    desk.take_over()
    desk.commit(set_retention(b"hall", Policy(max_messages=2)))
    assert "retention" in desk.problems()[PAUSED]["Detail"]
    if ending == "dismissal":
        desk.dismiss()
    else:
        desk.commit(set_retention(b"", None))
    assert PAUSED not in desk.problems()
    assert not desk.state.policies.are_paused


def test_takeover_revokes_invites_and_reset_links_and_notifies_administrators(desk):
    assert desk.ask("POST", "/invites", desk.ada, {}).status_code == 201
    assert desk.ask("POST", "/users/yan/reset-link", desk.ada, {}).status_code == 201
    desk.take_over()
    assert (desk.state.team.invites, desk.state.reset_links.links) == ({}, {})
    assert "Open invites and reset links have ended" in templates.written(
        desk.state.health.notice.text, Markdown(ENGLISH)
    )


def test_takeover_notifies_every_user_once_that_messages_may_be_missing(desk):
    desk.take_over()
    duties = AccountDuties(desk.worker.server._services)
    for _ in range(2):
        asyncio.run_coroutine_threadsafe(duties._post_alerts(), desk.worker._loop).result(30)
    for person in (desk.yan, desk.zoe):
        (text,) = desk.told(person)
        assert f"Messages from after {text_of(0)[:16].replace('T', ' ')} UTC may be missing" in text


def test_takeover_at_feature_level_5_pauses_nothing(desk):
    desk.schedule("as before", 1)
    with before_upgrade(desk.worker, 5):
        desk.take_over()
    assert not desk.state.alerts.pending
    desk.on_day(1.1)
    desk.on_day(7)
    assert (desk.posted(), desk.in_trash()) == (["as before"], [])
