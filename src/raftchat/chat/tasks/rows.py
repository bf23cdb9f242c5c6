"""The rows of tasks, and the lists that they stand in.

Open and done tasks lie in separate ranges of each index, so a list reads only the rows that it shows.
"""

from __future__ import annotations

from collections.abc import Container, Iterator, Sequence
from enum import IntEnum
from typing import NamedTuple

from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.keyspaces import Space
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

type _Fields = tuple[int | bytes, ...]


class Role(IntEnum):
    """Which of an account's two lists a task is in. The values are stored."""

    ASSIGNEE = 0
    WAITING = 1


class Task(NamedTuple):
    """A message's task. Its people are account IDs, and 0 is nobody."""

    is_done: bool = False
    assignee: int = 0
    author: int = 0
    """Who wrote the message."""
    maker: int = 0
    """Who made the message a task. 0: its room did."""
    reopened_at: int = 0
    """The ID of the reply that has reopened it, until it is done again."""

    @property
    def askers(self) -> set[int]:
        """The accounts that want it done."""
        return {self.author, self.maker} - {0}

    @property
    def roles(self) -> dict[int, Role]:
        """By account, the list that shows the task. Nobody waits for a task of their own."""
        return dict.fromkeys(self.askers, Role.WAITING) | ({self.assignee: Role.ASSIGNEE} if self.assignee else {})

    def without(self, accounts: Container[int]) -> Task:
        assignee, author, maker = (0 if each in accounts else each for each in (self.assignee, self.author, self.maker))
        return Task(bool(self.is_done), assignee, author, maker, self.reopened_at)


class TaskRows:
    """Its readers skip the tasks of removed messages, and the deleted accounts in the others."""

    def __init__(self, table: Table, dead: DeadRows) -> None:
        self._dead = dead
        self._tasks = Keyspace(table, Space.TASK)
        """Room key, message ID → `Task`."""
        self._in_room = Keyspace(table, Space.TASKS_IN_ROOM)
        """Room key, whether it is done, message ID."""
        self._of_account = Keyspace(table, Space.TASKS_OF_ACCOUNT)
        """Account, `Role`, whether it is done, message ID, room key."""
        self._assigned = Keyspace(table, Space.TASKS_ASSIGNED_IN_ROOM)
        """Room key, assignee, message ID. Only open ones."""

    def get(self, key: bytes, message_id: int) -> Task | None:
        row = None if self._dead.has(key, message_id) else self._tasks.get(key, message_id)
        return None if row is None else Task(*row).without(self._dead.accounts)

    def among(self, key: bytes, ids: Sequence[int]) -> dict[int, Task]:
        """The tasks of these live messages, by ID."""
        rows = self._tasks.get_many((key,), sorted(ids))
        return {id: Task(*row).without(self._dead.accounts) for id, row in rows.items()}

    def in_room(self, key: bytes, before: int, *, is_done: bool) -> Iterator[int]:
        """The IDs below `before` of a room's open or done tasks, newest first."""
        return self.within(key, range(before), is_done=is_done, reverse=True)

    def of_account(self, account: int, role: Role, before: int, *, is_done: bool) -> Iterator[tuple[int, bytes]]:
        """ID and room key of the tasks below `before` in one of an account's lists, newest first."""
        rows = self._of_account.scan(account, role, is_done, stop=(before,), reverse=True)
        return ((id, key) for id, key in rows if not self._dead.has(key, id))

    def within(self, key: bytes, ids: range, *, is_done: bool, reverse: bool) -> Iterator[int]:
        """Yield the IDs among `ids` of a room's open tasks, or of its done ones."""
        start = max(ids.start, self._dead.below(key))
        return (id for (id,) in self._in_room.scan(key, is_done, start=(start,), stop=(ids.stop,), reverse=reverse))

    def assigned_to(self, account: int, ids: range, *, is_done: bool, reverse: bool) -> Iterator[tuple[int, bytes]]:
        """Yield the ID and room key of an assignee's open tasks among `ids`, or of the done ones."""
        prefix = account, Role.ASSIGNEE, is_done
        rows = self._of_account.scan(*prefix, start=(ids.start,), stop=(ids.stop,), reverse=reverse)
        return ((id, key) for id, key in rows if not self._dead.has(key, id))

    def assignees_in(self, key: bytes) -> Iterator[int]:
        """The accounts with open tasks in a room. One row of each is read, however many it has."""
        account = 0
        while row := next(self._assigned.scan(key, start=(account + 1,)), None):
            yield (account := row[0])

    def assigned_in(self, key: bytes, account: int) -> list[int]:
        """The IDs of an account's open tasks in a room."""
        return [id for (id,) in self._assigned.scan(key, account, start=(self._dead.below(key),))]

    # These include what is dead.

    def all(self) -> Iterator[tuple[int, bytes]]:
        return ((row[1], row[0]) for row in self._tasks.scan())

    def stored(self, key: bytes, message_id: int) -> Task | None:
        row = self._tasks.get(key, message_id)
        return None if row is None else Task(*row)

    def stored_below(self, key: bytes, below: int) -> Iterator[int]:
        return (row[0] for row in self._tasks.scan(key, stop=(below,)))

    def stored_of(self, account: int) -> Iterator[tuple[int, bytes]]:
        """ID and room key of each task that names the account."""
        return ((id, key) for _, _, id, key in self._of_account.scan(account))

    def count_dead_open(self, key: bytes) -> int:
        return self._in_room.count(key, False, stop=(below,)) if (below := self._dead.below(key)) else 0

    def replace(self, key: bytes, message_id: int, old: Task | None, new: Task | None) -> None:
        """Change a message's `stored` task. None: it has none."""
        if new is None:
            _remove(self._tasks, (key,), (message_id,))
        else:
            self._tasks.put((key, message_id), tuple(new))
        before, after = self._places(key, message_id, old), self._places(key, message_id, new)
        for place in before:
            if place not in after:
                _remove(*place)
        for space, prefix, rest in after:
            if (space, prefix, rest) not in before:
                space.put((*prefix, *rest))

    def _places(self, key: bytes, id: int, task: Task | None) -> list[tuple[Keyspace, _Fields, _Fields]]:
        """The index rows of a task, each as its keyspace, the prefix of its list, and the rest of its key."""
        if task is None:
            return []
        places: list[tuple[Keyspace, _Fields, _Fields]] = [(self._in_room, (key, task.is_done), (id,))]
        places += [(self._of_account, (each, role, task.is_done), (id, key)) for each, role in task.roles.items()]
        if task.assignee and not task.is_done:
            places.append((self._assigned, (key, task.assignee), (id,)))
        return places


def _remove(space: Keyspace, prefix: _Fields, rest: _Fields) -> None:
    """Remove a row of a list, with the gaps to its neighbours.

    The table keeps a tombstone of each removal until it merges its files, and a scan reads these too. A list of open
    tasks would so get slower with each that is done. One range between two rows replaces all their tombstones.
    """
    id = rest[0]
    assert isinstance(id, int)
    older = next(space.scan(*prefix, stop=(id,), reverse=True), None)
    newer = next(space.scan(*prefix, start=(id + 1,)), None)
    space.cut(*prefix, start=(older[0] + 1,) if older else (), stop=(newer[0],) if newer else ())
