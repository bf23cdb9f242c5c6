"""The ID up to which an account has read everything, in all rooms and threads (kind 46).

At first that is the entry which registered it, so a newcomer has no unread history. An import and "mark everything as
read" move it. One number does that, however many rooms there are.
"""

from __future__ import annotations

from collections.abc import Container, Iterable
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.attention.threads import ThreadMarked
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
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.my_rooms import MarkedBack, RecordChanged
from raftchat.chat.values import Natural, Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_READ_ALL = 46
THREADS_BACK_MAX = 1_000
"""Of one account. With a further one, the first counts as read again."""


class ReadAll(Requested):
    kind = KIND_READ_ALL
    by: Positive
    up_to: Natural


def _looks_like_read_all(key_size: int, body: bytes) -> bool:
    return key_size == 0 and b',"UpTo":' in body


class AllRead(NamedTuple):
    """An event: an account marked everything as read."""

    account: int
    up_to: int


class ReadBefore(Part):
    member = "ReadBefore"
    # An export has no read marks: after an import, everything is read.
    unaffected_by = (MessageDeleted, MessagesRemoved, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._of: dict[int, int] = {}
        self._marked_back: dict[bytes, set[int]] = {}
        """By room key: the accounts that have since marked older messages of it as unread."""
        self._threads_back: dict[int, list[tuple[bytes, int]]] = {}
        """By account: the threads in which it has done the same, by room key and root."""

    def __bool__(self) -> bool:
        return bool(self._of or self._marked_back or self._threads_back)

    def of(self, account: int) -> int:
        return self._of.get(account, account)

    def in_room(self, account: int, key: bytes, read_id: int) -> int:
        """Up to which ID the account has read a room, whose record has this `read_id`."""
        floor = self._of.get(account, account)
        return read_id if read_id >= floor or account in self._marked_back.get(key, ()) else floor

    def in_thread(self, account: int, key: bytes, root: int, read_id: int) -> int:
        """Like `in_room`."""
        floor = self.of(account)
        return read_id if read_id >= floor or (key, root) in self._threads_back.get(account, ()) else floor

    def in_all_threads(self, account: int) -> int:
        """No thread's `in_thread` is lower."""
        return 0 if account in self._threads_back else self.of(account)

    @command(KIND_READ_ALL, may_change_rights=False, needs_space=True, dispensable_if=_looks_like_read_all)
    def _read_all(self, state: ChatState, entry: Entry) -> str | None:
        given = ReadAll.parse(entry)
        if given.by not in state.accounts.by_id or state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        self._of[given.by] = max(self.of(given.by), min(given.up_to, entry.index))
        self._forget_marks_of(given.by)
        self._journal.note(AllRead(given.by, self._of[given.by]))
        return None

    @on(MarkedBack)
    def _note_mark(self, state: ChatState, marked: MarkedBack) -> None:
        if rules.MARKS_BEFORE_ALL_READ.holds(state) and marked.read_id < self.of(marked.account):
            self._marked_back.setdefault(marked.key, set()).add(marked.account)
            self._journal.note(RecordChanged(marked.key, marked.account))  # The record itself may be as it was.

    @on(ThreadMarked)
    def _note_thread_mark(self, state: ChatState, marked: ThreadMarked) -> None:
        is_below, thread = marked.read_id < self.of(marked.account), (marked.key, marked.id)
        if marked.is_back or not is_below:
            others = [each for each in self._threads_back.get(marked.account, ()) if each != thread]
            self._keep_threads(marked.account, [*others, *[thread] * is_below][-THREADS_BACK_MAX:])

    def _keep_threads(self, account: int, threads: list[tuple[bytes, int]]) -> None:
        self._threads_back[account] = threads
        if not threads:
            del self._threads_back[account]

    def _forget_threads(self, key: bytes, members: Container[int] = ()) -> None:
        for account in [each for each in self._threads_back if each not in members]:
            self._keep_threads(account, [each for each in self._threads_back[account] if each[0] != key])

    @on(Restored)
    def _read_imported(self, state: ChatState, restored: Restored) -> None:
        if restored.is_import and state.rooms:
            self._of = dict.fromkeys(state.accounts.by_id, state.applied_index)

    def _forget_marks_of(self, account: int) -> None:
        self._threads_back.pop(account, None)
        for key in [key for key, accounts in self._marked_back.items() if account in accounts]:
            self._keep(key, self._marked_back[key] - {account})

    def _keep(self, key: bytes, accounts: set[int]) -> None:
        self._marked_back[key] = accounts
        if not accounts:
            del self._marked_back[key]

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._of.pop(deleted.account, None)
        self._forget_marks_of(deleted.account)

    @on(ReadersChanged)
    def _follow_readers(self, state: ChatState, changed: ReadersChanged) -> None:
        if changed.members is not None:
            self._forget_threads(changed.key, changed.members)
            self._keep(
                changed.key, {each for each in self._marked_back.get(changed.key, ()) if each in changed.members}
            )

    @on(RoomRemoved)
    def _forget_room(self, state: ChatState, removed: RoomRemoved) -> None:
        self._marked_back.pop(removed.key, None)
        self._forget_threads(removed.key)

    def to_json(self) -> dict[str, Iterable[Any]]:
        threads = [
            (account, [(key.decode(), root) for key, root in own])
            for account, own in sorted(self._threads_back.items())
        ]
        return {
            "Accounts": ((account, self._of[account]) for account in in_order(self._of)),
            "MarkedBack": ((key.decode(), sorted(self._marked_back[key])) for key in in_order(self._marked_back)),
            **({"ThreadsBack": threads} if threads else {}),
        }

    def load(self, value: Any, state: ChatState) -> None:
        self._of = dict(msgspec.convert(value["Accounts"], list[tuple[int, int]]))
        marked = msgspec.convert(value["MarkedBack"], list[tuple[str, set[int]]])
        self._marked_back = {name.encode(): accounts for name, accounts in marked}
        threads = msgspec.convert(value.get("ThreadsBack", []), list[tuple[int, list[tuple[str, int]]]])
        self._threads_back = {account: [(name.encode(), root) for name, root in own] for account, own in threads}
