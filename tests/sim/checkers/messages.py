"""Checks edits and deletions at the end: every node shows the last edits, hides deleted messages, and drops old text.

The expected messages come from the committed history, not from the state's record of edits. Messages are read as a
worker reads them: from the log and its indexes, after compaction and snapshots. Once a node's compaction has finished,
text that it no longer needs must be in none of its files. That includes removed rooms, expired messages and entries
that were cut off (docs/admin/reliability.md, "When removed text leaves the disks").
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from contextlib import nullcontext
from functools import partial
from typing import NamedTuple, TypeGuard
from unittest.mock import patch

import orjson

from raftchat.chat.apply import apply_command
from raftchat.chat.commands import KIND_DELETE, KIND_EDIT, KIND_POST, parse_change
from raftchat.chat.messages.pagination import Undeleted, select
from raftchat.chat.messages.rendering import render_messages
from raftchat.chat.rooms.room import Room
from raftchat.chat.state import COMMANDS, ChatState
from raftchat.maintenance.sweep import period_ms
from raftchat.server.core.services.fanout import edited_frames
from tests.support.chat.move_commands import moved_by
from tests.support.reference_log.header import COMPACTED_HEADER_BYTES, SEGMENT_HEADER_BYTES, VERSION
from tests.support.reference_log.log import Entry
from tests.support.reference_log.records import HEADER_LAYOUT, RECORD_HEADER_BYTES, Header

from ..node import SimNode
from ..simulation import Simulation
from . import Checker
from .chat_state import apply_in_run

_TEXT = re.compile(rb'"Message":"(\d+(?:\.\d+)?) ')
"""What tells a text from all others: the number of its post, or that and the number of its edit."""
_ROUNDS_MAX = 60


class _Change(NamedTuple):
    at: int
    text: bytes | None
    """None: it is deleted."""


class Messages(Checker):
    def __init__(self, simulation: Simulation) -> None:
        super().__init__(simulation)
        self._reached = simulation.trace.reached
        self._changes: dict[int, list[_Change]] = {}
        """Of each message, by its ID, in order."""
        self._moved: dict[int, int] = {}
        """Maps the ID of a moved message's copy to that of its original."""

    def ended(self) -> None:
        refused = set(self._refused())
        if not (self.simulation.editor.tries or refused or self._moved):
            return
        self._check_told()
        for entry in filter(None, self.simulation.committed.entries):
            if entry.index in refused:
                if entry.kind == KIND_POST:
                    self._changes[entry.index] = [_Change(entry.index, None)]
            elif original := self._moved.get(entry.index):
                self._changes.setdefault(original, []).append(_Change(entry.index, None))
            elif entry.kind in (KIND_EDIT, KIND_DELETE):
                change = parse_change(entry.kind, entry.key, entry.value)
                text = _text_of(entry) if entry.kind == KIND_EDIT else None
                self._changes.setdefault(change.id, []).append(_Change(entry.index, text))
        nodes = self.simulation.up()
        # One is enough, as there are many runs.
        settled = nodes[self.simulation.plan.seed % len(nodes)]
        self._settle(settled)
        self._search(settled)
        for node in nodes:
            state = node.maintenance.state
            # A pending rename words the line of a call anew, and that text has no number.
            with patch.object(state.renames, "pending", {}):
                for key, room in state.rooms.items():
                    if state.changes.in_room(key):
                        self._read(node, key, room)
                self._stream(node)

    def _refused(self) -> Iterator[int]:
        """The posts and edits that the settings of their rooms forbid, and void copies and amendments.

        It also notes the moves.
        """
        state = ChatState()
        for entry in filter(None, self.simulation.committed.entries if self.simulation.plan.marks else ()):
            edit = parse_change(entry.kind, entry.key, entry.value) if entry.kind == KIND_EDIT else None
            if edit and edit.renamed:
                if (edit.amends, edit.renamed) != (state.changes.version_of(edit.id), state.renames.last_id):
                    yield entry.index
            elif edit and state.room_settings.is_archived(entry.key):
                if edit.is_call_line:
                    self._reached["line of a call edited in an archived room"] += 1
                else:
                    yield entry.index
            if entry.kind in COMMANDS:
                apply_command(state, entry)
            elif not apply_in_run(state, entry):
                yield entry.index
            elif original := moved_by(state, entry):
                self._moved[entry.index] = original

    # What clients were told

    def _check_told(self) -> None:
        entries = self.simulation.committed.entries
        tries = self.simulation.editor.tries
        done = {change.number for change in tries if change.outcome != "failed"}
        places: dict[bytes, int] = {}
        for entry in entries:
            if entry is not None and entry.kind == KIND_EDIT:
                first = places.setdefault(_text_of(entry), entry.index)
                self.require(first == entry.index, f"entries {first} and {entry.index} are the same edit")
        for change in tries:
            if change.outcome == "ok":
                entry = entries[change.index]
                self.require(
                    entry is not None and change.record.endswith(_padded(entry)),
                    f"change {change.number} was acknowledged at {change.index}, where there is {entry}",
                )
            elif change.number not in done and (text := _TEXT.search(change.record)):
                self.require(text[1] not in places, f"change {change.number} was said to have failed, and is there")

    # What is shown

    def _shown(self, entry: Entry, index: int) -> bytes | None:
        """The text of a post that lives, after the entry at `index`; None: it is deleted."""
        text: bytes | None = _text_of(entry)
        for change in self._changes.get(entry.index, ()):
            if change.at > index or text is None:
                break
            text = change.text
        return text

    def _living(self, state: ChatState, key: bytes, room: Room) -> Iterator[Entry]:
        for entry in self.simulation.committed.entries[room.floor : state.applied_index + 1]:
            if entry is not None and entry.kind == KIND_POST and entry.key == key:
                yield entry

    def _read(self, node: SimNode, key: bytes, room: Room) -> None:
        """The whole room as pages show it; and the text of each message that a worker may still show that is behind."""
        state, reader = node.maintenance.state, node.maintenance.reader
        last_index = state.applied_index
        living = list(self._living(state, key, room))
        ids = select(Undeleted(reader, state.changes), room, key, last_index, "newest", 0, len(living) + 1).ids
        page = orjson.loads(render_messages(state, reader, key, ids))
        found = {message["ID"]: message["Message"].partition(" ")[0].encode() for message in page}
        shown = {entry.index: self._shown(entry, last_index) for entry in living}
        expected = {index: text for index, text in shown.items() if text is not None}
        if found != expected:
            differs = {index for index in found.keys() | expected if found.get(index) != expected.get(index)}
            of = {index: (found.get(index), expected.get(index)) for index in sorted(differs)}
            self.fail(f"node {node.id} shows of {key!r}, other than it is: {of}")
        behind = node.maintenance.compacted_index
        for entry in living:
            if entry.index in self._changes and entry.index <= behind:
                text = self._shown(entry, behind)
                place = next((c.at for c in self._changes[entry.index] if c.text == text), entry.index)
                there = [_text_of(one) for one in reader.entries(place, place)]
                self.require(
                    text is None or there == [text],
                    f"node {node.id} has {there} of {text!r}, which who has applied no more than {behind} still shows",
                )

    def _stream(self, node: SimNode) -> None:
        """What who hears everything from the beginning keeps of it."""
        state, reader = node.maintenance.state, node.maintenance.reader
        said: dict[int, bytes] = {}
        first_index = node.maintenance.view().segments[0].base_index
        render = partial(render_messages, state, reader)
        frames = edited_frames.EditedFrames(state, reader, render, lambda key: nullcontext(), 0).frames(
            first_index, state.applied_index, None, lambda key: room.floor if (room := state.room(key)) else None
        )
        for _, payload in frames:
            frame = orjson.loads(payload)
            if (message := frame.get("Post") or frame.get("Edited") or frame.get("Changed")) is not None:
                said[message["ID"]] = message["Message"].partition(" ")[0].encode()
            else:
                said.pop(frame["Deleted"]["ID"], None)
        expected = {}
        for key, room in state.rooms.items():
            for entry in self._living(state, key, room):
                if (text := self._shown(entry, state.applied_index)) is not None:
                    expected[entry.index] = text
        self.require(said == expected, f"a stream of node {node.id} tells {said}, which is {expected}")

    # What is nowhere any more

    def _settle(self, node: SimNode) -> None:
        """Let its maintenance do all that it can do by itself: nothing else moves any more."""
        self._rounds(node)
        # A leader's timers use up the rounds long before the last segment is swept.
        node.clock.leap(period_ms(self.simulation.plan.config))
        self._rounds(node)

    def _rounds(self, node: SimNode) -> None:
        maintenance = node.maintenance
        for _ in range(_ROUNDS_MAX):
            maintenance.round()
            due_ms = maintenance.production.due_ms - node.clock.monotonic_ms()
            if due_ms == float("inf"):
                break
            node.clock.leap(max(1, int(due_ms) + 1))

    def _search(self, node: SimNode) -> None:
        state, index = node.maintenance.state, node.maintenance.compacted_index
        gone: set[bytes] = set()
        for message_id, change in state.changes.all():
            if change.entry <= index:
                entry = self.simulation.committed.entries[message_id]
                assert entry is not None
                shown = self._shown(entry, index)
                texts = [_text_of(entry), *(c.text for c in self._changes[message_id] if c.at <= index)]
                gone.update(text for text in texts if text is not None and text != shown)
        removed = set(self._removed(node))
        self._reached["removed text gone"] += len(removed)
        gone |= removed
        # What was posted anew had the same text before, in a room that is gone: nobody has to look for that.
        posted = Counter(_text_of(entry) for entry in self.simulation.committed.entries if _is_post(entry))
        gone = {text for text in gone if posted[text] < 2}
        self._reached["old text gone"] += len(gone)
        disk = node.storage.disk
        live = {one.path: one.last_index for one in node.storage.log.segments() if one.last_index > index}
        for directory in ("log", "snapshots"):
            for name in disk.list_directory(directory):
                path = f"{directory}/{name}"
                data = disk.open(path).data
                counts = counting(data, live[path]) if path in live else data
                self._reached["cut text left out"] += len(_TEXT.findall(data)) - len(_TEXT.findall(counts))
                left = gone.intersection(_TEXT.findall(counts))
                self.require(
                    not left, f"node {node.id} has texts {sorted(left)} in {name}, which nobody shows any more"
                )

    def _removed(self, node: SimNode) -> Iterator[bytes]:
        """The texts of the messages that retention, or the removal of their room, took before the older snapshot."""
        floors = node.maintenance.compacted_floors
        for entry in self.simulation.committed.entries[: node.maintenance.compacted_index + 1]:
            if entry is not None and entry.kind in (KIND_POST, KIND_EDIT):
                number = entry.index if entry.kind == KIND_POST else parse_change(entry.kind, entry.key, entry.value).id
                if number < floors.get(entry.key, number + 1):
                    yield _text_of(entry)


def _is_post(entry: Entry | None) -> TypeGuard[Entry]:
    return entry is not None and entry.kind == KIND_POST


def _text_of(entry: Entry) -> bytes:
    text = _TEXT.search(entry.value)
    return text[1] if text is not None else b""


def counting(data: bytes, last_index: int) -> bytes:
    """A live segment without what was cut off behind that entry: that goes only once both snapshots cover it, and it
    may be the first try of what was posted again under its key."""
    offset = COMPACTED_HEADER_BYTES if data[0] > VERSION else SEGMENT_HEADER_BYTES
    while offset + RECORD_HEADER_BYTES <= len(data):
        header = Header(*HEADER_LAYOUT.unpack_from(data, offset))
        if not header.kind or header.index > last_index:
            break
        offset += header.size
    return data[:offset]


def _padded(entry: Entry) -> bytes:
    body = entry.key + entry.meta + entry.value
    return body + bytes(-len(body) % 8)
