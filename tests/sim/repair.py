"""Runs a node's production repair (`node/repair/`) on a mirror of its disk. Each attempt is one event.

The requests reach the other nodes' production donors, unless the link is cut or that node does not run.
"""

import threading
from contextlib import contextmanager, suppress
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

from raftchat._log import LogError, suspects
from raftchat.datadir import incoming, snapshot
from raftchat.datadir.errors import StorageError
from raftchat.maintenance.interfaces import Counters
from raftchat.maintenance.repairs import Repairs
from raftchat.node.repair import at_start, closed_log, running
from raftchat.node.repair.donor import CommittedLog, Donor
from raftchat.node.repair.donors import Donors, Unrepaired
from raftchat.node.step_down import StepDownReason
from tests.support.reference_log.log import Segment

from . import table_files
from .checkers import Violation
from .install import Receiver, manifest_of
from .maintenance import IDENTITY
from .mirror import Mirror
from .scheduler import MS


class SimRepair:
    """Of one node, through all its lives. Implements the donors' `Members`."""

    def __init__(self, simulation, node, directory, repairs):
        """`repairs`: those of all nodes, by ID."""
        self._simulation, self._node, self._all = simulation, node, repairs
        self._storage, self._reached = node.storage, simulation.trace.reached
        self._mirror = Mirror(node.storage, Path(directory) / str(node.id))
        self._repairer_life = 0
        self._commit_index = None
        """While the node waits for a repair at its start: up to where it answers others."""
        self.suspect = ""

    def rotten(self):
        """The damaged files that the node needs."""
        disk = self._storage.disk
        snapshots = table_files.snapshot_paths(disk)[-2:]
        names = [
            *snapshots,
            *(f"snapshots/{each.name}" for at in snapshots for each in table_files.tables_of(disk, at)),
        ]
        if self._node.up:
            names += [each.path for each in self._storage.log.segments()]
            names += [run.path for run in self._node.maintenance.state.table.runs]
        else:
            names += [f"log/{name}" for name in disk.list_directory("log")]
        return sorted({name for name in names if disk.exists(name) and disk.open(name).rot})

    def _real(self, name):
        return str(self._mirror.path / name)

    def _committed(self):
        if not self._node.up:
            return closed_log.committed(self._real("log"), self._commit_index)
        segments = [each._replace(path=self._real(each.path)) for each in self._storage.log.segments()]
        return CommittedLog(segments, self._node.raft.commit_index)

    def _want_snapshots(self, index):
        if self._node.up:
            self._node.maintenance.production.repairs.want_snapshots(index)
            self._node.maintenance.wake()

    # Between nodes

    def others(self):
        return [other for other in self._all if other != self._node.id]

    def _reaches(self, peer):
        links, here, other = self._simulation.network.links, self._node.id, self._all[peer]
        # A running node asks only those that are connected to it.
        answers = not other._node.paused if other._node.up else other._commit_index is not None and not self._node.up
        return answers and not links[here, peer].cuts and not links[peer, here].cuts

    @contextmanager
    def ask(self, peer, request):
        if not self._reaches(peer):
            raise ConnectionError("it cannot be reached")
        other = self._all[peer]
        other._mirror.export()
        self._reached["repair: a member that waits for its own answered"] += not other._node.up
        fields, body = Donor(other._real("snapshots"), other._committed, other._want_snapshots).answer(request)
        yield SimpleNamespace(fields=fields, number=lambda name: len(body), piece=lambda size: body)

    # At a start

    def before_start(self):
        """False: the node cannot start yet."""
        storage, self._commit_index = self._storage, None
        if not self.rotten() or storage.disk.exists("incoming/complete"):
            return True
        self._mirror.export()
        self._received = None
        own = SimpleNamespace(member_id=self._node.id, cluster_id=IDENTITY[0], epoch=IDENTITY[1])
        own.members = self._simulation.membership.members
        lives = SimpleNamespace(resume=lambda _: storage, begin=lambda *_: self._begin_recovery(), LOST_END="")
        with (
            mock.patch.multiple(at_start, incarnation=lives, new_segment_id=storage.new_segment_id),
            mock.patch.object(at_start.identity, "load", return_value=own),
            mock.patch.multiple(at_start._Repair, ask=self.ask, _receive=self._receive),
        ):
            suspect = self.suspect and self._real(self.suspect)
            repair = at_start._Repair(self._simulation.plan.config, self._real(""), (), None, suspect)
            try:
                repair.attempt()
            except (Unrepaired, StorageError, LogError) as error:
                self._node.say(f"cannot repair yet: {error}")
                self._reached["repair: a start waits"] += 1
                self._commit_index = repair.commit_index
            finally:
                suspects.clear()
        self._reached["repair: another member's snapshot and table"] += incoming.install(self._real("")) is not None
        self._mirror.take_back()
        if self._received is not None:
            self._install(*self._received)
        elif self._commit_index is None:
            self._reached["repair: at a start"] += repair.has_repaired
            self._require_usable()
        return self._commit_index is None

    def _begin_recovery(self):
        self._reached["repair: the log's end was lost"] += 1
        self._storage.forget()

    def _receive(self, peer, index):
        sender = self._simulation.nodes[peer]
        if not (sender.up and self._reaches(peer)) or (manifest := manifest_of(sender, index)) is None:
            return None
        self._received = peer, manifest
        return manifest

    def _install(self, peer, manifest):
        storage = self._storage
        if not storage.recovering and manifest.index < storage.durable_before_crash[0]:
            raise Violation("repair", f"node {self._node.id} drops entries that it may have acknowledged, and votes")
        wanted = SimpleNamespace(sender=peer, last_index=manifest.index)
        with self._mirror.without_power_loss():
            Receiver(self._node, self._simulation, wanted, 0, None).receive_at_once(manifest)
            storage.complete(manifest.index)
        self._reached["repair: log replaced by a snapshot"] += 1

    def _require_usable(self):
        """The simulated start reads past the rot, but a real one would end at it."""
        disk = self._storage.disk
        newest = table_files.snapshot_paths(disk)[-1:]
        needed = [*newest, *(f"snapshots/{each.name}" for at in newest for each in table_files.tables_of(disk, at))]
        index = max(map(snapshot.index_of, newest), default=0)
        live = {f"log/{file.name}" for file in closed_log.live_segments(self._real("log"))}
        for name in self.rotten():
            if name in needed or (name in live and max(disk.open(name).rot.values()) > index):
                raise Violation("repair", f"node {self._node.id} starts, although {name} is still damaged")

    # While it runs

    def step(self):
        """The scrub has met the rot."""
        node = self._node
        if not node.up or node.paused or not (rotten := self.rotten()):
            return
        if self._repairer_life != node.life:
            self._repairer_life, self._repairs = node.life, Repairs()
            self._repairer = self._new_repairer()
        self._mirror.export()
        suspects.update(map(self._real, rotten))
        with mock.patch.object(running, "time", SimpleNamespace(monotonic=lambda: node.clock.monotonic_ms() / 1000)):
            self._restart_for = ""
            self._repairer._repair()
        suspects.clear()
        with self._mirror.without_power_loss():
            for name in rotten:
                self._mirror.take_file(name)
                self._reached["repair: filled in place"] += not self._storage.disk.open(name).rot
            self._pass_orders_on()
        if self._restart_for:
            self.suspect = str(Path(self._restart_for).relative_to(self._mirror.path))
            node.crash(power_lost=False)
            self._simulation.restart_later(node, 5 * MS)

    def _new_repairer(self):
        node, voters = self._node, self._simulation.plan.voters
        parts = running.RunningNode(
            committed=self._committed,
            table_paths=lambda: [self._real(run.path) for run in node.maintenance.state.table.runs],
            repairs=self._repairs,
            wake=node.maintenance.wake,
            distrust_index=None,
            check_upload=None,
            step_down=lambda: node.driver.step_down(StepDownReason.FILES) and node.wake(),
            can_be_spared=lambda: sum(map(node.connected, self.others())) > voters // 2,
            restart=lambda path: setattr(self, "_restart_for", path),
            new_throttle=None,
        )
        config = self._simulation.plan.config
        return running.Repairer(config, self._real(""), node.id, parts, Donors(self), Counters(), threading.Event())

    def _pass_orders_on(self):
        """To maintenance, with the paths of the simulated disk."""
        theirs = self._node.maintenance.production.repairs
        theirs.want_snapshots(self._repairs.snapshot_index)
        theirs.obsolete, theirs.filled = self._repairs.obsolete, self._repairs.filled
        for path, order in self._repairs.rewrites.items():
            name, real = f"log/{Path(path).name}", order.source
            source = f"log/repair-{real.segment_id:016x}.tmp"
            with suppress(OSError):  # The disk is full.
                if name not in theirs.rewrites:
                    self._storage.disk.write_durably(source, Path(real.path).read_bytes())
                    fields = real.sequence, real.base_index, real.segment_id, source, real.revision, real.last_index
                    theirs.rewrites[name] = order._replace(source=Segment(*fields, real.size_bytes))
                    self._reached["repair: segment rewritten"] += 1
        self._repairs.rewrites.clear()
