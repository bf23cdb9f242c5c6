"""The rooms in which new people start, through REST on one worker. `tests/unit/chat` has the state's rules."""

import pytest
from click.testing import CliRunner

from raftchat.chat.team.default_rooms import ROOMS_MAX
from raftchat.cli import main
from raftchat.client import DefaultRooms, SyncClient
from tests.support.server.people import FAST
from tests.support.server.team import Door, Team
from tests.support.server.worker import running

PATH = "/team/default-rooms"


@pytest.fixture
def door(tmp_path):
    with running(tmp_path, config=FAST) as worker:
        door = Door(worker)
        for room in ("general", "news", "ops"):
            Team.create(door, room, door.ada).raise_for_status()
        yield door


def choose(door, rooms, token=""):
    return door.ask("PUT", PATH, token or door.ada, {"Rooms": rooms}).json()


def joined(door, token):
    return [room for room, has_joined in Team.mine(door, "Joined", token).items() if has_joined]


@pytest.mark.slow
def test_invited_person_starts_in_the_default_rooms_and_joins_others_by_posting(door):
    assert "DefaultRooms" not in door.ask("POST", "/team/check", body={"Invite": door.code()}).json()
    assert joined(door, door.join("bob")) == ["general", "news", "ops"], "a setup by REST chooses no rooms"
    assert choose(door, ["news"]) == {"Rooms": ["news"], "Skipped": []}
    assert door.ask("POST", "/team/check", body={"Invite": door.code()}).json()["DefaultRooms"] == ["news"]
    cat = door.join("cat")
    assert joined(door, cat) == ["news"]
    door.post(cat, room="ops").raise_for_status()
    assert joined(door, cat) == ["news", "ops"]
    assert door.ask("GET", "/me", cat).json()["StartRoom"] == "news"
    door.post(cat, room="general").raise_for_status()
    assert "StartRoom" not in door.ask("GET", "/me", cat).json()


@pytest.mark.slow
def test_only_administrators_choose_default_rooms_and_only_public_ones(door):
    door.put(door.ada, "board").raise_for_status()
    bob = door.join("bob")
    assert [choose(door, [], bob)["code"], door.ask("GET", PATH, bob).json()["code"]] == ["admin_only"] * 2
    assert [choose(door, ["news", room])["code"] for room in ("board", "nowhere")] == ["room_not_found"] * 2
    assert choose(door, ["news"] * (ROOMS_MAX + 1))["code"] == "too_many_default_rooms"
    assert door.ask("PUT", PATH, door.ada, {}).status_code == 422, "a forgotten field does not mean all rooms"
    with SyncClient(f"http://127.0.0.1:{door.worker.port}", token=door.ada) as ada:
        assert ada.default_rooms() == DefaultRooms(None, ())
        ada.set_default_rooms(["news", "ops"])
        door.ask("PUT", "/rooms/ops/settings", door.ada, {"Archived": True}).raise_for_status()
        assert ada.default_rooms() == DefaultRooms(("news", "ops"), ("ops",))
        ada.set_default_rooms(None)
        assert ada.default_rooms().rooms is None


@pytest.mark.slow
def test_command_shows_and_replaces_the_default_rooms(door):
    def run(*arguments):
        url = f"http://127.0.0.1:{door.worker.port}"
        return CliRunner().invoke(
            main, ["room", "defaults", *arguments, "--url", url], env={"RAFTCHAT_TOKEN": door.ada}
        )

    assert (
        run("news", "ops").output
        == run().output
        == "New people start in the rooms of their invite, and in:\n  news\n  ops\n"
    )
    assert (run("nowhere").exit_code, run("news", "--all").exit_code) == (1, 2)
    assert run("--none").output == "New people start in the rooms of their invite.\n"
    assert run("--all").output == "New people start in all public rooms.\n"
