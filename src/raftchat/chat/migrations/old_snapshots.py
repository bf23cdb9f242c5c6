"""The encoded state below `rules.ROWS_IN_TABLE`, in which four parts have their rows outside the table.

It is still written: a replay, a restore or a takeover may need a snapshot at such a level, and only this layout has the
quotas that the next entries are judged by. docs/dev/log-format.md describes it.
"""

from __future__ import annotations

from base64 import b64decode, b64encode
from collections.abc import Callable, Iterable, Iterator, Mapping
from itertools import islice
from struct import Struct
from typing import TYPE_CHECKING, Any

import msgspec

from raftchat.chat.long_json import SLICE, element, in_order
from raftchat.chat.messages.change_rows import Change
from raftchat.chat.part import Part
from raftchat.chat.rooms.record_rows import STORED_NOTIFY, Record

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

LAST_VERSION = 5
_REFERENCE = Struct("<32sQQ")
"""A file's digest, its message's ID, and its size."""


def version(state: ChatState) -> int:
    """The oldest format that has all of this state. Releases wrote it, and it is part of the state's hash."""
    first_versions = (
        (state.accounts, 2),
        (state.changes, 3),
        (state.access, 4),
        (state.feature_level, 5),
        (state.my_rooms, 5),
    )
    return max((first for part, first in first_versions if part), default=1)


def members(part: Part, state: ChatState) -> dict[str, Any]:
    """Return a part's share of an old snapshot's JSON."""
    if part.member not in _ENCODERS:
        return part.members()
    return {part.member: _ENCODERS[part.member](state)} if part else {}


def packed_rows(state: ChatState) -> Iterable[bytes]:
    """Return the rows of reactions, pins and replies, as they follow an old snapshot's JSON."""
    return state.conversation.rows.pieces()


def load_members(part: Part, document: Mapping[str, Any], rows: memoryview, state: ChatState) -> None:
    """Load a part from an old snapshot, as `members` and `packed_rows` wrote it. Raises like `Part.load`."""
    if part.member not in _LOADERS:
        part.load_members(document, state)
    elif part.member in document:
        if part is state.conversation:
            state.conversation.rows.load(rows)
        _LOADERS[part.member](document[part.member], state)


def _encode_changes(state: ChatState) -> Iterator[Any]:
    """For each room, in order of key: its name, `[ID, entry, deleted]` of each message, and `[entry, ID, charged_to]`
    of all their changes, in order."""
    changes = state.changes
    assert changes.quotas is not None
    charged = changes.quotas.charged
    for name, _, _ in changes.summary():
        messages = [(number, change.entry, change.deleted) for number, change in changes.of_room(name.encode())]
        made = sorted((entry, number, account) for number, _, _ in messages for entry, account in charged[number])
        yield element(name, messages, made, rows=len(made))


def _load_changes(value: Any, state: ChatState) -> None:
    changes, quotas, seen = state.changes, state.changes.quotas, set[int]()
    assert quotas is not None
    rooms = msgspec.convert(value, list[tuple[str, list[tuple[int, int, bool]], list[tuple[int, int, int]]]])
    for name, messages, entries in rooms:
        key = name.encode()
        room, fits = state.rooms[key], bool(messages) and not changes.in_room(key)
        for index, number, account in sorted(entries):
            fits &= number <= index <= state.applied_index and index not in seen and account >= 0
            seen.add(index)
            quotas.charge(number, index, account)
        for number, index, deleted in messages:
            fits &= room.floor <= number <= room.last_id and changes.of(number) is None
            fits &= index in dict(quotas.charged[number]) and (deleted or number < index)
            changes.set(number, Change(key, index, deleted))
        if not fits or {number for _, number, _ in entries} != {number for number, _, _ in messages}:
            raise ValueError(f"not a chat state: the changes of room {name!r} do not fit")


def _encode_my_rooms(state: ChatState) -> dict[str, Any]:
    mine = state.my_rooms

    def with_records(account: int) -> Any:
        own = dict(mine.of(account))
        rows = ((key.decode(), *own[key]) for key in in_order(own))
        return element(account, mine.first_record[account], rows, rows=len(own))

    return mine.summary() | {"Accounts": (with_records(account) for account in in_order(mine.first_record))}


def _load_my_rooms(value: Any, state: ChatState) -> None:
    mine = state.my_rooms
    mine.load_summary(value | {"Accounts": [(account, first) for account, first, _ in value["Accounts"]]}, state)
    types = [type(value) for value in Record()]
    for account, _, rows in value["Accounts"]:
        for name, *values in rows:
            record = Record(*values) if [type(value) for value in values] == types else None
            if record is None or record.notify not in STORED_NOTIFY:
                raise ValueError(f"not a chat state: a record of room {name!r} is invalid")
            mine.store(account, key := name.encode(), record, mine.stored(account, key))


def _encode_files(state: ChatState) -> dict[str, Any]:
    def references() -> Iterator[list[str]]:
        """`[room, rows in Base64]`, in order. A room with many rows has several elements."""
        for key, shown in state.files.references.by_room():
            rows = (_REFERENCE.pack(digest, message_id, size) for message_id, _, digest, size in shown)
            while packed := b"".join(islice(rows, SLICE)):
                yield [key.decode(), b64encode(packed).decode()]

    return state.files.summary() | {"References": references()}


def _load_files(value: Any, state: ChatState) -> None:
    references = state.files.references
    for name, text in value["References"]:
        key, rows = name.encode(), b64decode(text, validate=True)
        if len(rows) % _REFERENCE.size:
            raise ValueError(f"not a chat state: the files of room {name!r} do not fit")
        for digest, message_id, size_bytes in _REFERENCE.iter_unpack(rows):
            references.add(key, message_id, digest.hex(), size_bytes)
    state.files.load_summary(value | {"References": references.summary()}, state)


def _encode_conversation(state: ChatState) -> dict[str, Any]:
    return {name: value for name, value in state.conversation.summary().items() if name != "Tags"}


def _load_conversation(value: Any, state: ChatState) -> None:
    # Loading the rows has counted their tags.
    state.conversation.load_summary(value | {"Tags": ()}, state)


_ENCODERS: dict[str, Callable[[ChatState], Any]] = {
    "Changes": _encode_changes,
    "MyRooms": _encode_my_rooms,
    "Files": _encode_files,
    "Conversation": _encode_conversation,
}
_LOADERS: dict[str, Callable[[Any, ChatState], None]] = {
    "Changes": _load_changes,
    "MyRooms": _load_my_rooms,
    "Files": _load_files,
    "Conversation": _load_conversation,
}
