"""The state's record of edits and deletions: it follows from committed entries alone, and ends with the message."""

from __future__ import annotations

import itertools

import orjson
import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.account_commands import LOOPBACK, By, Role
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import (
    KIND_DELETE,
    KIND_EDIT,
    Command,
    RoomTrim,
    delete_message,
    parse_change,
    remove_room,
    trim_json,
    trim_rooms,
)
from raftchat.chat.errors import BadCommand, NewerState, Refused
from raftchat.chat.migrations import edit_quotas
from raftchat.chat.migrations.edit_quotas import EDITS_MAX, Quota, Right
from raftchat.chat.rooms import access_commands as access
from raftchat.chat.rooms.access_commands import RoomRole
from raftchat.chat.state import VERSION, ChatState
from tests.unit.chat.edit_entries import ANNA, BEN, CLEO, CONFIG, edit, posted, say


def again(state: ChatState) -> ChatState:
    decoded = ChatState.decode(state.encode())
    assert decoded.encode() == state.encode()
    assert dict(decoded.changes.all()) == dict(state.changes.all())
    assert decoded.changes.between(0, 10**6) == state.changes.between(0, 10**6)
    assert (quotas := state.changes.quotas) is None or vars(decoded.changes.quotas) == vars(quotas)
    assert decoded.changes.deleted_in(b"r") == state.changes.deleted_in(b"r")
    return decoded


def test_the_last_change_of_a_message_holds() -> None:
    state = ChatState()
    ids = posted(state, b"r", 5)
    before = state.encode()
    first = say(state, edit(ids[1]))
    second = say(state, edit(ids[1]))
    gone = say(state, delete_message(b"r", ids[3], ANNA))
    changes = state.changes
    assert {number: (change.entry, change.deleted) for number, change in changes.all()} == {
        ids[1]: (second, False),
        ids[3]: (gone, True),
    }
    assert changes.between(0, 99) == [second, gone]
    assert changes.edits_between(0, 99) == [second]
    assert changes.ids_between(ids[0], ids[2]) == [ids[1]]
    assert changes.ids_between(0, 10**12) == [ids[1], ids[3]], "a wide range costs what there is in it"
    assert changes.next_after(first, [b"r"]) == second
    assert changes.next_after(0, [b"other"]) is None
    room = state.room(b"r")
    assert room is not None
    assert (room.count, room.bytes, changes.deleted_in(b"r")) == (5, 500, 1), (
        "it keeps its place until retention passes"
    )
    assert orjson.loads(before)["Version"] == 1
    assert orjson.loads(state.encode())["Version"] == 3
    again(state)


def test_a_deleted_message_stays_deleted() -> None:
    state = ChatState()
    (only,) = posted(state, b"r", 1)
    gone = say(state, delete_message(b"r", only, ANNA))
    say(state, edit(only))
    say(state, delete_message(b"r", only, ANNA))
    assert state.changes.of(only).entry == gone
    assert state.changes.between(0, 99) == [gone]
    again(state)


@pytest.mark.parametrize(("room", "number"), [(b"r", 4), (b"r", 99), (b"nowhere", 1)])
def test_what_is_no_message_is_not_changed(room: bytes, number: int) -> None:
    state = ChatState()
    posted(state, b"r", 3)
    posted(state, b"other", 100)
    say(state, edit(number, room=room))
    say(state, delete_message(room, number, ANNA))
    assert not state.changes
    assert orjson.loads(state.encode())["Version"] == 1


def test_it_is_forgotten_with_the_message() -> None:
    state = ChatState()
    ids = posted(state, b"r", 5)
    for number in ids[:4]:
        say(state, edit(number))
    say(state, delete_message(b"r", ids[0], ANNA))
    say(state, trim_rooms([trim_json(RoomTrim(b"r", 1, ids[2], 2, 200, ids[2]))]))
    assert state.changes.ids_between(0, 99) == ids[2:4]
    assert list(state.changes.messages_changed_between(0, 99)) == ids[2:4]
    assert state.changes.deleted_in(b"r") == 0
    say(state, edit(ids[0]))
    assert state.changes.ids_between(0, 99) == ids[2:4], "it is below the floor"
    again(state)
    say(state, remove_room(b"r"))
    assert not any(state.table.packed(whole=True))
    assert orjson.loads(state.encode())["Version"] == 1


