"""The state's record of messages removed with their rooms: it survives snapshots, lasts a day, and is bounded."""

from __future__ import annotations

import orjson
import pytest

from raftchat.chat.commands import delete_message, remove_room
from raftchat.chat.journal import Journal
from raftchat.chat.rooms import removed_rooms
from raftchat.chat.rooms.removed_rooms import REMEMBERED_MS, RemovedRooms
from raftchat.chat.rooms.room import Room
from raftchat.chat.state import ChatState
from tests.support.chat.memory_log import MemoryLog
from tests.unit.chat.states import applied


def room(first_id: int, last_id: int) -> Room:
    found = Room("r", first_id)
    found.first_id, found.last_id, found.count = first_id, last_id, last_id - first_id + 1
    return found


def again(removed: RemovedRooms) -> RemovedRooms:
    again = RemovedRooms(Journal())
    again.load(orjson.loads(orjson.dumps(list(removed.to_json()))), ChatState())
    return again


def test_a_snapshot_holds_what_went_and_when_a_room_was_removed_twice_both() -> None:
    log = MemoryLog()
    for _ in range(2):
        ids = [log.post(b"r") for _ in range(3)]
        log.command(delete_message(b"r", ids[1], 0))
        log.post(b"other")
        log.command(remove_room(b"r"))
    state = applied(log)
    decoded = ChatState.decode(state.encode())
    assert decoded.encode() == state.encode()
    for removed in (state.removed_rooms, decoded.removed_rooms):
        assert [index for index in range(20) if removed.had(b"r", index)] == [1, 3, 7, 9]
        assert not any(removed.had(b"other", index) for index in range(20))


def test_it_is_known_as_long_as_a_key_and_no_longer() -> None:
    removed = RemovedRooms(Journal())
    removed.add(b"a", room(1, 2), [], 1000)
    removed.add(b"b", room(3, 4), [], 1000 + REMEMBERED_MS)
    assert removed.had(b"a", 2)
    removed.add(b"a", room(5, 6), [], 1001 + REMEMBERED_MS)
    assert not removed.had(b"a", 2)
    assert removed.had(b"a", 5)
    assert removed.had(b"b", 3)
    assert len(removed) == len(again(removed)) == 2


def test_however_much_is_removed_a_bounded_number_of_it_is_known(monkeypatch: pytest.MonkeyPatch) -> None:
    """The oldest go first: who sends a message again mostly does so at once."""
    monkeypatch.setattr(removed_rooms, "NUMBERS_MAX", 10)
    removed = RemovedRooms(Journal())
    for number in range(100):
        removed.add(b"%d" % (number % 7), room(10 * number, 10 * number + 9), [10 * number], 1000)
        assert removed.had(b"%d" % (number % 7), 10 * number + 1)
    for each in (removed, again(removed)):
        known = [number for number in range(100) if each.had(b"%d" % (number % 7), 10 * number + 1)]
        assert known == [95, 96, 97, 98, 99]
    removed.add(b"large", room(2000, 2100), list(range(2000, 2050)), 1000)
    assert len(removed) == 0


def test_a_room_without_a_message_leaves_nothing() -> None:
    removed = RemovedRooms(Journal())
    removed.add(b"a", room(1, 2), [1, 2], 1000)
    assert len(removed) == 0
