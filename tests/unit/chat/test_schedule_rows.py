"""The rows of scheduled messages and reminders."""

from itertools import product

from raftchat.chat.keyspaces import Space
from raftchat.chat.schedule.rows import Item, Rows
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table


def rows_of(table: Table) -> dict[Space, list[object]]:
    return {space: rows for space in Space if (rows := list(Keyspace(table, space).scan()))}


def test_failing_an_item_leaves_the_same_rows_as_storing_it_as_failed():
    earlier = ((b"", 0), (b"too_late", 0), (b"too_late", 1))
    for (failure, was_told), tells, for_room in product(earlier, (0, 1), (0, 1)):
        item = Item(9, 2, 60_000, b"a", failure=failure, is_told=was_told, for_room=for_room, repeats=for_room)
        failed, stored, is_told = Table(), Table(), was_told or tells
        Rows(failed).put(item)
        Rows(failed).fail(item, b"room_not_found", is_told)
        Rows(stored).put(item._replace(failure=b"room_not_found", is_told=is_told))
        assert rows_of(failed) == rows_of(stored), (item, is_told)