def test_a_refused_post_is_posted_anew_after_its_room_was_removed_but_a_deleted_one_is_not() -> None:
    state = ChatState()
    say(state, raise_level(3))
    refused, deleted = posted(state, b"r", 2)
    state.changes.void(state.room(b"r"), b"r", refused)
    say(state, delete_message(b"r", deleted, ANNA))
    say(state, remove_room(b"r"))
    assert [state.removed_rooms.had(b"r", number) for number in (refused, deleted)] == [True, False]


def changed(state: ChatState, command: Command) -> bool:
    return state.changes.message_changed_by(say(state, command)) is not None


@pytest.fixture
def few(monkeypatch: pytest.MonkeyPatch) -> None:
    """Places for few changes."""
    places = {
        Right.EDIT: Quota(5, 3),
        Right.DELETE: Quota(7, 4),
        Right.OWNER: Quota(9, 6),
        Right.ADMIN: Quota(10, 3),
    }
    monkeypatch.setattr(edit_quotas, "QUOTAS", places)


@pytest.mark.usefixtures("few")
def test_one_account_does_not_use_up_what_others_need() -> None:
    state = ChatState()
    ids = posted(state, b"r", 20)
    assert [changed(state, edit(ids[0])) for _ in range(4)] == [True, True, True, False]
    assert [changed(state, delete_message(b"r", ids[at], ANNA)) for at in (1, 2)] == [True, False]
    assert [changed(state, edit(ids[3], by=BEN)) for _ in range(2)] == [True, False], "all have a limit, too"
    assert [changed(state, delete_message(b"r", ids[at], BEN)) for at in (4, 5, 6)] == [True, True, False]
    again(state)
    # Retention has passed all that anna changed.
    say(state, trim_rooms([trim_json(RoomTrim(b"r", 1, ids[3], 3, 300, ids[3]))]))
    assert changed(again(state), edit(ids[7]))


@pytest.mark.usefixtures("few")
def test_administrators_and_owners_of_rooms_delete_whatever_others_have_changed() -> None:
    state = ChatState()
    ids = posted(state, b"r", 30)
    admin = say(state, accounts.register("root", "hash", Role.ADMIN, By(LOOPBACK, "")))
    owner = say(state, accounts.register("olga", "hash"))
    say(state, access.make_private(b"r", By(admin, "")))
    say(state, access.set_member(b"r", owner, RoomRole.OWNER, By(admin, "")))
    for by, at in itertools.product((ANNA, BEN, CLEO), range(5)):
        say(state, delete_message(b"r", ids[at + 5 * (by - ANNA)], by))
    assert state.changes.count_between(0, 999) == 7
    left = iter([number for number in ids if not state.changes.is_deleted(number)])

    def deletes(by: int) -> bool:
        message_id = next(left)
        command = delete_message(b"r", message_id, by)
        refusal = state.changes.change_refusal(state, b"r", parse_change(*command))
        done = changed(state, command)
        assert done == (refusal is None) == state.changes.is_deleted(message_id)
        return done

    assert [deletes(owner) for _ in range(3)] == [True, True, False]
    assert [deletes(admin) for _ in range(2)] == [True, True]
    assert [deletes(LOOPBACK) for _ in range(2)] == [True, False], "theirs are all administrators' together"
    state = again(state)
    say(state, remove_room(b"r"))
    assert not state.changes
    assert not +state.changes.quotas._shares


def test_a_message_is_edited_so_often_and_then_only_deleted() -> None:
    state = ChatState()
    often, other = posted(state, b"r", 2)
    assert all(changed(state, edit(often)) for _ in range(EDITS_MAX))
    state = again(state)
    assert state.changes.change_refusal(state, b"r", parse_change(*edit(often))) == "too_many_edits"
    assert not changed(state, edit(often))
    assert changed(state, edit(other))
    assert changed(state, delete_message(b"r", often, ANNA))


