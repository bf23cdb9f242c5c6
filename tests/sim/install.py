"""Simulated snapshot transfer: a node fetches, file by file, the state that its leader's log no longer holds.

Replaces `peers.snapshot_receiver` and the sender, over links that may be cut meanwhile. The production code
(`node.catch_up`) decides what to request and when it counts. Complete files survive a broken connection or a restart.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from raftchat.datadir import snapshot as snapshots
from raftchat.peers.snapshot_protocol import Manifest, SegmentFile
from raftchat.raft.messages import InstallSnapshot
from tests.support.reference_log.header import read_header
from tests.support.reference_log.log import Log, Segment, has_index, write_index

from . import table_files
from .disk import PowerLoss, SimDisk
from .plan import stream
from .scheduler import MS

if TYPE_CHECKING:
    from .node import SimNode
    from .simulation import Simulation


def manifest_of(node: SimNode, index: int) -> Manifest | None:
    """What `node` can give: its newest snapshot that reaches up to `index` (`node.snapshot_files`)."""
    disk = node.storage.disk
    for name in reversed(disk.list_directory("snapshots")):
        if not name.endswith(".snapshot"):
            continue
        its_index, its_term = map(int, name.removesuffix(".snapshot").split("-"))
        segments = [segment for segment in node.storage.log.segments()[:-1] if segment.last_index <= its_index]
        if its_index >= index and segments and segments[-1].last_index == its_index:
            size_bytes = disk.open(f"snapshots/{name}").size
            return Manifest(its_index, its_term, name, size_bytes, tuple(map(_described, segments)))
    return None


def _described(segment: Segment) -> SegmentFile:
    return SegmentFile(
        segment.path.rpartition("/")[2],
        segment.sequence,
        segment.base_index,
        segment.revision,
        segment.last_index,
        segment.segment_id,
        segment.size_bytes,
    )


class Receiver:
    """One transfer attempt. Calls `on_received(manifest)` once all files are durable. It ends when its node does."""

    def __init__(
        self,
        node: SimNode,
        simulation: Simulation,
        wanted: InstallSnapshot,
        attempt: int,
        on_received: Callable[[Manifest], None],
    ) -> None:
        self.sender = wanted.sender
        self.ended = False
        self.received_bytes = 0
        self.total_bytes: int | None = None
        self._node = node
        self._life = node.life
        self._disk = node.storage.disk
        self._simulation = simulation
        self._plan = simulation.plan
        self._index = wanted.last_index
        self._on_received = on_received
        self._cancelled = False
        self._random = stream(simulation.plan.seed, f"install/{node.id}/{node.life}/{attempt}")
        self._manifest: Manifest | None = None
        self._missing: list[str] = []
        self._sender_life = 0
        self._after(self._next)

    def cancel(self) -> None:
        self._cancelled = True

    def receive_at_once(self, manifest: Manifest) -> None:
        """For a node that is down, in which no scheduled step runs."""
        self.ended, source = True, self._simulation.nodes[self.sender].storage.disk
        self._begin(manifest, source)
        for name in self._missing:
            self._receive(manifest, name, source.open(name).data)
        self._finish(manifest)

    def _after(self, step: Callable[[], None], delay_us: int = 0) -> None:
        file_us = self._plan.file_us if self._simulation.faulty else MS
        delay_us = delay_us or int(file_us * (0.5 + self._random.random()))
        self._simulation.scheduler.after(delay_us, self._run, step)

    def _run(self, step: Callable[[], None]) -> None:
        node = self._node
        if self.ended or node.life != self._life or not node.up:
            return
        if self._cancelled:
            self.ended = True
        elif node.paused:
            self._after(step)
        else:
            try:
                step()
            except PowerLoss:
                node.machine_stops()

    def _reaches_sender(self) -> bool:
        """What is lost on the way is sent again: only a cut, or the other side's end, breaks a connection."""
        links, here, there = self._simulation.network.links, self._node.id, self.sender
        sender = self._simulation.nodes[there]
        is_cut = links[here, there].cuts or links[there, here].cuts
        return self._node.connected(there) and not sender.paused and not is_cut

    def _break(self) -> None:
        if self._manifest is not None:
            self._simulation.trace.reached["snapshot transfer broken"] += 1
        self._manifest = None
        self._after(self._next, self._plan.config.transfer_retry_ms * 1000)

    def _next(self) -> None:
        """Ask for the manifest, then for each file, one by one."""
        sender = self._simulation.nodes[self.sender]
        if not self._reaches_sender() or (self._manifest is not None and sender.life != self._sender_life):
            self._break()
        elif self._manifest is None:
            sender.snapshot_asked(self._node.id)
            manifest = manifest_of(sender, self._index)
            if manifest is None:
                self._break()
                return
            self._manifest, self._sender_life = manifest, sender.life
            self._begin(manifest, sender.storage.disk)
            self._after(self._next)
        elif self._missing:
            name = self._missing[0]
            if not sender.storage.disk.exists(name):
                self._break()  # Its grace is over: there is a newer snapshot.
                return
            file = sender.storage.disk.open(name)
            self._receive(self._manifest, name, file.read(0, file.size))
            self._missing.pop(0)
            self._after(self._next)
        else:
            self._finish(self._manifest)
            self.ended = True
            if not self._cancelled:
                self._on_received(self._manifest)

    def _begin(self, manifest: Manifest, source: SimDisk) -> None:
        """Let go of what belongs to another snapshot; go on with what is here."""
        disk = self._disk
        snapshot = f"snapshots/{manifest.snapshot_name}"
        tables = {f"snapshots/{named.name}" for named in table_files.tables_of(source, snapshot)}
        files = {snapshot, *tables, *(f"log/{segment.name}" for segment in manifest.segments)}
        whole = {f"log/{s.name}" for s in manifest.segments if is_whole(disk, s)}
        whole |= {name for name in tables if disk.exists(f"incoming/{name}")}
        for directory in ("log", "snapshots"):
            for name in disk.list_directory(f"incoming/{directory}"):
                if f"{directory}/{name.replace('.idx', '.log')}" not in whole:
                    disk.unlink(f"incoming/{directory}/{name}")
        if whole:
            self._simulation.trace.reached["snapshot transfer resumed"] += 1
        self._missing = sorted(files - whole)

    def _receive(self, manifest: Manifest, name: str, data: bytes) -> None:
        """Written, flushed, named, and checked as production does: by making its index."""
        disk, path = self._disk, f"incoming/{name}"
        disk.write_durably(path, data)
        self.received_bytes += len(data)
        if name.endswith(".snapshot"):
            snapshots.decode(data, path)
        elif name.startswith("log/"):
            segment = next(segment for segment in manifest.segments if name == f"log/{segment.name}")
            write_index(_in_log(path, segment), disk=disk)

    def _finish(self, manifest: Manifest) -> None:
        """A log that ends with the snapshot (`SnapshotReceiver._finish`)."""
        for directory in ("incoming/log", "incoming/snapshots", "incoming"):
            self._disk.sync_directory(directory)
        config = self._plan.config
        gathered = Log(
            "incoming/log",
            new_segment_id=self._node.storage.new_segment_id,
            segment_size_bytes=config.segment_size_bytes,
            disk=self._disk,
        )
        if gathered.last_index > manifest.index:
            self._simulation.trace.reached["snapshot's segments hold more than it"] += 1
            gathered.truncate_suffix(manifest.index)
        gathered.roll()
        assert (gathered.last_index, gathered.last_term) == (manifest.index, manifest.term)


def is_whole(disk: SimDisk, segment: SegmentFile) -> bool:
    """Whether it was received, and checked, in an attempt before. Members compact each for itself: what came from
    another one may bear the same name (`storage.incoming`)."""
    here = _in_log(f"incoming/log/{segment.name}", segment)
    if not disk.exists(here.path) or not has_index(here, disk=disk):
        return False
    return read_header(here.path, disk.open(here.path)).segment_id == segment.segment_id


def _in_log(path: str, segment: SegmentFile) -> Segment:
    return Segment(
        segment.sequence,
        segment.base_index,
        segment.segment_id,
        path,
        segment.revision,
        segment.last_index,
        segment.size_bytes,
    )
