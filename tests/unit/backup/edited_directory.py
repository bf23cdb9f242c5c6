"""A stopped node's directory with edits and deletions, and what a node would show of it."""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path

import orjson

from raftchat import _log
from raftchat.chat.commands import Command, RoomTrim, delete_message, edit_message, trim_json, trim_rooms
from raftchat.config import Config
from raftchat.datadir import segment_files
from raftchat.node.open_directory import open_directory
from tests.support.storage.data_dir import DataDir, flip, new_segment_id

Shown = dict[str, dict[int, str | None]]
"""Room → text by ID; None: it is deleted."""


class Node(DataDir):
    """A stopped node's directory after edits, deletions, a trim, a removed room and a compaction."""

    def __init__(self, path: Path, end: Callable[[Node], object] = lambda node: None) -> None:
        """`end`: what else is done behind the newest snapshot."""
        super().__init__(path)
        self.now: Shown = {}
        self.post("a", 60)
        self.post("gone", 30)
        self.edit("a", 50)
        self.delete("a", 27)
        self.seal()
        self.post("b", 40)
        self.remove("gone")
        self.edit("b", 105)
        self.trim("a", 10)
        self.seal()
        self.replace(0, 4)
        self.post("a", 20)
        self.seal()
        self.post("c", 45)
        self.trim("b", 5)
        self.edit("a", 55)
        self.post("c", 20)
        end(self)
        self.close()

    def say(self, command: Command) -> int:
        index = self.log.last_index + 1
        self.log.append(_log.pack(*command), self.term, 1_700_000_000_000 + index)
        self.sync()
        return index

    def edit(self, room: str, number: int) -> None:
        self.posts[room][number] = f"edited {number}"
        self.say(edit_message(room.encode(), number, 7, "u", f"edited {number}", Config()))

    def delete(self, room: str, number: int) -> None:
        self.posts[room][number] = ""
        self.say(delete_message(room.encode(), number, 7))

    def trim(self, room: str, count: int) -> None:
        state, reader = self.state(), _log.LogReader(str(self.path / "log"))
        for segment in self.log.segments():
            reader.add_segment(segment.sequence, segment.base_index, segment.revision)
        key, ids = room.encode(), sorted(self.posts[room])
        there = state.rooms[key]
        size = reader.trim(key, there.floor, self.log.last_index, messages=count, bytes=0, before_ms=0, below=0).bytes
        reader.close()
        self.say(trim_rooms([trim_json(RoomTrim(key, there.floor, ids[count], count, size, ids[count]))]))
        for number in ids[:count]:
            del self.posts[room][number]

    def replace(self, first: int, last: int) -> None:
        """Compact these segments; what they were is gone."""
        state, chosen = self.state(), self.log.segments()[first : last + 1]
        between = chosen[0].base_index, chosen[-1].last_index
        made = _log.compact(
            str(self.path / "log"),
            chosen,
            state.rooms.floors(),
            new_segment_id=new_segment_id,
            blanked=state.changes.ids_between(*between),
            edits=state.changes.edits_between(*between),
        )
        for segment in self.log.install(made):
            os.unlink(segment.path)
            Path(segment.path).with_suffix(".idx").unlink(missing_ok=True)
        self._index(self.log.segments()[:-1])

    def expected(self) -> Shown:
        return {
            room: {number: text.rstrip("m") or None for number, text in messages.items()}
            for room, messages in self.posts.items()
        }

    def segment_of(self, index: int) -> Path:
        """Which file holds an entry."""
        files = [segment_files.read_header(str(path)) for path in (self.path / "log").glob("*.log")]
        return Path(max((file for file in files if file.base_index <= index), key=lambda file: file.base_index).path)

    def offset_of(self, index: int) -> int:
        """Of that entry's record in its file."""
        data = self.segment_of(index).read_bytes()
        return next(at for at in range(64, len(data), 8) if data[at + 24 : at + 32] == index.to_bytes(8, "little"))

    def spoil(self, index: int, offset: int = 60) -> None:
        """One bit of that entry's record."""
        flip(self.segment_of(index), self.offset_of(index) + offset)


def shown(path: Path) -> Shown:
    """What a node serves that starts there."""
    opened = open_directory(Config(), str(path))
    state, reader = opened.start.state, _log.LogReader(str(path / "log"))
    for segment in opened.log.segments():
        reader.add_segment(segment.sequence, segment.base_index, segment.revision)
    found: Shown = {}
    for key, room in state.rooms.items():
        ids = reader.above(key, room.floor - 1, 10_000, opened.log.last_index)
        assert (len(ids), ids[0] if ids else 0) == (room.count, room.first_id)
        messages = found[room.name] = {}
        for number in ids:
            change = state.changes.of(number)
            if change is None:
                messages[number] = orjson.loads(reader.page([number]))[0]["Message"].rstrip("m")
            elif change.deleted:
                messages[number] = None
            else:
                messages[number] = orjson.loads(reader.entries(change.entry, change.entry)[0].value)["Message"]
    assert all(any(number in messages for messages in found.values()) for number, _ in state.changes.all())
    reader.close()
    opened.log.close()
    return found
