"""Rights that change while a room is in the trash hold when the room returns."""

import pytest

from raftchat.chat.state import ChatState
from tests.support.command_line import invoke

EXTERNAL = {"Role": "external"}
ROOMS = ("hall", "vault")


def furnished(company):
    """The external person eve is in the public room `hall` and in bob's private room `vault`."""
    ada, bob = company.ada, company.bob
    company.eve = company.account("eve", ada, **EXTERNAL)
    company.must("PUT", "/rooms/vault", bob, {"Private": True})
    for room in ROOMS:
        company.must("PUT", f"/rooms/{room}", bob, {"Create": True})
        company.must("POST", f"/rooms/{room}", bob, {"Message": "hello"})
    company.must("PUT", "/rooms/hall/people/eve", ada)
    company.must("PUT", "/rooms/vault/members/eve", bob, {})
    return company


@pytest.fixture
def team(new_company):
    yield (company := furnished(new_company()))
    assert ChatState.decode(encoded := company.worker.call(company.state.encode)).encode() == encoded


def move(team, where):
    for room in ROOMS:
        team.must("POST", f"/rooms/{room}/{where}", team.ada)


def people_in_trash(team):
    return {room["Name"]: room["People"] for room in team.must("GET", "/team/trash", team.ada)}


def test_administrator_sees_and_removes_external_access_to_rooms_in_the_trash(team):
    move(team, "trash")
    shown = team.must("GET", "/users/eve", team.ada)
    assert (shown["Rooms"], shown["RoomsInTrash"]) == ([], [*ROOMS])
    eve, bob = {"User": "eve", "External": True}, {"User": "bob", "Owner": True}
    assert people_in_trash(team) == {"hall": [eve], "vault": [bob, eve]}
    assert [each["User"] for each in team.must("GET", "/rooms/vault/members", team.ada)] == ["bob", "eve"]
    assert team.must("GET", "/rooms/vault/members/eve", team.ada)["Role"] == "member"
    for _ in range(2):
        team.must("DELETE", "/rooms/hall/people/eve", team.ada)
        team.must("DELETE", "/rooms/vault/members/eve", team.ada)
    assert people_in_trash(team) == {"hall": [], "vault": [bob]}
    assert "RoomsInTrash" not in team.must("GET", "/users/eve", team.ada)
    audit = [(each["What"], each["Of"]) for each in team.must("GET", "/audit", team.ada)]
    assert audit[-2:] == [("remove from room", "hall eve"), ("remove from room", "vault eve")]
    move(team, "restore")
    assert (team.must("GET", "/rooms", team.eve), team.must("GET", "/rooms", team.bob)) == ([], [*ROOMS])


def test_only_administrators_see_or_change_who_gets_a_room_back(team):
    move(team, "trash")
    for token in (team.bob, team.eve):
        assert {
            team.code_of("GET", "/rooms/vault/members", token),
            team.code_of("DELETE", "/rooms/vault/members/eve", token),
            team.code_of("PUT", "/rooms/vault/members/ada", token, {}),
        } == {"room_not_found"}
        assert team.code_of("DELETE", "/rooms/hall/people/eve", token) == "admin_only"
        assert "RoomsInTrash" not in team.ask("GET", "/users/eve", token).text
    assert team.code_of("DELETE", "/rooms/vault/people/eve", team.ada) == "room_private"
    assert team.code_of("DELETE", "/rooms/hall/members/eve", team.ada) == "room_not_found"


def test_owner_removed_in_the_trash_needs_a_successor_and_loses_hooks_and_saved_messages(team):
    hook = team.must("POST", "/rooms/vault/hooks", team.bob, {})["URL"]
    (message,) = team.must("GET", "/rooms/vault", team.bob)
    team.must("PUT", f"/me/saved/vault/{message['ID']}", team.bob)
    move(team, "trash")
    assert team.code_of("DELETE", "/rooms/vault/members/bob", team.ada) == "last_owner"
    assert team.must("PUT", "/rooms/vault/members/ada", team.ada, {"Role": "owner"})["Role"] == "owner"
    assert team.must("GET", "/rooms/vault", team.ada) == [], "it is still in the trash"
    team.must("DELETE", "/rooms/vault/members/bob", team.ada)
    move(team, "restore")
    assert team.must("GET", "/rooms/vault", team.bob) == []
    team.must("PUT", "/rooms/vault/members/bob", team.ada, {})
    assert team.ask("POST", hook, body={"text": "m"}).status_code == 404
    assert team.must("GET", "/me/saved", team.bob) == []


