"""The entry point of the Raft process, which the supervisor starts and which owns the log.

Wires directory, core, driver, disk, peers and workers to one uvloop. `ipc/control.py` lists the messages to the
supervisor. SIGTERM and SIGHUP are ignored: a service manager may send them to all processes at once, and this process
must outlive the workers' last requests.
"""

from __future__ import annotations

import asyncio
import gc
import logging
import signal
import socket
import sys
import time
from collections.abc import Coroutine, Mapping
from functools import partial
from random import Random
from typing import Any, cast

import orjson
import uvloop

from raftchat import __version__, _log
from raftchat.chat.cluster.feature_level import FIRST, KNOWN
from raftchat.common.watched_threads import WatchedThread
from raftchat.config import FEATURE_LEVEL_OLDEST
from raftchat.console import logs
from raftchat.console.exits import CORRUPT, RUNTIME, NodeFailed
from raftchat.datadir import failing_disk
from raftchat.datadir.cluster_view import Standing
from raftchat.datadir.identity import Identity
from raftchat.datadir.ownership import discard_log, join, join_instead, log_directory, snapshots_directory
from raftchat.ipc import control, heap
from raftchat.ipc.child import ChildConfig, read_child_config
from raftchat.ipc.cluster_time import ClusterTime, boot_ms, wall_ms
from raftchat.ipc.event_loop import call_on_loop
from raftchat.ipc.frames import Hello
from raftchat.maintenance.io_throttle import FlushTimes, IoThrottle, transfer_throttle
from raftchat.maintenance.slow_disk import SlowDisk
from raftchat.node.catch_up import CatchUp, FailedTransfers, MemberDiskSpace, SnapshotFetcher
from raftchat.node.clock_watch import ClockWatch
from raftchat.node.disk import Disk
from raftchat.node.driver import Driver
from raftchat.node.driver_interfaces import NodeLog
from raftchat.node.event_logger import EventLogger
from raftchat.node.files.completeness import Completeness
from raftchat.node.files.members import Members
from raftchat.node.files.service import FileService
from raftchat.node.freshness import answer_backups
from raftchat.node.idempotency_keys import KeyTable, follow_keys
from raftchat.node.iteration_scheduler import IterationScheduler
from raftchat.node.level_gate import LevelGate
from raftchat.node.login_attempts import LoginLimiter
from raftchat.node.maintenance_thread import LogOwnerProxy, MaintenanceThread
from raftchat.node.member_reports import MemberReports
from raftchat.node.membership import rules
from raftchat.node.membership.cluster_list import ClusterList
from raftchat.node.membership.existing_cluster import ExistingCluster
from raftchat.node.membership.removal import RemovalDetector
from raftchat.node.membership.second_chat import SecondChat, is_unused
from raftchat.node.newcomers import Newcomers
from raftchat.node.open_directory import OpenDirectory, open_directory
from raftchat.node.process_exit import exit_cleanly, exit_with_error
from raftchat.node.recovery import Recovery
from raftchat.node.repair.at_start import repair_at_start
from raftchat.node.repair.donor import CommittedLog, Donor
from raftchat.node.repair.donors import Donors
from raftchat.node.repair.running import Repairer, RunningNode
from raftchat.node.status import status_of
from raftchat.node.step_down import ShutdownTransfer, StepDownReason
from raftchat.node.takeover.addresses import MemberAddresses
from raftchat.node.takeover.histories import Histories, Host
from raftchat.node.vitals import Vitals
from raftchat.node.workers import Workers
from raftchat.peers.cluster_info import fetch
from raftchat.peers.codec import AnyMessage, Attempt, AttemptAnswer, Signal
from raftchat.peers.file_transfer import FileServer
from raftchat.peers.handshake_messages import Call
from raftchat.peers.security import PeerFiles
from raftchat.peers.signal_relay import SignalRelay
from raftchat.peers.snapshot_files import SnapshotFiles
from raftchat.peers.transport import LocalNode, PeerEvents, Peers
from raftchat.raft import FollowerStatus, Persisted, Raft
from raftchat.raft.quorum import majority

log = logging.getLogger("raftchat.node.raft_process")  # __name__ is "__main__"

