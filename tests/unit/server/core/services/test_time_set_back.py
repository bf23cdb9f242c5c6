"""A chat whose log was a year ahead works normally once its time is set back, and nothing that had ended returns."""

import asyncio
import time
from datetime import UTC, datetime
from functools import partial

import pytest

from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.cluster.takeovers import TakeOver
from raftchat.chat.cluster.time_corrections import SetTimeBack
from raftchat.config import FEATURE_LEVEL
from raftchat.ipc import frames
from raftchat.ipc.cluster_time import boot_ms
from raftchat.server.core.views import slack_ts
from raftchat.server.jobs.health import notices, templates
from tests.support.server.fake_raft import TIME_MS
from tests.support.server.people import FAST, PASSWORD, login, member
from tests.support.server.team import Office
from tests.support.server.worker import running
from tests.support.waiting import wait_for

DAY_MS = 86_400_000


def day(number):
    return TIME_MS + round(number * DAY_MS)


def text_of(number):
    return datetime.fromtimestamp(day(number) / 1000, UTC).strftime("%Y-%m-%dT%H:%M:%S.%f")[:-3] + "Z"


class Chat(Office):
    def __init__(self, worker):
        self.ada, self.services = member(worker, "ada", Role="admin"), worker.server._services
        super().__init__(worker)

    def on_day(self, number, command=None):
        def append():
            self.worker.raft.time_ms = day(number)
            self.worker.raft.append(self.services.pack(*command or raise_level(FEATURE_LEVEL)), day(number))
            self.worker.raft.commit()

        self.worker.call(append)
        self.ask("GET", "/rooms")

    def leap(self):
        self.on_day(366)
        self.ada = login(self.worker, "ada")

    def set_back(self, number=1, *, is_certain=True):
        self.on_day(number, SetTimeBack(is_certain).command())

    def get(self, path):
        answer = self.ask("GET", path, self.ada)
        assert answer.status_code == 200, answer.text
        return answer.json()

    def works(self, token):
        return self.ask("GET", "/me", token).status_code == 200

    def invite(self, **wish):
        return self.ask("POST", "/invites", self.ada, wish).json()["URL"].rpartition("/")[2]

    def joins(self, name, code):
        return self.ask("POST", "/users", body={"User": name, "Password": PASSWORD, "Invite": code}).is_success


@pytest.fixture
def chat(tmp_path):
    with running(tmp_path, config=FAST) as worker:
        yield Chat(worker)


def test_logins_and_invites_expired_by_a_wrong_clock_stay_expired_after_a_set_back(chat):
    code = chat.invite()
    chat.on_day(366)
    chat.set_back()
    assert not chat.works(chat.zoe)
    assert not chat.joins("kim", code)
    chat.ada = login(chat.worker, "ada")
    assert chat.joins("kim", chat.invite())


def test_external_persons_expired_access_stays_expired_after_a_set_back(chat):
    assert chat.ask("PUT", "/team/profile", chat.ada, {"Closed": True}).is_success
    assert chat.ask("PUT", "/users/bob/role", chat.ada, {"Role": "external", "Until": text_of(9)}).is_success
    chat.on_day(366)
    chat.set_back()
    assert chat.state.accounts.named("bob").has_ended(day(1))


def test_future_dated_logins_and_invites_keep_their_lifetime_after_a_set_back(chat):
    chat.leap()
    codes = chat.invite(), chat.invite()
    chat.set_back()
    assert chat.joins("kim", codes[0])
    chat.on_day(1 + FAST.session_age_ms / DAY_MS - 1)
    assert chat.works(chat.ada)
    assert not chat.joins("lou", codes[1])
    chat.on_day(1 + FAST.session_age_ms / DAY_MS)
    assert not chat.works(chat.ada)


def test_uncertain_set_back_expires_no_login_when_the_clock_jumps_forward_again(chat):
    chat.leap()
    chat.set_back(is_certain=False)
    chat.on_day(367)
    assert chat.works(chat.ada)


def test_after_a_set_back_an_invite_opens_only_rooms_made_private_before_it(chat):
    chat.leap()
    assert chat.create("plans", chat.ada).is_success
    older = chat.invite(Rooms=["plans"])
    chat.on_day(367)
    assert chat.ask("PUT", "/rooms/plans", chat.ada, {"Private": True, "Keep": []}).is_success
    chat.set_back()
    assert chat.joins("kim", older)
    assert chat.joins("lou", chat.invite(Rooms=["plans"]))
    assert [each["User"] for each in chat.get("/rooms/plans/members")] == ["ada", "lou"]


def test_room_deleted_under_a_wrong_clock_leaves_the_trash_a_week_after_the_set_back(chat):
    chat.leap()
    chat.write(chat.ada, "x", "old")
    assert chat.ask("POST", "/rooms/old/trash", chat.ada).is_success
    chat.set_back()
    assert [each["ExpiresAt"] for each in chat.get("/team/trash")] == [text_of(8)]


