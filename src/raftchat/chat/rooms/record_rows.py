"""Accounts' records of rooms, as rows. Does not know what changes a record."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import islice
from operator import itemgetter
from typing import Any, NamedTuple

from raftchat.chat.keyspaces import Space
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

NOTIFY = ("all", "mentions", "nothing")
BY_DEFAULT, ONLY_MENTIONS = "mentions", "only_mentions"
"""A stored `mentions` follows the account's default for rooms. `only_mentions` (feature level 5) overrides it."""
STORED_NOTIFY = (*NOTIFY, ONLY_MENTIONS)
"""The values of a record's `notify`. A row stores the position in this list."""
_CACHED_ACCOUNTS_MAX = 16
_CACHED_RECORDS_MAX = 2_000
"""Of one account. With more, one scan would hold up the event loop."""


class Record(NamedTuple):
    """One account's settings for one room."""

    joined: bool = False
    left_at: int = 0
    """Index of the entry by which the account last left the room. 0: never."""
    starred: bool = False
    notify: str = "mentions"
    read_id: int = 0
    changed_at: int = 0
    """Index of the entry that last changed the record. 0: it is not stored."""


type JoinedRow = tuple[int, bytes, int]
"""An account, a room's key, and 1 if the account has joined that room, or else 0."""

_new: Any = tuple.__new__
"""Twice as fast as the class, which counts for a list of rooms."""


class RecordRows:
    def __init__(self, table: Table) -> None:
        self._records = Keyspace(table, Space.ROOM_RECORD)
        self._in_room = Keyspace(table, Space.RECORDS_IN_ROOM)
        self._hears_all = Keyspace(table, Space.HEARS_ALL)
        self._cached: dict[int, dict[bytes, Record] | None] = {}
        """All records of the accounts that were last read ahead, kept current. None: they are too many."""

    def stored(self, account: int, key: bytes) -> Record | None:
        if (own := self._cached.get(account)) is not None:
            return own.get(key)
        if (row := self._records.get(account, key)) is None:
            return None
        record: Record = _new(Record, (row[0] == 1, row[1], row[2] == 1, STORED_NOTIFY[row[3]], row[4], row[5]))
        return record

    def of(self, account: int) -> Iterator[tuple[bytes, Record]]:
        """The stored records of an account, with their rooms' keys."""
        return (
            (key, _new(Record, (joined == 1, left_at, starred == 1, STORED_NOTIFY[notify], read_id, changed_at)))
            for key, joined, left_at, starred, notify, read_id, changed_at in self._records.scan(account)
        )

    def changed_after(self, account: int, index: int) -> list[bytes]:
        """The keys of the rooms whose records changed after an entry."""
        return [row[0] for row in self._records.scan(account) if row[-1] > index]

    def read_ahead(self, account: int) -> None:
        """Call it before asking for many rooms of one account: one scan then answers for all."""
        if account not in self._cached:
            own = dict(islice(self.of(account), _CACHED_RECORDS_MAX + 1))
            if len(self._cached) >= _CACHED_ACCOUNTS_MAX:
                del self._cached[next(iter(self._cached))]
            self._cached[account] = own if len(own) <= _CACHED_RECORDS_MAX else None

    def accounts_in(self, key: bytes) -> list[int]:
        """Those with a stored record of a room."""
        return [row[0] for row in self._in_room.scan(key)]

    def joined_in(self, key: bytes) -> list[JoinedRow]:
        """Return (account, room's key, joined) for each stored record of a room."""
        get = self._records.get
        return [(account, key, row[0]) for (account,) in self._in_room.scan(key) if (row := get(account, key))]

    def joined_anywhere(self) -> Iterator[JoinedRow]:
        """Iterate over (account, room's key, joined) for the stored records of all rooms.

        This is several times as fast as calling `joined_in` for each room. Log entries may be applied meanwhile.
        """
        return map(itemgetter(0, 1, 2), self._records.scan())

    def hear_all(self, key: bytes) -> list[int]:
        """The accounts whose `notify` is `all` for a room."""
        return [row[0] for row in self._hears_all.scan(key)]

    def any_hear_all(self, key: bytes) -> bool:
        return any(self._hears_all.scan(key))

    def _refill(self, rows: Iterable[tuple[Any, ...]]) -> None:
        """Fill the empty keyspaces from rows of `ROOM_RECORD` that were salvaged."""
        for account, key, joined, left_at, starred, notify, *marks in rows:
            self._put(account, key, Record(joined == 1, left_at, starred == 1, STORED_NOTIFY[notify], *marks), None)

    def _put(self, account: int, key: bytes, record: Record, old: Record | None) -> None:
        """A read mark writes one row."""
        joined, left_at, starred, notify, read_id, changed_at = record
        self._records.put((account, key), (joined, left_at, starred, STORED_NOTIFY.index(notify), read_id, changed_at))
        if old is None:
            self._in_room.put((key, account))
        heard_all = old is not None and old.notify == "all"
        if notify == "all" and not heard_all:
            self._hears_all.put((key, account))
        elif notify != "all" and heard_all:
            self._hears_all.remove(key, account)
        if (own := self._cached.get(account)) is not None:
            own[key] = record
            if len(own) > _CACHED_RECORDS_MAX:
                self._cached[account] = None

    def _remove(self, account: int, key: bytes) -> None:
        self._records.remove(account, key)
        self._in_room.remove(key, account)
        self._hears_all.remove(key, account)
        self._cached.pop(account, None)
