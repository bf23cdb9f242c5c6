"""Done marks (kind 72): up to which ID an account has dealt with what a room has for it, without reading the room.

Such messages count as read in the inbox, and no longer as mentions. The room's unread messages stay as they are.
"""

from __future__ import annotations

from collections.abc import Container, Iterable
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Exported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import in_order
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.my_rooms import MarkedBack, RecordChanged
from raftchat.chat.values import Natural, Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_DONE = 72
OWN_MARKS_MAX = 1_000
"""The most done marks that an account keeps in unread rooms. A further one replaces the oldest."""


class MarkDone(Requested):
    kind, in_room = KIND_DONE, True
    by: Positive
    done_id: Natural
    """The ID of the last message that is done. A lower one than before undoes the mark."""


class _Mark(NamedTuple):
    done_id: int
    changed_at: int


def _looks_like_done(key_size: int, body: bytes) -> bool:
    return b',"DoneID":' in body


class DoneMarks(Part):
    member = "DoneMarks"
    # An export has no read marks: after an import, everything is read.
    unaffected_by = (MessageDeleted, MessagesRemoved, Restored, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._of: dict[int, dict[bytes, _Mark]] = {}
        """The marks by account and room key. Each account's oldest comes first."""

    def __len__(self) -> int:
        return len(self._of)

    def of(self, account: int, key: bytes) -> int:
        own = self._of.get(account)
        return own[key].done_id if own and key in own else 0

    def changed_after(self, account: int, index: int) -> list[bytes]:
        """Return the keys of the rooms whose marks were set after an entry."""
        return [key for key, mark in self._of.get(account, {}).items() if mark.changed_at > index]

    @command(KIND_DONE, may_change_rights=False, needs_space=True, dispensable_if=_looks_like_done)
    def _mark(self, state: ChatState, entry: Entry) -> str | None:
        given, key = MarkDone.parse(entry), entry.key
        if given.by not in state.accounts.by_id or state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if key not in state.rooms or not state.may_read(given.by, key):
            return "room_not_found"
        unread = [
            (other, mark)
            for other, mark in self._of.get(given.by, {}).items()
            if other != key and mark.done_id > state.my_rooms.record(given.by, other).read_id
        ]
        new = _Mark(min(given.done_id, state.rooms[key].last_id), entry.index)
        self._of[given.by] = dict([*unread, (key, new)][-OWN_MARKS_MAX:])
        self._journal.note(RecordChanged(key, given.by))
        return None

    @on(MarkedBack)
    def _move_back(self, state: ChatState, marked: MarkedBack) -> None:
        if marked.read_id < self.of(marked.account, marked.key):
            self._of[marked.account][marked.key] = _Mark(marked.read_id, state.applied_index + 1)
            self._journal.note(RecordChanged(marked.key, marked.account))

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._of.pop(deleted.account, None)

    @on(ReadersChanged)
    def _follow_readers(self, state: ChatState, changed: ReadersChanged) -> None:
        if changed.members is not None:
            self._forget_room(changed.key, changed.members)

    @on(RoomRemoved)
    def _forget_removed(self, state: ChatState, removed: RoomRemoved) -> None:
        self._forget_room(removed.key)

    def _forget_room(self, key: bytes, members: Container[int] = ()) -> None:
        for account in [each for each, own in self._of.items() if key in own and each not in members]:
            del self._of[account][key]
            if not self._of[account]:
                del self._of[account]

    def to_json(self) -> Iterable[Any]:
        for account in in_order(self._of):
            yield from ((account, key.decode(), *mark) for key, mark in self._of[account].items())

    def load(self, value: Any, state: ChatState) -> None:
        for account, name, done_id, changed_at in msgspec.convert(value, list[tuple[int, str, int, int]]):
            self._of.setdefault(account, {})[name.encode()] = _Mark(done_id, changed_at)