def test_room_that_was_deleted_while_the_clock_was_behind_keeps_its_week_in_the_trash(chat):
    chat.leap()
    chat.set_back(is_certain=False)
    chat.on_day(2)
    chat.write(chat.ada, "x", "old")
    assert chat.ask("POST", "/rooms/old/trash", chat.ada).is_success
    assert [each["ExpiresAt"] for each in chat.get("/team/trash")] == [text_of(367 + 7)]


@pytest.mark.parametrize(("is_certain", "until_ms"), [(True, day(1)), (False, None)])
def test_export_uses_original_dates_once_time_catches_up_with_an_uncertain_set_back(chat, is_certain, until_ms):
    chat.leap()
    id = chat.write(chat.ada, "x")
    chat.set_back(is_certain=is_certain)
    assert [chat.state.time_corrections.exported_until_ms(id, day(number)) for number in (2, 367)] == [day(1), until_ms]


def test_future_dated_takeover_keeps_its_age_after_a_set_back(chat):
    chat.on_day(366, TakeOver(1, 1, 9, 5, day(0), 1).command())
    chat.on_day(368)
    chat.set_back(3)
    assert chat.state.takeovers.ends == {1: (1, day(1))}


def test_messages_before_and_after_a_set_back_are_found_by_date_and_slack_ts(chat):
    ids = [chat.write(chat.ada, "word")]
    chat.leap()
    ids += [chat.write(chat.ada, "word") for _ in range(20)]
    chat.set_back()
    for number in (2, 3):
        chat.on_day(number)
        ids.append(chat.write(chat.ada, "word"))
    assert [each["PostedAt"] for each in chat.get("/rooms/a")[-3:]] == [text_of(366), text_of(2), text_of(3)]
    replica = chat.services.replica
    for number, id in ((0, ids[0]), (0.5, ids[1]), (1.5, ids[-2]), (2.5, ids[-1])):
        assert chat.get(f"/rooms/a/at?time={text_of(number)}")["ID"] == id
        assert chat.worker.call(lambda number=number: slack_ts.first_since(replica, b"a", day(number))) == id
    found = chat.worker.call(
        lambda: [slack_ts.message_of(replica, b"a", slack_ts.message_ts(replica, b"a", id)) for id in ids]
    )
    assert found == ids


def test_search_and_audit_log_use_original_dates_after_a_mistaken_set_back(chat):
    ids = {}
    for number in (3, 5, 7):
        chat.on_day(number)
        ids[number] = chat.write(chat.ada, "word")
        assert chat.ask("PUT", f"/team/groups/day{number}", chat.ada, {"Users": ["ada"]}).is_success
    chat.set_back(1, is_certain=False)
    chat.write(chat.ada, "word")
    chat.on_day(9)
    assert [each["Post"]["ID"] for each in chat.get(f"/search?q=word+on:{text_of(5)[:10]}")] == [ids[5]]
    assert [each["Of"] for each in chat.get(f"/audit?since={text_of(4)}&until={text_of(6)}")] == ["day5"]
    assert chat.get(f"/rooms/a/at?time={text_of(4)}")["ID"] == ids[5]
    assert chat.worker.call(lambda: slack_ts.first_since(chat.services.replica, b"a", day(4))) == ids[5]


def test_future_dated_signed_ticket_is_invalid_after_a_set_back(chat):
    chat.leap()
    chat.set_back()
    assert [chat.services.replica.is_unexpired(day(number) + 60_000, 60_000) for number in (1, 366)] == [True, False]


@pytest.mark.slow
def test_set_back_is_reported_in_a_notice_and_the_audit_log(chat):
    chat.leap()
    assert chat.ask("PUT", "/me/settings", chat.ada, {"Language": "de"}).is_success
    chat.set_back()
    delivery = notices.deliver(chat.services, partial(templates.written, chat.state.health.notice.text), "1")
    asyncio.run_coroutine_threadsafe(delivery, chat.worker._loop).result(30)
    text = chat.get("/me/inbox")[0]["Post"]["Message"]
    assert "Zeit korrigiert" in text
    assert f"{text_of(366)[:16].replace('T', ' ')} UTC" in text
    assert "bleiben beendet" in text
    assert chat.state.audit.records()[-1].what == "set time back"


def test_worker_goes_by_the_time_that_the_raft_process_announces(chat):
    chat.worker.call(lambda: chat.worker.raft.send(frames.encode_time(day(5) - int(boot_ms()))))
    wait_for("the cluster's time", lambda: day(5) <= chat.services.time_ms() < day(6))
    chat.worker.call(lambda: chat.worker.raft.send(frames.encode_time(None)))
    wait_for("its own clock", lambda: chat.services.time_ms() / 1000 == pytest.approx(time.time(), abs=60))
