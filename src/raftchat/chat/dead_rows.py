"""Which rows of the table belong to removed messages and deleted accounts. Readers skip them until `vacuum.py` has
removed them."""

from __future__ import annotations


class DeadRows:
    """All parts of a state share one. It is false while there is nothing to vacuum."""

    __slots__ = ("accounts", "messages", "over_file_limit")

    def __init__(self) -> None:
        self.messages: dict[bytes, int] = {}
        """By room key, the oldest removal first: the ID below which its rows are dead. A later room of the same name
        has only higher IDs."""
        self.accounts: set[int] = set()
        self.over_file_limit: set[bytes] = set()
        """The keys of the rooms that may exceed their `MaxFileBytes`; empty for the cluster. These rows are shown."""

    def __len__(self) -> int:
        return len(self.messages) + len(self.accounts) + len(self.over_file_limit)

    def below(self, key: bytes) -> int:
        return self.messages.get(key, 0)

    def has(self, key: bytes, message_id: int) -> bool:
        return message_id < self.messages.get(key, 0)

    def of_messages(self) -> DeadRows:
        """A copy, without the accounts and the limits."""
        made = DeadRows()
        made.messages = dict(self.messages)
        return made
