"""Counts the open tasks that retention removes, until the leader has told the people whom they concern."""

from __future__ import annotations

from collections import Counter
from collections.abc import Container, Sequence
from typing import TYPE_CHECKING, NamedTuple

from raftchat.chat.tasks.rows import Task
from raftchat.chat.values import Positive

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState


class Expired(NamedTuple):
    """A room's open tasks that retention has removed since the last notices."""

    changed_at: Positive
    """The entry that removed the newest of them."""
    last_id: Positive
    """The message of that task."""
    counts: list[tuple[Positive, Positive]]
    """Each account that is to be told, in ascending order, and how many of the tasks concern it."""

    def without(self, accounts: Container[int]) -> Expired:
        return self._replace(counts=[each for each in self.counts if each[0] not in accounts])


def count_expired(
    state: ChatState, key: bytes, tasks: Sequence[Task], earlier: Expired | None
) -> list[tuple[int, int]]:
    """Add tasks to `Expired.counts`. Each concerns its assignee and its askers, and a free one the room's managers."""
    counts, managers = Counter(dict(earlier.counts if earlier else ())), _managers(state, key)
    for task in tasks:
        is_free = not task.assignee or state.accounts.by_id[task.assignee].disabled
        counts.update(each for each in {*task.roles, *(managers if is_free else ())} if state.may_read(each, key))
    return sorted(counts.items())


def _managers(state: ChatState, key: bytes) -> list[int]:
    """The room's owners, or the administrators if it is public and has no enabled owner."""
    owners = state.owners_of(key)
    if key in state.access.rooms or any(not state.accounts.by_id[id].disabled for id in owners):
        return owners
    return [id for id, account in state.accounts.by_id.items() if account.is_admin]
