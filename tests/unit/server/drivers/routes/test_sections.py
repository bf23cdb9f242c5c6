"""An account's sections over REST, sockets and the Python client, on one worker."""

import json

import pytest

from raftchat.chat.accounts import account_commands
from raftchat.chat.commands import remove_room
from raftchat.chat.rooms.sections import SECTIONS_MAX, AddSection
from raftchat.chat.rooms.trash import RestoreRoom, TrashRoom
from raftchat.chat.state import ChatState
from raftchat.client import Section, SyncClient
from tests.support.rest import problem
from tests.support.server.team import ADMIN, NAME, Team


@pytest.fixture
def team(worker):
    team = Team(worker)
    for room in "ab":
        team.say(room, "hello")
    yield team
    assert ChatState.decode(encoded := team.worker.call(team.state.encode)).encode() == encoded


def listed(team, field="Rooms", token=""):
    return {each["Name"]: each[field] for each in team.ask("GET", "/me/sections", token or team.yan).json()}


def test_client_creates_fills_renames_collapses_and_removes_a_section(team):
    with SyncClient([f"http://127.0.0.1:{team.worker.port}"], token=team.yan) as client:
        for room in ("a", "b", NAME):
            assert client.set_my_room(room, section=" R&D /  ops ").section == "R&D / ops"
        assert client.set_my_room("b", section="").section == ""
        assert client.set_my_room("a", starred=True).section == "R&D / ops"
        (section,) = client.sections()
        client.change_section(section.id, collapsed=True)
        client.change_section(section.id, name="Work")
        assert client.sections() == (Section(section.id, "Work", True, ("a", NAME)),)
        for _ in range(2):
            client.delete_section(section.id)
        assert client.sections() == ()
        assert {(room.section, room.joined) for room in client.my_rooms()} == {("", True)}


def test_order_of_sections_survives_a_rename_and_skips_unknown_ids(team):
    for name in "xyz":
        team.set("a", Section=name)
    x, y, z = listed(team, "ID").values()
    with SyncClient([f"http://127.0.0.1:{team.worker.port}"], token=team.yan) as client:
        client.order_sections([y, x, z])
        client.order_sections([z, 999, z, x])
        client.change_section(z, name="first")
        assert team.ask("PUT", "/me/section-order", team.bob, {"Sections": [y]}).status_code == 204
        assert {each.name: each.position for each in client.sections()} == {"x": 2, "y": 0, "first": 1}


def test_nobody_else_sees_or_changes_a_section(team):
    team.set("a", Section="Work")
    path = f"/me/sections/{listed(team, 'ID')['Work']}"
    problem(team.ask("PATCH", path, team.bob, {"Name": "Mine"}), 404, "section_not_found", retryable=False)
    assert team.ask("DELETE", path, team.bob).status_code == 204
    for room in (NAME, "missing"):
        problem(
            team.ask("PUT", f"/me/rooms/{room}", team.bob, {"Section": "A"}), 404, "room_not_found", retryable=False
        )
    assert (listed(team), listed(team, token=team.bob)) == ({"Work": ["a"]}, {})


def test_refused_section_leaves_the_rest_of_the_request_undone(team):
    for name in (" ", "x" * 61, "a\u202eb"):
        problem(team.set("a", Section=name, Starred=True), 422, "section_invalid", retryable=False)
    team.commit(*(AddSection(team.account("yan"), str(n)).command() for n in range(SECTIONS_MAX)))
    problem(team.set("a", Section="more", Starred=True), 409, "too_many_sections", retryable=False)
    assert team.set("a", Section="1").json()["Starred"] is False
    renamed = team.ask("PATCH", f"/me/sections/{listed(team, 'ID')['1']}", team.yan, {"Name": "2"})
    problem(renamed, 409, "section_exists", retryable=False)


def test_section_keeps_a_room_through_the_trash_and_forgets_lost_rooms_and_its_account(team):
    for room in ("a", "b", NAME):
        team.set(room, Section="Secret plans")
    team.commit(TrashRoom(0).command(b"a"), RestoreRoom().command(b"a"), remove_room(b"b"))
    team.say("b", "another room of that name")
    team.take_out("yan")
    team.let_in("yan")
    assert listed(team) == {"Secret plans": ["a"]}
    team.commit(account_commands.delete(team.account("yan"), ADMIN))
    assert b"Secret plans" not in team.state.encode()
    assert team.state.sections._by_account.count() == team.state.sections._by_room.count() == 0


def test_socket_gets_the_version_at_its_start_and_after_each_change(team):
    def version(socket):
        while "Sections" not in (frame := json.loads(socket.recv(20))):
            pass
        return frame["Sections"]["Version"]

    with team.socket(team.yan, "?sections=true") as socket:
        versions = [version(socket)]
        for room in "ab":
            team.set(room, Section="Work")
            versions.append(version(socket))
    with team.socket(team.yan, "?sections=true") as later:
        assert (versions[0], len(set(versions)), version(later)) == ("", 3, versions[-1])


def test_names_that_differ_only_in_case_are_one_section(team):
    for room, name in (("a", "Büro"), ("b", "BÜRO"), (NAME, "Other")):
        team.set(room, Section=name)
    assert listed(team) == {"Büro": ["a", "b"], "Other": [NAME]}
    first, other = listed(team, "ID").values()
    assert team.ask("PATCH", f"/me/sections/{other}", team.yan, {"Name": "büro"}).json()["code"] == "section_exists"
    team.ask("PATCH", f"/me/sections/{first}", team.yan, {"Name": "büro"}).raise_for_status()
    assert list(listed(team)) == ["büro", "Other"]


def test_older_sections_that_differ_only_in_case_both_take_rooms(team):
    team.commit(*(AddSection(team.account("yan"), name).command() for name in ("Ops", "ops")))
    team.set("a", Section="ops")
    team.set("b", Section="Ops")
    assert listed(team) == {"Ops": ["b"], "ops": ["a"]}
