"""Checks that the same entries give the same chat state on every node, despite drops, compaction and snapshots.

A reference state applies the committed history from its first entry on. After each maintenance round, the node's state
is compared with it field by field, because comparing snapshot bytes would miss a field that snapshots leave out.
The rows of the table are compared too, also those of the node's worker, however the files were merged.
At the end, each room is read as a reader would read it. It must hold exactly the messages from its floor on.
"""

from __future__ import annotations

from array import array
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from raftchat.chat import principals
from raftchat.chat.accounts.renames import KIND_RENAME
from raftchat.chat.apply import advance, apply_command, apply_members, apply_runs
from raftchat.chat.commands import KIND_DELETE, KIND_EDIT, KIND_MEMBERSHIP, KIND_NOOP, KIND_POST, KIND_REMOVE_ROOM
from raftchat.chat.keyspaces import Space
from raftchat.chat.moves.moves import KIND_MOVE
from raftchat.chat.rooms.access_commands import KIND_ACCESS, RoomAct
from raftchat.chat.rooms.my_rooms import KIND_CREATE_ROOM
from raftchat.chat.state import ChatState
from raftchat.table.keyspace import Keyspace
from tests.support.chat.move_commands import moved_by
from tests.support.reference_log.log import Entry, KeyRun, pack

from ..node import SimNode
from ..simulation import Simulation
from . import Checker
from .digest import Digest, differences, digest, rest_after, rest_since, rows_of