@pytest.mark.parametrize("role", ["member", "external"])
def test_invite_to_rooms_in_the_trash_gives_access_once_they_are_restored(team, role):
    invite = team.must("POST", "/invites", team.ada, {"Role": role, "Rooms": ROOMS})
    move(team, "trash")
    new = team.account("new", Invite=invite["URL"][-32:])
    assert team.must("GET", "/rooms", new) == team.must("GET", "/me/rooms", new) == []
    move(team, "restore")
    assert {room["Name"]: room["Joined"] for room in team.must("GET", "/me/rooms", new)} == dict.fromkeys(ROOMS, True)


def test_invite_gives_no_room_that_became_private_after_it(team):
    invite = team.must("POST", "/invites", team.ada, EXTERNAL | {"Rooms": ["hall"]})
    team.office.wait(1)
    team.must("PUT", "/rooms/hall", team.ada, {"Private": True, "Keep": []})
    move(team, "trash")
    new = team.account("new", Invite=invite["URL"][-32:])
    move(team, "restore")
    assert team.must("GET", "/rooms", new) == []


def test_role_changes_and_disabling_apply_to_rooms_restored_from_the_trash(team):
    zoe = team.account("zoe", team.ada)
    move(team, "trash")
    team.must("PUT", "/users/zoe/role", team.ada, EXTERNAL)
    for role in ("member", "external"):
        team.must("PUT", "/users/eve/role", team.ada, {"Role": role})
    team.must("POST", "/users/bob/disable", team.ada)
    move(team, "restore")
    assert (team.must("GET", "/rooms", zoe), team.must("GET", "/rooms", team.eve)) == ([], ["vault"])
    assert team.code_of("GET", "/rooms/vault", team.bob) == "token_invalid"


def test_administrator_removes_a_bot_and_a_hook_from_a_public_room_in_the_trash(team):
    team.must("POST", "/team/bots", team.ada, {"Name": "helper"})
    hook = team.must("POST", "/rooms/hall/hooks", team.bob, {})
    move(team, "trash")
    assert {"User": "helper", "Bot": True} in people_in_trash(team)["hall"]
    assert team.must("GET", "/rooms/hall/hooks", team.bob) == []
    assert [each["Status"] for each in team.must("GET", "/rooms/hall/hooks", team.ada)] == ["suspended"]
    team.must("DELETE", "/rooms/hall/people/helper", team.ada)
    team.must("DELETE", f"/rooms/hall/hooks/{hook['ID']}", team.ada)
    move(team, "restore")
    assert "helper" not in str(team.must("GET", "/rooms/hall/people", team.ada))
    assert team.ask("POST", hook["URL"], body={"text": "m"}).status_code == 404


@pytest.mark.slow
def test_command_line_lists_the_trash_takes_access_away_and_restores(team, monkeypatch):
    monkeypatch.setenv("RAFTCHAT_TOKEN", team.ada)

    def run(*arguments):
        result = invoke("room", *arguments, "--url", team.origin)
        assert result.exit_code == 0, result.output
        return result.output

    move(team, "trash")
    assert "vault  (bob, eve)" in run("deleted")
    run("remove-person", "hall", "eve"), run("remove-member", "vault", "eve")
    assert "eve" not in run("deleted") + run("members", "vault")
    assert run("restore", "hall") == "hall is back.\n"
    assert team.must("GET", "/rooms", team.bob) == ["hall"]


def test_removing_the_last_member_does_not_destroy_a_room_in_the_trash(team):
    move(team, "trash")
    team.must("DELETE", "/users/bob", team.ada)
    assert team.code_of("DELETE", "/rooms/vault/members/eve", team.ada) == "last_owner"
    team.must("PUT", "/rooms/vault/members/ada", team.ada, {"Role": "owner"})
    team.must("DELETE", "/rooms/vault/members/eve", team.ada)
    move(team, "restore")
    assert [len(team.must("GET", "/rooms/vault", token)) for token in (team.ada, team.eve)] == [1, 0]
