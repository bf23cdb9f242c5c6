"""What follows from the declarations in `with_new_settings.py`, which runs these tests."""

import json
from contextlib import closing

import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, Role, bind_to_session, set_role
from raftchat.chat.accounts.settings import ChangePersonSettings
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import remove_room
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.state import ChatState
from raftchat.chat.team.settings import ChangeTeamSettings
from raftchat.config import FEATURE_LEVEL, Config
from raftchat.server.drivers.openapi import document
from tests.support.blocks import next_frame
from tests.support.server import lived_in
from tests.support.server.people import FAST
from tests.support.server.team import ADMIN, NAME, Team
from tests.support.server.worker import running
from tests.support.storage.exports import Outcome

TEAM, ROOM, PRIVATE, OWN = "/team/settings", "/rooms/hall/settings", f"/rooms/{NAME}/settings", "/me/settings"


class Office(Team):
    """A team whose administrator is bob, and in which yan has created the public room `hall`."""

    def change(self, path, token, **values):
        return self.ask("PUT", path, token, values).json()

    def read(self, path, token):
        return self.ask("GET", path, token).json()

    def last_record(self):
        record = self.worker.call(self.state.audit.records)[-1]
        return record.by, record.what, record.of, record.values

    def listed(self, token, room):
        return next(each for each in self.read("/rooms?all=true&details=true", token) if each["Name"] == room)


@pytest.fixture
def before_upgrade(tmp_path):
    with running(tmp_path, config=FAST, level=FEATURE_LEVEL - 1) as worker:
        office = Office(worker)
        office.commit(set_role(office.account("bob"), Role.ADMIN, ADMIN))
        assert office.create("hall", office.yan).is_success
        yield office
        copy = ChatState.decode(worker.call(office.state.encode))
        assert copy.team_settings.current == office.state.team_settings.current
        assert copy.room_settings.of == office.state.room_settings.of
        assert copy.person_settings.by_account == office.state.person_settings.by_account


@pytest.fixture
def office(before_upgrade):
    before_upgrade.commit(raise_level(FEATURE_LEVEL))
    return before_upgrade


@pytest.mark.parametrize(
    ("path", "old", "new"),
    [
        (TEAM, {"KeepOnDevices": False}, {"Sheds": 4}),
        (ROOM, {"Title": "Hall"}, {"HasCarpet": True}),
        (OWN, {"Sound": "none"}, {"WearsHat": False}),
    ],
)
def test_new_setting_waits_for_its_level_unless_it_keeps_its_default(before_upgrade, path, old, new):
    office, entries = before_upgrade, before_upgrade.state.applied_index
    assert office.change(path, office.bob, **old, **new)["code"] == "upgrade_pending"
    assert office.state.applied_index == entries
    assert office.change(path, office.bob, **office.read(path, office.bob) | old).items() >= old.items()
    log = office.worker.raft.log
    stored = b"".join(
        entry.value for entry in office.worker.call(lambda: log.entries(entries + 1, log.last_index, 10_000))
    )
    stored += office.worker.call(office.state.encode)
    # With their quotes, because a password's hash may have any few letters.
    names = b"FliesFlag", b"Sheds", b"HasCarpet", b"HasWindow", b"HasSafe", b"WearsHat", b"Tea"
    assert not [name for name in names if b'"%b"' % name in stored]


def test_team_setting_has_its_route_frame_and_audit_record(office):
    with office.socket(office.yan, "?team=true") as socket:
        assert next_frame(socket, "Team")["FliesFlag"] is True
        assert office.change(TEAM, office.bob, Sheds=0).items() >= {"Sheds": 0, "FliesFlag": True}.items()
        assert office.last_record() == ("bob", "set sheds", "", {"Sheds": 0})
        assert office.change(TEAM, office.bob, FliesFlag=False).items() >= {"Sheds": 0, "FliesFlag": False}.items()
        assert office.last_record() == ("bob", "flies flag off", "", {"FliesFlag": False})
        assert next_frame(socket, "Team").keys().isdisjoint({"FliesFlag", "Sheds"})
    profile = office.read("/team/profile", "")
    assert (profile["FliesFlag"], "Sheds" in profile) == (False, False)
    assert office.change(TEAM, office.bob, Sheds=10)["code"] == "sheds_invalid"
    assert {office.read(TEAM, office.yan)["code"], office.change(TEAM, office.yan)["code"]} == {"admin_only"}


def test_room_setting_has_its_route_frame_and_audit_record_and_ends_with_its_room(office):
    assert office.listed(office.bob, "hall")["HasWindow"] is True
    office.change(ROOM, office.bob, Title="Hall")
    with office.socket(office.yan, "?settings=true") as socket:
        office.wait_subscribed(1)
        changed = office.change(ROOM, office.bob, HasCarpet=True)
        assert next_frame(socket, "Settings") == changed == office.read(ROOM, office.yan)
    assert changed.items() >= {"Title": "Hall", "HasCarpet": True}.items()
    assert office.listed(office.bob, "hall")["HasCarpet"] is True
    assert office.last_record() == ("bob", "has carpet on", "hall", {"HasCarpet": True})
    office.commit(remove_room(b"hall"))
    assert not office.state.room_settings