@pytest.mark.usefixtures("few")
def test_from_level_3_on_nothing_is_refused_and_only_the_last_edit_takes_space() -> None:
    state = ChatState()
    ids = posted(state, b"r", 20)
    assert [changed(state, edit(ids[0])) for _ in range(4)] == [True, True, True, False]
    say(state, raise_level(3))
    size_bytes = len(state.encode())
    assert all(changed(state, edit(ids[0])) for _ in range(2 * EDITS_MAX))
    assert len(state.encode()) <= size_bytes + 8
    state = again(state)
    assert all(changed(state, delete_message(b"r", number, ANNA)) for number in ids)
    assert again(state).changes.deleted_in(b"r") == 20


def test_a_state_with_changes_that_cannot_be_is_refused() -> None:
    state = ChatState()
    ids = posted(state, b"r", 3)
    say(state, edit(ids[1]))
    say(state, edit(ids[1]))
    good = orjson.loads(state.encode())
    both = [[5, ids[1], 1], [4, ids[1], 1]]
    for bad in (
        [["r", [[ids[1], 99, False]], [[99, ids[1], 1]]]],
        [["r", [[ids[1], ids[1], False]], [[ids[1], ids[1], 1]]]],
        [["r", [[4, 5, False]], [[5, 4, 1]]]],
        [["r", [[ids[1], 5, 1]], both]],
        [["r", [[ids[1], 5, False]], []]],
        [["r", [[ids[1], 5, False]], [[5, ids[2], 1]]]],
        [["r", [[ids[1], 5, False]], [*both, [4, ids[1], 1]]]],
        [["r", [[ids[1], 5, False]], [*both, [4, ids[2], 1]]]],
        [["r", [[ids[1], 5, False]], [[4, ids[1], 1], [5, ids[1], -1]]]],
        [["nowhere", [[ids[1], 5, False]], both]],
        5,
    ):
        with pytest.raises(ValueError, match="not a chat state"):
            ChatState.decode(orjson.dumps({**good, "Changes": bad}))
    with pytest.raises(NewerState):
        ChatState.decode(orjson.dumps({**good, "Version": VERSION + 1}))


@pytest.mark.parametrize(
    ("kind", "key", "value"),
    [
        (KIND_EDIT, b"r", b"{}"),
        (KIND_EDIT, b"r", b'{"ID":1}'),
        (KIND_EDIT, b"r", b'{"ID":0,"By":1,"User":"u","Message":"m"}'),
        (KIND_EDIT, b"r", b'{"ID":true,"By":1,"User":"u","Message":"m"}'),
        (KIND_EDIT, b"r", b'{"ID":1,"By":1,"User":"u","Message":null}'),
        (KIND_EDIT, b"\xff", b'{"ID":1,"By":1,"User":"u","Message":"m"}'),
        (KIND_EDIT, b"r", b'{"ID":1,"User":"u","Message":"m"}'),
        (KIND_EDIT, b"r", b'{"ID":1,"By":-1,"User":"u","Message":"m"}'),
        (KIND_EDIT, b"r", b'{"ID":9,"By":1,"User":"u","Message":"m"}'),
        (KIND_DELETE, b"r", b'{"ID":"1","By":1}'),
        (KIND_DELETE, b"r", b'{"ID":1}'),
        (KIND_DELETE, b"r", b'{"ID":1,"By":1,"User":"u"}'),
        (KIND_DELETE, b"r", b"[1]"),
        (KIND_DELETE, b"r", b"x"),
    ],
)
def test_what_no_node_would_say_halts_all_of_them_alike(kind: int, key: bytes, value: bytes) -> None:
    state = ChatState()
    posted(state, b"r", 3)
    before = state.encode()
    with pytest.raises(BadCommand):
        say(state, Command(kind, key, value))
    assert state.encode() == before


@pytest.mark.parametrize("text", ["", "  ", "\x00", "x" * (CONFIG.message_size_max_bytes + 1), "\ud800"])
def test_a_text_that_could_not_be_posted_cannot_be_edited_in(text: str) -> None:
    with pytest.raises(Refused):
        edit(1, text)
