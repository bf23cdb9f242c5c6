"""Private rooms are a function of the entries: rights, races, the last owner, what outlives a room, snapshots."""

from __future__ import annotations

from typing import Any
from unittest.mock import ANY

import orjson
import pytest

from raftchat.chat import commands
from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, LOOPBACK, By, Role
from raftchat.chat.accounts.accounts import AccountChanged
from raftchat.chat.apply import advance
from raftchat.chat.audit.audit import Audited
from raftchat.chat.errors import BadCommand
from raftchat.chat.migrations import old_limits
from raftchat.chat.retention.policy import Policy
from raftchat.chat.rooms import access_commands
from raftchat.chat.rooms.access_commands import KIND_ACCESS, RoomRole
from raftchat.chat.state import ChatState
from tests.support.chat.account_story import HERE, Story

OWNER, MEMBER = RoomRole.OWNER, RoomRole.MEMBER


class AttemptEvent(Story):
    """A story with zoe, who owns the private room `r`, yan, who is in it, and bob, who is not."""

    def __init__(self) -> None:
        super().__init__()
        self.zoe, self.yan, self.bob = (self.register(name) for name in ("zoe", "yan", "bob"))
        self.done(access_commands.make_private(b"r", by(self.zoe)))
        self.done(access_commands.set_member(b"r", self.yan, MEMBER, by(self.zoe)))

    def roles(self, key: bytes = b"r") -> dict[int, str]:
        private = self.state.access.rooms[key]
        return {account: str(member.role) for account, member in private.members.items()}

    def post(self, room: str = "r") -> int:
        index: int = self.log.post(room.encode())
        advance(self.state, self.log, index, index)
        return index


def by(account: int) -> By:
    return By(account, "10.0.0.1")


def test_owners_let_in_and_members_do_not() -> None:
    story = AttemptEvent()
    assert story.roles() == {story.zoe: "owner", story.yan: "member"}
    for who, why in ((story.yan, "owner_only"), (story.bob, "room_not_found"), (LOOPBACK + 99, "room_not_found")):
        for command in (
            access_commands.set_member(b"r", story.bob, OWNER, by(who)),
            access_commands.remove_member(b"r", story.zoe, by(who)),
            access_commands.open_to_all(b"r", by(who)),
            access_commands.note(b"r", "remove room", "r", by(who)),
        ):
            assert story.do(command)[1] == why
    assert story.do(access_commands.make_private(b"r", by(story.bob)))[1] == "room_private"
    assert story.do(access_commands.set_member(b"r", 77, MEMBER, by(story.zoe)))[1] == "account_not_found"
    assert story.do(access_commands.set_member(b"s", story.yan, MEMBER, by(story.zoe)))[1] == "room_not_found"
    assert story.roles() == {story.zoe: "owner", story.yan: "member"}
    assert [(record.by, record.what, record.of) for record in story.state.audit.of_members] == [
        ("zoe", "make private", "r"),
        ("zoe", "room member", "r yan"),
    ]


def test_the_last_owner_stays_until_there_is_another() -> None:
    story = AttemptEvent()
    for command in (
        access_commands.remove_member(b"r", story.zoe, by(story.zoe)),
        access_commands.set_member(b"r", story.zoe, MEMBER, by(story.zoe)),
        access_commands.remove_member(b"r", story.zoe, HERE),
    ):
        assert story.do(command)[1] == "last_owner"
    story.done(access_commands.set_member(b"r", story.yan, OWNER, by(story.zoe)))
    story.done(account_commands.disable(story.yan, HERE))
    assert story.do(access_commands.remove_member(b"r", story.zoe, by(story.zoe)))[1] == "last_owner"
    story.done(account_commands.enable(story.yan, HERE))
    story.done(access_commands.remove_member(b"r", story.zoe, by(story.zoe)))
    assert story.roles() == {story.yan: "owner"}
    assert list(story.state.access.of(story.zoe)) == []


def test_an_owner_who_is_disabled_does_nothing_and_administrators_name_another() -> None:
    story = AttemptEvent()
    admin = story.register("root", Role.ADMIN, HERE)
    story.done(account_commands.disable(story.zoe, by(admin)))
    assert story.do(access_commands.set_member(b"r", story.bob, MEMBER, by(story.zoe)))[1] is not None
    assert story.do(access_commands.set_member(b"r", story.zoe, OWNER, by(admin)))[1] == "account_disabled"
    story.done(access_commands.set_member(b"r", story.bob, OWNER, by(admin)))
    story.done(access_commands.remove_member(b"r", story.zoe, by(admin)))
    assert story.roles() == {story.yan: "member", story.bob: "owner"}
    assert [record.what for record in story.state.audit.of_admins][-2:] == ["room owner", "remove from room"]
    # On this machine one is nobody any more.
    assert story.do(access_commands.remove_member(b"r", story.yan, HERE))[1] == "room_not_found"