def test_private_rooms_setting_is_hidden_from_administrators_outside_it(office):
    assert office.change(PRIVATE, office.zoe, HasCarpet=True)["HasCarpet"] is True
    assert office.last_record() == ("zoe", "set has carpet", NAME, {})
    assert "HasCarpet" not in office.listed(office.bob, NAME)
    assert office.change(PRIVATE, office.bob, Announcements=True)["HasCarpet"] is False
    assert office.read(PRIVATE, office.bob)["code"] == "room_not_found"
    assert office.read(PRIVATE, office.yan)["HasCarpet"] is True


def test_room_setting_is_changed_only_by_those_whom_it_names(office):
    assert office.let_in("yan", "owner", office.bob, "hall").is_success
    assert office.change(ROOM, office.yan, HasWindow=False)["HasWindow"] is False
    assert office.last_record() == ("yan", "has window off", "hall", {"HasWindow": False})
    assert office.change(ROOM, office.yan, HasSafe=True)["code"] == "admin_only"
    assert office.change(PRIVATE, office.yan, HasCarpet=True)["code"] == "owner_only"
    assert office.change(PRIVATE, office.zoe, HasSafe=True)["code"] == "admin_only"

    # As if zoe had been an administrator when her request began.
    login = office.read("/me", office.zoe)
    office.commit(
        bind_to_session(ChangeSettings(has_safe=True).command(NAME.encode()), login["ID"], login["Session"]["ID"])
    )
    assert office.read(PRIVATE, office.zoe)["HasSafe"] is False
    office.change(PRIVATE, office.bob, HasSafe=True)
    assert office.read(PRIVATE, office.zoe)["HasSafe"] is True


def test_persons_setting_has_its_route_and_frame_and_ends_with_its_account(office):
    assert office.change(OWN, office.yan, Tea="green", Keywords=["a"])["WearsHat"] is True
    with office.socket(office.yan, "?settings=true") as socket:
        office.wait_subscribed(1)
        changed = office.change(OWN, office.yan, WearsHat=False)
        assert next_frame(socket, "Settings") == changed == office.read(OWN, office.yan)
    assert changed.items() >= {"WearsHat": False, "Tea": "green", "Keywords": ["a"]}.items()
    assert office.change(OWN, office.yan, Tea="red")["code"] == "tea_invalid"
    office.change(OWN, office.zoe, Tea="green")
    assert office.ask("DELETE", "/users/yan", office.bob).is_success
    assert list(office.state.person_settings.by_account) == [office.account("zoe")]


def test_settings_are_in_the_openapi_document():
    schemas = document(Config())["components"]["schemas"]
    for name, shapes in {
        "FliesFlag": ("TeamSettings", "TeamSettingsChange", "Team", "TeamState"),
        "HasCarpet": ("RoomSettings", "RoomSettingsChange"),
        "WearsHat": ("OwnSettings",),
    }.items():
        for shape in shapes:
            assert schemas[shape]["properties"][name]["type"] == "boolean"
            assert name not in schemas[shape].get("required", ()), "a node of the last release answers without it"


def test_settings_survive_export_and_import(tmp_path):
    with closing(lived_in.Team(tmp_path)) as team:
        team.post("ada")
        team.do(ChangeTeamSettings(LOCAL_ADMIN, flies_flag=False, sheds=0).command())
        team.do(ChangeSettings(has_carpet=True, has_window=False, has_safe=True).command(b"a"))
        team.do(ChangePersonSettings(team.ids["ada"], wears_hat=False, tea="green").command())
    out, state = team.moved()
    assert state.team_settings.current.chosen() == {"FliesFlag": False, "Sheds": 0}
    assert state.room_settings.get(b"a").chosen() == {"HasCarpet": True, "HasWindow": False, "HasSafe": True}
    assert state.person_settings.of(state.accounts.named("ada").id).chosen() == {"WearsHat": False, "Tea": "green"}
    assert "setting" not in out.report


def test_merged_exports_keep_a_setting_only_if_all_agree(tmp_path):
    sources = []
    for name, values in {"one": {"HasCarpet": True, "HasSafe": True}, "two": {"HasCarpet": True}}.items():
        lines = {"Export": 1, "Sheds": 10}, {"Room": "a", **values}
        (path := tmp_path / f"{name}.jsonl").write_text("\n".join(map(json.dumps, lines)))
        sources.append(("jsonl", str(path)))
    out, state = Outcome(tmp_path, *sources), lived_in.imported_state(tmp_path)
    assert (state.room_settings.get(b"a").chosen(), state.team_settings.current.sheds) == ({"HasCarpet": True}, 3)
    assert "so it has its default\ta: HasSafe\n" in out.report
    assert "not valid\tthe team: Sheds\n" in out.report
