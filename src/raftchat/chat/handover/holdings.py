"""Finds the rooms, groups, hooks, reminders and tasks that depend on one account, and who would inherit each.

Nobody enters a private room by a handover. What lies in a room that the successor cannot read goes to somebody who is
in it. Private reminders, scheduled messages and the tasks and reminders of direct rooms are nobody else's business,
and are left out.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from itertools import islice
from typing import TYPE_CHECKING

from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.rooms.access import Member
from raftchat.chat.rooms.access_commands import RoomRole
from raftchat.chat.schedule.rows import Item
from raftchat.chat.tasks.rows import Role
from raftchat.chat.team.groups import Group
from raftchat.chat.team.member_rights import is_full_member

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

TASKS_LISTED_MAX = 10_000
"""The newest open tasks that are looked at in one go, so that no worker stalls."""


@dataclass(slots=True)
class RoomHoldings:
    """What an account would hand over in one room. The lists hold IDs."""

    is_sole_owner: bool = False
    hooks: list[int] = field(default_factory=list)
    reminders: list[int] = field(default_factory=list)
    tasks: list[int] = field(default_factory=list)


def may_inherit(state: ChatState, account: int) -> bool:
    """Whether the account is an enabled person of the team, and so can look after something."""
    found = state.accounts.by_id.get(account)
    return is_full_member(found) and found is not state.health.sender


def members_of(state: ChatState, key: bytes) -> Mapping[int, Member] | None:
    """Return a private room's members, or None for a public room.

    Like the next two functions, it takes a room in the trash as it will be once it is restored.
    """
    room = state.trash.rooms.get(key) or state.access.rooms.get(key)
    return None if room is None else room.members


def owners_of(state: ChatState, key: bytes) -> list[int]:
    if (members := members_of(state, key)) is None:
        return sorted(state.owners.of(key))
    return sorted(id for id, member in members.items() if member.role is RoomRole.OWNER)


def may_read(state: ChatState, account: int, key: bytes) -> bool:
    return state.may_read(account, key) or state.trash.gives_back(state, account, key)


def owns_alone(state: ChatState, account: int, owners: Iterable[int]) -> bool:
    """Whether the account is among the owners, and none of the others could carry on."""
    owners = set(owners)
    return account in owners and not any(may_inherit(state, other) for other in owners - {account})


def is_live_reminder(item: Item) -> bool:
    """Whether the item is a room's reminder that is still due, or a recurring one that a disabled account stopped."""
    return bool(item.for_room) and (not item.failure or (item.failure == b"account_disabled" and bool(item.repeats)))


def groups_held(state: ChatState, account: int) -> list[Group]:
    return [group for group in state.groups.all() if owns_alone(state, account, group.owners)]


def rooms_held(state: ChatState, account: int) -> dict[bytes, RoomHoldings]:
    """Return the account's holdings by room key, sorted.

    Hooks that a reset has suspended are left out, since an intruder may have created them.
    """
    held: dict[bytes, RoomHoldings] = {}
    directs = state.directs.people
    for key in (*state.access.of(account), *state.owners.rooms_of(state, account), *state.trash.rooms):
        if owns_alone(state, account, owners_of(state, key)):
            held[key] = RoomHoldings(is_sole_owner=True)
    for hook in state.hooks.of_account(account):
        if not state.suspensions.has(GrantKind.HOOK, hook.id):
            held.setdefault(hook.key, RoomHoldings()).hooks.append(hook.id)
    for item in state.schedule.rows.of_account(account):
        if is_live_reminder(item) and item.key not in directs:
            held.setdefault(item.key, RoomHoldings()).reminders.append(item.id)
    tasks = state.tasks.rows.of_account(account, Role.ASSIGNEE, state.applied_index + 1, is_done=False)
    for id, key in islice(tasks, TASKS_LISTED_MAX):
        if key not in directs:
            held.setdefault(key, RoomHoldings()).tasks.append(id)
    return {key: held[key] for key in sorted(held)}


def heir_of(state: ChatState, account: int, key: bytes, successor: int) -> int | None:
    """Return who gets the account's holdings in a room, or None if nobody can.

    That is the successor, if they can work there. Otherwise it is another owner. A private room without one goes to
    whoever has been in it longest.
    """
    owners, members = owners_of(state, key), members_of(state, key)
    is_passed_on = owns_alone(state, account, owners)
    # The hooks and reminders of somebody who may not post there would stop.
    is_restricted = state.room_settings.get(key).announcements and not is_passed_on
    may_post = not is_restricted or successor in owners or state.accounts.by_id[successor].is_admin
    candidates = [successor] if may_read(state, successor, key) and may_post else owners
    if members is not None and is_passed_on:
        candidates = [*candidates, *sorted(members, key=lambda id: (members[id].since_ms, id))]
    return next((id for id in candidates if id != account and may_inherit(state, id)), None)
