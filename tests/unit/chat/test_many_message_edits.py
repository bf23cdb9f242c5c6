"""Many edited and deleted messages: removed ones are gone from every view, and removing them costs what is removed."""

from __future__ import annotations

from random import Random

import pytest

from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import RoomTrim, delete_message, remove_room, trim_json, trim_rooms
from raftchat.chat.messages.change_rows import Change
from raftchat.chat.state import ChatState
from tests.support.storage.table import flush
from tests.unit.chat.edit_entries import ANNA, edit, posted, say

ROOMS = [b"a", b"b", b"c"]


def edited(rooms: int, messages: int) -> ChatState:
    """Rooms `room 0` and so on take turns to post a message and edit it."""
    state = ChatState()
    say(state, raise_level(3))
    for number in range(rooms * messages):
        key = b"room %d" % (number % rooms)
        say(state, edit(posted(state, key, 1)[0], room=key))
    return state


def test_removing_a_room_changes_only_its_rows() -> None:
    state = edited(rooms=100, messages=10)
    writes = state.table.writes
    say(state, remove_room(b"room 7"))
    assert state.table.writes - writes == 2 * 10 + 1
    assert state.changes.count_between(0, state.applied_index) == 990


def test_the_search_for_a_rooms_next_change_is_bounded_and_skips_none() -> None:
    state = edited(rooms=1, messages=1500)
    last = say(state, edit(posted(state, b"quiet", 1)[0], room=b"quiet"))
    reached = state.changes.next_after(0, [b"quiet"])
    assert reached < last
    assert state.changes.next_after(reached, [b"quiet"]) == last
    assert state.changes.next_after(last, [b"quiet"]) is None


@pytest.mark.parametrize("seed", [*range(4), *(pytest.param(seed, marks=pytest.mark.deep) for seed in range(4, 12))])
def test_changes_agree_with_a_dictionary_through_removals_snapshots_and_the_upgrade(seed: int) -> None:
    random, state, model = Random(seed), ChatState(), {}
    posts: dict[bytes, list[int]] = {key: [] for key in ROOMS}
    upgrade = random.randrange(150)
    for step in range(150):
        key = random.choice(ROOMS)
        if step == upgrade:
            say(state, raise_level(3))
        match random.choices(["post", "edit", "delete", "trim", "remove", "restart"], [30, 30, 10, 6, 1, 8])[0]:
            case "post":
                posts[key] += posted(state, key, 1)
            case "edit" | "delete" as what if posts[key]:
                number = random.choice(posts[key])
                index = say(state, edit(number, room=key) if what == "edit" else delete_message(key, number, ANNA))
                if number not in model or not model[number].deleted:
                    model[number] = Change(key, index, what == "delete")
            case "trim" if len(posts[key]) > 1:
                count = random.randrange(1, len(posts[key]))
                del posts[key][:count]
                trim = RoomTrim(key, state.rooms[key].floor, posts[key][0], count, 100 * count, posts[key][0])
                say(state, trim_rooms([trim_json(trim)]))
            case "remove":
                posts[key] = []
                say(state, remove_room(key))
            case "restart":
                if step >= upgrade:
                    flush(state.table)
                state = state.copy()
        model = {number: change for number, change in model.items() if number in posts[change.key]}
        changes, in_order = state.changes, sorted(model.values(), key=lambda change: change.entry)
        first, last = sorted(random.choices(range(state.applied_index + 2), k=2))
        within, wanted = [one for one in in_order if first <= one.entry <= last], random.sample(ROOMS, step % 3)
        assert dict(changes.all()) == model
        assert changes.among(key, posts[key]) == {number: model[number] for number in posts[key] if number in model}
        assert changes.between(first, last) == [one.entry for one in within]
        assert changes.edits_between(first, last) == [one.entry for one in within if not one.deleted]
        assert changes.next_after(first, wanted) == next(
            (one.entry for one in in_order if one.entry > first and one.key in wanted), None
        )
        assert changes.in_room(key) == any(one.key == key for one in in_order)
        assert changes.deleted_in(key) == sum(one.key == key and one.deleted for one in in_order)
