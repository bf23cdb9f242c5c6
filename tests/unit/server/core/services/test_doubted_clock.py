"""What a worker removes, sends or ends by time waits for a clock that the leader trusts, and outlasts a restore."""

import asyncio
from dataclasses import replace
from datetime import UTC, datetime

import pytest

from raftchat.backup.restore_effects import kept_in_trash
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import RoomTrim, remove_room, trim_json, trim_rooms
from raftchat.chat.events import Restored
from raftchat.chat.retention.policy import Policy
from raftchat.chat.retention.retention import plan
from raftchat.chat.rooms.trash import KEPT_MS, ExpireRoom
from raftchat.chat.schedule.clock import Tick
from raftchat.chat.state import ChatState
from raftchat.server.jobs.timer.accounts import AccountDuties
from raftchat.server.jobs.timer.timer import Timer
from raftchat.server.jobs.trash_expiry import TrashExpiry
from tests.support.server.clock import time_passes
from tests.support.server.fake_raft import TIME_MS
from tests.support.server.people import FAST, member
from tests.support.server.team import Office
from tests.support.server.upgrades import before_upgrade
from tests.support.server.worker import running

DAY_MS = 86_400_000


def day(number):
    return TIME_MS + round(number * DAY_MS)


def text_of(number):
    return datetime.fromtimestamp(day(number) / 1000, UTC).isoformat()


class Desk(Office):
    """On day 0, the room `old` goes into the trash."""

    def __init__(self, worker):
        self.ada, self.raft = member(worker, "ada", Role="admin"), worker.raft
        super().__init__(worker)
        worker.call(self.raft.know_keys)
        for room in ("old", "hall"):
            self.write(self.zoe, "first", room)
        assert self.ask("POST", "/rooms/old/trash", self.ada).status_code == 204

    def on_day(self, number, **clock):
        """Commit an entry dated on that day, and run the leader's tasks for the trash, timer and access once."""

        def set_time():
            self.raft.time_ms, self.raft.clock = day(number), clock
            self.raft.append(services.pack(*raise_level(3)), day(number))
            self.raft.commit()

        async def look():
            await services.wait_current()
            await TrashExpiry(services).serve()
            await Timer(services).serve()
            await AccountDuties(services)._end_access()

        services = self.worker.server._services
        self.worker.call(set_time)
        asyncio.run_coroutine_threadsafe(look(), self.worker._loop).result(30)

    def in_trash(self):
        return [room["Name"] for room in self.ask("GET", "/team/trash", self.ada).json()]

    def restored(self, *, keeps_retention=True):
        """Apply a restore to the trash alone, since a whole one would end the logins. Returns the printed lines."""
        trash = self.state.trash
        self.worker.call(lambda: trash.handlers[Restored](trash, self.state, Restored(keeps_retention)))
        return list(kept_in_trash(self.state))

    def schedule(self, text, number):
        return self.ask("POST", "/me/scheduled", self.yan, {"RoomName": "hall", "Message": text, "At": text_of(number)})

    def waiting(self):
        return {each["Message"]: each.get("Error") for each in self.ask("GET", "/me/scheduled", self.yan).json()}

    def posted(self):
        return [each["Message"] for each in self.ask("GET", "/rooms/hall", self.yan).json()[1:]]


@pytest.fixture
def desk(tmp_path):
    with running(tmp_path, config=replace(FAST, retention_interval_ms=3_600_000)) as worker:
        yield (desk := Desk(worker))
        assert ChatState.decode(encoded := worker.call(desk.state.encode)).encode() == encoded


def test_trash_waits_for_the_trusted_time_and_its_removal_is_audited(desk):
    desk.on_day(9, NowMs=day(0), DoubtedFromMs=day(9))
    desk.on_day(9, NowMs=day(6.9), IsLogAhead=True)
    assert desk.in_trash() == ["old"]
    desk.on_day(9, NowMs=day(7), IsLogAhead=True)
    assert desk.in_trash() == []
    last = desk.ask("GET", "/audit", desk.ada).json()[-1]
    assert (last["What"], last["Of"]) == ("remove room at end of its time in trash", "old")


def test_retention_removes_empty_rooms_except_those_in_the_trash(desk):
    for key in (b"old", b"hall"):
        room = desk.state.rooms[key]
        desk.commit(trim_rooms([trim_json(RoomTrim(key, room.floor, room.last_id + 1, room.count, room.bytes, 0))]))
    assert desk.state.rooms.empty == {b"old", b"hall"}
    limits = {"cluster": Policy(empty_room_age_ms=DAY_MS), "rooms": {}, "record_size_max_bytes": 10_000}
    planned = desk.worker.call(lambda: plan(desk.state, desk.worker.server._replica.reader, day(2), **limits))
    assert [loss.key for loss in planned.rooms] == [b"hall"]


def test_removal_from_the_trash_by_retention_is_audited(desk):
    desk.commit(remove_room(b"old", desk.state.room(b"old").last_id))
    last = desk.ask("GET", "/audit", desk.ada).json()[-1]
    assert (desk.in_trash(), last["What"], last["Of"]) == ([], "remove room from trash by retention", "old")


def test_trash_of_a_restored_backup_waits_for_an_administrator(desk):
    assert desk.restored()[0] == "in the trash: old (1 messages), kept until you decide"
    desk.on_day(20)
    assert (desk.in_trash(), desk.state.trash.paused()) == (["old"], [b"old"])


