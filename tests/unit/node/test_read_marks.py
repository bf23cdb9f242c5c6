"""Read marks of all workers share entries; a lone mark and a choice leave at once."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any
from unittest.mock import Mock

import pytest

from raftchat import _log
from raftchat.chat.messages.keys import Keys
from raftchat.chat.rooms.my_rooms import KIND_MARKS, Mark, create_room, parse_marks, set_marks
from raftchat.config import Config
from raftchat.ipc.frames import Accepted, Refusal
from raftchat.node.idempotency_keys import KeyTable
from raftchat.node.read_marks import ReadMarks


@pytest.mark.slow
def test_marks_are_merged_in_order_and_everybody_is_answered() -> None:
    config, entries, timers = Config(), list[Any](), list[Callable[[], None]]()
    marks = ReadMarks(config, lambda *entry: entries.append(entry), lambda _, then: timers.append(then))
    workers = Mock(), Mock()

    def take(*numbers: int, back: bool = False) -> None:
        for number in numbers:
            command = set_marks([Mark(1, 2, "hall", read_id=number, back=back)])
            assert marks.take(workers[number % 2], number, _log.pack(*command))

    def sent() -> list[list[int | None]]:
        assert all(_log.check_unstamped(record, config.record_size_max_bytes) == 1 for _, _, record in entries)
        return [[mark.read_id for mark in parse_marks(b"", record[48:].rstrip(b"\0"))] for _, _, record in entries]

    take(1, 2, 3)
    assert sent() == [[1]]
    timers.pop()()
    take(4)
    assert sent() == [[1], [2, 3]]
    take(0, back=True)
    timers.pop()()
    assert not timers
    take(5)
    assert sent() == [[1], [2, 3], [4, 0], [5]]

    entries[1][0].accepted(Accepted(0, 70, 1, 9))
    entries[2][0].refused(0, Refusal.NO_LEADER)
    workers[0].accepted.assert_called_once_with(Accepted(2, 70, 1, 9))
    workers[1].accepted.assert_called_once_with(Accepted(3, 70, 1, 9))
    assert [call.args for call in workers[0].refused.mock_calls] == [(4, Refusal.NO_LEADER), (0, Refusal.NO_LEADER)]

    entries.clear()
    take(*range(6000))
    timers.pop()()
    full, rest = sent()
    assert full + rest == list(range(6000))
    for other in (b"", _log.pack(*create_room(b"hall")), _log.pack(KIND_MARKS, b"", b"[1]"), entries[1][2] * 2):
        assert not marks.take(workers[0], 1, other)


def test_marks_and_new_rooms_do_not_use_the_reserve_of_a_full_disk() -> None:
    table = KeyTable(Config(), Keys(Config()), 0, Mock(), _log.keyed, lambda: 0)
    for command in (set_marks([Mark(1, 2, "hall")]), create_room(b"hall")):
        assert table.holds_posts(_log.pack(*command))
