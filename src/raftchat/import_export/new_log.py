"""A log that is written without Raft, and the state that follows from it."""

from __future__ import annotations

import os

import xxhash

from raftchat import _log
from raftchat.backup.spill import advance_spilling
from raftchat.chat.commands import Command
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.datadir.segment_files import new_segment_id

_TERM = 1


class NewLog:
    def __init__(self, directory: str, config: Config, time_ms: int) -> None:
        self._log = _log.Log(directory, new_segment_id=new_segment_id, segment_size_bytes=config.segment_size_bytes)
        self._reader = _log.LogReader(directory)
        self._directory = directory
        self._sequence = 0
        self.config = config
        self.time_ms = time_ms
        """The time of the entries that follow."""
        self.digest = xxhash.xxh3_64()
        """Of all entries. Nodes that imported different things must not form a cluster."""
        self.state = ChatState()
        """As of the last `commit`."""

    @property
    def last_index(self) -> int:
        return self._log.last_index

    def append(self, command: Command) -> int:
        record = _log.pack(*command)
        self.digest.update(b"%d%b" % (self.time_ms, record))
        return self._log.append(record, _TERM, self.time_ms)[0]

    def commit(self, command: Command) -> str | None:
        """Append and apply a command. Returns why it had no effect, or None."""
        index = self.append(command)
        if self._sequence != self._log.active_sequence:
            for segment in self._log.segments():
                if segment.sequence > self._sequence:
                    self._reader.add_segment(segment.sequence, segment.base_index)
            self._sequence = self._log.active_sequence
        advance_spilling(self.state, self._reader, index, self._directory)
        return self.state.refusal(index)

    def close(self) -> None:
        self._reader.close()
        self._log.close()
        for run in self.state.table.runs:
            os.unlink(run.path)
