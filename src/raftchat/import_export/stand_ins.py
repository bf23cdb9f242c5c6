"""Temporary accounts that take the place of deleted ones while an import is written.

Some rooms exist only because an account was deleted: a private room without an owner, a direct room that lacks one of
its people, a private name without members. A stand-in makes such a room, and is deleted at the end. So the ordinary
rules bring it about again, and nobody else becomes its owner.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection
from itertools import count

from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import By
from raftchat.chat.rooms.access import MADE_MAX
from raftchat.chat.rooms.access_commands import make_private
from raftchat.import_export.new_log import NewLog

_WHAT = "stand-in for a deleted account"


class StandIns:
    def __init__(self, log: NewLog, by: By) -> None:
        self._log, self._by = log, by
        self._ids: list[int] = []
        self._names = (f"stand-in-of-import-{number}" for number in count(1))
        self._private_rooms = 0
        self._used_beside: Counter[frozenset[int]] = Counter()

    def _account(self, number: int) -> int:
        while len(self._ids) <= number:
            name = next(name for name in self._names if not self._log.state.accounts.is_taken(name))
            self._log.commit(account_commands.register(name, ""), _WHAT, name)
            self._ids.append(self._log.last_index)
        return self._ids[number]

    def make_private(self, key: bytes) -> str | None:
        """Make a private room that will have no owner. Returns why that was refused, or None."""
        owner = self._account(self._private_rooms // MADE_MAX)
        self._private_rooms += 1
        return self._log.refusal_of(make_private(key, self._by._replace(account=owner)))

    def beside(self, members: Collection[int], deleted: int) -> list[int]:
        """Stand-ins for the deleted people of a direct room. No other room of these members gets the same ones."""
        first = self._used_beside[people := frozenset(members)]
        self._used_beside[people] += deleted
        return [self._account(number) for number in range(first, first + deleted)]

    def delete_all(self) -> None:
        for id in self._ids:
            self._log.commit(account_commands.delete(id, self._by), f"removal of a {_WHAT}", f"account {id}")
