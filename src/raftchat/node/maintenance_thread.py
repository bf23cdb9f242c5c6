"""Runs `maintenance/maintenance.py` in a thread, and gives it access to the log and the Raft core.

The event loop owns both. The thread calls into the loop and waits for it. The loop never waits for the thread.
"""

from __future__ import annotations

import asyncio
import math
import os
import threading
import time
from collections.abc import Callable, Sequence
from concurrent.futures import Future

from raftchat import _log
from raftchat.chat.commands import Command
from raftchat.chat.state import ChatState
from raftchat.chat.team.commands import new_code
from raftchat.common.watched_threads import WatchedEvent, WatchedThread
from raftchat.config import Config
from raftchat.datadir import ballast
from raftchat.datadir.deallocation import STEP_BYTES, free_unused_tail, freed_in_steps
from raftchat.datadir.identity import Identity
from raftchat.datadir.mapping_limit import MappingMonitor
from raftchat.ipc import heap
from raftchat.ipc.cluster_time import ClusterTime, boot_ms
from raftchat.ipc.event_loop import call_on_loop
from raftchat.ipc.frames import Accepted, Refusal
from raftchat.maintenance.deleted_files import DeletedFileWatch
from raftchat.maintenance.files import StoreFiles, used_bytes
from raftchat.maintenance.interfaces import Counters, InitialState, LogView, Segment, Stopping, StoredSnapshot
from raftchat.maintenance.io_throttle import FlushTimes
from raftchat.maintenance.maintenance import Maintenance
from raftchat.maintenance.repairs import Repairs
from raftchat.maintenance.trusted_time import TrustedTime
from raftchat.node.catch_up import better_below
from raftchat.node.driver import Driver
from raftchat.node.idempotency_keys import KeyTable
from raftchat.node.membership import rules
from raftchat.node.workers import Workers
from raftchat.raft import Raft, Role
from raftchat.search.indexer import Extent, IndexerThread


