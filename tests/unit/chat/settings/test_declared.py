"""A setting needs only its declaration, and what the last release stores of settings stays as it is."""

import re
import subprocess
import sys

import orjson
import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.accounts.settings import ChangePersonSettings
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.settings.declared import PersonSettings, RoomSettings, TeamSettings
from raftchat.chat.settings.setting import Settings
from raftchat.chat.team.settings import ChangeTeamSettings
from raftchat.config import FEATURE_LEVEL, FEATURE_LEVEL_OLDEST
from tests.support.repository import ROOT
from tests.support.server.lived_in import Team

RELEASED = {
    TeamSettings: {"KeepOnDevices": True},
    RoomSettings: {"Title": "", "Archived": False, "Announcements": False},
    PersonSettings: {
        **{"Keywords": (), "Notify": "mentions", "NameInMuted": False},
        **{"Sound": "system", "Language": "", "BrowserLanguage": ""},
    },
}
"""The settings that the last release knows, with their defaults."""
LINES = {TeamSettings: "head", RoomSettings: "room", PersonSettings: "account"}


@pytest.mark.slow
def test_new_setting_needs_nothing_but_its_declaration():
    command = [sys.executable, "-m", "tests.unit.chat.settings.with_new_settings"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("scope", RELEASED)
def test_released_settings_keep_their_defaults_and_new_ones_have_the_new_level(scope):
    fields = scope.fields().values()
    old = {field.name: field.default for field in fields if field.setting.level <= FEATURE_LEVEL_OLDEST}
    assert old == RELEASED[scope], "a node of the last release would halt at another setting"
    assert max(field.setting.level for field in fields) <= FEATURE_LEVEL


@pytest.mark.parametrize("scope", LINES)
def test_new_setting_has_the_name_of_no_other_field_of_an_export(scope):
    page = (ROOT / "docs/admin/export-format.md").read_text()
    (row,) = re.findall(rf"^\| {LINES[scope]} \| (.+)", page, re.MULTILINE)
    listed = set(re.findall(r"`(\w+)`", re.sub(r"\(.+?\)", "", row)))
    assert listed.isdisjoint(scope.fields().keys() - RELEASED[scope].keys())


def test_setting_without_a_description_is_refused():
    class Bare(Settings, frozen=True):
        slow_mode: bool = False

    with pytest.raises(TypeError, match=r"declare Bare\.slow_mode as"):
        Bare.fields()


def test_entries_and_snapshot_have_the_bytes_of_the_last_release(tmp_path):
    team = Team(tmp_path, FEATURE_LEVEL_OLDEST)
    ada = team.ids["ada"]
    team.post("ada")
    commands = (
        ChangeSettings.of({"Title": "A", "Announcements": True}).command(b"a"),
        ChangePersonSettings.of({"Keywords": ("b", "a", "b"), "Sound": "none"}, by=ada).command(),
        ChangeTeamSettings.of({"KeepOnDevices": False}, by=LOCAL_ADMIN).command(),
    )
    titled, chosen, _ = map(team.do, commands)
    team.close()
    assert [(each.kind, orjson.loads(each.value)) for each in commands] == [
        (41, {"Title": "A", "Announcements": True}),
        (71, {"By": ada, "Keywords": ["b", "a", "b"], "Sound": "none"}),
        (98, {"By": LOCAL_ADMIN, "IsOn": False}),
    ]
    snapshot = orjson.loads(team.state.encode().partition(b"\n")[0])
    assert [each for each in snapshot.items() if re.search("Settings|Preferences|Devices", each[0])] == [
        ("RoomSettings", [["a", "A", False, True, titled]]),
        ("Preferences", [[ada, [["b", chosen], ["a", chosen]], "mentions", False, "none", "", ""]]),
        ("NotOnDevices", True),
    ]
