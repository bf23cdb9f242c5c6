"""The administrators' tables through REST on one worker: rooms, accounts, adding many people, and figures by month."""

import csv
import io

import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.commands import remove_room
from raftchat.chat.rooms import additions
from raftchat.chat.rooms.additions import AddPeople
from raftchat.chat.rooms.lines import LineKind
from raftchat.chat.rooms.visibility import is_in_room
from raftchat.chat.team.usage import day_of, day_text, month_of
from raftchat.server.drivers.routes import additions as route
from tests.support.server.people import FAST
from tests.support.server.team import Door, Team
from tests.support.server.worker import running

DAY_MS = 86_400_000
pytestmark = pytest.mark.slow


class Company(Door):
    """Ada administers. Bob owns the private room `board`. New people start only in `hall`, and `lab` is empty."""

    def __init__(self, worker):
        super().__init__(worker)
        for room in ("hall", "lab"):
            Team.create(self, room, self.ada).raise_for_status()
        self.must("PUT", "/team/default-rooms", Rooms=["hall"])
        self.bob, self.cat, self.dan = map(self.join, ("bob", "cat", "dan"))
        self.put(self.bob, "board").raise_for_status()

    def must(self, method, path, token="", **body):
        return self.ask(method, path, token or self.ada, body or None).raise_for_status()

    def add(self, room, token="", **body):
        return self.ask("POST", f"/rooms/{room}/people", token or self.ada, body).json()

    def people(self, room):
        accounts = self.state.accounts.by_id.values()
        return sorted(each.name for each in accounts if is_in_room(self.state, each.id, room.encode()))

    def rooms(self):
        return {room["Name"]: room for room in self.must("GET", "/team/rooms").json()}

    def file(self, path):
        return list(csv.DictReader(io.StringIO(self.must("GET", f"{path}?format=csv").content.decode("utf-8-sig"))))

    def read(self, token):
        self.must("PUT", "/me/rooms/hall", token, Starred=True)

    def usage(self):
        return [(each["ActivePeople"], each["Messages"]) for each in self.must("GET", "/team/usage").json()]


@pytest.fixture
def company(tmp_path):
    with running(tmp_path, config=FAST) as worker:
        yield Company(worker)


@pytest.mark.parametrize("room", ["lab", "board"])
def test_many_people_are_added_by_one_entry_and_a_repetition_adds_nobody(company, room):
    before = company.state.applied_index
    assert company.add(room, Users=["cat", "dan", "CAT"]) == {"Added": 2}
    assert company.state.applied_index == before + 1
    assert {"cat", "dan"} < set(company.people(room))
    assert company.add(room, Users=["cat", "dan"]) == {"Added": 0}
    assert company.state.applied_index == before + 1
    record = company.must("GET", "/audit?limit=1").json()[0]
    assert (record["What"], record["Of"], record["Values"]) == ("add people to room", room, {"Users": ["cat", "dan"]})


def test_nobody_is_added_if_one_person_cannot_be(company):
    company.must("POST", "/users/dan/disable")
    refusals = [company.add("lab", Users=["cat", name]) for name in ("dan", "nobody")]
    assert [each["code"] for each in refusals] == ["account_disabled", "account_not_found"]
    assert "'nobody'" in refusals[1]["detail"]
    late = AddPeople(LOCAL_ADMIN, [company.account("cat"), company.account("dan")]).command(b"lab")
    company.worker.call(lambda: company.entries(late))
    assert company.people("lab") == ["ada"]


def test_everybody_means_enabled_members_and_is_added_in_steps(company, monkeypatch):
    company.must("POST", "/team/bots", Name="robot", InvitedOnly=True)
    company.must("PUT", "/team/profile", Closed=True)
    company.must("POST", "/users", User="guest", Password="a long password", Role="external")
    company.must("POST", "/users/dan/disable")
    monkeypatch.setattr(route, "PEOPLE_MAX", 1)
    assert company.add("lab", Everybody=True) == {"Added": 2}
    assert company.people("lab") == ["ada", "bob", "cat"]
    assert company.add("lab", Users=["guest"]) == {"Added": 1}
    assert company.rooms()["lab"]["People"] == 4


def test_only_owners_and_administrators_add_many_people(company):
    assert company.add("board", company.bob, Users=["cat"]) == {"Added": 1}
    assert company.add("board", company.cat, Users=["dan"])["code"] == "owner_only"
    assert company.add("board", company.dan, Users=["dan"]) == company.add("none", company.dan, Users=["dan"])
    by_member = AddPeople(company.account("cat"), [company.account("dan")]).command(b"board")
    company.worker.call(lambda: company.entries(by_member))
    assert company.people("board") == ["bob", "cat"]


