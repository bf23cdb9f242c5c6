"""Tracks which messages were edited or deleted, and by which entry last. Holds no texts.

A post stays in the log. Readers look up its last change here, and so does compaction, which erases the old text. A
deleted message still counts until retention removes it, so no count depends on what a node has compacted. Its change is
forgotten at that point.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import msgspec

from raftchat.chat.accounts.account_commands import LOOPBACK
from raftchat.chat.commands import KIND_DELETE, KIND_EDIT, MessageChange, parse_change
from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Exported,
    MessageDeleted,
    MessageEdited,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    VacuumMessages,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import in_order
from raftchat.chat.messages.change_rows import Change, ChangeRows
from raftchat.chat.messages.change_salvage import Totals, lost_changes, remaining_changes
from raftchat.chat.migrations.edit_quotas import Quotas, Right, charged_to, right_of
from raftchat.chat.part import TablePart, command, on
from raftchat.chat.rooms.room import Room
from raftchat.chat.salvage import SalvageSource
from raftchat.table.table import Table

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState


class Changes(TablePart, ChangeRows):
    member = "Changes"
    spaces = range(1, 8)
    # An export has each message as it is served, with its last text.
    unaffected_by = (AccountDeleted, ReadersChanged, MessageDeleted, RoomRemoved, Restored, Exported)

    def __init__(self, journal: Journal, table: Table, dead: DeadRows) -> None:
        TablePart.__init__(self, journal, table, dead)
        ChangeRows.__init__(self, table, dead)
        self._changed: Counter[bytes] = Counter()
        """By room key: how many of its messages were changed."""
        self._deleted: Counter[bytes] = Counter()
        """How many of these are deleted."""
        self.quotas: Quotas | None = Quotas()
        """The quotas on edits and deletions of feature levels 1 and 2. None from level 3 on."""

    def __bool__(self) -> bool:
        return bool(self._changed)

    def in_room(self, key: bytes) -> bool:
        """Whether a message of this room was changed."""
        return key in self._changed

    def deleted_in(self, key: bytes) -> int:
        """How many messages of a room are deleted and still counted."""
        return self._deleted.get(key, 0)

    def deleted_ids(self, key: bytes) -> list[int]:
        """The IDs of the room's messages that somebody deleted. A refused post is none: it may be sent again."""
        rows = self._in_room.scan(key, start=(self._dead.below(key),)) if self.deleted_in(key) else ()
        return [number for number, entry, deleted in rows if deleted and entry != number]

    def change_refusal(self, state: ChatState, key: bytes, change: MessageChange) -> str | None:
        """Why a change of an existing message would have no effect."""
        if change.renamed:  # A rename also amends the messages of archived rooms.
            is_current = (change.amends, change.renamed) == (self.version_of(change.id), state.renames.last_id)
            return None if is_current else "message_not_found"
        if change.amends and (
            change.amends != self.version_of(change.id) or change.id not in state.preview_requests.waiting
        ):
            return "message_not_found"  # It would undo an edit, or add a card that is no longer wanted.
        if change.ends_answer:  # Also in an archived room, where it would stay open for ever.
            return None if change.id in state.answers.open else "answer_ended"
        # Also in an archived room, a call's line must get its outcome, and lose the name of a purged account.
        if change.text is not None and state.room_settings.is_archived(key) and not change.is_call_line:
            return "room_archived"
        return None if self.quotas is None else self.quotas.refusal(change.id, change.by, right_of(state, key, change))

    def salvage(self, state: ChatState, source: SalvageSource) -> str:
        counted = self._totals()
        self._changed.clear()
        self._deleted.clear()
        self.quotas = None
        for number, change in remaining_changes(source):
            if self.of(number) is None and not self._dead.has(change.key, number):
                self.set(number, change)

        def is_live(key: bytes, index: int) -> bool:
            return state.rooms[key].floor <= index <= state.applied_index

        hidden = 0
        for number, change, is_guess in lost_changes(source, self, counted, self._totals(), is_live):
            self.set(number, change)
            hidden += is_guess
            source.spill()
        return f"{hidden} messages that may have been edited or deleted; they are shown as deleted" if hidden else ""

    def _totals(self) -> Totals:
        return {key: (changed, self.deleted_in(key)) for key, changed in self._changed.items()}

    @command(KIND_EDIT)
    @command(KIND_DELETE)
    def _apply(self, state: ChatState, entry: Entry) -> None:
        key, given = entry.key, parse_change(entry.kind, entry.key, entry.value)
        if given.id >= entry.index:
            raise ValueError("a change of a message that is not posted yet")
        room, deletes = state.room(key), given.text is None
        if room is None or not room.floor <= given.id <= room.last_id or self.change_refusal(state, key, given):
            return
        has_effect = self.set(given.id, Change(key, entry.index, deletes))
        # Older versions also count an edit that comes after the deletion.
        if self.quotas is not None and (has_effect or not deletes):
            self.quotas.charge(given.id, entry.index, charged_to(given.by, right_of(state, key, given)))
        if has_effect and deletes:
            state.tell(MessageDeleted(key, given.id, entry.index))
        elif has_effect and given.renamed:  # Other parts are not told, because a rename is no edit.
            state.renames.count(given)
        elif has_effect:
            state.tell(MessageEdited(given.id, given.new_bots, entry))

    def set(self, message_id: int, change: Change) -> bool:
        """Returns False, and has no effect, if the message is deleted."""
        before = self.of(message_id)
        if before is not None and (before.deleted or before.key != change.key):
            return False
        self._put(message_id, change, before)
        self._changed[change.key] += before is None
        if change.deleted:
            self._deleted[change.key] += 1
        return True

    def void(self, room: Room | None, key: bytes, message_id: int) -> None:
        """Have a post delete itself, because its room refuses it or a restore leaves it out."""
        if room is not None and room.floor <= message_id <= room.last_id:
            self.set(message_id, Change(key, message_id, True))
            if self.quotas is not None:
                self.quotas.charge(message_id, message_id, charged_to(LOOPBACK, Right.ADMIN))

    @on(MessagesRemoved)
    def _forget_removed(self, state: ChatState, removed: MessagesRemoved) -> None:
        key = removed.key
        if removed.below is None:
            self._uncount(key, self._changed[key], self._deleted[key])
        elif key in self._changed:
            changed = self._in_room.count(key, start=(self._dead.below(key),), stop=(removed.last_id + 1,))
            deleted = len(self.deleted_between(key, 0, removed.last_id)) if changed and key in self._deleted else 0
            self._uncount(key, changed, deleted)

    @on(VacuumMessages)
    def _vacuum(self, state: ChatState, vacuum: VacuumMessages) -> None:
        key, below, budget = vacuum
        for number, entry, _ in self._in_room.scan(key, stop=(below,)):
            if not budget:
                below = number
                break
            budget.spend(2)
            self._of_message.remove(number)
            self._by_entry.remove(entry)
            if self.quotas is not None:
                self.quotas.forget(number)
        self._in_room.cut(key, stop=(below,))

    def forget(self, message_id: int, change: Change) -> None:
        """Drop the change of a message that is gone."""
        self._remove(message_id, change)
        self._uncount(change.key, 1, change.deleted)
        if self.quotas is not None:
            self.quotas.forget(message_id)

    def _uncount(self, key: bytes, changed: int, deleted: int) -> None:
        for counts, less in ((self._changed, changed), (self._deleted, deleted)):
            counts[key] -= less
            if not counts[key]:
                del counts[key]

    # Snapshots

    def summary(self) -> Iterator[tuple[str, int, int]]:
        return ((key.decode(), self._changed[key], self.deleted_in(key)) for key in in_order(self._changed))

    def load_summary(self, value: Any, state: ChatState) -> None:
        for name, changed, deleted in msgspec.convert(value, list[tuple[str, int, int]]):
            if (key := name.encode()) not in state.rooms or not 0 <= deleted <= changed > 0:
                raise ValueError(f"not a chat state: the changes of room {name!r} do not fit")
            self._changed[key] = changed
            if deleted:
                self._deleted[key] = deleted