class LogOwnerProxy:
    """Implements `maintenance.ports.LogOwner` for the maintenance thread. Its other public members are for the loop."""

    def __init__(
        self,
        config: Config,
        loop: asyncio.AbstractEventLoop,
        owned: _log.Log,
        raft: Raft,
        driver: Driver,
        workers: Workers,
        wake: Callable[[], None],
        taken: StoredSnapshot | None,
        keys: KeyTable,
        mappings: MappingMonitor | None = None,
        lacking: Callable[[], bool] = lambda: False,
        level: Callable[[], int] = lambda: 0,
    ) -> None:
        """`taken`: the newest snapshot at opening. `lacking()`: on a leader, whether a member lacks disk space.
        `level()`: the feature level to which the cluster may be raised now."""
        self._level = level
        self.stopping = WatchedEvent()
        """Set to stop the maintenance thread."""
        self._segment_size_bytes = config.segment_size_bytes
        self._unlink_pause_s = STEP_BYTES / config.unlink_rate_max_bytes_per_s
        self.taken = taken
        self._keys = keys
        self._mappings = mappings or MappingMonitor()
        self._lacking = lacking
        self.indexed_segments: set[int] = set()
        """Sequence numbers."""
        self._loop = loop
        self._log = owned
        self._raft = raft
        self._driver = driver
        self._workers = workers
        self._wake = wake
        self._segments: list[_log.Segment] = []
        self._layout: tuple[int, int] | None = None
        self._changes = 0
        self._batch = 0
        if taken is not None:
            self._offer(taken, self._better_below(owned.segments(), taken))

    def _on_loop[T](self, function: Callable[[], T]) -> T:
        return call_on_loop(self._loop, function)

    def view(self) -> LogView:
        view = self._on_loop(self._view)
        self._mappings.check(len(view.segments))
        return view

    def segments(self) -> Sequence[Segment]:
        """The live segments, oldest first. The end of the active one may be out of date."""
        layout = (self._log.active_sequence, self._changes)
        if layout != self._layout:
            # The list is long, so it is cached until the layout changes.
            self._layout, self._segments = layout, self._log.segments()
        return self._segments

    def _view(self) -> LogView:
        raft = self._raft
        _, membership = raft.committed_membership
        members = sorted(membership.members | {raft.node_id: ""})
        return LogView(
            self.segments(),
            self._log.retired(),
            raft.commit_index,
            raft.is_ready,
            raft.term,
            self._log.active_used_bytes,
            members.index(raft.node_id),
            len(members),
            *self._driver.disk_state,
            raft.is_ready and self._lacking(),
            self._level(),
        )

    def extent(self) -> Extent:
        """For the indexer's thread."""
        return self._on_loop(lambda: Extent(self.segments(), self._raft.commit_index, self._log.active_used_bytes))

    def keys(self, last_index: int) -> list[memoryview]:
        return self._on_loop(lambda: self._keys.encode(last_index))

    def indexed(self, sequence: int) -> None:
        self._on_loop(lambda: self._indexed(sequence))

    def _indexed(self, sequence: int) -> None:
        self.indexed_segments.add(sequence)
        self._workers.indexed(sequence)
        self._workers.flush()

    def snapshot_taken(self, taken: StoredSnapshot) -> None:
        # Not on the loop: this examines every segment file.
        below = self._better_below(self._segments, taken)
        self._on_loop(lambda: self._snapshot_taken(taken, below))

    def _snapshot_taken(self, taken: StoredSnapshot, below: int) -> None:
        self.taken = taken
        self._offer(taken, below)

    def _better_below(self, segments: Sequence[_log.Segment], taken: StoredSnapshot) -> int:
        return better_below(segments[:-1], taken.index, self._segment_size_bytes, used_bytes)

    def _offer(self, taken: StoredSnapshot, below: int) -> None:
        self._raft.snapshot_available(taken.index, taken.term, taken.time_ms, taken.membership, below)

    def install(self, compacted: _log.Compacted) -> None:
        # Not on the loop: renaming and flushing the directory wait for the file system's journal.
        placed = _log.place(os.path.dirname(compacted.path), compacted)
        self._on_loop(lambda: self._install(placed))

    def _install(self, compacted: _log.Compacted) -> None:
        for segment in self._log.install(compacted):
            self.indexed_segments.discard(segment.sequence)
        self._layout_changed()
        self._indexed(compacted.sequence)

    def _layout_changed(self) -> None:
        self._changes += 1
        self._workers.segments_changed()
        self._workers.flush()

    def drop_prefix(self, first_index: int) -> None:
        self._on_loop(lambda: self._drop_prefix(first_index))

    def _drop_prefix(self, first_index: int) -> None:
        for segment in self._log.drop_prefix(first_index):
            self.indexed_segments.discard(segment.sequence)
        self._layout_changed()

    def unlink(self, retired: Sequence[_log.Segment]) -> None:
        # Not on the loop: flushing the directory waits for the file system's journal.
        for segment in retired:
            ballast.keep_retired(segment.path)
            with freed_in_steps(segment.path, self._unlink_pause):
                self._log.unlink([segment])

    def _unlink_pause(self) -> bool:
        return self.stopping.wait(self._unlink_pause_s)

    def prepare(self) -> None:
        # Not on the loop: allocating and flushing a file wait for the disk.
        self._log.prepare()

    def roll(self) -> None:
        sealed = self._on_loop(self._roll)
        if sealed is not None:
            free_unused_tail(*sealed)

    def _roll(self) -> tuple[str, int] | None:
        """Return path and used bytes of the sealed segment. None: the active segment is empty and was not sealed."""
        sealed, used_bytes = self._log.segments()[-1], self._log.active_used_bytes
        self._log.roll()
        self._wake()  # The workers are told by the next iteration.
        return (sealed.path, used_bytes) if self._log.active_sequence != sealed.sequence else None

    def pause_posts(self, wait: bool) -> None:
        self._on_loop(lambda: self._posts_paused(wait))

    def _posts_paused(self, wait: bool) -> None:
        self._driver.pause_posts(wait)
        self._wake()

    def hand_over(self, heard_within_ms: int) -> int:
        return self._on_loop(lambda: self._hand_over(heard_within_ms))

    def _hand_over(self, heard_within_ms: int) -> int:
        status = self._raft.status()
        to = rules.successor(status, time.monotonic_ns() / 1e6, heard_within_ms)
        if status.role is not Role.LEADER or not to or status.followers[to].match_index < status.commit_index:
            return 0
        self._raft.transfer_leadership(to)
        self._wake()
        return to

    def propose(self, commands: Sequence[Command]) -> int | None:
        records = b"".join(_log.pack(*command) for command in commands)
        answer: Future[int | None] = Future()

        def run() -> None:
            self._batch += 1
            self._driver.propose(_Proposer(answer), self._batch, records)
            self._wake()

        self._loop.call_soon_threadsafe(run)
        return answer.result()


class _Proposer:
    """A client of the driver that waits for one answer. The proposal's timeout bounds the wait."""

    def __init__(self, answer: Future[int | None]) -> None:
        self._answer = answer

    def accepted(self, accepted: Accepted) -> None:
        self._answer.set_result(accepted.first_index)

    def refused(self, batch: int, reason: Refusal) -> None:
        self._answer.set_result(None)

    def read_at(self, context: int, index: int) -> None:
        raise AssertionError("maintenance never requests a read index")


