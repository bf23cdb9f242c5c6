"""Crash-test operations on the table's files: flush, merge, prune, and copy. Each is a `crash_kit.Operation`."""

from __future__ import annotations

import os
import threading
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from raftchat import _log
from raftchat.chat.apply import advance
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import Command, delete_message, edit_message
from raftchat.chat.migrations import rules
from raftchat.chat.state import ChatState
from raftchat.datadir import segment_files, snapshot
from raftchat.datadir.table_files import names_of
from raftchat.maintenance.files import StoreFiles
from raftchat.maintenance.interfaces import Counters
from raftchat.maintenance.retry_tracker import RetryTracker
from raftchat.maintenance.tables import Tables
from tests.sim.mutants import Edit, Mutant
from tests.support.storage.data_dir import SEGMENT_SIZE_BYTES, DataDir
from tests.support.storage.store import Clock, small_config
from tests.sweeps.crash_points.crash_directory import Backup, Receive, Restore
from tests.sweeps.crash_points.crash_inspect import Found
from tests.sweeps.crash_points.crash_kit import Operation, Say

CONFIG = small_config(segment_size_bytes=SEGMENT_SIZE_BYTES, record_size_max_bytes=2048, table_memory_max_bytes=0)


class _Upkeep:
    """Production's upkeep of the table, on the state of a directory's newest snapshot. Raises OSError."""

    def __init__(self, data: Path) -> None:
        log, self._snapshots = str(data / "log"), str(data / "snapshots")
        paths = snapshot.paths(self._snapshots)
        self.state = ChatState.decode(*snapshot.load_state(paths[0])) if paths else ChatState()
        self._reader = _log.LogReader(log)
        names = filter(segment_files.is_segment, os.listdir(log))
        for one in segment_files.chain([segment_files.read_header(os.path.join(log, name)) for name in names])[0]:
            self._reader.add_segment(one.sequence, one.base_index, one.revision)
        clock, self._counters = Clock(), Counters()
        self._files = StoreFiles(CONFIG, log, self._snapshots, self._reader, threading.Event())
        retries = RetryTracker(CONFIG.store_retry_ms, clock.monotonic_ms, self._counters)
        self._tables = Tables(CONFIG, self._files, clock, retries, self._counters)

    def apply(self, last_index: int) -> ChatState:
        if self.state.applied_index < last_index:
            advance(self.state, self._reader, self.state.applied_index + 1, last_index)
        return self.state

    def take(self, whole: snapshot.Snapshot) -> None:
        """Write that snapshot, with the rows in files."""
        state = self.apply(whole.index)
        self._tables.flush(state)
        self._raise_failure()
        self._files.write_snapshot(replace(whole, state=state.encode(whole=False), tables=names_of(state.table.runs)))

    def merge(self) -> None:
        self._tables.round(self.state.table, scarce=False)
        self._raise_failure()

    def prune(self) -> None:
        self._files.prune_snapshots([run.path for run in self.state.table.runs])

    def _raise_failure(self) -> None:
        if self._counters.failures:
            raise OSError("maintenance has logged a failure, and would try again")


class _WithRows(DataDir):
    def command(self, command: Command) -> None:
        self.log.append(_log.pack(*command), self.term, 1_700_000_000_001 + self.log.last_index)
        self.sync()

    def talk(self, room: str) -> None:
        """New rows, and an edit that removes one of an older file."""
        self.post(room, 4)
        first, *_, edited, deleted = self.posts[room]
        for number in (first, edited):
            self.command(edit_message(room.encode(), number, 1, "u", f"after {self.log.last_index}", CONFIG))
        self.command(delete_message(room.encode(), deleted, 1))

    def state(self) -> ChatState:
        return _Upkeep(self.path).apply(self.log.last_index)


def with_files(path: Path) -> _WithRows:
    """Two snapshots. The newer one names the file of the older one, and another."""
    data = _WithRows(path)
    data.command(raise_level(rules.ROWS_IN_TABLE.since_level))
    for _ in range(2):
        data.talk("a")
        upkeep = _Upkeep(path)
        upkeep.take(snapshot.load(data.seal()))
    assert len(upkeep.state.table.runs) == 2
    data.talk("a")
    return data


class FlushAndMerge(Operation):
    """Two files are merged. Two snapshots follow, each with a new file. The replaced files go with the old ones."""

    name = "flush and merge"
    says = 4

    def prepare(self, root: Path) -> None:
        data = with_files(root / "data")
        (root / "due").mkdir()
        for _ in range(2):
            path = Path(data.seal())
            path.rename(root / "due" / path.name)
            data.talk("a")
        data.close()

    def perform(self, root: Path, say: Say, ids: Iterator[int]) -> None:
        upkeep = _Upkeep(root / "data")
        upkeep.merge()
        assert len(upkeep.state.table.runs) == 1
        for path in reversed(snapshot.paths(str(root / "due"))):
            if snapshot.index_of(path) > upkeep.state.applied_index:
                upkeep.take(snapshot.load(path))
                say(os.path.basename(path))
            upkeep.prune()
            say("pruned")

    def permitted(self, found: Found | None, before: Found | None, after: Found, said: Sequence[str]) -> bool:
        assert found is not None
        assert before is not None
        written = [name for name in said if name != "pruned"]
        return set(written) <= set(found.snapshots) and len(found.snapshots) >= 2 and found.content == before.content

    def complete(self, final: Found, found: Found | None, after: Found) -> bool:
        return (final.content, final.snapshots) == (after.content, after.snapshots)


class ReceiveTables(Receive):
    """The node has files of its own, which must go."""

    name = "receive tables"

    def prepare(self, root: Path) -> None:
        with_files(root / "data").close()
        sender = with_files(root / "sender")
        sender.talk("a")
        upkeep = _Upkeep(sender.path)
        upkeep.merge()
        upkeep.take(snapshot.load(sender.seal()))
        sender.close()


class RestoreTables(Restore):
    name = "restore tables"

    def prepare(self, root: Path) -> None:
        with_files(root / "source").close()


class BackupTables(Backup):
    name = "backup tables"

    def prepare(self, root: Path) -> None:
        with_files(root / "data").close()


class Planted(FlushAndMerge):
    """With a bug, which the crash points must find."""

    def __init__(self, name: str, place: str, old: str, new: str) -> None:
        self.name = name
        self.mutant = Mutant(name, (Edit(f"raftchat.datadir.{place}", old, new),))

    def perform(self, root: Path, say: Say, ids: Iterator[int]) -> None:
        with self.mutant.planted():
            super().perform(root, say, ids)


PLANTED = {
    operation.name: operation
    for operation in (
        Planted("file named before it is durable", "table_files:Writer._flush", "os.fdatasync(fd)", "pass"),
        Planted("file's name not durable", "table_files:Writer.finish", "sync_directory(self._directory)", "pass"),
        Planted(
            "files of the older snapshot pruned", "snapshot:prune", "in paths(directory):", "in paths(directory)[:1]:"
        ),
        Planted(
            "files pruned before their snapshot is surely gone",
            "snapshot:prune",
            "_remove(directory, [*left, *old])",
            "[os.unlink(path) for path in (*left, *old)]",
        ),
    )
}
