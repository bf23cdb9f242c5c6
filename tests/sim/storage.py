"""A simulated node's storage: its log and hard state, and how much of them is durable on the simulated disk.

Implements the driver's `Disk`, and survives the node's crashes. Does not know Raft, or when to write.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from raftchat.chat.messages.keys import Keys
from raftchat.chat.snapshot_references import references_of
from raftchat.chat.state import ChatState
from raftchat.datadir import snapshot as snapshots
from raftchat.datadir.hard_state import HardStateFile, initial
from raftchat.maintenance.interfaces import InitialState, StoredSnapshot
from raftchat.raft import HardState, Membership, Persisted
from tests.support.reference_log.log import KIND_MEMBERSHIP, SyncPoint

from . import table_files
from .disk import PowerLoss, SimDisk, SimSlotFile
from .plan import stream
from .view import ObservedLog, View

if TYPE_CHECKING:
    from .node import SimNode
    from .simulation import Simulation


class Storage:
    def __init__(self, simulation: Simulation, node: SimNode) -> None:
        seed = simulation.plan.seed
        self.disk = SimDisk(stream(seed, f"disk/{node.id}"))
        self.log: ObservedLog
        self.view = View()
        """What the log holds; while the node is down, what it held."""
        self.durable_index = 0
        self.durable_hard_state = HardState()
        self.incarnation = 0
        self.recovering = False
        """It began with an empty disk or an old one, and has not been told that it counts again."""
        self._lost: list[list[int]] = []
        """Digests of what was durable on each disk that was lost."""
        self.durable_before_crash = (0, 0)
        """Index and digest of what was durable when the node went down; or what an installed snapshot stands for."""
        self.found: InitialState
        """What opening found."""
        self.history: list[tuple[int, Membership]] = []
        self.recovered_hard_state = HardState()
        self._unwritten_commit = 0
        self.slowdown = 1.0
        """How much longer than usual a write takes."""
        self.busy = False
        self._node = node
        self._plan = simulation.plan
        self._scheduler = simulation.scheduler
        self._see = simulation.observers
        self._reached = simulation.trace.reached
        self._delays = stream(seed, f"delays/{node.id}")
        self._ids = stream(seed, f"segments/{node.id}")
        self._committed = simulation.committed

    def new_segment_id(self) -> int:
        return self._ids.getrandbits(64) | 1

    def recover(self, membership: Membership) -> None:
        """Open everything, as `node.open_directory` does. `membership`: before the log's first entry.

        Raises PowerLoss.
        """
        installed = self._install()
        self.found = start = self._newest_snapshot(membership)
        if installed:
            self._reached["snapshot with changed messages installed"] += bool(start.state.changes)
            self._reached["snapshot with private rooms installed"] += bool(start.state.access.rooms)
            self._reached["table: snapshot with files installed"] += bool(start.state.table.runs)
        if start.state.table.runs:
            self._reached["table: start from files"] += 1
            self._reached["table: start from files and newer rows"] += bool(start.state.table.memory_bytes)
        taken = start.snapshots[-1] if start.snapshots else None
        index = taken.index if taken else 0
        self._hard = HardStateFile(SimSlotFile(self.disk, "hard-state", initial()))
        self.log = ObservedLog(
            "log",
            new_segment_id=self.new_segment_id,
            segment_size_bytes=self._plan.config.segment_size_bytes,
            hint=max(self._hard.commit, index),
            disk=self.disk,
            committed=self._committed,
        )
        assert index >= self.log.first_index - 1, "what the log no longer holds is in a snapshot"
        assert taken is None or self.log.term_at(index) == taken.term, "the log goes on where the state ends"
        start.log_time_ms = self.log.last_time_ms
        self.history = [(index, Membership.decode(start.membership))]
        for entry in self.log.find_kind(KIND_MEMBERSHIP, index + 1):
            self.history.append((entry.index, Membership.decode(entry.value)))
        if index < self._unwritten_commit:
            # Only a snapshot had told that much, and it has rotted. The leader tells it again.
            known = self.durable_hard_state
            self.durable_hard_state = HardState(known.term, known.vote, min(known.commit, self._hard.commit))
        self._unwritten_commit = index if index > self._hard.commit else 0
        # What a snapshot holds was committed.
        self.recovered_hard_state = HardState(self._hard.term, self._hard.vote, max(self._hard.commit, index))
        self.view = self.log.view
        self.log.on_append, self.log.before_cut, self.log.on_cut = self._appended, self._before_cut, self._cut
        self.log.on_roll = self._rolled
        self._active_sequence = self.log.active_sequence
        self._written: HardState | None = None
        self.busy = False

    def recovered(self) -> None:
        """Opening has synced what it found."""
        self.durable_index, self.durable_hard_state = self.view.last_index, self.recovered_hard_state

    def crash(self, *, power_lost: bool) -> None:
        self.durable_before_crash = (self.durable_index, self.view.digests[self.durable_index])
        self.crash_while_down(power_lost=power_lost)

    def crash_while_down(self, *, power_lost: bool) -> None:
        """Before `recovered`: what was durable before the last crash still has to be."""
        if power_lost:
            self.disk.lose_power()
        else:
            self.disk.kill()

    def copy(self) -> SimDisk:
        """What is on the disk now, to be put back some time."""
        return self.disk.copy(stream(self._plan.seed, f"disk/{self._node.id}/copy"))

    def lose(self, copy: SimDisk | None, *, noticed: bool = True) -> None:
        """The disk is lost: replaced by that older copy of it, or by an empty one. The node is down.

        Production tells an empty directory, and a copy, from the original by what `datadir/incarnation.py` looks at;
        unless it lies where the original lay, as if it were that one: then it is not `noticed`.
        """
        assert not self._node.up
        if noticed:
            self.incarnation += 1
            self.recovering = True
        self._lost.append(self.view.digests[: self.durable_index + 1])
        random = stream(self._plan.seed, f"disk/{self._node.id}/{len(self._lost)}")
        self.disk = copy.copy(random) if copy is not None else SimDisk(random)
        self.view = View()
        self.durable_index, self.durable_hard_state, self.durable_before_crash = 0, HardState(), (0, 0)

    def forget(self) -> None:
        """The end of its log may be lost, so it recovers as after a lost disk."""
        self.begin_incarnation()
        self._lost.append(self.view.digests[: self.durable_index + 1])

    # The driver's `IncarnationStore`

    def is_new_cluster(self) -> bool:
        """A lost disk is told from a first start by who asks the others: this cluster is never new again."""
        return False

    def may_end_recovery(self) -> bool:
        """A run with files replaces this."""
        return True

    def end_recovery(self) -> bool:
        if not self.may_end_recovery():
            return False
        self.recovering = False
        self._reached["recovering member healed"] += 1
        return True

    def begin_incarnation(self) -> int:
        self.incarnation += 1
        self.recovering = True
        return self.incarnation

    # Snapshots

    def _newest_snapshot(self, membership: Membership) -> InitialState:
        names = [name for name in self.disk.list_directory("snapshots") if name.endswith(".snapshot")]
        known = [StoredSnapshot(snapshots.index_of(name), 0, 0, b"", f"snapshots/{name}") for name in names]
        if not known:
            return InitialState(ChatState(), membership.encode())
        newest = self.snapshot(known[-1].path)
        state = self._state_in(newest)
        path = known[-1].path
        known[-1] = StoredSnapshot(
            newest.index, newest.term, newest.time_ms, newest.membership, path, references_of(state)
        )
        keys = Keys.decode(newest.keys, self._plan.config)
        return InitialState(state, newest.membership, known[-2:], [taken.path for taken in known[:-2]], keys)

    def snapshot(self, path: str) -> snapshots.Snapshot:
        file = self.disk.open(path)
        return snapshots.decode(file.read(0, file.size), path)

    def state_of(self, path: str) -> ChatState:
        return self._state_in(self.snapshot(path))

    def _state_in(self, snapshot: snapshots.Snapshot) -> ChatState:
        return ChatState.decode(snapshot.state, table_files.open_all(self.disk, snapshot.tables))

    def complete(self, index: int) -> None:
        """What was received counts from now on, as `Incoming.complete` has it. Raises PowerLoss."""
        self.disk.write_durably("incoming/complete", index.to_bytes(8, "little"))

    def _install(self) -> bool:
        """`storage.incoming.install`: every step is durable before the next. False: there was nothing to install."""
        disk = self.disk
        if not disk.exists("incoming/complete"):
            return False
        index = int.from_bytes(disk.open("incoming/complete").read(0, 8), "little")
        for name in ("log", "snapshots"):
            if disk.list_directory(f"incoming/{name}"):
                disk.rename_directory(f"incoming/{name}", name)
                disk.sync_directory(name)
        disk.unlink("incoming/complete")
        disk.sync_directory("incoming")
        self.durable_before_crash = (index, self._committed.digests[index])
        self._reached["snapshot installed"] += 1
        return True

    # What is durable

    def has_durable(self, index: int, digest: int) -> bool:
        if self.durable_index >= index and self.view.digests[index] == digest:
            return True
        # It was, when it was said: what was lost since is made up for by the rule of `raft/recovery.py`.
        return any(index < len(lost) and lost[index] == digest for lost in self._lost)

    def _appended(self, first_index: int, last_index: int) -> None:
        log = self.log
        if log.active_sequence != self._active_sequence:
            # A segment that is not the active one was durable before the next one appeared.
            self._active_sequence = log.active_sequence
            self.durable_index = max(self.durable_index, log.segments()[-1].base_index - 1)
            self._reached["segment rolled"] += 1
        for see in self._see.appended:
            see(self._node, first_index, last_index)

    def _rolled(self) -> None:
        """Maintenance sealed a segment: it was flushed before the next one appeared."""
        self._active_sequence = self.log.active_sequence
        self.durable_index = self.view.last_index

    def _before_cut(self, last_index: int) -> None:
        # If power is lost meanwhile, what is to be cut may be there or not.
        self.durable_index = min(self.durable_index, last_index)

    def _cut(self, last_index: int) -> None:
        self._active_sequence = self.log.active_sequence
        self.durable_index = last_index
        for see in self._see.truncated:
            see(self._node, last_index)

    # The driver's disk: one write at a time, in another thread

    def start(self, hard_state: HardState | None) -> None:
        assert not self.busy, "one write at a time"
        self.busy = True
        self.disk.begin_flush()
        point = self.log.begin_sync()
        digest = self.view.digests[point.last_index]
        drawn = 0.5 + self._delays.random()
        delay_us = int(self._plan.sync_us * self.slowdown * drawn)
        # What hangs when the faults stop goes on then as on a disk that is well.
        faulty_us = max(0, self._plan.heal_us - self._scheduler.now_us)
        delay_us = min(delay_us, faulty_us + int(self._plan.sync_us * drawn))
        self._scheduler.after(delay_us, self._end_write, self._node.life, hard_state, point, digest)

    def _end_write(self, life: int, hard_state: HardState | None, point: SyncPoint, digest: int) -> None:
        node = self._node
        if life != node.life or not node.up:
            return
        try:
            if self._plan.log_before_hard_state:
                self._sync_log(point, digest)
                self._write_hard_state(hard_state)
            else:
                self._write_hard_state(hard_state)
                self._sync_log(point, digest)
        except PowerLoss:
            node.machine_stops()
            return
        self.busy = False
        self.log.end_sync(point)
        if point.generation != self.log.generation:
            self._reached["sync outlived by a tail cut"] += 1
        node.wrote(Persisted(self._written, point.last_index, point.generation))

    def _sync_log(self, point: SyncPoint, digest: int) -> None:
        self.disk.end_flush(point.wait)
        view = self.view
        if view.last_index >= point.last_index and view.digests[point.last_index] == digest:
            self.durable_index = max(self.durable_index, point.last_index)

    def _write_hard_state(self, hard_state: HardState | None) -> None:
        if hard_state is None:
            return
        self._hard.write(hard_state.term, hard_state.vote, hard_state.commit)
        self._written, self._unwritten_commit = hard_state, 0
        for see in self._see.hard_state_written:
            see(self._node, hard_state)
        self.durable_hard_state = hard_state
