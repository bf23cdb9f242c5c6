"""The notes of rooms (kind 142): for each room, one text in Markdown that its writers edit.

A note is no message, so retention, unread counts and notifications never meet it. Only its present text is kept, in the
table. A change names the version that it replaces, so the worker that has merged it never overwrites a later one.

The limit below is not a setting: nodes with different values would diverge.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.entries import Entry
from raftchat.chat.errors import Refused
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomExported,
    RoomRemoved,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.keyspaces import Space
from raftchat.chat.long_json import in_order
from raftchat.chat.part import TablePart, command, on
from raftchat.chat.rooms.rooms import RoomEmptied
from raftchat.chat.salvage import SalvageSource
from raftchat.chat.values import Natural, Positive, Requested
from raftchat.common.units import TIME_MAX_MS, rfc3339
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_NOTE = 142
NOTE_MAX_BYTES = 16_384
"""A request has two such texts, and must fit the limit of a body also if its client escapes all but ASCII."""
_PIECE_BYTES = 255
"""What one field of a row holds."""
_LINE_END = re.compile("\r\n?|[\u2028\u2029]")
_CONTROL = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f]")


class SetNote(Requested):
    kind, in_room = KIND_NOTE, True
    text: str
    """Empty: the note is removed."""
    replaces: Natural = 0
    """The room's `Notes.last_change`. With another one, the command has no effect."""
    by: Natural = 0
    """For an import, which has no session: the editor's account."""
    changed_ms: Natural = 0
    """For an import: when the note was changed."""

    def __post_init__(self) -> None:
        _require_size(self.text)


def _require_size(text: str) -> None:
    if (size := len(text.encode())) > NOTE_MAX_BYTES:
        detail = f"The note has {size} bytes in UTF-8; at most {{max_bytes}} are allowed."
        raise Refused("note_too_long", detail, max_bytes=NOTE_MAX_BYTES)


def checked_note(text: str) -> str:
    """Return a text as it is stored: its lines end with a line feed, and the last with no white space.

    Raises Refused `note_too_long`, `note_control_character`.
    """
    text = _LINE_END.sub("\n", text).rstrip()
    _require_size(text)
    if found := _CONTROL.search(text):
        detail = "The note contains the control character {character}."
        raise Refused("note_control_character", detail, character=f"U+{ord(found[0]):04X}")
    return text


class Note(NamedTuple):
    """A note without its text."""

    version: Positive
    """Index of the entry that changed it last."""
    size_bytes: Natural
    """0: it was removed, which a resumed stream still has to tell."""
    by: Natural
    """The account that changed or removed it last. 0: that is deleted, or an import did not know it."""
    changed_ms: Natural


class NoteChanged(NamedTuple):
    """An event: a room's note was written or removed, or its last editor was deleted."""

    key: bytes


