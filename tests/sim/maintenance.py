"""Runs a node's production maintenance code on the simulated disk, round by round, on the node's own clock.

Implements `LogOwner`, `Files` and `Clock` of `maintenance/interfaces.py`. A round is one event: there is no thread, and
the loop runs only before and after it. Does not know what a round does.
"""

from __future__ import annotations

import contextlib
import errno
from collections.abc import Collection, Mapping, Sequence
from math import inf
from typing import TYPE_CHECKING, Any

from raftchat.chat.cluster.feature_level import KNOWN
from raftchat.chat.commands import KIND_EDIT, Command
from raftchat.chat.snapshot_references import SnapshotReferences, references_of
from raftchat.chat.state import ChatState
from raftchat.datadir import snapshot as snapshots
from raftchat.maintenance import old_text
from raftchat.maintenance.interfaces import LogView, StoredSnapshot
from raftchat.maintenance.maintenance import Maintenance
from raftchat.node.maintenance_thread import better_below
from raftchat.raft import NotLeader, Overloaded
from tests.support.reference_log.header import read_header
from tests.support.reference_log.log import (
    Compacted,
    LogError,
    LogReader,
    Segment,
    compact,
    has_index,
    pack,
    place,
    write_index,
)

from . import table_files
from .disk import PowerLoss
from .replica import SimReplica
from .scheduler import MS

if TYPE_CHECKING:
    from .node import SimNode
    from .simulation import Simulation

IDENTITY = ("simulated", 1)


