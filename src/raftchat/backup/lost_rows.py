"""Corrects a chat state whose table has lost ranges of keys (`table_repair.py`).

The keyspaces of one part refer to each other, so they are emptied together and filled again from the rows that remain.

Without its row, a deleted or edited message would show its old text. But each change has three rows, the log has traces
of most, and the snapshot has their number in each room. Where these do not add up, every message whose rows may have
been lost is shown as deleted.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from raftchat._log import LogReader, Segment
from raftchat.backup.recount import records_of
from raftchat.backup.table_repair import LostKeys
from raftchat.chat.attention.thread_rows import ThreadRows
from raftchat.chat.commands import KIND_DELETE, KIND_EDIT, KIND_POST, parse_change
from raftchat.chat.conversation._rows import PINNED, REPLY, THREAD, Rows
from raftchat.chat.files.references import References
from raftchat.chat.keyspaces import Space
from raftchat.chat.messages.change_rows import Change
from raftchat.chat.messages.message_edits import Changes
from raftchat.chat.state import ChatState
from raftchat.maintenance.old_text import has_text
from raftchat.table.keyspace import Keyspace

_CHANGES, _CONVERSATION, _FILES = range(1, 8), range(8, 16), range(16, 24)
_THREADS, _RECORDS, _SAVED = range(24, 32), range(32, 36), range(36, 40)
KNOWN = _CHANGES, _CONVERSATION, _FILES, _THREADS, _RECORDS, _SAVED
_UNCOUNTED = {
    (Space.THREAD, Space.THREAD_PLACE): "who follows and has read some threads",
    (Space.ROOM_RECORD, Space.ROOM_RECORD): "some joined rooms, stars and read marks",
    (Space.SAVED_BY_MESSAGE, Space.SAVED_BY_MESSAGE): "some saved messages",
}
"""The first and last keyspace of rows whose number no snapshot has, and what is lost with them."""


class LostRows:
    def __init__(self, state: ChatState, lost: Sequence[LostKeys], spill: Callable[[], None]) -> None:
        """`state`: a snapshot's. `spill()` may move its changes into a file."""
        self._state, self._lost, self._spill = state, lost, spill
        self._old = state.table.copy()

    def mend(self, reader: LogReader, segments: Sequence[Segment], *, has_gaps: bool) -> list[str]:
        """Returns what is lost, for the user. `segments`: those of the reader, in order. Raises LogError, OSError."""
        state, losses = self._state, []
        if self._empty(_CHANGES) and (hidden := self._mend_changes(reader, segments, has_gaps)):
            losses.append(f"{hidden} messages that may have been edited or deleted; they are shown as deleted")
        if self._empty(_CONVERSATION) and (count := self._mend_conversation()):
            losses.append(f"{count} rows of reactions, pins and threads")
        if self._empty(_FILES) and (count := self._mend_files()):
            losses.append(f"{count} files and previews of messages")
        if self._empty(_THREADS):
            state.threads.refill(self._rows(Space.THREAD), ThreadRows(self._old))
        if self._empty(_RECORDS):
            state.my_rooms.refill(self._rows(Space.ROOM_RECORD))
        if self._empty(_SAVED):
            state.saved.refill(self._rows(Space.SAVED_BY_MESSAGE))
        return losses + [f"perhaps {what}" for spaces, what in _UNCOUNTED.items() if self._has_lost(*spaces)]

    def _has_lost(self, first_space: int, last_space: int) -> bool:
        return any(start < bytes([last_space + 1]) and stop > bytes([first_space]) for start, stop in self._lost)

    def _empty(self, spaces: range) -> bool:
        """Empty these keyspaces if one of them has lost keys. Returns whether it did."""
        if not self._has_lost(spaces[0], spaces[-1]):
            return False
        for space in spaces:
            Keyspace(self._state.table, space).cut()
        return True

    def _rows(self, space: Space) -> Iterator[tuple[Any, ...]]:
        for row in Keyspace(self._old, space).scan():
            self._spill()
            yield row

    def _mend_conversation(self) -> int:
        """A pin and a reply have two rows each, and need both."""
        state, old = self._state, Rows(self._old)
        before, floors = len(state.conversation.rows), state.rooms.floors()
        rows = state.conversation.rows = Rows(state.table)
        floor_of = {room: floors.get(key, 0) for key, room in state.conversation.rooms.items()}
        for room, message, tag, other, stamp in self._rows(Space.CONVERSATION):
            if tag == PINNED:
                is_whole = old.has(room, other, PINNED, message)
            elif tag == THREAD:
                is_whole = other < floor_of[room] or old.has(room, other, REPLY, message)
            else:
                is_whole = tag != REPLY or old.has(room, other, THREAD, message)
            if is_whole:
                rows.put(room, message, tag, other, stamp)
        return before - len(rows)

    def _mend_files(self) -> int:
        files = self._state.files
        before, files.references = len(files.references), References(self._state.table)
        for key, message_id, _, digest, size_bytes in self._rows(Space.FILES_IN_ROOM):
            files.references.add(key, message_id, digest.hex(), size_bytes)
        return before - len(files.references)

    def _mend_changes(self, reader: LogReader, segments: Sequence[Segment], has_gaps: bool) -> int:
        """Returns how many messages are shown as deleted only because nobody knows."""
        state = self._state
        counted = {name.encode(): (changed, deleted) for name, changed, deleted in state.changes.summary()}
        changes = state.changes = Changes(state.journal, state.table)
        changes.end_limits()
        for number, key, entry, deleted in self._remaining_changes():
            if changes.of(number) is None:
                changes.set(number, Change(key, entry, bool(deleted)))
        known = {name.encode(): (changed, deleted) for name, changed, deleted in changes.summary()}
        short = {key for key in counted if known.get(key) != counted[key]}
        doubted, traced = self._traces(reader, segments, short) if short else ({}, {})
        changed = Counter(change.key for change in traced.values())
        deleted = Counter(change.key for change in traced.values() if change.deleted)
        # With a gap in the log, the last edit that it has may not be the last one.
        explained = set() if has_gaps else short
        for key in list(explained):
            changed_before, deleted_before = known.get(key, (0, 0))
            if (changed_before + changed[key], deleted_before + deleted[key]) != counted[key]:
                explained.remove(key)
        hidden = 0
        for number, key in doubted.items():
            change = traced.get(number)
            if key not in explained and not (change and change.deleted):
                change, hidden = Change(key, number, True), hidden + 1
            if change is not None:
                changes.set(number, change)
                self._spill()
        return hidden

    def _remaining_changes(self) -> Iterator[tuple[Any, ...]]:
        yield from self._rows(Space.CHANGE_OF_MESSAGE)
        yield from ((number, key, entry, gone) for key, number, entry, gone in self._rows(Space.CHANGES_IN_ROOM))
        yield from ((number, key, entry, gone) for entry, number, key, gone in self._rows(Space.CHANGE_BY_ENTRY))

    def _traces(
        self, reader: LogReader, segments: Sequence[Segment], keys: set[bytes]
    ) -> tuple[dict[int, bytes], dict[int, Change]]:
        """The messages of these rooms whose change may be lost, and the changes of them that the log shows."""
        state = self._state
        doubted: dict[int, bytes] = {}
        traced: dict[int, Change] = {}
        for index, kind, key, _ in (record for segment in segments for record in records_of(segment)):
            if key not in keys or not state.rooms[key].floor <= index <= state.applied_index:
                continue
            if kind == KIND_POST and self._is_doubted(key, index):
                doubted[index] = key
                if not has_text(reader, index):
                    traced[index] = Change(key, index, True)  # Unless an edit follows.
            elif kind in (KIND_EDIT, KIND_DELETE):
                number = parse_change(kind, key, reader.entries(index, index)[0].value).id
                before = traced.get(number)
                if doubted.get(number) == key and not (before and before.deleted and before.entry != number):
                    traced[number] = Change(key, index, kind == KIND_DELETE)
        return doubted, traced

    def _is_doubted(self, key: bytes, message_id: int) -> bool:
        """If one of its two places is intact and has no row, the message was not changed."""
        number = _packed(message_id)
        places = bytes([Space.CHANGE_OF_MESSAGE]), bytes([Space.CHANGES_IN_ROOM, 0xF0, len(key)]) + key
        are_lost = all(any(start <= place + number < stop for start, stop in self._lost) for place in places)
        return are_lost and self._state.changes.of(message_id) is None


def _packed(number: int) -> bytes:
    """As in a key (docs/log-format.md, "Table")."""
    size = (number.bit_length() + 7) // 8
    return bytes([number]) if number < 0xE0 else bytes([0xE0 + size]) + number.to_bytes(size, "big")