def test_who_is_deleted_is_in_no_room_and_one_without_members_goes() -> None:
    story = AttemptEvent()
    story.done(access_commands.make_private(b"s", by(story.zoe)))
    story.done(commands.set_retention(b"s", Policy(max_messages=5)))
    for room in ("r", "s", "t"):
        story.post(room)
    story.state.journal.turn_on()
    story.done(account_commands.delete(story.zoe, HERE))
    assert story.state.journal.take() == [
        AccountChanged(story.zoe),
        (b"r", (story.zoe,), False),
        (b"s", (story.zoe,), False),
        Audited(ANY, True),
    ]
    assert story.roles() == {story.yan: "member"}
    assert story.state.rooms.keys() == {b"r", b"t"}
    assert not story.state.policies.rooms
    assert story.state.access.is_vacant(b"s"), "its name stays closed"
    # Nobody owns `r`, until administrators name an owner; members may go all the same.
    assert story.do(access_commands.set_member(b"r", story.bob, MEMBER, by(story.yan)))[1] == "owner_only"
    assert story.do(access_commands.set_member(b"r", story.bob, MEMBER, HERE))[1] == "last_owner"
    story.done(access_commands.set_member(b"r", story.bob, OWNER, HERE))
    assert story.roles() == {story.yan: "member", story.bob: "owner"}
    story.done(account_commands.delete(story.bob, HERE))
    story.done(access_commands.remove_member(b"r", story.yan, by(story.yan)))
    assert story.state.access.is_vacant(b"r")
    assert story.state.rooms.keys() == {b"t"}


def test_a_nodes_machine_names_owners_beside_administrators_if_the_node_was_told_so() -> None:
    story = AttemptEvent()
    story.register("root", Role.ADMIN, HERE)
    assert story.do(access_commands.set_member(b"r", story.bob, OWNER, HERE))[1] == "room_not_found"
    story.done(access_commands.set_member(b"r", story.bob, OWNER, By(LOCAL_ADMIN, "::1")))
    assert story.roles()[story.bob] == "owner"
    assert story.state.audit.of_admins[-1][2:4] == ("", "::1")


def test_a_public_room_in_use_becomes_private_by_administrators_alone() -> None:
    story = AttemptEvent()
    story.post("public")
    assert story.do(access_commands.make_private(b"public", by(story.zoe)))[1] == "room_in_use"
    admin = story.register("root", Role.ADMIN, HERE)
    story.state.journal.turn_on()
    story.done(access_commands.make_private(b"public", by(admin)))
    assert story.state.journal.take() == [(b"public", (admin,), True), Audited(ANY, True)]
    assert story.roles(b"public") == {admin: "owner"}


def test_what_was_said_in_private_never_becomes_public() -> None:
    story = AttemptEvent()
    story.post()
    assert story.do(access_commands.open_to_all(b"r", by(story.zoe)))[1] == "room_not_empty"
    story.done(commands.remove_room(b"r"))
    assert story.state.access.is_vacant(b"r")
    assert not story.state.access.of(story.zoe)
    # Of somebody who did not know yet: not for whoever takes the name next.
    story.post()
    assert story.do(access_commands.set_member(b"r", story.bob, MEMBER, HERE))[1] == "last_owner"
    story.done(access_commands.make_private(b"r", by(story.bob)))
    assert story.state.room(b"r") is None
    assert story.roles() == {story.bob: "owner"}
    story.done(access_commands.open_to_all(b"r", by(story.bob)))
    assert b"r" not in story.state.access.rooms


def test_retention_takes_the_room_and_leaves_its_members() -> None:
    story = AttemptEvent()
    last = story.post()
    story.done(commands.remove_room(b"r", last))
    assert story.state.room(b"r") is None
    assert story.roles() == {story.zoe: "owner", story.yan: "member"}