class SimMaintenance:
    """The maintenance of one node, from one start of the node until its next crash."""

    faults: tuple[type[Exception], ...] = (LogError,)

    def __init__(self, node: SimNode, simulation: Simulation) -> None:
        self._node = node
        self._life = node.life
        self._simulation = simulation
        self._plan = simulation.plan
        self._scheduler = simulation.scheduler
        self._see = simulation.observers
        self._reached = simulation.trace.reached
        self._storage = node.storage
        self._disk = node.storage.disk
        self._log = node.storage.log
        self._layout: tuple[int, int] | None = None
        self._changes = 0
        self._segments: list[Segment] = []
        self._round_due_us = inf
        self._number = 0
        self.attempts: dict[int, int] = {}
        """Peer → how often it began to fetch a snapshot."""
        self.disk_fills = False
        """There is room for one more segment, and for no more of a ballast."""
        self.ballast_stays = False
        """It cannot be given up."""
        start = node.storage.found
        self.reader = LogReader("log", disk=self._disk)
        self.production = Maintenance(
            self._plan.config, IDENTITY, start, self.reader, self, self, self, node.keys.encode
        )
        self._replica = SimReplica(node, simulation)
        self._snapshots = list(start.snapshots)
        if start.snapshots:
            self._offer(start.snapshots[-1])

    @property
    def compacted_index(self) -> int:
        """Of the older of the two newest snapshots, by which it compacts. 0: there are no two."""
        return self._snapshots[-2].index if len(self._snapshots) > 1 else 0

    @property
    def compacted_floors(self) -> Mapping[bytes, int]:
        """The floors of that snapshot's rooms."""
        kept = self._snapshots[-2].kept if len(self._snapshots) > 1 else None
        return {} if kept is None else kept.floors

    @property
    def state(self) -> ChatState:
        state: ChatState = self.production.state
        return state

    # When

    def wake(self) -> None:
        """There is more to apply."""
        self._round_after(self._plan.config.store_interval_ms * MS)

    def hurry(self) -> None:
        """The simulated worker waits for this state. A real worker has its own, and does not wait for maintenance."""
        self._round_after(min(self._plan.config.store_interval_ms, self._plan.config.heartbeat_interval_ms) * MS)

    def _round_after(self, delay_us: int) -> None:
        """At most one round is due; a later one gives way."""
        at_us = self._scheduler.now_us + delay_us
        if at_us < self._round_due_us:
            self._round_due_us = float(at_us)
            self._number += 1
            self._scheduler.after(delay_us, self._due, self._number)

    def _due(self, number: int) -> None:
        node = self._node
        if number != self._number or node.life != self._life or not node.up:
            return
        self._round_due_us = inf
        if node.paused:
            self.wake()
            return
        try:
            self.round()
        except PowerLoss:
            node.machine_stops()
            return
        due_ms = self.production.due_ms
        if due_ms < inf:
            self._round_after(max(self._plan.config.store_interval_ms * MS, node.clock.true_us_until(due_ms)))

    def round(self) -> None:
        """Raises PowerLoss."""
        self._seal_early()
        runs, merges = self.state.table.runs, self.production.counters.table_merges
        level, had_rows = self.state.level, bool(self.state.table.memory_bytes)
        self.production.round()
        if self.production.counters.table_merges > merges:
            self._reached["table: merged"] += 1
            self._reached["table: merged above the oldest file"] += runs[:1] == self.state.table.runs[:1]
        self._reached["table: level rose above rows"] += had_rows and level < self.state.level == KNOWN
        self._node.worker.applied(self.state)
        for see in self._see.kept:
            see(self._node)
        self._replica.tick()

    def _seal_early(self) -> None:
        """A snapshot is taken at a seal: here segments are sealed every few entries already."""
        entries = self._plan.seal_entries
        if entries and self._log.last_index - self._log.active_base_index + 1 >= entries:
            with contextlib.suppress(OSError):  # The disk is full.
                self.roll()

    # Owner

    def view(self) -> LogView:
        layout = (self._log.active_sequence, self._changes)
        if layout != self._layout:
            self._layout, self._segments = layout, self._log.segments()
        raft = self._node.raft
        return LogView(
            self._segments,
            self._log.retired(),
            raft.commit_index,
            raft.is_ready,
            raft.term,
            self._log.active_used_bytes,
            0,
            1,
            *self._node.driver.disk_state,
            level=KNOWN if self._scheduler.now_us >= self._plan.upgrade_us else KNOWN - 1,
        )

    def indexed(self, sequence: int) -> None:
        """Readers would use the index."""

    def snapshot_taken(self, taken: StoredSnapshot) -> None:
        self._reached["snapshot taken"] += 1
        self._snapshots.append(taken)
        self._offer(taken)

    def _offer(self, taken: StoredSnapshot) -> None:
        sealed, size_bytes = self._log.segments()[:-1], self._plan.config.segment_size_bytes
        below = better_below(sealed, taken.index, size_bytes, self.used_bytes)
        self._node.raft.snapshot_available(taken.index, taken.term, taken.time_ms, taken.membership, below)

    def install(self, compacted: Compacted) -> None:
        self._log.install(place("log", compacted, disk=self._disk))
        self._changes += 1
        self._reached["segment compacted"] += 1

    def drop_prefix(self, first_index: int) -> None:
        self._log.drop_prefix(first_index)
        self._changes += 1
        self._reached["log prefix dropped"] += 1

    def unlink(self, retired: Sequence[Any]) -> None:
        self._log.unlink(retired)

    def prepare(self) -> None:
        self._log.prepare()

    def roll(self) -> None:
        self._log.roll()
        self._node.wake()

    def pause_posts(self, wait: bool) -> None:
        self._reached["ballast given up" if wait else "ballast made again"] += 1
        self._node.driver.pause_posts(wait)
        self._node.wake()

    def hand_over(self, heard_within_ms: int) -> int:
        """Only if the own log cannot be read. Here only the repair sees rot (`mirror.py`)."""
        raise AssertionError("maintenance reads intact bytes")

    def propose(self, commands: Sequence[Command]) -> int | None:
        if not self._simulation.clients.open:
            return None  # All that is appended by now is to be compared.
        records = b"".join(pack(*command) for command in commands)
        try:
            first_index, _ = self._node.raft.propose(records, self._node.driver.log_time_ms)
        except NotLeader, Overloaded, OSError:  # The driver, through which a real one goes, puts up with a full disk.
            return None
        self._reached["retention planned"] += 1
        self._node.wake()
        return first_index

    # Files

    def has_index(self, segment: Segment) -> bool:
        return has_index(segment, disk=self._disk)

    def write_index(self, segment: Segment) -> int:
        return write_index(segment, disk=self._disk)

    def used_bytes(self, segment: Any) -> int:
        size_bytes: int = segment.size_bytes
        return size_bytes  # Nothing is given back here before a file goes.

    def time_ms(self, index: int) -> int:
        (entry,) = self.reader.entries(index, index)
        return entry.time_ms

    def live_bytes(self, segment: Segment, floors: Mapping[bytes, int], edits: Sequence[int]) -> int:
        posts = self.reader.live_bytes(floors, segment.base_index, segment.last_index)
        return posts + old_text.bytes_of(self.reader, edits)

    def has_text(self, index: int) -> bool:
        found = old_text.has_text(self.reader, index)
        self._reached["old text found"] += found
        return found

    def edit_count(self, segment: Segment) -> int:
        if segment.revision:
            return read_header(segment.path, self._disk.open(segment.path)).edits
        runs = self.reader.scan(segment.base_index, segment.last_index)
        return sum(len(run.indexes) for run in runs if run.kind == KIND_EDIT)

    def compact(
        self, segments: Sequence[Segment], floors: Mapping[bytes, int], blanked: Sequence[int], edits: Sequence[int]
    ) -> Compacted:
        made = compact(
            "log", segments, floors, new_segment_id=self._storage.new_segment_id, blanked=blanked, edits=edits,
            disk=self._disk,
        )  # fmt: skip
        try:
            write_index(made, disk=self._disk)
        except OSError:
            self.discard(made)
            raise
        self._reached["old text blanked"] += bool(blanked)
        self._reached["edit kept by compaction"] += bool(edits)
        return made

    def discard(self, compacted: Compacted) -> None:
        if self._disk.exists(compacted.path):
            self._disk.unlink(compacted.path)

    def begin_table(self, last_index: int, purpose: str) -> table_files.SimTableWriter:
        if purpose == "new":
            self._reached["table: flush refused by a full disk" if self._disk.full else "table: flushed"] += 1
        return table_files.SimTableWriter(self._disk, last_index, purpose)

    def write_snapshot(self, snapshot: snapshots.Snapshot) -> str:
        path = f"snapshots/{snapshots.name(snapshot.index, snapshot.term)}"
        if snapshot.tables and self._disk.full and snapshot.index % 2:
            # Its files must wait for it, also those that are merged meanwhile.
            self._reached["table: snapshot refused by a full disk"] += 1
            raise OSError(errno.ENOSPC, "No space left on the simulated device", path)
        self._disk.write_durably(path, snapshots.encode(snapshot))
        return path

    def kept(self, path: str) -> SnapshotReferences:
        return references_of(self._storage.state_of(path))

    def drop_incoming(self, commit_index: int) -> bool:
        return False  # A simulated disk has room for what is left over.

    def heal_disk(self) -> None:
        self.disk_fills = self.ballast_stays = False

    def free_bytes(self) -> int:
        self._reached["disk filling"] += self.disk_fills and not self._disk.full
        if self._disk.full:
            return 0
        return self._plan.config.segment_size_bytes if self.disk_fills else 1 << 40

    def ballast_bytes(self) -> int:
        return self._disk.ballast_bytes

    def make_ballast(self, wanted_bytes: int, beside_bytes: int) -> bool:
        more_bytes = wanted_bytes - self._disk.ballast_bytes
        return self.free_bytes() >= more_bytes + beside_bytes and self._disk.make_ballast(wanted_bytes)

    def spend_ballast(self) -> None:
        if self._disk.ballast_bytes == 0 or self.ballast_stays:
            self._reached["ballast not given up"] += 1
            raise OSError(errno.EIO if self._disk.ballast_bytes else errno.ENOENT, "The simulated ballast is as it was")
        self._disk.spend_ballast(self._plan.config.segment_size_bytes)

    def prune_snapshots(self, spare: Collection[str]) -> None:
        disk = self._disk
        paths = [f"snapshots/{name}" for name in disk.list_directory("snapshots")]
        left = [path for path in paths if path.endswith(".snapshot.tmp")]
        self._remove([path for path in (*left, *table_files.snapshot_paths(disk)[:-2]) if path not in spare])
        if files := [path for path in paths if ".table" in path and path not in spare]:
            named = {one.name for path in table_files.snapshot_paths(disk) for one in table_files.tables_of(disk, path)}
            unnamed = [path for path in files if path.rpartition("/")[2] not in named]
            self._reached["table: file pruned"] += len(unnamed)
            self._remove(unnamed)

    def _remove(self, paths: Sequence[str]) -> None:
        for path in paths:
            self._disk.unlink(path)
        self._disk.sync_directory("snapshots")

    # Clock

    def monotonic_ms(self) -> float:
        return self._node.clock.monotonic_ms()

    def wall_ms(self) -> int:
        return self._node.clock.wall_ms()

    def pause(self) -> None:
        """The loop goes on between two rounds."""
