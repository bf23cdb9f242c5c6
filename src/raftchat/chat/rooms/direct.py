"""Direct rooms (kind 30): the one private room of exactly these people, without an owner.

Its name is random, so nobody can take it beforehand. Of several commands for the same people, the first one names the
room. The members are kept in `access.py`, so everything that hides a private room hides a direct one.

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

import heapq
from bisect import bisect_left, insort
from collections.abc import Callable, Iterable, Mapping
from itertools import pairwise, repeat
from typing import TYPE_CHECKING, Any

from raftchat.chat.accounts.accounts import Accounts
from raftchat.chat.commands import Command
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomExported,
    RoomRemoved,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import elements
from raftchat.chat.migrations import old_limits, rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.access import Access
from raftchat.chat.values import Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_DIRECT = 30
PEOPLE_MIN, PEOPLE_MAX = 1, 9
OPENED_MAX = 50_000
"""Direct rooms that one account opened. Those that others opened with it do not count."""

People = tuple[int, ...]
"""Account IDs, ascending."""


class OpenDirect(Requested):
    kind, in_room = KIND_DIRECT, True
    accounts: list[int]

    def __post_init__(self) -> None:
        _people(self.accounts)


def new_key(random_bytes: Callable[[int], bytes]) -> bytes:
    return b"dm-" + random_bytes(12).hex().encode()


def open_direct(key: bytes, accounts: Iterable[int]) -> Command:
    """`key`: an unused name. It is ignored if these people have a room already."""
    return OpenDirect(sorted(set(accounts))).command(key)


def _people(given: Any) -> People:
    if type(given) is not list or any(type(id) is not int for id in given) or given != sorted(set(given)):
        raise ValueError("the people of a direct room must be account IDs in ascending order")
    if not PEOPLE_MIN <= len(given) <= PEOPLE_MAX:
        raise ValueError(f"a direct room has {PEOPLE_MIN} to {PEOPLE_MAX} people")
    return tuple(given)


class Directs(Part):
    member = "Direct"
    # The same people get the same room again, even after its removal.
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.people: dict[bytes, People] = {}
        """By room key. Deleted accounts stay in it, so the room never becomes that of a smaller group."""
        self._keys: list[bytes] = []
        """Sorted by their people. A dict takes six times the memory."""
        self._opened: dict[int, list[bytes]] = {}
        """Sorted keys, by the ID of the account that opened the rooms. 0: an import."""

    def __bool__(self) -> bool:
        return bool(self.people)

    def key_of(self, accounts: Iterable[int]) -> bytes | None:
        people, keys = tuple(sorted(set(accounts))), self._keys
        at = bisect_left(keys, people, key=self.people.__getitem__)
        return keys[at] if at < len(keys) and self.people[keys[at]] == people else None

    def is_notes(self, key: bytes) -> bool:
        return len(self.people.get(key, ())) == 1

    def names(self, key: bytes, accounts: Accounts) -> list[str] | None:
        """Who is in a direct room, in order of name. None for any other room."""
        people = self.people.get(key)
        return None if people is None else sorted(accounts.by_id[id].name for id in people if id in accounts.by_id)

    @command(KIND_DIRECT, needs_space=True)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        key = entry.key
        was_private = key in state.access.rooms
        people = tuple(OpenDirect.parse(entry).accounts)
        existing = self.key_of(people)
        was_open = existing is not None and not state.access.is_vacant(existing)
        refusal = self._open(entry, state.accounts, state.access, name_in_use=state.is_listed(key))
        if refusal is None and not was_open:
            state.signs.note_ways_in(state, existing or key, entry, people)
        if refusal is None and key in self.people:
            # Somebody may have joined the unused name, for a post that never came.
            state.tell(ReadersChanged(key, state.access.rooms[key].members, was_private, entry.index))
        return refusal

    def _open(self, entry: Entry, accounts: Accounts, access: Access, *, name_in_use: bool) -> str | None:
        given = OpenDirect.parse(entry)
        session, people = given.session, tuple(given.accounts)
        if accounts.session_ended(session, entry.time_ms):
            return "token_invalid"
        if any(id not in accounts.by_id for id in people):
            return "account_not_found"
        if (key := self.key_of(people)) is not None:
            # It is vacant after an administrator removed it.
            return access.add_ownerless(key, people, entry.time_ms) if access.is_vacant(key) else None
        opener = 0 if session is None else session[0]
        if name_in_use:
            return "room_in_use"
        opened = len(self._opened.get(opener, ()))
        if opener and opened >= self.limit(OPENED_MAX, old=old_limits.DIRECT_ROOMS_OPENED_MAX):
            return "too_many_private_rooms"
        if (refusal := access.add_ownerless(entry.key, people, entry.time_ms)) is None:
            self._add(entry.key, opener, access.rooms[entry.key].people(people))
            insort(self._keys, entry.key, key=self.people.__getitem__)
        return refusal

    def _add(self, key: bytes, opener: int, people: People) -> None:
        self.people[key] = people
        insort(self._opened.setdefault(opener, []), key)

    @on(AccountDeleted)
    def _remove_room_of_notices(self, state: ChatState, deleted: AccountDeleted) -> None:
        """Remove the account's room with the cluster's own account. Nobody else can read its reminders and alerts."""
        sender = state.health.sender
        if (
            not rules.NOTICES_REMOVED_WITH_ACCOUNT.holds(state)
            or deleted.by_import
            or sender is None
            or sender.id == deleted.account
        ):
            return
        if (key := self.key_of((deleted.account, sender.id))) is not None and not state.access.is_vacant(key):
            state.rooms.remove(state, key)

    @on(RoomExported)
    def _export(self, state: ChatState, exported: RoomExported) -> None:
        if exported.key in self.people:
            exported.line["Kind"] = "direct"
            exported.line["Notes"] = self.is_notes(exported.key)
            exported.line["DeletedMembers"] = sum(id not in state.accounts.by_id for id in self.people[exported.key])

    def to_json(self) -> Iterable[Any]:
        opened = heapq.merge(*(zip(keys, repeat(opener)) for opener, keys in self._opened.items()))
        return ((key.decode(), opener, self.people[key]) for key, opener in opened)

    def load_members(self, document: Mapping[str, Any], state: ChatState) -> None:
        shared = {id: id for id in state.accounts.by_id}
        for name, opener, given in elements(document, self.member) if self.member in document else ():
            key, people = state.rooms.shared_key(name), tuple(shared.get(id, id) for id in _people(given))
            if key not in state.access.rooms or key in self.people or type(opener) is not int:
                raise ValueError(f"not a chat state: direct room {name!r} is invalid")
            self._add(key, shared.get(opener, opener), state.access.rooms[key].people(people))
        self._keys = sorted(self.people, key=self.people.__getitem__)
        if any(self.people[one] == self.people[other] for one, other in pairwise(self._keys)):
            raise ValueError("not a chat state: two direct rooms have the same people")