def test_limits_hold_and_what_is_given_up_makes_room(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(old_limits, "PRIVATE_ROOMS_MADE_MAX", 2)
    monkeypatch.setattr(old_limits, "PRIVATE_ROOMS_MAX", 3)
    monkeypatch.setattr(old_limits, "MEMBERS_MAX", 4)
    story = AttemptEvent()
    story.done(access_commands.make_private(b"s", by(story.zoe)))
    assert story.do(access_commands.make_private(b"t", by(story.zoe)))[1] == "too_many_private_rooms"
    story.done(access_commands.make_private(b"t", by(story.yan)))
    assert story.do(access_commands.make_private(b"u", by(story.bob)))[1] == "too_many_private_rooms"
    assert story.do(access_commands.set_member(b"t", story.bob, MEMBER, by(story.yan)))[1] == "too_many_members"
    story.done(access_commands.open_to_all(b"s", by(story.zoe)))
    story.done(access_commands.set_member(b"t", story.bob, MEMBER, by(story.yan)))


def test_a_state_without_private_rooms_is_as_it_was_and_one_with_them_is_newer() -> None:
    story = Story()
    story.register("zoe")
    assert orjson.loads(story.state.encode())["Version"] == 2
    told = AttemptEvent()
    document = orjson.loads(told.state.encode())
    assert document["Version"] == 4
    same = ChatState.decode(told.state.encode())
    assert same.state_hash() == told.state.state_hash()
    assert {*same.access.of(told.yan)} == {b"r"}
    name, maker, made_ms, members = document["Private"]["Rooms"][0]
    for rooms in (
        [[name, maker, made_ms, [[99, "owner", 1]]]],
        [[name, maker, made_ms, [[told.zoe, "king", 1]]]],
        [[name, maker, -1, members]],
        [["", maker, made_ms, members]],
        [[name, maker, made_ms, members]] * 2,
        [[name, maker, made_ms, members * 2]],
        [[name]],
    ):
        document["Private"]["Rooms"] = rooms
        with pytest.raises(ValueError, match=r"not a chat state|king|not enough"):
            ChatState.decode(orjson.dumps(document))


@pytest.mark.parametrize(
    ("key", "value"),
    [
        (b"", {"Act": "make", "By": 1, "From": ""}),
        (b"r", {"Act": "make", "By": 1}),
        (b"r", {"Act": "make", "By": True, "From": ""}),
        (b"r", {"Act": "crown", "By": 1, "From": ""}),
        (b"r", {"Act": "member", "Account": 0, "Role": "owner", "By": 1, "From": ""}),
        (b"r", {"Act": "member", "Account": 1, "Role": "king", "By": 1, "From": ""}),
        (b"r", []),
    ],
)
def test_what_no_command_says_halts(key: bytes, value: Any) -> None:
    story = AttemptEvent()
    before = story.state.encode()
    index = story.log.command(commands.Command(KIND_ACCESS, key, orjson.dumps(value)))
    with pytest.raises(BadCommand):
        advance(story.state, story.log, index, index)
    assert story.state.encode() == before


def test_what_was_asked_for_in_a_session_that_is_over_by_then_is_void() -> None:
    story = AttemptEvent()
    own = story.login(story.zoe, 1, lifetime_ms=1000)
    until = story.accounts.by_id[story.zoe].sessions[own].expires_ms
    let_in = access_commands.set_member(b"r", story.bob, MEMBER, by(story.zoe))
    let_go = access_commands.remove_member(b"r", story.bob, by(story.zoe))
    story.done(account_commands.bind_to_session(let_in, story.zoe, own))
    assert story.do(account_commands.bind_to_session(let_go, story.zoe, own), until)[1] == "token_invalid"
    assert story.do(account_commands.bind_to_session(let_go, story.bob, own))[1] == "token_invalid"
    assert story.bob in story.roles()
    story.done(let_go)


def test_commands_that_are_applied_apart_end_a_slice_before_them() -> None:
    story = AttemptEvent()
    first = story.log.post(b"a")
    change = story.log.command(access_commands.remove_member(b"r", story.yan, by(story.zoe)))
    last = story.log.post(b"r")
    advance(story.state, story.log, first, last, stop_before=(KIND_ACCESS,))
    assert story.state.applied_index == first == change - 1
    advance(story.state, story.log, change, last, stop_before=(KIND_ACCESS,))
    assert story.state.applied_index == last
    assert story.roles() == {story.zoe: "owner"}


def test_rooms_that_are_hidden_are_not_in_the_list_and_not_counted() -> None:
    story = AttemptEvent()
    for room in ("a", "b", "r", "s"):
        story.post(room)
    for limit in (1, 2, 3, 4):
        rooms, more = story.state.rooms.after(limit, among=story.state.rooms.keys_without({b"b", b"r"}))
        assert ([room.name for room in rooms], more) == (["a", "s"][:limit], limit < 2)
    story.done(commands.remove_room(b"r"))
    # For whoever may not see it, it is as if it had never been.
    assert story.state.gaps.may_lack(story.state, [b"r"], 0, hides={b"r"}) == story.state.gaps.may_lack(
        story.state, [b"nothing"], 0
    )
