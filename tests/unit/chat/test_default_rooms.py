"""Who starts in which public rooms, once a team has chosen its default rooms."""

from contextlib import closing

import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.accounts.externals import AddToRoom
from raftchat.chat.accounts.names import guards
from raftchat.chat.accounts.sign_on import Arrival, LogIn, NewAccount, NewLogin
from raftchat.chat.bots.bots import Tokens, create_bot
from raftchat.chat.commands import remove_room
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.rooms.trash import RestoreRoom, TrashRoom
from raftchat.chat.rooms.visibility import is_in_room
from raftchat.chat.state import ChatState
from raftchat.chat.team.commands import accept, invite, set_closed
from raftchat.chat.team.default_rooms import SetDefaultRooms
from tests.support.server.lived_in import ADMIN, Team

ROOMS = ["a", "b", "c", "d"]


@pytest.fixture
def team(tmp_path):
    """The rooms a to d, of which a and b are default rooms."""
    with closing(Team(tmp_path)) as team:
        for room in ROOMS:
            team.post("ada", room.encode())
        team.mark("bob", b"d", joined=False)
        choose(team, ["a", "b"])
        yield team


def choose(team, rooms):
    team.do(SetDefaultRooms(ADMIN.account, rooms).command())


def rooms_of(state, name):
    account = state.accounts.named(name).id
    return sorted(key.decode() for key in state.rooms if is_in_room(state, account, key))


def start(team):
    """Create an account, and return its rooms."""
    team.register(name := f"new{len(team.ids)}")
    return rooms_of(team.state, name)


def test_new_person_is_only_in_the_default_rooms_also_after_a_snapshot(team):
    team.register("dan")
    team.post("ada", b"later")
    team.mark("dan", b"a", starred=True)
    assert [rooms_of(state, "dan") for state in (team.state, ChatState.decode(team.state.encode()))] == [["a", "b"]] * 2


def test_choice_changes_no_room_of_existing_members(team):
    team.register("dan")
    choose(team, ["d"])
    assert [rooms_of(team.state, name) for name in ("ada", "bob", "dan")] == [ROOMS, ROOMS[:3], ROOMS[:2]]
    choose(team, [])
    assert start(team) == []
    choose(team, None)
    assert (start(team), rooms_of(team.state, "dan")) == (ROOMS, ROOMS[:2])


def test_invite_adds_its_rooms_and_sign_on_gives_the_default_rooms(team):
    team.do(invite("code", 10_000, 1, ["b", "d"], ADMIN))
    team.do(accept("code", "dan", "hash", "::1"))
    person = Arrival("https://login.example.org", "f", "", "", "nonce", NewLogin("d" * 64, "", 10_000), "::1")
    team.do(LogIn(person, NewAccount("fay", tuple(guards("fay")))).command())
    assert [rooms_of(team.state, name) for name in ("dan", "fay")] == [["a", "b", "d"], ["a", "b"]]


def test_new_bot_is_still_in_all_public_rooms(team):
    team.do(create_bot("ci", [], Tokens("a" * 64, "b" * 64), ADMIN))
    assert rooms_of(team.state, "ci") == ROOMS


def test_external_person_gets_the_default_rooms_only_as_a_member(team):
    team.do(set_closed(ADMIN, closed=True))
    team.register("eve", Role.EXTERNAL)
    team.do(AddToRoom(team.ids["eve"], *ADMIN).command(b"c"))
    assert rooms_of(team.state, "eve") == ["c"]
    team.do(accounts.set_role(team.ids["eve"], Role.MEMBER, ADMIN))
    assert rooms_of(team.state, "eve") == ["a", "b", "c"]


def test_nobody_joins_a_default_room_while_it_is_archived_or_in_the_trash(team):
    team.do(ChangeSettings(archived=True).command(b"a"))
    team.do(TrashRoom(ADMIN.account).command(b"b"))
    assert start(team) == []
    choose(team, ["a", "b", "c"])
    team.do(ChangeSettings(title="Apples", archived=False).command(b"a"))
    team.do(RestoreRoom().command(b"b"))
    assert start(team) == ["a", "b", "c"]


def test_room_that_became_private_or_was_removed_is_no_default_room_any_more(team):
    team.do(accounts.set_role(team.ids["ada"], Role.ADMIN, ADMIN))
    team.private(b"a", "ada")
    assert team.attempt(SetDefaultRooms(ADMIN.account, ["a"]).command()) is None
    team.do(remove_room(b"b"))
    team.post("ada", b"b")
    assert (team.state.default_rooms.names, start(team)) == ([], [])


@pytest.mark.slow
@pytest.mark.parametrize("rooms", [None, [], ["a", "b"]])
def test_export_and_import_keep_the_default_rooms_and_everybodys_rooms(tmp_path, rooms):
    with closing(Team(tmp_path)) as team:
        for room in ROOMS:
            team.post("ada", room.encode())
        choose(team, rooms)
        team.register("dan")
        state = team.moved()[1]
    assert (state.default_rooms.names if state.default_rooms else None) == rooms
    assert [rooms_of(state, name) for name in ("ada", "dan")] == [ROOMS, ROOMS if rooms is None else rooms]
