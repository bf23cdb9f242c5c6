"""Corrects a chat state when some of its messages are missing from the log.

A room that lost all its messages stays, empty. A message whose edit is unreadable is shown as deleted, because its old
text must not return. Removed messages must not return either. Retention commands apply only if the room is as the
leader saw it. So if posts after the snapshot are missing, the room is first adjusted to match the command.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby, takewhile
from operator import attrgetter

from raftchat._log import Segment
from raftchat.backup.segment_repair import Gap, records
from raftchat.chat.apply import Source, advance, apply_command, apply_runs
from raftchat.chat.commands import (
    KIND_EDIT,
    KIND_FILE_TEXT,
    KIND_POST,
    KIND_REMOVE_ROOM,
    KIND_TRIM,
    RoomTrim,
    parse_remove,
    parse_trims,
)
from raftchat.chat.entries import Entry
from raftchat.chat.events import MessageDeleted
from raftchat.chat.files.text_rows import WAITING
from raftchat.chat.rooms.access_commands import KIND_ACCESS, OpenToAll, RoomAct
from raftchat.chat.rooms.room import Room
from raftchat.chat.state import COMMANDS, ChatState
from raftchat.datadir.bad_sectors import reading
from raftchat.datadir.segment_files import read_header

_CONDITIONAL = frozenset(kind for kind, row in COMMANDS.items() if row.posts_matter)


def replay(state: ChatState, source: Source, last_index: int, gaps: Sequence[Gap]) -> None:
    """Apply the entries up to `last_index`, although some posts are missing. The state's counts are then wrong and need
    `recounted`. Raises as `advance` does."""
    first_index = state.applied_index + 1
    runs = source.scan(first_index, last_index)
    for index in sorted(index for run in runs if run.kind in _CONDITIONAL for index in run.indexes):
        if state.applied_index < index - 1:
            advance(state, source, state.applied_index + 1, index - 1)
        (entry,) = source.entries(index, index)
        if entry.kind == KIND_ACCESS and _opens_what_may_hold_messages(state, entry, gaps):
            apply_runs(state, index, [])  # Skipped: later private messages would otherwise become public.
            continue
        _match_leader_view(state, entry, gaps)
        apply_command(state, entry)
    if state.applied_index < last_index:
        advance(state, source, state.applied_index + 1, last_index)


def _opens_what_may_hold_messages(state: ChatState, entry: Entry, gaps: Sequence[Gap]) -> bool:
    opens = isinstance(RoomAct.parse(entry), OpenToAll)
    room, name = state.room(entry.key), repr(entry.key.decode())
    if not opens or state.access.is_vacant(entry.key) or (room is not None and room.count):
        return False
    since = room.floor if room is not None else 0
    return any(since <= gap.last_index and gap.first_index < entry.index and gap.room in ("", name) for gap in gaps)


def _match_leader_view(state: ChatState, entry: Entry, gaps: Sequence[Gap]) -> None:
    """Adjust rooms to what the leader saw when it decided on this retention command."""
    if entry.kind == KIND_TRIM:
        trims = sorted(parse_trims(entry.key, entry.value), key=attrgetter("key"))
        for key, of_room in groupby(trims, key=attrgetter("key")):
            if (room := state.room(key)) is not None:
                _match_trims(room, list(of_room))
    elif entry.kind == KIND_REMOVE_ROOM and (room := state.room(entry.key)) is not None:
        room.last_id = max(room.last_id, parse_remove(entry.key, entry.value) or 0)
        # Posts removed with the room are not missing. An untrimmed room's floor is just its first surviving post.
        since, name = room.floor if room.trimmed_time_ms else 0, repr(room.name)
        room.count += sum(since <= gap.first_index < entry.index and gap.room == name for gap in gaps)


def _match_trims(room: Room, trims: Sequence[RoomTrim]) -> None:
    """Adjust the room to its state before `trims`, which are consecutive."""
    first, last = trims[0], trims[-1]
    if not room.trimmed_time_ms and first.from_floor < room.floor < first.floor:
        room.floor = first.from_floor  # The first message of the room is missing.
    if room.floor != first.from_floor:
        return
    room.last_id = max(room.last_id, *(trim.first_id for trim in trims))
    messages, size = sum(trim.messages for trim in trims), sum(trim.bytes for trim in trims)
    if not last.first_id and room.last_id < last.floor:
        room.count, room.bytes = messages, size
    else:
        room.count, room.bytes = max(room.count, messages + 1), max(room.bytes, size + 1)


@dataclass(slots=True)
class _RoomTotals:
    """Totals of the messages found for one room."""

    first_id: int
    count: int = 0
    bytes: int = 0


def recounted(state: ChatState, segments: Sequence[Segment]) -> ChatState:
    """A state with only the messages in `segments`, which are in order. Invalidates `state`. Raises OSError."""
    found: dict[bytes, _RoomTotals] = {}
    changed, texts = set(), set()
    rooms, changes = state.rooms, state.changes
    lost_file_texts = set(state.files.texts.entries_between(1, state.applied_index))
    were_changed = dict(changes.all())
    lost = {number: key for part in state.parts() for number, key in part.messages() if not state.dead.has(key, number)}
    for segment in segments:
        for index, kind, key, size in records_of(segment):
            if kind == KIND_EDIT:
                if changes.message_changed_by(index) is not None:
                    texts.add(index)
            elif kind == KIND_FILE_TEXT:
                lost_file_texts.discard(index)
            elif kind == KIND_POST and (room := rooms.get(key)) is not None and index >= room.floor:
                totals = found.get(key)
                if totals is None:
                    totals = found[key] = _RoomTotals(index)
                lost.pop(index, None)
                totals.count += 1
                totals.bytes += size
                if index in were_changed:
                    changed.add(index)
    for key, room in rooms.items():
        totals = found.get(key)
        if totals is not None:
            room.first_id, room.count, room.bytes = totals.first_id, totals.count, totals.bytes
        elif room.count:
            room.first_id = room.count = room.bytes = 0
            room.floor = room.last_id + 1
            room.trimmed_time_ms = state.applied_time_ms
    for number, change in were_changed.items():
        if number not in changed:
            changes.forget(number, change)
        elif change.deleted or change.entry not in texts:
            changes.set(number, change._replace(deleted=True))
            lost[number] = change.key
    for text in filter(None, map(state.files.texts.at, sorted(lost_file_texts))):
        state.files.texts.put(text._replace(entry=WAITING))
    for number in sorted(lost, reverse=True):
        state.tell(MessageDeleted(lost[number], number, state.applied_index))
    return state.copy()


def records_of(segment: Segment) -> Iterator[tuple[int, int, bytes, int]]:
    """Index, kind, key and size in bytes of each record up to the segment's last index."""
    start = read_header(segment.path).start.offset
    with open(segment.path, "rb") as file, reading(segment.path):
        data = file.read()
    yield from takewhile(lambda record: record[0] <= segment.last_index, records(data, start))
