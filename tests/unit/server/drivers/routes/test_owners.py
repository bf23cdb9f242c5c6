"""The owners of public rooms and groups, on one worker."""

import pytest
from msgspec.structs import replace

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.accounts.externals import AddToRoom
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.rooms.owners import SetOwner
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.state import ChatState
from raftchat.chat.team.groups import set_group
from raftchat.chat.team.member_rights import SetSwitches
from tests.support.blocks import next_frame
from tests.support.server.club import OK, Club, outcome
from tests.support.server.people import FAST, login
from tests.support.server.worker import running


@pytest.fixture
def club(tmp_path):
    with running(tmp_path, config=FAST) as worker:
        yield (club := Club(worker))
        assert ChatState.decode(encoded := worker.call(club.state.encode)).encode() == encoded


def set_role(club, token, user, role, room="chess"):
    return outcome(club.ask("PUT", f"/rooms/{room}/members/{user}", token, {"Role": role}))


def set_group_as(club, token, **body):
    return outcome(club.ask("PUT", "/team/groups/players", token, body))


def test_creator_runs_an_announcement_room_and_reads_no_private_room(club):
    club.put(club.cat)
    club.post(club.cat)
    assert club.owners() == ["bob"]
    assert club.change(club.bob, Title="Chess", Announcements=True) == OK
    assert [outcome(club.post(token, room="chess")) for token in (club.bob, club.cat)] == [OK, "announcements_only"]
    assert outcome(club.ask("PUT", "/rooms/chess/topic", club.bob, {"Topic": "Openings"})) == OK
    assert club.change(club.cat, Announcements=False) == "admin_only"
    assert club.texts(club.bob) == []
    assert set_role(club, club.bob, "bob", "owner", "vault") == "room_not_found"
    assert "set topic" in {act["What"] for act in club.administer("GET", "/audit").json() if act["By"] == "bob"}


def test_owner_of_a_public_room_erases_nothing_of_others(club):
    message = club.post(club.cat, room="chess").json()["ID"]
    requests = [("DELETE", ""), ("POST", "/trash"), ("PUT", "/retention"), ("DELETE", f"/messages/{message}")]
    outcomes = [outcome(club.ask(method, f"/rooms/chess{path}", club.bob)) for method, path in requests]
    assert outcomes == ["admin_only", "admin_only", "admin_only", "not_author"]
    assert outcome(club.put(club.bob, "chess")) == "room_in_use"


def test_creating_an_existing_room_does_not_make_one_its_owner(club):
    club.worker.call(lambda: club.worker.raft.post("posted", "hello"))
    for room in ("chess", "posted"):
        assert club.create(room, club.cat).is_success
        assert club.change(club.cat, room, Archived=True) == "admin_only"


def test_owners_can_add_owners_and_remove_even_the_last_one(club):
    assert set_role(club, club.cat, "cat", "owner") == "admin_only"
    club.commit(SetOwner(club.account("cat"), True, club.account("cat"), "").command(b"chess"))  # from a node that lags
    assert club.owners() == ["bob"]
    with club.socket(club.cat, "?rights=true") as socket:
        assert next_frame(socket, "OwnRooms") == []
        assert set_role(club, club.bob, "cat", "owner") == OK
        assert next_frame(socket, "OwnRooms") == ["chess"]
    assert [set_role(club, club.cat, user, "member") for user in ("bob", "bob", "cat")] == [OK] * 3
    assert (club.owners(), club.change(club.bob, Title="Mine")) == ([], "admin_only")


def test_adding_or_removing_a_member_of_a_public_room_is_still_refused(club):
    for method in ("PUT", "DELETE"):
        assert outcome(club.ask(method, "/rooms/chess/members/cat", club.ada)) == "room_not_found"


def test_token_that_is_limited_to_the_room_does_not_act_as_its_owner(club):
    token = club.ask("POST", "/me/tokens", club.bob, {"Label": "a", "Rooms": ["chess"]}).json()["Token"]
    assert club.change(token, Title="Chess") == set_role(club, token, "cat", "owner") == "admin_only"


def test_owners_stay_when_a_room_turns_private_and_public_again(club):
    set_role(club, club.bob, "cat", "owner")
    club.administer("PUT", "/rooms/chess", {"Private": True, "Keep": ["bob"]})
    assert club.owners() == ["ada", "bob"]
    assert outcome(club.put(club.bob, "chess", private=False)) == OK
    assert club.owners() == ["ada", "bob"]


def test_owners_survive_the_trash_but_do_not_own_a_new_room_of_the_same_name(club):
    club.administer("POST", "/rooms/chess/trash")
    assert club.ask("GET", "/me/rights", club.bob).json()["OwnRooms"] == []
    club.administer("POST", "/rooms/chess/restore")
    assert club.owners() == ["bob"]
    club.administer("DELETE", "/rooms/chess")
    club.create("chess", club.cat)
    assert club.owners() == ["cat"]


