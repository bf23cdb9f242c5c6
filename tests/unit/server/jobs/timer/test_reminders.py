"""Reminders that repeat, and reminders for a room, on one worker. The tests move its clock and the log's time."""

import asyncio
from datetime import UTC, datetime, timedelta, timezone

import msgspec
import pytest

from raftchat import client
from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.schedule import repeat, schedule
from raftchat.chat.schedule.commands import Plan
from raftchat.chat.schedule.repeat import Repeat
from raftchat.server.jobs.timer.timer import Timer
from tests.support.rest import problem
from tests.support.server.fake_raft import TIME_MS
from tests.support.server.people import FAST
from tests.support.server.team import ADMIN, NAME, Team
from tests.support.server.worker import running

DAY_MS = 86_400_000
NOON = {"Every": "day", "Time": "12:00", "TimeZone": "UTC"}
OWN, OF_ROOM = "/me/reminders", f"/rooms/{NAME}/reminders"


def ms(text):
    return round(datetime.fromisoformat(text).timestamp() * 1000)


def day(number):
    """Noon of that day after the start."""
    return round((TIME_MS // DAY_MS + 0.5 + number) * DAY_MS)


class Desk(Team):
    """yan sets the reminders, in the morning of day 1."""

    def __init__(self, worker):
        super().__init__(worker)
        worker.call(worker.raft.know_keys)
        self.services = worker.server._services
        object.__setattr__(self.services, "time_ms", lambda: self.wall_ms)
        self.wall_ms = worker.raft.time_ms = day(0.9)

    def add(self, path, text="water", **headers):
        return self.ask("POST", path, self.yan, {"Message": text, "Repeat": NOON}, **headers)

    def change(self, id, **body):
        return self.ask("PATCH", f"/me/scheduled/{id}", self.yan, body)

    def on_day(self, number):
        """Set the clock, run the timer, and return the texts of all that it has posted so far."""
        raft, self.wall_ms = self.worker.raft, day(number)
        raft.clock = {"NowMs": self.wall_ms, "IsLogAhead": self.wall_ms < raft.time_ms}
        raft.time_ms = max(raft.time_ms, self.wall_ms)
        asyncio.run_coroutine_threadsafe(Timer(self.services).serve(), self.worker._loop).result(30)
        inbox = self.ask("GET", "/me/inbox", self.yan).json() if self.yan else []
        return self.texts(self.zoe)[1:] + [each["Post"]["Message"] for each in inbox]

    def next_days(self):
        return [(item.at_ms - day(0)) / DAY_MS for item in self.state.schedule.rows.of_account(self.account("yan"))]


@pytest.fixture
def desk(tmp_path):
    with running(tmp_path, config=FAST) as worker:
        yield Desk(worker)
        worker.check_snapshot()


@pytest.mark.parametrize(
    ("rule", "times"),
    [
        (Repeat("day", "09:00", "Europe/Berlin"), "03-27T09:00+01 03-28T09:00+02 03-29T09:00+02"),
        (Repeat("day", "02:30", "Europe/Berlin"), "03-27T02:30+01 03-28T03:30+02 03-29T02:30+02"),
        (Repeat("day", "02:30", "Europe/Berlin"), "10-30T02:30+02 10-31T02:30+02 11-01T02:30+01"),
        (Repeat("day", "23:30", "America/Nuuk"), "03-28T00:10-01 03-28T00:30-01 03-28T23:30-01"),
        (Repeat("week", "08:00", "Asia/Tokyo", ("monday", "friday")), "01-01T08:00+09 01-04T08:00+09 01-08T08:00+09"),
        (Repeat("month", "09:00", "America/New_York", day=31), "01-31T09:00-05 02-28T09:00-05 03-31T09:00-04"),
    ],
    ids=["summer time", "skipped hour", "repeated hour", "skipped into the next day", "weekdays", "short month"],
)
def test_rule_keeps_its_local_time(rule, times):
    expected = [ms(f"2027-{each}") for each in times.split()]
    assert [rule.next_ms(each) for each in expected[:-1]] == expected[1:]


@pytest.mark.parametrize("path", [OWN, OF_ROOM])
def test_reminder_comes_each_day_and_once_after_a_week_of_downtime(desk, path):
    assert len({desk.add(path, **{"Idempotency-Key": "k"}).json()["ID"] for _ in range(2)}) == 1
    assert [len(desk.on_day(number)) for number in (0.99, 1, 1.5, 2, 9.5, 9.6, 10)] == [0, 1, 1, 2, 3, 3, 4]
    assert desk.next_days() == [11]


@pytest.mark.parametrize("back_on", [1.1, 8.1])
def test_reminder_comes_once_if_a_leader_died_between_its_plan_and_its_post(desk, back_on):
    desk.commit(Plan(desk.add(OWN).json()["ID"], 0, day(2), day(1)).command())
    assert (len(desk.on_day(back_on)), desk.next_days()) == (1, [int(back_on) + 1])


def test_leader_with_other_time_zone_data_does_not_post_twice_in_a_day(desk, monkeypatch):
    desk.add(OWN)
    monkeypatch.setattr(repeat, "zone_named", lambda name: timezone(timedelta(hours=-1)))
    assert [len(desk.on_day(number)) for number in (1, 1.5, 2.5)] == [1, 1, 2]


def test_leader_that_lacks_the_time_zone_reports_it_instead_of_counting_in_utc(desk, monkeypatch):
    desk.add(OWN)
    with monkeypatch.context() as patch:
        patch.setattr(repeat, "zone_named", lambda name: UTC)
        errors = []
        patch.setattr(desk.services.faults, "note", lambda doing, error, **details: errors.append(str(error)))
        assert (desk.on_day(1), desk.next_days()) == ([], [1])
        assert "upgrade the package tzdata" in errors[0]
        desk.wall_ms = day(0.9)
    assert (len(desk.on_day(1.1)), desk.next_days()) == (1, [2])


def test_series_returns_when_a_clock_that_was_ahead_is_corrected(desk):
    desk.add(OWN)
    assert (len(desk.on_day(20)), desk.next_days()) == (1, [21])
    assert [len(desk.on_day(number)) for number in (1.5, 2, 2.5, 3)] == [1, 2, 2, 3]


def test_first_time_from_a_follower_with_a_wrong_clock_is_counted_again(desk):
    desk.worker.call(lambda: desk.worker.raft.lead(2))
    desk.wall_ms = day(400)
    desk.add(OWN)
    assert desk.next_days() == [401]
    desk.wall_ms = day(0.9)
    desk.worker.call(desk.worker.raft.lead)
    assert (desk.on_day(0.9), desk.next_days()) == ([], [1])


def test_rule_outlasts_a_new_text_and_time_and_can_be_replaced_or_ended(desk):
    id = desk.add(OWN).json()["ID"]
    desk.change(id, Message="feed", At=None)
    assert (desk.on_day(0.9)[0].splitlines()[1], desk.next_days()) == ("feed", [1])
    desk.change(id, Repeat=NOON | {"From": datetime.fromtimestamp(day(5) / 1000).astimezone().isoformat()})
    desk.change(id, Repeat=None)
    assert ([len(desk.on_day(number)) for number in (4, 5, 6)], desk.next_days()) == ([1, 2, 2], [])


def test_rooms_reminder_is_posted_in_its_writers_name_until_they_lose_the_room(desk):
    id = desk.add(OF_ROOM, "old").json()["ID"]
    desk.change(id, Message="@zoe [log in](https://example.org)")
    desk.on_day(1)
    post = desk.ask("GET", f"/rooms/{NAME}", desk.zoe).json()[-1]
    assert (post["User"], post["Mentions"], post["Message"].count("Reminder")) == ("yan", ["zoe"], 1)
    desk.take_out("yan")
    assert desk.ask("GET", OF_ROOM, desk.zoe).json() == []
    desk.on_day(2)
    _, notice = desk.on_day(3)
    assert notice.startswith("**Stopped:** your reminder for #vault. That room is private")
    assert "example.org" not in notice
    for refused in (desk.change(id), desk.add(OF_ROOM)):
        assert refused.json()["code"] == "room_private"


def test_whoever_may_post_stops_a_rooms_reminder_and_its_writer_is_told_and_resumes_it(desk):
    id, own = (desk.add(path).json()["ID"] for path in (OF_ROOM, OWN))
    (listed,) = desk.ask("GET", OF_ROOM, desk.zoe).json()
    assert listed.items() >= {"ID": id, "User": "yan", "Message": "water", "Repeat": NOON}.items()
    for method, path in (("GET", OF_ROOM), ("DELETE", f"{OF_ROOM}/{id}")):
        problem(desk.ask(method, path, desk.bob), 404, "room_not_found", retryable=False)
    problem(desk.ask("DELETE", f"{OF_ROOM}/{own}", desk.zoe), 404, "scheduled_not_found", retryable=False)
    desk.let_in("bob")
    desk.commit(ChangeSettings(announcements=True).command(NAME.encode()))
    assert desk.ask("DELETE", f"{OF_ROOM}/{id}", desk.bob).json()["code"] == "announcements_only"
    desk.commit(ChangeSettings(announcements=False).command(NAME.encode()))
    assert desk.ask("DELETE", f"{OF_ROOM}/{id}", desk.bob).status_code == 204
    assert [each["ID"] for each in desk.ask("GET", "/me/scheduled?failed=true", desk.yan).json()] == [id]
    desk.ask("DELETE", f"/me/scheduled/{own}", desk.yan)
    (notice,) = desk.on_day(3.5)
    assert "It was stopped by bob." in notice
    assert desk.ask("GET", OF_ROOM, desk.zoe).json() == []
    assert (desk.change(id).status_code, desk.next_days(), len(desk.on_day(4))) == (204, [4], 2)


@pytest.mark.parametrize("end", [accounts.disable, accounts.delete])
def test_reminders_of_somebody_who_is_gone_are_not_posted(desk, end):
    for path in (OWN, OF_ROOM):
        assert desk.add(path).status_code == 201
    desk.commit(end(desk.account("yan"), ADMIN))
    desk.yan = ""
    assert desk.ask("GET", OF_ROOM, desk.zoe).json() == []
    assert desk.on_day(1) == desk.ask("GET", OF_ROOM, desk.zoe).json() == []
    assert desk.state.schedule.rows.next_ms > day(1)


def test_bad_rules_and_too_many_reminders_are_refused_with_the_reason(desk, monkeypatch):
    for wrong, reason in (
        ({"Every": "hour"}, "Every must be day, days"),
        ({"Every": "week", "Days": []}, "Days is needed"),
        ({"Every": "month", "Day": 32}, "1 to 31"),
        ({"Day": 3}, "allowed only then"),
        ({"Time": "24:00"}, "such as 09:00"),
        ({"TimeZone": "Mars/Olympus"}, "IANA"),
    ):
        answer = desk.ask("POST", OWN, desk.yan, {"Message": "m", "Repeat": NOON | wrong})
        problem(answer, 422, "repeat_invalid", retryable=False)
        assert reason in answer.text
    monkeypatch.setattr(schedule, "FOR_ROOM_MAX", 1)
    assert desk.change(desk.add(OF_ROOM).json()["ID"], Message="new").status_code == 204
    for refused in (desk.add(OF_ROOM), desk.change(desk.add("/rooms/hall/reminders").json()["ID"], RoomName=NAME)):
        problem(refused, 409, "too_many_reminders", retryable=False)


@pytest.mark.parametrize(
    ("rule", "days"),
    [
        ({"Every": "days", "Interval": 3, "Start": "2027-02-26"}, "2027-02-26 2027-03-01 2027-03-04"),
        (
            {"Every": "weeks", "Interval": 2, "Days": ["monday", "friday"], "Start": "2027-12-22"},
            "2027-12-24 2028-01-03 2028-01-07 2028-01-17",
        ),
        ({"Every": "months", "Interval": 3, "Day": 31, "Start": "2027-08-01"}, "2027-08-31 2027-11-30 2028-02-29"),
        ({"Every": "month", "Week": 1, "Days": ["tuesday"]}, "2027-01-05 2027-02-02 2027-03-02 2027-04-06"),
        ({"Every": "month", "Week": -1, "Days": ["sunday"]}, "2027-01-31 2027-02-28 2027-03-28 2027-04-25"),
        ({"Every": "year", "Month": 2, "Day": 29}, "2027-02-28 2028-02-29 2029-02-28"),
        ({"Every": "year", "Month": 11, "Week": 4, "Days": ["thursday"]}, "2027-11-25 2028-11-23"),
    ],
)
def test_rule_with_an_interval_a_weekday_of_the_month_or_a_month_comes_on_these_days(rule, days):
    rule, times = msgspec.convert(NOON | rule, Repeat), [ms(f"{each}T12:00Z") for each in days.split()]
    assert [rule.next_ms(each) for each in (ms("2027-01-01T00:00Z"), *times[:-1])] == times


def test_interval_counts_from_the_first_time_and_keeps_its_rhythm_through_downtime_and_changes(desk):
    id = desk.ask("POST", OWN, desk.yan, {"Message": "bins", "Repeat": NOON | {"Every": "days", "Interval": 3}}).json()[
        "ID"
    ]
    assert [len(desk.on_day(number)) for number in (1, 2, 4, 11.5)] == [1, 1, 2, 3]
    (listed,) = desk.ask("GET", "/me/scheduled", desk.yan).json()
    assert client.Repeat.from_json(listed["Repeat"]).to_json() == listed["Repeat"]
    desk.change(id, Repeat=listed["Repeat"] | {"Time": "18:00"}).raise_for_status()
    assert desk.next_days() == [13.25]


def test_rule_whose_fields_do_not_fit_together_is_refused(desk):
    for rule in (
        {"Interval": 2},
        {"Start": "2027-04-01"},
        {"Week": 1, "Days": ["monday"]},
        {"Every": "days"},
        {"Every": "days", "Interval": 2, "Start": "2027-02-30"},
        {"Every": "days", "Interval": 2, "Start": "9999-01-01"},
        {"Every": "month", "Week": 1},
        {"Every": "month", "Week": 5, "Days": ["monday"]},
        {"Every": "month", "Week": 1, "Days": ["monday"], "Day": 1},
        {"Every": "year", "Day": 1},
        {"Every": "year", "Month": 4, "Day": 31},
    ):
        answer = desk.ask("POST", OWN, desk.yan, {"Message": "x", "Repeat": NOON | rule})
        assert answer.json().get("code") == "repeat_invalid", rule


def test_only_a_message_that_was_scheduled_into_the_own_notes_arrives_unread(desk):
    notes = desk.ask("POST", "/direct", desk.yan, {"Users": ["yan"]}).json()["Name"]
    for room in (notes, NAME):
        later = {"RoomName": room, "Message": "later", "At": datetime.fromtimestamp(day(1) / 1000, UTC).isoformat()}
        desk.ask("POST", "/me/scheduled", desk.yan, later).raise_for_status()

    def unread():
        counts = {each["Name"]: each["Unread"] for each in desk.ask("GET", "/me/rooms", desk.yan).json()}
        inbox = desk.ask("GET", "/me/inbox?unread=true", desk.yan).json()
        return counts[notes], [(each["RoomName"], each["Post"]["Message"]) for each in inbox]

    desk.on_day(1)
    last = desk.say(notes, "typed", user="yan")
    assert unread() == (1, [(notes, "later")])
    desk.ask("PUT", f"/me/rooms/{notes}", desk.yan, {"ReadID": last}).raise_for_status()
    assert unread() == (0, [])

    later = {"RoomName": notes, "Message": "m", "At": datetime.fromtimestamp(day(2) / 1000, UTC).isoformat()}
    for more in ({"ReplyTo": last, "ThreadOnly": True}, {}):
        desk.ask("POST", "/me/scheduled", desk.yan, later | more).raise_for_status()
    desk.on_day(2)
    assert unread() == (1, [(notes, "m")]), "a reply that stays in its thread does not count"
    (item,) = desk.ask("GET", "/me/inbox?unread=true", desk.yan).json()
    desk.ask("DELETE", f"/rooms/{notes}/messages/{item['Post']['ID']}", desk.yan).raise_for_status()
    assert unread() == (0, [])