class _Clock:
    def __init__(self, pause_ms: int, stopping: threading.Event, time: ClusterTime) -> None:
        self._time = time
        self._pause_s = pause_ms / 1000
        self._stopping = stopping

    def monotonic_ms(self) -> float:
        return boot_ms()

    def wall_ms(self) -> int:
        return self._time.now_ms()

    def pause(self) -> None:
        if self._stopping.wait(self._pause_s):
            raise Stopping


class MaintenanceThread:
    def __init__(
        self,
        config: Config,
        identity: Identity,
        start: InitialState,
        log_directory: str,
        snapshots_directory: str,
        owner: LogOwnerProxy,
        on_failed: Callable[[Exception], None],
        flushes: FlushTimes,
        cluster_time: ClusterTime,
    ) -> None:
        """`on_failed(error)` is called on the loop after a corrupt record or a bug. The node cannot continue."""
        self._config = config
        self._owner = owner
        self._on_failed = on_failed
        self._stopping = owner.stopping
        self._wake = WatchedEvent()
        self._loop = asyncio.get_running_loop()
        reader = _log.LogReader(log_directory)
        files = StoreFiles(config, log_directory, snapshots_directory, reader, self._stopping, flushes)
        clock = _Clock(config.store_pause_ms, self._stopping, cluster_time)
        self._maintenance = Maintenance(
            config,
            (identity.cluster_id, identity.epoch),
            start,
            reader,
            files,
            owner,
            clock,
            owner.keys,
            new_code(os.urandom),
        )
        self.keep_files: Callable[[ChatState], float] = lambda state: math.inf
        """Runs after each round, and returns when it is due again."""
        self._thread = WatchedThread(target=self._run, name="maintenance", daemon=True)
        self._indexer = IndexerThread(config, owner.extent, self._set_search_lag)
        self._deleted_files = DeletedFileWatch(os.path.dirname(log_directory), owner.segments, on_failed)
        self._watching: asyncio.Task[None] | None = None

    def start(self) -> None:
        self._thread.start()
        self._indexer.start()
        self._watching = self._loop.create_task(self._deleted_files.run())

    def distrust(self, sequence: int) -> None:
        """Rebuild a segment index that a worker reported as corrupt. Thread-safe."""
        self._maintenance.distrust(sequence)
        self._wake.set()

    @property
    def threads(self) -> list[WatchedThread]:
        return [self._thread, self._indexer]

    @property
    def state(self) -> ChatState:
        """The maintenance thread's state. Another thread may read single values, but must not iterate."""
        state: ChatState = self._maintenance.state
        return state

    @property
    def repairs(self) -> Repairs:
        return self._maintenance.repairs

    def repairs_changed(self) -> None:
        """Thread-safe."""
        self._wake.set()
        self._indexer.retry_unreadable()

    def table_paths(self) -> list[str]:
        """Thread-safe."""
        return [run.path for run in self._maintenance.state.table.runs]

    def committed(self) -> None:
        """Wake the thread, because there is more to apply. Very cheap."""
        if not self._wake.is_set():
            self._wake.set()
        self._indexer.wake()

    def _set_search_lag(self, entries: int) -> None:
        self.counters.search_lag = entries

    @property
    def time(self) -> TrustedTime:
        return self._maintenance.time

    @property
    def counters(self) -> Counters:
        return self._maintenance.counters

    async def close(self) -> None:
        """Stop the thread. Work in progress is abandoned, which loses no data."""
        self._stopping.set()
        self._indexer.stop()
        self._wake.set()
        if self._watching is not None:
            self._watching.cancel()
        # Not joined in the loop: the thread may be waiting for it.
        for thread in (self._thread, self._indexer):
            if thread.is_alive():
                await self._loop.run_in_executor(None, thread.join)

    def restore_deleted_files(self) -> None:
        """See `DeletedFileWatch.close`. Call this after `close`, once the log and the hard state are written."""
        self._deleted_files.close()

    def explained(self, error: Exception) -> Exception:
        """See `DeletedFileWatch.explained`. Call this before ending the process because of `error`."""
        return self._deleted_files.explained(error)

    def _run(self) -> None:
        try:
            counters, done = self._maintenance.counters, None
            while not self._stopping.is_set():
                self._wake.clear()
                self._maintenance.round()
                if done != (done := (counters.snapshots, counters.compactions, counters.table_merges)):
                    heap.trim()
                files_due_ms = self.keep_files(self._maintenance.state)
                self._indexer.wake()  # The round may have sealed or compacted a segment.
                if self._stopping.wait(self._maintenance.pause_ms / 1000):
                    return
                due_ms = min(self._maintenance.due_ms, files_due_ms)
                self._wake.wait(None if due_ms == math.inf else max(0.0, (due_ms - boot_ms()) / 1000))
        except Stopping:
            return
        except Exception as error:
            self._loop.call_soon_threadsafe(self._failed, error)

    def _failed(self, error: Exception) -> None:
        self._on_failed(self.explained(error))