def test_people_are_not_added_to_direct_archived_deleted_or_missing_rooms(company):
    direct = company.must("POST", "/direct", company.bob, Users=["cat"]).json()["Name"]
    company.must("PUT", "/rooms/lab/settings", Archived=True)
    company.post(company.bob, room="board").raise_for_status()
    company.must("DELETE", "/rooms/board")
    codes = [company.add(room, Users=["ada"])["code"] for room in (direct, "lab", "board", "none")]
    assert codes == ["room_direct", "room_archived", "room_not_found", "room_not_found"]
    assert [company.add("hall", **body)["status"] for body in ({}, {"Users": [], "Everybody": True})] == [422, 422]
    assert list(company.rooms()) == ["hall", "lab"]


def test_administrator_who_adds_everybody_to_a_private_room_leaves_lines(company):
    company.add("board", Everybody=True)
    lines = company.state.lines
    last = {line.kind: line for line in lines.within(b"board", range(company.state.applied_index, 2**62))}
    assert {kind: line.as_admin for kind, line in last.items()} == {LineKind.ENTERED: True, LineKind.ADDED: True}
    assert lines.people(b"board", last[LineKind.ADDED]) == [company.account("cat"), company.account("dan")]


def test_one_entry_cannot_add_more_people_than_the_limit():
    with pytest.raises(ValueError, match="length"):
        AddPeople.parse(AddPeople(1, [1] * (additions.PEOPLE_MAX + 1)).command(b"hall"))


def test_table_of_rooms_counts_the_same_people_as_each_rooms_own_list(company):
    company.must("PUT", "/team/default-rooms", Rooms=None)
    company.join("eve")
    company.must("PUT", "/me/rooms/hall", company.cat, Joined=False)
    company.must("PUT", "/me/rooms/lab", company.dan, Joined=True)
    company.must("PUT", "/me/rooms/lab", Joined=False)
    Team.create(company, "new", company.bob).raise_for_status()
    counts = {name: room["People"] for name, room in company.rooms().items()}
    assert counts == {name: len(company.people(name)) for name in ("board", "hall", "lab", "new")}


def test_table_of_rooms_has_nothing_that_was_said_in_a_private_room(company):
    company.post(company.bob, "the secret plan", "board").raise_for_status()
    company.must("PUT", "/rooms/board/topic", company.bob, Topic="the secret topic")
    today = day_text(day_of(company.worker.raft.time_ms))
    assert company.rooms()["board"] == {
        **{"Name": "board", "Private": True, "Archived": False, "Announcements": False},
        **{"Owners": ["bob"], "People": 1, "Messages": 1, "LastActiveOn": today},
    }
    assert "secret" not in str(company.file("/team/rooms"))
    for path in ("/team/rooms", "/team/rooms?format=csv", "/users?format=csv", "/team/usage"):
        assert company.ask("GET", path, company.bob).json()["code"] == "admin_only"


def test_csv_files_of_users_and_rooms_escape_formulas(company):
    company.must("PUT", "/me/profile", company.bob, DisplayName="=1+1", Title="x;@SUM(A1)")
    company.must("PUT", "/rooms/board/settings", company.bob, Title="+cmd")
    people = company.file("/users")
    assert [each["User"] for each in people] == ["ada", "bob", "cat", "dan"]
    assert (people[1]["DisplayName"], people[1]["Title"]) == ("'=1+1", "x;'@SUM(A1)")
    assert company.file("/team/rooms")[0]["Title"] == "'+cmd"


def test_monthly_usage_counts_each_person_once_and_keeps_removed_messages(company):
    raft = company.worker.raft
    for token in (company.bob, company.bob, company.cat):
        company.read(token)
        company.post(token, room="hall").raise_for_status()
    assert company.usage() == [(4, 3)]
    first = month_of(day_of(raft.time_ms))
    while month_of(day_of(raft.time_ms)) == first:
        raft.time_ms += DAY_MS
    company.read(company.bob)
    company.post(company.bob, room="board").raise_for_status()
    company.worker.call(lambda: company.entries(remove_room(b"hall")))
    assert company.usage() == [(4, 3), (1, 1)]
    days = {each["User"]: each["LastActiveOn"] for each in company.must("GET", "/users").json()}
    assert days["bob"] == day_text(day_of(raft.time_ms)) > days["cat"]


def test_being_added_to_a_room_is_no_activity(company):
    before = dict(company.state.usage.last_days)
    company.worker.raft.time_ms += DAY_MS
    company.must("PUT", "/rooms/lab/people/cat")
    company.add("lab", Users=["dan"])
    company.read(company.bob)
    bob = company.account("bob")
    assert company.state.usage.last_days == before | {bob: before[bob] + 1}


def test_day_of_a_login_outlasts_disabling_and_goes_with_the_account(company):
    today, dan = day_text(day_of(company.worker.raft.time_ms)), company.account("dan")
    company.must("POST", "/users/dan/disable")
    assert {each["User"]: each["LastActiveOn"] for each in company.must("GET", "/users").json()}["dan"] == today
    company.must("DELETE", "/users/dan")
    assert (dan in company.state.usage.last_days, company.usage()) == (False, [(4, 0)])