SWITCH_INTERVAL_S = 0.0005
RECOVERY_LOG_INTERVAL_MS = 250
"""How often a node that votes looks whether its files have arrived. Every iteration would be a cost for every post."""
NOTIFY_INTERVAL_MS = 20
"""The least time between two commit notices from short iterations to maintenance. The next whole iteration reports the
rest."""


class RaftProcess:
    """One run of the process, from opening the directory to exit 0. Failures end in `control.fail`."""

    def __init__(self, child: ChildConfig, channel: socket.socket) -> None:
        self._child = child
        self._config = child.config
        self._channel = channel
        self._loop = asyncio.get_running_loop()
        self._iterations = IterationScheduler(self._loop, now_ms, self._iterate, self._deadline_ms)
        self._ready_sent = self._has_leader = False
        self._ready_index = 0
        """The commit index when this process first caught up with a leader."""
        self._recovery_log_ms = self._notify_ms = 0.0
        self._stopped = asyncio.Event()
        self._tasks: set[asyncio.Task[None]] = set()
        self._peer_files = PeerFiles(**child.settings.get("peers", {}))
        self._security = self._peer_files.load()
        self._repair_damage()
        opened = open_directory(self._config, child.data_dir)
        cluster_list = ClusterList(child.settings.get("cluster", ()), child.node_id, child.data_dir)
        opened.identity = cluster_list.settle(
            opened.identity, opened.history[-1][1], opened.log.last_index, recovering=bool(opened.life.recovering)
        )
        self._opened: OpenDirectory = opened
        # Two logs implement the protocols of core and driver, each with its own batch type. mypy cannot express that.
        node_log = cast("NodeLog", opened.log)
        random = Random()
        members = opened.identity.members
        self._recovery = Recovery(child.data_dir, opened.life, members, child.node_id, self._iterations.wake)
        self._raft = self._new_core(node_log, random)
        self._flushes = FlushTimes(on_ended=SlowDisk(child.data_dir).flushed)
        self._disk = Disk(
            opened.log,
            opened.hard_state_file,
            self._loop.call_soon_threadsafe,
            self._persisted,
            self._disk_failed,
            _log.SyncThread(),
            self._loop.add_reader,
            self._flushes,
        )
        self._workers = Workers(
            self._config,
            self._hello,
            opened.log.segments,
            lambda sequence: sequence in self._log_owner.indexed_segments,
            lambda: orjson.dumps(self._status()),
            lambda reply: self._reports.ask(reply),
            self._iterations.wake,
            lambda number: self._send_control({"Type": "serving", "Number": number}),
            lambda sequence: self._maintenance.distrust(sequence),
            now_ms,
        )
        snapshot_files = SnapshotFiles(
            log_directory(child.data_dir), snapshots_directory(child.data_dir), opened.log.segments
        )
        self._wire_peers(snapshot_files, random)
        keys = follow_keys(self._config, opened.start, node_log, lambda: self._raft.commit_index)
        self._wire_driver(node_log, keys, random)
        self._wire_clocks()
        self._wire_maintenance(snapshot_files, keys)
        self._wire_files()
        cluster, certificates = child.settings.get("cluster", ()), child.settings.get("certificates", {})
        self._vitals = Vitals(self._config, child.data_dir, cluster, certificates, self._maintenance.counters)
        self._shutdown_transfer = ShutdownTransfer(
            self._config, self._raft, self._loop.call_later, lambda: self._send_control({"Type": "handed-over"})
        )
        self._event_logger = EventLogger(self._config, child.node_id, now_ms())

    def _repair_damage(self) -> None:
        """Repair what ended the last run, if anything did."""
        child = self._child
        if (damage := child.settings.get("damage")) is None:
            return
        # A node that can run with the damage tries only once, so that it is soon back. No log opens without the
        # header of a segment, which is the only damage of a segment for which a running node restarts.
        must_succeed = damage["is_fatal"] or damage["path"].endswith(".log")
        patience_ms = self._config.repair_patience_ms if must_succeed else 0
        cluster = child.settings.get("cluster", ())
        outcome = repair_at_start(
            self._config, child.data_dir, cluster, self._security, child.fds["peer"], damage["path"], patience_ms
        )
        self._send_control({"Type": "repaired", "Outcome": outcome})

    def _new_core(self, node_log: NodeLog, random: Random) -> Raft:
        child, opened = self._child, self._opened
        # A sole voter need not wait for a leader: it starts with an expired election timeout.
        alone = opened.history[-1][1].voters.keys() == {child.node_id}
        listens_since_ms = now_ms() - (2 * self._config.election_timeout_ms if alone else 0)
        try:
            return Raft(
                self._config,
                child.node_id,
                node_log,
                opened.hard_state,
                opened.history,
                random,
                noop=_log.pack(_log.KIND_NOOP, b"", b""),
                pack_membership=lambda membership: _log.pack(_log.KIND_MEMBERSHIP, b"", membership),
                now_ms=listens_since_ms,
                incarnation=self._recovery.incarnation,
                recovering=self._recovery.recovering,
            )
        except ValueError as error:
            raise NodeFailed(CORRUPT, f"{child.data_dir}: {error}") from error

    def _wire_peers(self, snapshot_files: SnapshotFiles, random: Random) -> None:
        child, opened = self._child, self._opened
        removal = RemovalDetector(
            opened.identity,
            child.data_dir,
            str(child.settings.get("url", "")),
            lambda: self._raft.committed_membership,
            lambda index: self._send_control({"Type": "removed", "Index": index}),
            lambda: self._raft.is_new,
            lambda: self._is_serving() or self._awaits_oldest_level(),
        )
        node = LocalNode(
            opened.identity.cluster_id,
            child.node_id,
            members=lambda: self._raft.possible_members,
            url=opened.identity.own_url,
            epoch=opened.identity.epoch,
            members_at=removal.members_at,
            describe=lambda: removal.describe(self._standing(), self._histories.history()),
            is_new=lambda: self._raft.is_new,
            joined_at=opened.identity.joined_at,
            ended_epochs=opened.identity.ended_epochs,
        )
        ask = partial(fetch, node_id=child.node_id, security=self._security)
        self._existing = ExistingCluster(opened.identity, ask)
        self._second_chat = SecondChat(opened.identity, ask, self._is_unused)
        self._addresses = MemberAddresses(self._config, child.data_dir, ask)
        host = Host(
            opened.log,
            self._raft,
            lambda: self._maintenance.state,
            lambda: setattr(self._driver, "stopping", True),
            lambda failure: control.fail(self._channel, failure.code, str(failure)),
            lambda: self._time.now_ms(),
        )
        self._histories = Histories(self._config, opened.identity, child.data_dir, self._security, host)
        events = PeerEvents(
            self._received,
            self._broken,
            self._snapshot_asked,
            self._heard,
            removal.on_not_member,
            self._called,
            self._histories.refused_by,
            self._histories.told,
        )
        new_throttle = partial(transfer_throttle, self._config, self._flushes)
        self._peers = Peers(
            self._config, node, events, random, _log.parse_batch, snapshot_files, new_throttle, self._security
        )
        shared = child.settings.get("shared", {})
        newcomers = Newcomers(opened.identity.cluster_id, self._security, shared, self._workers.ask_to_admit)
        self._peers.join_port, self._workers.describe_join_port = newcomers.port, newcomers.describe
        self._reports = MemberReports(self._config, child.node_id, self._report, self._peers, self._loop.call_later)
        self._signals = SignalRelay(self._raft, self._peers, self._workers.signal)
        self._workers.on_signal = self._signals.from_worker
        self._attempts = LoginLimiter(
            self._config, child.node_id, self._raft, self._peers, self._loop.call_later, now_ms
        )

    def _wire_driver(self, node_log: NodeLog, keys: KeyTable, random: Random) -> None:
        child, opened = self._child, self._opened
        fetcher = SnapshotFetcher(
            self._config,
            opened,
            child.data_dir,
            self._raft,
            self._security,
            self._peers.url,
            self._restart,
            self._send_progress if child.settings.get("progress_bar") else None,
        )
        self._catch_up = CatchUp(fetcher.start, self._raft.needs_snapshot, fetcher.install)
        self._driver = Driver(
            self._config,
            child.node_id,
            self._raft,
            node_log,
            self._disk,
            self._peers,
            self._catch_up,
            self._workers,
            _log.check_unstamped,
            random.getrandbits(62),
            keys,
            self._recovery,
            opened.identity.own_url,
            self._after_short_iteration,
        )
        self._workers.requests, self._workers.attempts = self._driver, self._attempts
        # A worker that connects before the first iteration starts from the stored commit index.
        self._workers.commit(self._raft.commit_index)

    def _wire_clocks(self) -> None:
        def publish(offset_ms: int | None) -> None:
            self._time.offset_ms = offset_ms
            self._workers.cluster_time(offset_ms)
            self._maintenance.committed()
            self._driver.short.suspend()  # Short iterations stamp with the wall clock as it is.
            self._iterations.wake()

        self._time = ClusterTime()
        self._clocks = ClockWatch(
            self._child.node_id,
            self._driver.clock,
            self._peers,
            lambda: self._raft.possible_members,
            publish,
            lambda: self._maintenance.time.restart(self._opened.log.last_time_ms),
        )

    def _wire_maintenance(self, snapshot_files: SnapshotFiles, keys: KeyTable) -> None:
        child, opened = self._child, self._opened
        self._member_disk_space = MemberDiskSpace(self._config, lambda: self._maintenance.committed())
        began_empty = not opened.log.last_index
        level_gate = LevelGate(
            is_new=lambda: began_empty and self._maintenance.counters.level == FIRST,
            understood=self._level,
            may_rise=self._may_level_rise,
            is_serving=self._is_serving,
            other_urls=lambda: [url for node, url in self._raft.possible_members.items() if node != child.node_id],
            ask=partial(fetch, node_id=child.node_id, security=self._security),
            spawn=self._spawn,
            on_open=lambda: self._maintenance.committed(),
        )
        self._log_owner = LogOwnerProxy(
            self._config,
            self._loop,
            opened.log,
            self._raft,
            self._driver,
            self._workers,
            self._iterations.wake,
            opened.taken,
            keys,
            lacking=lambda: self._member_disk_space.lacking,
            level=level_gate.level,
        )
        self._maintenance = MaintenanceThread(
            self._config,
            opened.identity,
            opened.start,
            log_directory(child.data_dir),
            snapshots_directory(child.data_dir),
            self._log_owner,
            self._maintenance_failed,
            self._flushes,
            self._time,
        )
        self._failed_transfers = FailedTransfers(
            self._config,
            snapshot_files,
            lambda: transfer_throttle(self._config, self._flushes),
            self._log_owner.stopping,
            self._send_entries,
            lambda: self._driver.step_down(StepDownReason.FILES),
        )
        self._notified_index = 0
        self._notified_disk = self._driver.disk_state

    def _wire_files(self) -> None:
        members = Members(self._config, self._opened.identity, self._raft, self._driver, self._peers, self._security)
        files = FileService(
            self._config,
            self._child.data_dir,
            self._opened.identity.epoch,
            self._raft,
            self._driver,
            members,
            self._iterations.wake,
        )
        self._files, self._bucket = files.local, files.bucket
        self._files.time_ms = self._time.now_ms
        self._files.wake = self._maintenance.committed
        self._files.on_flush_failed = lambda error: self._loop.call_soon_threadsafe(self._disk_failed, error)
        self._recovery.files = Completeness(self._raft, self._files.inventory)
        self._maintenance.keep_files = self._files.round
        self._peers.file_server = files.server
        self._workers.on_files = files.ask
        self._wire_repair(members, files.server)

    def _wire_repair(self, members: Members, server: FileServer) -> None:
        config, child, maintenance = self._config, self._child, self._maintenance

        def committed() -> CommittedLog:
            return call_on_loop(self._loop, lambda: CommittedLog(self._log_owner.segments(), self._raft.commit_index))

        def want_snapshots(index: int) -> None:
            maintenance.repairs.want_snapshots(index)
            maintenance.repairs_changed()

        def step_down() -> None:
            if self._driver.step_down(StepDownReason.FILES):
                self._iterations.wake()

        def can_be_spared() -> bool:
            voters = self._raft.membership.voters
            return sum(self._peers.connected(node) for node in voters if node != child.node_id) >= majority(len(voters))

        rate = config.scrub_rate_max_bytes_per_s
        node = RunningNode(
            committed,
            maintenance.table_paths,
            maintenance.repairs,
            maintenance.repairs_changed,
            maintenance.distrust,
            self._files.check,
            partial(call_on_loop, self._loop, step_down),
            partial(call_on_loop, self._loop, can_be_spared),
            lambda path: self._send_control({"Type": "damaged", "Path": path}),
            lambda: IoThrottle(self._flushes, rate, rate / 8),
        )
        stopping = self._log_owner.stopping
        repairer = Repairer(
            config, child.data_dir, child.node_id, node, Donors(members), maintenance.counters, stopping
        )
        self._repair_thread = WatchedThread(target=repairer.run, name="repair", daemon=True)
        donor = Donor(snapshots_directory(child.data_dir), committed, want_snapshots, lambda: not self._raft.recovering)
        server.answer_repair = donor.answer

    async def run(self) -> None:
        """Run until the supervisor sends `stop`."""
        self._loop.set_exception_handler(self._on_exception)
        fields = {"version": __version__, "data_dir": self._child.data_dir, "term": self._raft.term}
        log.info("Started", extra={**fields, **self._opened.summary()})
        self._channel.setblocking(False)
        self._loop.add_reader(self._channel.fileno(), self._on_control)
        self._send_control({"Type": "opened"})
        await self._peers.start([socket.socket(fileno=fd) for fd in self._child.fds["peer"]])
        # Exclude long-lived objects from future garbage collections.
        gc.collect()
        gc.freeze()
        self._iterations.wake()
        self._maintenance.start()
        self._repair_thread.start()
        self._vitals.start(self._log_owner.stopping, [*self._maintenance.threads, self._repair_thread])
        self._spawn(self._clocks.run())
        self._spawn(self._second_chat.watch(self._rejoin))
        self._spawn(self._histories.run())
        self._spawn(self._addresses.run())
        self._spawn(self._existing.find(lambda: self._raft.is_new and self._recovery.may_join_instead, self._restart))
        self._spawn(answer_backups(self._child.data_dir, self._raft, self._driver, self._iterations.wake))
        await self._stopped.wait()

    def _deadline_ms(self) -> float:
        return min(self._driver.deadline_ms, self._event_logger.deadline_ms)

    def _iterate(self, now: float) -> None:
        self._driver.iterate(now, wall_ms(), boot_ms())
        raft = self._raft
        self._event_logger.check(now, raft.role, raft.term, raft.leader, self._followers, raft.contradictions)
        if raft.recovering or now >= self._recovery_log_ms:
            self._recovery_log_ms = now + RECOVERY_LOG_INTERVAL_MS
            self._recovery.log_progress(raft.status, self._peers.connected)
        # On a full disk there may be something to do although nothing is committed.
        if raft.commit_index != self._notified_index or self._driver.disk_state != self._notified_disk:
            self._notified_index, self._notified_disk = raft.commit_index, self._driver.disk_state
            self._maintenance.committed()
        if self._has_leader != bool(raft.leader):
            self._has_leader = bool(raft.leader)
            self._histories.note_leader()
            if not self._ready_sent:
                self._send_control({"Type": "leader", "IsKnown": self._has_leader})
        if not self._ready_sent and self._driver.caught_up:
            self._ready_sent, self._ready_index = True, raft.commit_index
            self._send_control({"Type": "ready"})
        self._shutdown_transfer.check()

    def _after_short_iteration(self, now: float, deadline_ms: float, has_committed: bool) -> None:
        if deadline_ms < self._iterations.timer_due_ms:
            self._iterations.arm(now, deadline_ms)
        if has_committed and now >= self._notify_ms:
            self._notify_ms, self._notified_index = now + NOTIFY_INTERVAL_MS, self._raft.commit_index
            self._maintenance.committed()

    def _followers(self) -> Mapping[int, FollowerStatus]:
        status = self._raft.status()
        self._member_disk_space.check(status, now_ms())
        return status.followers

    # Input

    def _received(self, sender: int, message: AnyMessage) -> None:
        if self._driver.short.step(message, now_ms()):
            return
        if isinstance(message, (Attempt, AttemptAnswer)):
            self._attempts.take(sender, message)
            return
        if isinstance(message, Signal):
            self._signals.from_peer(message)
            return
        if self._clocks.take(sender, message):
            return
        for_driver = self._reports.take(sender, message)
        if for_driver is not None and self._driver.receive(sender, for_driver, now_ms()):
            self._iterations.wake()

    def _heard(self, peer: int, is_new: bool) -> None:
        """Called after a handshake with a peer."""
        self._recovery.heard(peer, is_new)
        self._addresses.heard(self._peers.url(peer))
        self._loop.call_soon(self._clocks.ask, peer)  # A dialled connection can be used only after this call.
        self._maintenance.committed()  # The peer may have been upgraded to a higher feature level.

    def _called(self, call: Call) -> None:
        if self._raft.membership.members.keys() == {self._child.node_id} and not self._raft.recovering:
            self._second_chat.called(call)
        elif call.is_proved and self._raft.is_new:
            self._existing.also_ask(call.url)

    def _standing(self) -> Standing:
        entries = self._opened.log
        return Standing(entries.last_term, entries.last_index, self._raft.recovering, bool(self._raft.leader))

    def _is_unused(self) -> bool:
        return self._log_owner.taken is None and is_unused(self._opened.log)

    async def _rejoin(self, former: Identity) -> None:
        """Drop the unused log, and restart as the member `former`."""
        self._driver.stopping = True
        await self._maintenance.close()
        self._disk.close()
        self._maintenance.restore_deleted_files()
        if self._is_unused():  # A post may have been waiting for its turn.
            discard_log(self._child.data_dir)
            join(self._child.data_dir, former)
        self._send_control({"Type": "restart"})
        exit_cleanly()

    def _is_serving(self) -> bool:
        return self._driver.caught_up and self._workers.are_serving

    def _awaits_oldest_level(self) -> bool:
        """Whether the workers cannot serve before the level rises. A leader of 0.6.0 would wait for them for ever."""
        has_applied = self._ready_sent and self._maintenance.counters.applied_index >= self._ready_index
        return has_applied and self._maintenance.state.level < FEATURE_LEVEL_OLDEST

    def _level(self) -> int:
        """The highest feature level that all members understand, learners included, by their last handshakes."""
        return min([KNOWN, *map(self._peers.level, self._others())])

    def _may_level_rise(self) -> bool:
        if not self._raft.is_ready or self._maintenance.counters.level >= self._level():
            return False
        return all(map(self._peers.connected, self._others()))  # An absent member may return as an older version.

    def _others(self) -> set[int]:
        return self._raft.possible_members.keys() - {self._child.node_id}

    def _broken(self, peer: int) -> None:
        self._driver.broken(peer)
        self._iterations.wake()

    def _persisted(self, persisted: Persisted) -> None:
        if not self._driver.short.step(persisted, now_ms()) and self._driver.persisted(persisted, now_ms()):
            self._iterations.wake()

    def _hello(self) -> Hello:
        taken = self._log_owner.taken
        directory, identity = log_directory(self._child.data_dir), self._opened.identity
        path = taken.path if taken else None
        return Hello(directory, identity.member_id, identity.epoch, identity.cluster_id, path)

    def _report(self) -> dict[str, Any]:
        """Return the status, after looking for a full disk. Otherwise only a refused post would reveal one."""
        if self._driver.probe_disk(self._config.message_size_max_bytes):
            self._iterations.wake()
        return self._status()

    def _status(self) -> dict[str, Any]:
        leads = self._raft.leader == self._child.node_id
        clock = self._maintenance.time.as_status(self._opened.log.last_time_ms) if leads else None
        _, (_, flushing_s) = self._flushes.latest()
        vitals = self._vitals.fields()
        return {"Clock": clock} | status_of(
            self._opened.identity,
            self._raft,
            self._opened.log,
            self._driver,
            self._workers,
            self._peers,
            self._maintenance.counters,
            self._catch_up.status,
            self._recovery,
            self._files.status(),
            vitals
            | self._second_chat.as_member()
            | self._histories.as_member()
            | self._clocks.as_member()
            | ({"Bucket": self._bucket.status(vitals["Backup"].get("KeptMs", 0))} if self._bucket else {})
            | {"FlushingMs": round(flushing_s * 1000)},
            now_ms(),
            self._config.election_timeout_ms,
        )

    # The supervisor

    def _send_control(self, message: dict[str, Any]) -> None:
        try:
            control.send(self._channel, message)
        except OSError as error:
            log.debug("The supervisor does not listen", extra={"error": str(error)})

    def _on_control(self) -> None:
        try:
            received = control.receive(self._channel)
        except BlockingIOError:
            return
        if received is None:
            # The supervisor is gone. End of file on stdin will end this process.
            self._loop.remove_reader(self._channel.fileno())
            return
        message, descriptors = received
        match message["Type"]:
            case "worker":
                (fd,) = descriptors
                self._spawn(self._workers.connect(message["Number"], socket.socket(fileno=fd)))
            case "reload":
                self._peer_files.reload(self._security)
            case "hand-over":
                if self._shutdown_transfer.begin(now_ms()):
                    self._iterations.wake()
            case "crash-loop":
                if self._driver.step_down(StepDownReason.WORKER):
                    self._iterations.wake()
            case "stop":
                self._spawn(self._stop())

    def _spawn(self, coroutine: Coroutine[Any, Any, None]) -> None:
        task = self._loop.create_task(coroutine)
        self._tasks.add(task)
        task.add_done_callback(self._task_done)

    def _task_done(self, task: asyncio.Task[None]) -> None:
        self._tasks.discard(task)
        if not task.cancelled() and (error := task.exception()) is not None:
            self._on_exception(self._loop, {"message": "a task failed", "exception": error})

    def _send_progress(self, here_bytes: int, total_bytes: int, left_s: int | None) -> None:
        self._send_control({"Type": "receiving", "Here": here_bytes, "Total": total_bytes, "Left": left_s})

    def _snapshot_asked(self, peer: int, fits: bool) -> bool:
        """A peer asks for the snapshot. Return whether a majority holds its entry without that peer."""
        waits = not fits and self._member_disk_space.asked(peer, now_ms())
        if not waits and (work := self._failed_transfers.asked(peer)) is not None:
            self._spawn(work)
        taken, timeout_ms = self._log_owner.taken, self._config.election_timeout_ms
        return taken is not None and rules.can_spare(self._raft.status(), peer, taken.index, now_ms(), timeout_ms)

    def _send_entries(self, peer: int) -> None:
        self._raft.snapshot_failed(peer)
        self._iterations.wake()

    def _restart(self, joins: Identity | None = None) -> None:
        """Exit without appending anything more. The supervisor restarts all processes."""
        self._driver.stopping = True
        self._disk.close()
        if joins is not None:
            join_instead(self._child.data_dir, joins)
        self._send_control({"Type": "restart"})
        exit_cleanly()

    async def _stop(self) -> None:
        """Refuse new requests, finish the disk write, store the commit index and close the connections."""
        self._driver.stopping = True
        self._catch_up.close()
        await self._maintenance.close()
        self._iterations.iterate()
        await self._histories.stop()
        self._disk.close()
        last = self._raft.hard_state
        self._opened.hard_state_file.write(last.term, last.vote, last.commit)
        self._maintenance.restore_deleted_files()
        await self._peers.close()
        self._stopped.set()

    # Failure

    def _disk_failed(self, error: Exception) -> None:
        control.fail(
            self._channel,
            RUNTIME,
            f"writing to {self._child.data_dir} failed: {error}. "
            "Only unacknowledged posts may be lost. Check the disk, then start again.",
        )

    def _maintenance_failed(self, error: Exception) -> None:
        """Exit, because committed entries can no longer be applied, here or in a worker."""
        exit_with_error(self._channel, error, "log maintenance")

    def _on_exception(self, loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
        """An exception in a callback: the state of the node is unknown, so it must not go on."""
        error = context.get("exception")
        if error is None or isinstance(error, asyncio.CancelledError):
            log.error("Event loop: %s", context["message"])
            return
        exit_with_error(self._channel, self._maintenance.explained(error), "the Raft process")


def now_ms() -> float:
    return time.monotonic_ns() / 1e6


def main() -> None:
    child = read_child_config()
    heap.return_large_blocks()
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    # Shorten the time for which the maintenance thread can keep the GIL from the event loop.
    sys.setswitchinterval(SWITCH_INTERVAL_S)
    logs.setup("raft", log_format=child.log_format, level=child.log_level)
    failing_disk.watch(child.data_dir)
    channel = socket.socket(fileno=child.fds["control"])

    async def run() -> None:
        await RaftProcess(child, channel).run()
        exit_cleanly()

    try:
        with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
            runner.run(run())
    except Exception as error:
        exit_with_error(channel, error, "the Raft process")


if __name__ == "__main__":
    main()
