"""The quotas on edits and deletions of versions 0.1 and 0.2. They hold as long as those of `old_limits.py`.

They grow from authors to room owners to administrators, so authors cannot use up the moderators' share.
"""

from __future__ import annotations

from collections import Counter
from enum import StrEnum
from typing import TYPE_CHECKING, NamedTuple

from raftchat.chat.accounts.account_commands import LOOPBACK
from raftchat.chat.commands import MessageChange
from raftchat.chat.rooms.access_commands import RoomRole

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

EDITS_MAX = 100
"""Edits per message. It can still be deleted afterwards."""
ADMINISTRATORS = 0
"""The pseudo account that all administrators' deletions are charged to."""


class Right(StrEnum):
    """The permission under which a message is changed."""

    EDIT = "edit"
    DELETE = "delete"
    """As its author."""
    OWNER = "owner"
    """To delete it, as an owner of its private room."""
    ADMIN = "admin"
    """To delete it."""


class Quota(NamedTuple):
    """A change is accepted only while both counts are below these limits."""

    all: int
    """Changes by all accounts, without the administrators' deletions."""
    own: int
    """Changes by the requester."""


QUOTAS = {
    Right.EDIT: Quota(200_000, 5_000),
    Right.DELETE: Quota(250_000, 10_000),
    Right.OWNER: Quota(300_000, 20_000),
    Right.ADMIN: Quota(300_001, 100_000),  # The others cannot reach this total.
}


class Quotas:
    def __init__(self) -> None:
        self.charged: dict[int, list[tuple[int, int]]] = {}
        """By message ID: the entry of each of its changes, and the account that it is charged to."""
        self._shares: Counter[int] = Counter()
        self._count = 0

    def refusal(self, message_id: int, by: int, right: Right) -> str | None:
        """The error code of the quota that this change would exceed, or None."""
        if right is Right.EDIT and len(self.charged.get(message_id, ())) >= EDITS_MAX:
            return "too_many_edits"
        if self._shares[charged_to(by, right)] >= QUOTAS[right].own:
            return "too_many_own_changes"
        if self._count - self._shares[ADMINISTRATORS] >= QUOTAS[right].all:
            return "too_many_changes"
        return None

    def charge(self, message_id: int, entry: int, account: int) -> None:
        self.charged.setdefault(message_id, []).append((entry, account))
        self._shares[account] += 1
        self._count += 1

    def forget(self, message_id: int) -> None:
        for _, account in self.charged.pop(message_id):
            self._count -= 1
            self._shares[account] -= 1
            if not self._shares[account]:
                del self._shares[account]


def charged_to(by: int, right: Right) -> int:
    return ADMINISTRATORS if right is Right.ADMIN else by


def right_of(state: ChatState, key: bytes, change: MessageChange) -> Right:
    """Choose the quota for a change. The permission itself is checked by the workers."""
    if change.text is not None:
        return Right.EDIT
    account = state.accounts.by_id.get(change.by)
    if change.by == LOOPBACK or (account is not None and account.is_admin):
        return Right.ADMIN
    return Right.OWNER if state.access.role(key, change.by) is RoomRole.OWNER else Right.DELETE