@pytest.mark.parametrize("change", [("PUT", "/users/bob/role", {"Role": "external"}), ("DELETE", "/users/bob")])
def test_external_or_deleted_person_owns_no_public_room_or_group(club, change):
    set_group_as(club, club.ada, Users=[], Owners=["bob"])
    club.administer(*change)
    assert club.owners() == []
    assert club.administer("GET", "/team/groups").json() == [{"Name": "players", "Users": []}]
    refusals = {set_role(club, club.ada, "bob", "owner"), set_group_as(club, club.ada, Owners=["bob"])}
    assert refusals == {"owner_external" if change[0] == "PUT" else "account_not_found"}


def test_owner_adds_and_removes_an_external_person_only_in_their_own_room(club):
    club.create("go", club.ada)
    club.administer("PUT", "/users/cat/role", {"Role": "external"})
    assert [outcome(club.ask("PUT", f"/rooms/{room}/people/cat", club.bob)) for room in ("chess", "go")] == [
        OK,
        "admin_only",
    ]
    club.commit(AddToRoom(club.account("cat"), club.account("bob"), "").command(b"go"))  # from a node that lags
    assert club.ask("GET", "/rooms", club.cat).json() == ["chess"]
    assert outcome(club.ask("GET", "/rooms/go/members", club.cat)) == "room_not_found"
    assert outcome(club.ask("DELETE", "/rooms/chess/people/cat", club.bob)) == OK
    assert club.ask("GET", "/rooms", club.cat).json() == []
    assert set_role(club, club.bob, "cat", "member") == "not_a_member"
    assert "PUT /rooms/{room}/people/{user}" in club.ask("PUT", "/rooms/chess/members/cat", club.bob).json()["detail"]


def test_empty_private_room_that_is_made_public_stays_listed_with_its_people(club):
    club.put(club.bob)
    club.let_in("cat", token=club.bob)
    club.put(club.bob, private=False).raise_for_status()
    assert (club.ask("GET", "/rooms", club.ada).json(), club.owners("vault")) == (["chess", "vault"], ["bob"])
    assert [each["Joined"] for each in club.ask("GET", "/me/rooms?prefix=vault", club.cat).json()] == [True]
    assert club.post(club.cat).is_success


def test_owner_invites_an_external_person_to_their_own_room_if_members_may_invite(club):
    club.create("go", club.ada)
    assert outcome(club.wish(club.bob, Role="external", Rooms=["chess"])) == "admin_only"
    club.switch(Invites=True)
    assert outcome(club.wish(club.bob, Role="external", Rooms=["chess", "go"])) == "room_not_found"
    first, second = (club.code(club.bob, Role="external", Rooms=["chess"]) for _ in range(2))
    assert club.register("dan", Invite=first) == "external"
    set_role(club, club.ada, "bob", "member")
    assert club.register("eve", Invite=second) == "external"
    assert [club.ask("GET", "/rooms", login(club.worker, name)).json() for name in ("dan", "eve")] == [["chess"], []]


def test_owner_of_a_group_changes_only_that_group(club):
    assert club.administer("PUT", "/team/groups/players", {"Users": ["cat"]}).json()["Owners"] == ["ada"]
    assert set_group_as(club, club.bob, Users=[]) == "group_owner_only"
    club.commit(replace(set_group("players", []), by=club.account("bob")).command())  # from a node that lags
    assert club.administer("PUT", "/team/groups/players", {"Owners": ["bob"]}).json()["Users"] == ["cat"]
    changed = club.ask("PUT", "/team/groups/players", club.bob, {"Users": ["ada"]}).json()
    assert changed == {"Name": "players", "Users": ["ada"], "Owners": ["bob"]}
    last = max(club.administer("GET", "/audit").json(), key=lambda act: act["ID"])
    assert (last["By"], last["What"], last["Values"]["Removed"]) == ("bob", "set group", ["cat"])
    assert outcome(club.ask("DELETE", "/team/groups/players", club.bob)) == "admin_only"
    assert outcome(club.ask("PUT", "/team/groups/others", club.bob, {"Users": []})) == "admin_only"


@pytest.mark.parametrize("was_on", [True, False])
def test_upgrade_makes_only_those_creators_owners_who_could_change_their_room(tmp_path, was_on):
    with running(tmp_path, config=FAST, level=6) as worker:
        club = Club(worker)
        club.create("news", club.bob)
        club.commit(
            SetSwitches(LOCAL_ADMIN, rooms=was_on).command(), ChangeSettings(announcements=True).command(b"news")
        )
        assert club.owners() == []
        assert set_group_as(club, club.ada, Users=[]) == OK
        club.commit(raise_level(7))
        assert (club.owners(), club.owners("news")) == (["bob"] * was_on, [])
        assert not club.state.member_rights