def test_trash_of_a_restored_backup_of_level_4_is_kept_seven_days_from_when_the_clock_is_trusted(desk):
    with before_upgrade(desk.worker, 4):
        assert desk.restored()[0] == "in the trash: old (1 messages), kept until 7 days after the new cluster starts"
        desk.on_day(9, NowMs=day(0), DoubtedFromMs=day(9))
    (shown,) = desk.ask("GET", "/team/trash", desk.ada).json()
    assert datetime.fromisoformat(shown["ExpiresAt"]).timestamp() * 1000 >= day(16)
    desk.on_day(9.5, NowMs=day(0), DoubtedFromMs=day(9))
    desk.on_day(10)
    desk.on_day(16.9)
    desk.commit(ExpireRoom().command(b"old"))
    assert desk.state.trash.rooms[b"old"].expires_ms == day(10) + KEPT_MS
    assert desk.ask("GET", "/team/trash", desk.ada).json()[0]["ExpiresAt"][:19] == text_of(17)[:19]
    desk.on_day(17)
    assert desk.in_trash() == []


def test_restore_without_retention_keeps_the_trash_indefinitely(desk):
    assert desk.restored(keeps_retention=False)[0].endswith("kept until you decide")
    desk.on_day(20)
    assert desk.ask("GET", "/team/trash", desk.ada).json()[0]["ExpiresAt"] == "9999-12-31T23:59:59.999Z"


@pytest.mark.slow
def test_schedule_and_status_outlast_a_start_with_a_clock_that_was_ahead(desk):
    ids = [desk.schedule(text, number).json()["ID"] for text, number in (("one", 1), ("two", 2), ("last", 8.9))]
    assert desk.ask("PUT", "/me/profile", desk.yan, {"Status": "away", "StatusUntil": text_of(3)}).is_success
    yan = desk.state.accounts.named("yan").id
    for clock in ({"DoubtedFromMs": day(9)}, {"IsLogAhead": True}):
        desk.on_day(9, NowMs=day(0), **clock)
        assert (desk.waiting(), desk.posted()) == (dict.fromkeys(("one", "two", "last")), [])
    assert desk.ask("DELETE", f"/me/scheduled/{ids[1]}", desk.yan).status_code == 204
    assert desk.schedule("new", 0.5).status_code == 201
    assert desk.ask("PUT", "/me/profile", desk.zoe, {"Status": "out", "StatusUntil": text_of(3)}).is_success
    desk.on_day(9, NowMs=day(1), IsLogAhead=True)
    assert (desk.waiting(), desk.posted()) == ({"last": None}, ["new", "one"])
    assert desk.state.profiles.of(yan).status == "away"
    desk.on_day(9, NowMs=day(3), IsLogAhead=True)
    assert desk.state.profiles.of(yan).status == ""
    desk.on_day(9.1)
    assert (desk.posted()[-1], bool(desk.state.clock)) == ("last", False)


def test_single_node_with_a_doubted_clock_refuses_expired_access_but_disables_no_account(desk):
    desk.on_day(0, DoubtedFromMs=day(9))
    assert desk.ask("PUT", "/team/profile", desk.ada, {"Closed": True}).is_success
    assert desk.ask("PUT", "/users/bob/role", desk.ada, {"Role": "external", "Until": text_of(2)}).is_success
    last_index = desk.state.applied_index
    desk.on_day(0, DoubtedFromMs=day(9))
    time_passes(desk.worker, 3 * 86_400)
    assert (desk.ask("GET", "/me", desk.bob).status_code, desk.state.applied_index) == (401, last_index + 1)
    desk.on_day(3, DoubtedFromMs=day(9))
    assert desk.state.accounts.named("bob").disabled, "the log's time has passed the end"


def test_doubted_clock_delays_no_scheduled_message_if_none_was_overdue_at_the_start(desk):
    desk.schedule("soon", 1.001)
    desk.on_day(1.001, NowMs=day(0), DoubtedFromMs=day(1))
    assert desk.posted() == ["soon"]


@pytest.mark.parametrize(("overdue_s", "posted"), [(2, ["due"]), (59, ["due"]), (61, [])])
def test_doubted_clock_delays_a_scheduled_message_only_if_it_was_over_a_minute_overdue(desk, overdue_s, posted):
    desk.schedule("due", 1 - overdue_s * 1000 / DAY_MS)
    desk.on_day(1, NowMs=day(0), DoubtedFromMs=day(1))
    assert desk.posted() == posted


def test_doubted_clock_ends_no_status_that_was_long_overdue(desk):
    assert desk.ask("PUT", "/me/profile", desk.yan, {"Status": "away", "StatusUntil": text_of(0.5)}).is_success
    desk.on_day(0, DoubtedFromMs=day(1))
    last_index = desk.state.applied_index
    time_passes(desk.worker, 86_400)
    desk.on_day(0, DoubtedFromMs=day(1))
    status = desk.state.profiles.of(desk.state.accounts.named("yan").id).status
    assert (status, desk.state.applied_index) == ("away", last_index + 1)


def test_time_limit_in_a_tick_entry_is_ignored_below_level_5(desk):
    with before_upgrade(desk.worker, 4):
        desk.commit(Tick(day(0)).command())
    assert not desk.state.clock
