"""The table rows that remain after a move: redirects from old IDs, and who had not read each moved message."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.events import Budget
from raftchat.chat.keyspaces import Space
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table


class Redirect(NamedTuple):
    """Where a moved message was, and where it is now. A further move updates it, so there are no chains."""

    key: bytes
    thread: int
    """The first message of the thread that it was in, which may be itself."""
    target: bytes
    copy: int


class UnreadCopy(NamedTuple):
    """A copy that its room shows, and whose original an account had not read."""

    key: bytes
    id: int
    thread: int
    """0 unless it is a reply."""
    is_mention: bool


class MoveRows:
    """Stores the redirects and unread marks of moved messages. Each row is removed with the copy that it is about."""

    def __init__(self, table: Table, dead: DeadRows) -> None:
        self._dead = dead
        self._redirects = Keyspace(table, Space.REDIRECT)
        """Old ID → `Redirect`."""
        self._originals = Keyspace(table, Space.ORIGINALS_OF_COPY)
        """Room key, the copy's ID, old ID."""
        self._unread = Keyspace(table, Space.UNREAD_COPIES)
        """Account, room key, the copy's ID → thread, whether it is a mention."""
        self._unread_by = Keyspace(table, Space.COPY_UNREAD_BY)
        """Room key, the copy's ID, account."""

    def redirect(self, old_id: int) -> Redirect | None:
        row = self._redirects.get(old_id)
        return None if row is None or self._dead.has(row[2], row[3]) else Redirect(*row)

    def originals(self, key: bytes, copy: int) -> dict[int, Redirect]:
        """Return the redirects that lead to a message, by old ID."""
        return {id: Redirect(*row) for (id,) in self._originals.scan(key, copy) if (row := self._redirects.get(id))}

    def copies_between(self, key: bytes, first_id: int, last_id: int) -> set[int]:
        return {row[0] for row in self._originals.scan(key, start=(first_id,), stop=(last_id + 1,))}

    def copies(self) -> Iterator[tuple[int, bytes]]:
        return ((copy, key) for key, copy, _ in self._originals.scan())

    def is_unread(self, account: int, key: bytes, copy: int) -> bool:
        """Whether the account had not read the original. It may have read the copy since."""
        return self._unread.get(account, key, copy) is not None

    def unread_in(self, account: int, key: bytes, after: int) -> Iterator[UnreadCopy]:
        """Yield a room's copies above an ID for which `is_unread` holds, newest first."""
        rows = self._unread.scan(account, key, start=(max(after + 1, self._dead.below(key)),), reverse=True)
        return (UnreadCopy(key, id, thread, bool(is_mention)) for id, thread, is_mention in rows)

    def add_redirect(self, old_id: int, redirect: Redirect) -> None:
        self._redirects.put((old_id,), tuple(redirect))
        self._originals.put((redirect.target, redirect.copy, old_id))

    def add_unread(self, account: int, copy: UnreadCopy) -> None:
        self._unread.put((account, copy.key, copy.id), (copy.thread, copy.is_mention))
        self._unread_by.put((copy.key, copy.id, account))

    def forget(self, key: bytes, copy: int) -> int:
        """Remove a copy's rows, and return their number. Redirects that have moved on to another copy stay."""
        originals, accounts = list(self._originals.scan(key, copy)), list(self._unread_by.scan(key, copy))
        for (id,) in originals:
            if (row := self._redirects.get(id)) is not None and row[3] == copy:
                self._redirects.remove(id)
        for (account,) in accounts:
            self._unread.remove(account, key, copy)
        if originals:
            self._originals.cut(key, copy)
        if accounts:
            self._unread_by.cut(key, copy)
        return 2 * (len(originals) + len(accounts))

    def forget_below(self, key: bytes, below: int, budget: Budget) -> None:
        while budget and (row := next(self._originals.scan(key, stop=(below,)), None)):
            budget.spend(self.forget(key, row[0]))
            # A single range tombstone lets the next scan skip all these rows.
            self._originals.cut(key, stop=(row[0] + 1,))

    def forget_accounts(self, accounts: Iterable[int], budget: Budget) -> None:
        for account in accounts:
            for key, copy, *_ in self._unread.scan(account):
                if not budget:
                    return
                budget.spend(2)
                self._unread.remove(account, key, copy)
                self._unread_by.remove(key, copy, account)
