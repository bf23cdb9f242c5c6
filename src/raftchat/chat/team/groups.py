"""Groups of accounts that one `@name` mentions (kind 63). They give no rights, and share their names with accounts.

From feature level 7 on, a group's owners may change its people and its owners. They need not be in it.

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable
from typing import TYPE_CHECKING, Annotated, Any, NamedTuple

import msgspec

from raftchat.chat.accounts import names
from raftchat.chat.accounts.accounts import RoleSet
from raftchat.chat.audit.record import AuditRecord, Values, list_value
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
from raftchat.chat.rooms.owners import unfit_owner
from raftchat.chat.values import Filled, Omittable, Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_GROUP = 63
GROUPS_MAX = 1_000
USERS_MAX = 500
"""In one group. A message stores the names of all whom it mentions."""

_Guards = Annotated[tuple[str, ...], msgspec.Meta(min_length=1)]
_Accounts = Annotated[list[Positive], msgspec.Meta(max_length=USERS_MAX)]


class SetGroup(Requested):
    """Sets a group's people, its owners, or both. An omitted list is kept. Omitting both removes the group."""

    kind = KIND_GROUP
    name: Filled
    guards: _Guards
    accounts: Omittable[_Accounts] = None
    owners: Omittable[_Accounts] = None
    """From feature level 7 on, like the next two."""
    by: Omittable[Positive] = None
    """The owner who acts. An administrator's entry has a principal, and an audit record before it."""
    address: str = msgspec.field(default="", name="From")


def set_group(name: str, accounts: Iterable[int] | None, owners: Iterable[int] | None = None) -> SetGroup:
    people, owning = (None if ids is None else sorted(set(ids)) for ids in (accounts, owners))
    return SetGroup(name, names.guards(name), people, owning)


class Group(NamedTuple):
    name: Filled
    guards: _Guards
    """The skeletons of its name, which no account or other group may have."""
    accounts: tuple[Positive, ...]
    owners: tuple[Positive, ...] = ()


def names_of(state: ChatState, accounts: Iterable[int]) -> list[str]:
    return sorted(state.accounts.by_id[id].name for id in accounts)


def audited_change(state: ChatState, old: Group | None, given: SetGroup) -> Values:
    """Return the values for the audit record of a change that is still to be made."""
    before = set(old.accounts if old else ())
    after = before if given.accounts is None else set(given.accounts)
    lists = {"Users": after, "Added": after - before, "Removed": before - after}
    if given.owners is not None:
        lists["Owners"] = set(given.owners)
    return {name: list_value(names_of(state, ids)) for name, ids in lists.items()}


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
        return {group.name: names_of(state, group.accounts) for group in self.all()}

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
        is_removal = given.accounts is None and given.owners is None
        if given.by is not None and (old is None or given.by not in old.owners or is_removal):
            return "group_owner_only"
        if is_removal:
            if old is not None:
                self._remove(state, old)
            return None
        if any(id not in state.accounts.by_id for id in given.accounts or ()):
            return "account_not_found"
        for id in given.owners or ():
            if not (old and id in old.owners) and (refusal := unfit_owner(state.accounts.by_id.get(id))):
                return refusal
        if old is None and any(map(state.accounts.is_guarded, given.guards)):
            return "name_taken"
        if old is None and len(self.all()) >= GROUPS_MAX:
            return "too_many_groups"
        if given.by is not None:
            by, values = state.accounts.by_id[given.by], audited_change(state, old, given)
            record = AuditRecord(entry.index, entry.time_ms, by.name, given.address, "set group", given.name, values)
            state.audit.append(record._replace(actor=by.id), is_of_admin=False)
        new = old or Group(given.name, given.guards, ())
        if given.accounts is not None:
            new = new._replace(accounts=tuple(sorted(set(given.accounts))))
        if given.owners is not None:
            new = new._replace(owners=tuple(sorted(set(given.owners))))
        self._put(state, new)
        return None

    def replace_owner(self, state: ChatState, groups: Iterable[Group], old: int, new: int) -> None:
        for group in groups:
            changed = group._replace(owners=tuple(sorted({*group.owners, new} - {old})))
            self._by_guard |= dict.fromkeys(group.guards, changed)
        self._changed(state)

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
        self._forget_owner(state, deleted.account)

    @on(RoleSet)
    def _forget_external_owner(self, state: ChatState, given: RoleSet) -> None:
        if state.accounts.by_id[given.account].is_external:
            self._forget_owner(state, given.account)

    def _forget_owner(self, state: ChatState, account: int) -> None:
        for group in self.all():
            if account in group.owners:
                self._put(state, group._replace(owners=tuple(id for id in group.owners if id != account)))

    @on(TeamExported)
    def _export(self, state: ChatState, exported: TeamExported) -> None:
        exported.line["Groups"] = self.users(state)
        owners = {group.name: names_of(state, group.owners) for group in self.all() if group.owners}
        if owners and exported.is_whole:
            exported.line["GroupOwners"] = owners

    def to_json(self) -> Any:
        # A group without owners must give the same bytes as on nodes of feature level 6.
        return [tuple(group) if group.owners else group[:-1] for group in self.all()]

    def load(self, value: Any, state: ChatState) -> None:
        groups = msgspec.convert(value, list[Group])
        if any(id not in state.accounts.by_id for group in groups for id in (*group.accounts, *group.owners)):
            raise ValueError("not a chat state: a group has an unknown account")
        self._by_guard = {guard: group for group in groups for guard in group.guards}
        self._changed(state)