class ChatStates(Checker):
    def __init__(self, simulation: Simulation) -> None:
        super().__init__(simulation)
        self._reached = simulation.trace.reached
        self._model = ChatState()
        self._digests: list[Digest] = [digest(self._model)]
        """After each entry of the one history."""
        self._applied: dict[int, int] = {}
        """Node → up to which entry its state was compared in this life."""

    def booted(self, node: SimNode) -> None:
        self._applied.pop(node.id, None)
        self._compare(node)

    def kept(self, node: SimNode) -> None:
        if self._applied.get(node.id) != node.maintenance.state.applied_index:
            self._compare(node)
        elif node.maintenance.state.table.runs:
            self._compare_rows(f"node {node.id}", node.maintenance.state)

    def replicated(self, node: SimNode, state: ChatState) -> None:
        self._follow(state.applied_index)
        self._compare_rows(f"the worker of node {node.id}", state)

    def _compare_rows(self, who: str, state: ChatState) -> None:
        if rows_of(state) != self._digests[state.applied_index].rows:
            files = [run.path for run in state.table.runs]
            self.fail(f"{who} holds other rows after entry {state.applied_index}, with the files {files}")

    def _compare(self, node: SimNode) -> None:
        state = node.maintenance.state
        index, before = state.applied_index, self._applied.get(node.id)
        self._applied[node.id] = index
        self._follow(index)
        expected = self._digests[index]
        rest = None if before is None else rest_since(state, self._digests[before].rest, expected.rest)
        found = digest(state, rest)
        if found != expected:
            differs = differences(found, expected)
            self.require(False, f"node {node.id} holds another state after entry {index}: {differs}")

    def _follow(self, index: int) -> None:
        model, entries = self._model, self.simulation.committed.entries
        while model.applied_index < index:
            entry = entries[model.applied_index + 1]
            assert entry is not None
            rest = self._digests[-1].rest
            if entry.kind == KIND_POST and principals.copied_version(entry):
                apply_in_run(model, entry)
                self._reached["message moved" if moved_by(model, entry) else "message not moved: void copy"] += 1
                rest = rest_after(model, KIND_MOVE, rest)
            elif entry.kind in (KIND_POST, KIND_NOOP, KIND_MEMBERSHIP):
                rooms = len(model.rooms)
                is_admitted = apply_in_run(model, entry)
                is_rich = is_admitted and entry.kind == KIND_POST and not entry.value.startswith(b'"User"')
                if not is_admitted:
                    self._reached["post refused by its room"] += 1
                    rest = rest_after(model, KIND_REMOVE_ROOM if entry.key not in model.rooms else KIND_DELETE, rest)
                if is_rich or len(model.rooms) > rooms or entry.key in model.room_settings.watched:
                    rest = rest_after(model, entry.kind, rest)
            else:
                records = Keyspace(model.table, Space.ROOM_RECORD).count()
                apply_command(model, entry)
                self._check_records(entry, records)
                self._check_social()
                self._count(entry)
                rest = rest_after(model, entry.kind, rest)
            self._digests.append(digest(model, rest))

    def _readers(self, key: bytes) -> Mapping[int, object] | None:
        """None: all. A room in the trash keeps what belongs to those who get it back."""
        room = self._model.trash.rooms.get(key) or self._model.access.rooms.get(key)
        return None if room is None else room.members

    def _check_records(self, entry: Entry, before: int) -> None:
        """No record outlives its account or the right to see its room, and none hides messages yet to come."""
        model, mine = self._model, self._model.my_rooms
        for account in mine.first_record:
            for key, record in mine.of(account):
                sees = (readers := self._readers(key)) is None or account in readers
                if not (sees and account in model.accounts.by_id and record.read_id < record.changed_at):
                    self.fail(f"after entry {entry.index}, account {account} has {record} of {key!r}")
                if record.changed_at == entry.index:
                    self._reached["mark changed a record"] += 1
        self.require(all(self._readers(key) is None for key in mine.created), "a room is both public and private")
        if Keyspace(model.table, Space.ROOM_RECORD).count() < before:
            self._reached["records dropped"] += 1
        if entry.kind == KIND_CREATE_ROOM and entry.key in mine.created:
            self._reached["room created"] += 1

    def _check_social(self) -> None:
        """A direct room holds exactly its people, unless it was removed. No topic or note outlives its room."""
        model = self._model
        for key, people in model.directs.people.items():
            members = model.access.rooms[key].members.keys()
            self.require(not members or members == model.accounts.by_id.keys() & people, f"{key!r} has other people")
            self._reached["direct room checked"] += 1
        for key in model.topics.changed_after(0):
            self.require(model.is_listed(key) and self._readers(key) != {}, f"the topic of {key!r} remains")
            self._reached["topic checked"] += 1
        for key, note in model.notes.all():
            self.require(model.is_listed(key), f"the note of {key!r} remains")
            self.require(len(model.notes.text(key).encode()) == note.size_bytes, f"the note of {key!r} is not whole")
            self._reached["note checked"] += 1

    def _count(self, entry: Entry) -> None:
        """How rare what it does is, is for the coverage to say."""
        if entry.kind == KIND_ACCESS:
            refusal, act = self._model.refusal(entry.index), RoomAct.parse(entry).act
            self._reached[f"access: {refusal or act}"] += 1
        elif entry.kind == KIND_REMOVE_ROOM and self._model.access.is_vacant(entry.key):
            self._reached["access: closed with its room"] += 1
        elif entry.kind == KIND_RENAME and self._model.renames.last_id == entry.index:
            self._reached["account renamed"] += 1
        elif entry.kind == KIND_EDIT and b'"Renamed":' in entry.value:
            made = self._model.changes.message_changed_by(entry.index) is not None
            self._reached["message amended" if made else "message not amended: void"] += 1
        elif entry.kind in (KIND_EDIT, KIND_DELETE):
            made = self._model.changes.message_changed_by(entry.index) is not None
            what = "edited" if entry.kind == KIND_EDIT else "deleted"
            self._reached[f"message {what}" if made else f"message not {what}: it was gone"] += 1

    def ended(self) -> None:
        self._follow(self.simulation.committed.last_index)
        for node in self.simulation.up():
            node.maintenance.round()
            del self._applied[node.id]
            self._compare(node)
            self._read(node)

    def _read(self, node: SimNode) -> None:
        state, entries = node.maintenance.state, self.simulation.committed.entries
        last_index = state.applied_index
        for key, room in state.rooms.items():
            expected = [
                entry.index
                for entry in entries[room.floor : last_index + 1]
                if entry is not None and entry.kind == KIND_POST and entry.key == key
            ]
            found: Sequence[int] = list(node.maintenance.reader.below(key, last_index + 1, last_index, room.floor))
            self.require(
                found == expected and len(found) == room.count,
                f"node {node.id} shows {found} of {key!r}, which are {expected}, counted {room.count}",
            )


def apply_in_run(state: ChatState, entry: Entry) -> bool:
    """Apply an entry that is no command, as a batch of its own. False: it is a post that is refused."""
    if entry.kind == KIND_POST and (principals.refusal(state, entry) or principals.missing_room(state, entry)):
        # Its session has ended, its room is missing, or it is a copy.
        advance(state, _Alone(entry), entry.index, entry.index)
        return bool(moved_by(state, entry))
    apply_runs(state, entry.index, [run_of(entry)])
    settings = state.room_settings
    if entry.kind != KIND_POST:
        return True
    is_admitted = entry.key not in settings.watched or settings.admits(state, entry)
    if is_admitted and not entry.value.startswith(b'"User"'):
        apply_members(state, [entry])
    return is_admitted


class _Alone(NamedTuple):
    """A log of one entry."""

    entry: Entry

    def scan(self, first_index: int, last_index: int) -> list[KeyRun]:
        return [run_of(self.entry)._replace(principals=[principals.in_meta(self.entry.meta)])]

    def entries(self, first_index: int, last_index: int) -> list[Entry]:
        return [self.entry]


def run_of(entry: Entry) -> KeyRun:
    size_bytes = len(pack(entry.kind, entry.key, entry.value, entry.meta))
    return KeyRun(entry.kind, entry.key, array("Q", [entry.index]), size_bytes, entry.time_ms)
