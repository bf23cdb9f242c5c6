"""Thousands of edited and deleted messages: removed ones are gone from every view, and no look-up is wasted."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from random import Random
from types import SimpleNamespace
from typing import Any

import orjson
import pytest

from raftchat.chat.edit_quotas import Right
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import dumps
from raftchat.chat.message_edits import Changes
from raftchat.chat.rooms.room import Room

ROOMS = [b"a", b"b", b"c"]


class Counted(dict[int, Any]):
    """How often one looks into it."""

    looks = 0

    def _counted(self, found: Iterable[Any]) -> Iterator[Any]:
        for each in found:
            self.looks += 1
            yield each

    def __iter__(self) -> Iterator[int]:
        return self._counted(super().__iter__())

    def values(self) -> Any:
        return self._counted(super().values())

    def items(self) -> Any:
        return self._counted(super().items())

    def __contains__(self, key: object) -> bool:
        self.looks += 1
        return super().__contains__(key)

    def __getitem__(self, key: int) -> Any:
        self.looks += 1
        return super().__getitem__(key)

    def __delitem__(self, key: int) -> None:
        self.looks += 1
        super().__delitem__(key)


def reloaded(changes: Changes, rooms: dict[bytes, Room], index: int) -> Changes:
    again = Changes(Journal())
    again.load(orjson.loads(dumps(changes.to_json())), SimpleNamespace(rooms=rooms, applied_index=index))
    return again


def changed(rooms: int, messages: int) -> tuple[Changes, Counted]:
    """So many rooms, `room 0` and so on, that take turns to post, with so many messages each. All were edited, in the
    order in which they were posted. And the entries that did it."""
    changes, count = Changes(Journal()), rooms * messages
    for number in range(1, count + 1):
        key = b"room %d" % (number % rooms)
        room = Room(key.decode(), 1)
        room.last_id = count
        changes.apply(room, key, number, count + number, 1000 + number % 100, Right.EDIT)
    assert len(changes) == count
    changes.entries = entries = Counted(changes.entries)
    return changes, entries


def test_to_forget_costs_as_much_as_is_forgotten() -> None:
    changes, entries = changed(rooms=300, messages=10)
    changes.forget(b"room 7")
    assert 10 <= entries.looks <= 50
    changes.forget(b"room 8", 1000)
    assert entries.looks <= 100
    for number in range(300):
        changes.forget(b"room %d" % number, 1500)
        changes.forget(b"room %d" % number)
    assert not changes
    assert entries.looks <= 10 * 3000


def test_to_find_the_next_change_of_a_room_nobody_looks_at_others() -> None:
    changes, entries = changed(rooms=300, messages=10)
    assert changes.next_after(0, [b"room 299"]) == 3000 + 299
    assert changes.next_after(5700, [b"room 7", b"room 5", b"nowhere"]) == 3000 + 9 * 300 + 5
    assert changes.next_after(0, [b"nowhere"]) is None
    assert changes.next_after(6000, [b"room 299"]) is None
    assert entries.looks <= 10
    changes.forget(b"room 5", 2000)
    assert changes.next_after(0, [b"room 5"]) == 3000 + 7 * 300 + 5


@pytest.mark.parametrize("seed", range(25))
def test_it_is_as_if_what_was_forgotten_had_never_been(seed: int) -> None:
    """Compared with all that was ever said, and with who began from a snapshot."""
    random = Random(seed)
    changes = Changes(Journal())
    rooms = {key: Room(key.decode(), 1) for key in ROOMS}
    said: list[tuple[int, bytes, int]] = []
    posts: dict[bytes, list[int]] = {key: [] for key in ROOMS}
    for index in range(1, 151):
        key = random.choice(ROOMS)
        room = rooms[key]
        match random.choices(["post", "edit", "delete", "trim", "remove", "restart"], [30, 30, 10, 6, 1, 3])[0]:
            case "post":
                posts[key].append(index)
                room.last_id = index
            case "edit" | "delete" as what if posts[key]:
                number, before = random.choice(posts[key]), len(changes)
                changes.apply(room, key, number, index, 5, Right.EDIT if what == "edit" else Right.OWNER)
                if len(changes) > before:
                    said.append((index, key, number))
            case "trim" if posts[key]:
                room.floor = max(room.floor, random.choice(posts[key]))
                posts[key] = [number for number in posts[key] if number >= room.floor]
                changes.forget(key, room.floor)
            case "remove":
                room.floor, posts[key] = index, []
                changes.forget(key)
            case "restart":
                changes = reloaded(changes, rooms, index)
        left = [(entry, key, number) for entry, key, number in said if number >= rooms[key].floor]
        first, last = sorted(random.choices(range(index + 2), k=2))
        wanted = random.sample(ROOMS, random.randrange(3))
        assert list(changes.entries.items()) == [(entry, number) for entry, _, number in left]
        assert list(changes.between(first, last)) == [entry for entry, *_ in left if first <= entry <= last]
        assert changes.next_after(first, wanted) == next(
            (entry for entry, key, _ in left if entry > first and key in wanted), None
        )
        assert [changes.in_room(key) for key in ROOMS] == [any(key == at for _, at, _ in left) for key in ROOMS]
        again = reloaded(changes, rooms, index)
        assert (dumps(again.to_json()), again.of) == (dumps(changes.to_json()), changes.of)
        assert again.edits_between(0, last) == changes.edits_between(0, last)
        assert [again.deleted_in(key) for key in ROOMS] == [changes.deleted_in(key) for key in ROOMS]
