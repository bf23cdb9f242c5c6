"""A log that is written without Raft, and the state that follows from it.

The state may refuse any command. So the caller describes what would then be lost, or handles the refusal itself.
"""

from __future__ import annotations

import xxhash

from raftchat import _log
from raftchat.backup.spill import advance_spilling
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.datadir.segment_files import new_segment_id
from raftchat.import_export.model import Lose

_TERM = 1
_UNCHECKED_MAX = 10_000
"""The most commands that wait for `apply`. It must not exceed the number of refusals that the state remembers."""


class NewLog:
    def __init__(self, directory: str, config: Config, time_ms: int, lose: Lose) -> None:
        self._log = _log.Log(directory, new_segment_id=new_segment_id, segment_size_bytes=config.segment_size_bytes)
        self._reader = _log.LogReader(directory)
        self._directory = directory
        self._sequence = 0
        self._lose = lose
        self._unchecked: list[tuple[int, str, str]] = []
        """The commands that are not applied yet: the index, and the `what` and `where` to report for a refusal."""
        self.config = config
        self.time_ms = time_ms
        """The time of the entries that follow."""
        self.digest = xxhash.xxh3_64()
        """Of all entries. Nodes that imported different things must not form a cluster."""
        self.state = ChatState()
        """The chat's state as of the last `apply`. Its table's files are in `directory`, and `close` keeps them."""

    @property
    def last_index(self) -> int:
        return self._log.last_index

    def append_post(self, key: bytes, value: bytes) -> int:
        return self._write(KIND_POST, key, value)

    def append(self, command: Command, what: str, where: str = "") -> int:
        """Append a command, and return its index. A later `apply` reports `what` as lost if the state refuses it."""
        index = self._write(*command)
        self._unchecked.append((index, what, where))
        if len(self._unchecked) >= _UNCHECKED_MAX:
            self.apply()
        return index

    def commit(self, command: Command, what: str, where: str = "") -> None:
        """Append and apply a command, and report `what` as lost if the state refuses it."""
        self.append(command, what, where)
        self.apply()

    def refusal_of(self, command: Command) -> str | None:
        """Append and apply a command, and return why it had no effect, or None. The caller must report a refusal."""
        index = self._write(*command)
        self.apply()
        return self.state.refusal(index)

    def apply(self) -> None:
        """Apply all entries to the state, and report the commands that it refuses."""
        if self._sequence != self._log.active_sequence:
            for segment in self._log.segments():
                if segment.sequence > self._sequence:
                    self._reader.add_segment(segment.sequence, segment.base_index)
            self._sequence = self._log.active_sequence
        advance_spilling(self.state, self._reader, self.last_index, self._directory)
        self._reader.drop_prefix(self.last_index)  # Otherwise the reader would keep the whole log mapped in memory.
        for index, what, where in self._unchecked:
            if refusal := self.state.refusal(index):
                self._lose(f"{what}: {refusal}", where)
        self._unchecked.clear()

    def _write(self, kind: int, key: bytes, value: bytes) -> int:
        record = _log.pack(kind, key, value)
        self.digest.update(b"%d%b" % (self.time_ms, record))
        return self._log.append(record, _TERM, self.time_ms)[0]

    def close(self) -> None:
        self._reader.close()
        self._log.close()
