"""Direct rooms (kind 30): the one private room of exactly these people, without an owner.

Its name is random, so nobody can take it beforehand. Of several commands for the same people, the first one names the
room. The members are kept in `access.py`, so everything that hides a private room hides a direct one.

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Mapping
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
from raftchat.chat.long_json import elements, in_order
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
        self._keys: dict[People, bytes] = {}
        self._openers: dict[bytes, int] = {}
        """By room key: an account ID, or 0 for an import."""
        self._opened: Counter[int] = Counter()

    def __bool__(self) -> bool:
        return bool(self.people)

    def key_of(self, accounts: Iterable[int]) -> bytes | None:
        return self._keys.get(tuple(sorted(set(accounts))))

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
        was_open = people in self._keys and not state.access.is_vacant(self._keys[people])
        refusal = self._open(entry, state.accounts, state.access, name_in_use=state.is_listed(key))
        if refusal is None and not was_open:
            state.signs.note_tokens(state, self._keys[people], entry, people)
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
        if (key := self._keys.get(people)) is not None:
            # It is vacant after an administrator removed it.
            return access.add_ownerless(key, people, entry.time_ms) if access.is_vacant(key) else None
        opener = 0 if session is None else session[0]
        if name_in_use:
            return "room_in_use"
        if opener and self._opened[opener] >= self.limit(OPENED_MAX, old=old_limits.DIRECT_ROOMS_OPENED_MAX):
            return "too_many_private_rooms"
        if (refusal := access.add_ownerless(entry.key, people, entry.time_ms)) is None:
            self._add(entry.key, opener, access.rooms[entry.key].people(people))
        return refusal

    def _add(self, key: bytes, opener: int, people: People) -> None:
        self.people[key], self._keys[people], self._openers[key] = people, key, opener
        self._opened[opener] += 1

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
        return ((key.decode(), self._openers[key], self.people[key]) for key in in_order(self.people))

    def load_members(self, document: Mapping[str, Any], state: ChatState) -> None:
        shared = {id: id for id in state.accounts.by_id}
        for name, opener, given in elements(document, self.member) if self.member in document else ():
            key, people = state.rooms.shared_key(name), tuple(shared.get(id, id) for id in _people(given))
            if key not in state.access.rooms or key in self.people or people in self._keys or type(opener) is not int:
                raise ValueError(f"not a chat state: direct room {name!r} is invalid")
            self._add(key, shared.get(opener, opener), state.access.rooms[key].people(people))