class Notes(TablePart):
    member = "Notes"
    spaces = range(96, 97)
    # A private room cannot become public while it has a note.
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, Restored)

    def __init__(self, journal: Journal, table: Table, dead: DeadRows) -> None:
        super().__init__(journal, table, dead)
        self._of: dict[bytes, Note] = {}
        self._pieces = Keyspace(table, Space.NOTE_TEXT)

    def __bool__(self) -> bool:
        return bool(self._of)

    def get(self, key: bytes) -> Note | None:
        note = self._of.get(key)
        return note if note and note.size_bytes else None

    def all(self) -> list[tuple[bytes, Note]]:
        """The rooms that have a note, in no order."""
        return [(key, note) for key, note in self._of.items() if note.size_bytes]

    def changed_last_by(self, account: int) -> list[tuple[bytes, Note]]:
        """The rooms whose note the account has changed or removed last, in no order."""
        return [(key, note) for key, note in self._of.items() if note.by == account]

    def version(self, key: bytes) -> int:
        """The version of the room's note, or 0 if it has none."""
        return note.version if (note := self.get(key)) else 0

    def last_change(self, key: bytes) -> int:
        """The entry that last wrote or removed the room's note, or 0."""
        return note.version if (note := self._of.get(key)) else 0

    def changed_after(self, index: int) -> list[bytes]:
        return [key for key, note in self._of.items() if note.version > index]

    def text(self, key: bytes) -> str:
        """The text of the room's note. Empty if it has none."""
        return _joined(self._pieces, key).decode() if self.get(key) else ""

    def editor(self, state: ChatState, key: bytes) -> str:
        """The name of the account that changed or removed the room's note last. Empty if there is none."""
        note = self._of.get(key)
        return state.accounts.by_id[note.by].name if note and note.by else ""

    def described(self, state: ChatState, key: bytes) -> dict[str, Any]:
        """The room's note as the API and an export have it, without its version."""
        shown = {"Text": self.text(key)}
        if user := self.editor(state, key):
            shown["User"] = user
        if (note := self._of.get(key)) and note.changed_ms:
            shown["ChangedAt"] = rfc3339(note.changed_ms).decode()
        return shown

    @command(KIND_NOTE, since_level=7, may_change_rights=False, needs_space=True)
    def _set(self, state: ChatState, entry: Entry) -> str | None:
        key, given = entry.key, SetNote.parse(entry)
        if refusal := state.room_settings.curating_refusal(state, key, given.session, entry.time_ms):
            return refusal
        if state.access.is_vacant(key):
            return "room_not_found"
        if given.replaces != self.last_change(key):
            return "note_busy"
        if (text := given.text.encode()) or self.get(key):
            by = given.session[0] if given.session else given.by
            changed_ms = min(given.changed_ms, TIME_MAX_MS) or entry.time_ms
            self._store(key, Note(entry.index, len(text), by if by in state.accounts.by_id else 0, changed_ms), text)
        return None

    def _store(self, key: bytes, note: Note, text: bytes) -> None:
        self._of[key] = note
        self._pieces.cut(key)
        for number, start in enumerate(range(0, len(text), _PIECE_BYTES)):
            self._pieces.put((key, number), (text[start : start + _PIECE_BYTES],))
        self._journal.note(NoteChanged(key))

    @on(RoomEmptied)
    def _keep_room(self, state: ChatState, emptied: RoomEmptied) -> None:
        """A public room that began with a post would end with its last message, and take its note along."""
        key = emptied.key
        if self.get(key) and (key not in state.access.rooms or state.trash.holds_public(key)):
            state.my_rooms.keep_listed(key, emptied.last_time_ms)

    @on(RoomRemoved)
    def _forget_room(self, state: ChatState, removed: RoomRemoved) -> None:
        if self._of.pop(removed.key, None):
            self._pieces.cut(removed.key)

    @on(AccountDeleted)
    def _forget_editor(self, state: ChatState, deleted: AccountDeleted) -> None:
        """The text stays, because it is the room's and others have written in it."""
        for key, note in self.changed_last_by(deleted.account):
            self._of[key] = note._replace(by=0)
            self._journal.note(NoteChanged(key))

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for key, note in self._of.items():
            self._of[key] = note._replace(changed_ms=back.past(note.changed_ms))

    @on(RoomExported)
    def _export(self, state: ChatState, exported: RoomExported) -> None:
        if self.get(exported.key):
            exported.line["Note"] = self.described(state, exported.key)

    def salvage(self, state: ChatState, source: SalvageSource) -> str:
        left, lost = Keyspace(source.table, Space.NOTE_TEXT), 0
        for key, note in self.all():
            if len(text := _joined(left, key)) == note.size_bytes:
                self._store(key, note, text)
            else:
                self._store(key, Note(note.version, 0, 0, 0), b"")
                lost += 1
            source.spill()
        return f"{lost} notes of rooms" if lost else ""

    def summary(self) -> Iterable[Any]:
        return ((key.decode(), *self._of[key]) for key in in_order(self._of))

    def load_summary(self, value: Any, state: ChatState) -> None:
        for name, *row in value:
            note = self._of[name.encode()] = msgspec.convert(row, Note)
            if note.by and note.by not in state.accounts.by_id:
                raise ValueError(f"not a chat state: the note of room {name!r} has an unknown editor")


def _joined(pieces: Keyspace, key: bytes) -> bytes:
    return b"".join(piece for _, piece in pieces.scan(key))
