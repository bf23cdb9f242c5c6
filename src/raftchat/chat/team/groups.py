"""Groups of accounts that one `@name` mentions (kind 63). They give no rights, and share their names with accounts.

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable
from typing import TYPE_CHECKING, Annotated, Any, NamedTuple

import msgspec

from raftchat.chat.accounts import names
from raftchat.chat.entries import Entry
from raftchat.chat.errors import Refused
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TeamExported,
)
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Filled, Omittable, Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_GROUP = 63
GROUPS_MAX = 1_000
USERS_MAX = 500
"""In one group. A message stores the names of all whom it mentions."""

_Guards = Annotated[tuple[str, ...], msgspec.Meta(min_length=1)]


class SetGroup(Requested):
    """Without accounts, it removes the group."""

    kind = KIND_GROUP
    name: Filled
    guards: _Guards
    accounts: Omittable[Annotated[list[Positive], msgspec.Meta(max_length=USERS_MAX)]] = None


def set_group(name: str, accounts: Iterable[int] | None) -> SetGroup:
    return SetGroup(name, names.guards(name), None if accounts is None else sorted(set(accounts)))


class Group(NamedTuple):
    name: Filled
    guards: _Guards
    """As an account's."""
    accounts: tuple[Positive, ...]


class GroupsChanged(NamedTuple):
    """An event."""


class Groups(Part):
    member = "Groups"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._by_guard: dict[str, Group] = {}
        self._guards: list[str] = []
        """Sorted."""

    def __bool__(self) -> bool:
        return bool(self._by_guard)

    def all(self) -> list[Group]:
        """In order of name."""
        return sorted(group for guard, group in self._by_guard.items() if guard == group.guards[0])

    def users(self, state: ChatState) -> dict[str, list[str]]:
        """The names of each group's accounts."""
        return {group.name: sorted(state.accounts.by_id[id].name for id in group.accounts) for group in self.all()}

    def named(self, name: str) -> Group | None:
        """The group with exactly this name. Unlike `resolve`, it does not depend on a node's version of Unicode."""
        return next((group for group in self._by_guard.values() if group.name == name), None)

    def resolve(self, typed: str) -> Group | None:
        """Like `Accounts.resolve`."""
        try:
            group = self._by_guard.get(names.alike(typed))
        except Refused:
            return None
        return group if group is not None and names.looks(group.name) == names.looks(typed) else None

    def begins_name(self, text: str) -> bool:
        """Like `Accounts.begins_name`."""
        try:
            beginning = names.alike(text)
        except Refused:
            return False
        at = bisect_left(self._guards, beginning)
        return at < len(self._guards) and self._guards[at].startswith(beginning)

    @command(KIND_GROUP, may_change_rights=False, needs_space=True)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = SetGroup.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        old = next(
            (group for group in map(self._by_guard.get, given.guards) if group and group.name == given.name), None
        )
        if given.accounts is None:
            if old is not None:
                self._remove(state, old)
            return None
        if any(id not in state.accounts.by_id for id in given.accounts):
            return "account_not_found"
        if old is None and any(map(state.accounts.is_guarded, given.guards)):
            return "name_taken"
        if old is None and len(self.all()) >= GROUPS_MAX:
            return "too_many_groups"
        self._put(state, Group(given.name, old.guards if old else given.guards, tuple(sorted(set(given.accounts)))))
        return None

    def _put(self, state: ChatState, group: Group) -> None:
        self._by_guard |= dict.fromkeys(group.guards, group)
        self._changed(state)

    def _remove(self, state: ChatState, group: Group) -> None:
        for guard in set(group.guards):
            del self._by_guard[guard]
        self._changed(state)

    def _changed(self, state: ChatState) -> None:
        self._guards, state.accounts.reserved = sorted(self._by_guard), frozenset(self._by_guard)
        self._journal.note(GroupsChanged())

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        for group in self.all():
            if deleted.account in group.accounts:
                self._put(state, group._replace(accounts=tuple(id for id in group.accounts if id != deleted.account)))

    @on(TeamExported)
    def _export(self, state: ChatState, exported: TeamExported) -> None:
        exported.line["Groups"] = self.users(state)

    def to_json(self) -> Any:
        return [tuple(group) for group in self.all()]

    def load(self, value: Any, state: ChatState) -> None:
        groups = msgspec.convert(value, list[Group])
        if any(id not in state.accounts.by_id for group in groups for id in group.accounts):
            raise ValueError("not a chat state: a group has an unknown account")
        self._by_guard = {guard: group for group in groups for guard in group.guards}
        self._changed(state)
