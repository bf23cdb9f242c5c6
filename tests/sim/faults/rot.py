"""Fault: bits flip in segments, snapshots and tables, of running nodes and of those that are down.

Some intact copy of everything remains. Several nodes may have damaged entries at once, but never the same one. Other
damage needs a snapshot of the cluster, so it comes alone. The run goes on until all of it is repaired.
"""

import os
import struct
import tempfile
from typing import NamedTuple

from raftchat._log import RECORD_HEADER_BYTES
from tests.support.reference_log.header import COMPACTED_HEADER_BYTES, SEGMENT_HEADER_BYTES

from .. import table_files
from ..repair import SimRepair
from ..scheduler import MS, SECOND
from . import Fault

_STEP_US = 200 * MS
_RECORD = struct.Struct("<8xQI4xQ")
"""Of a record's header: synced, body size, index."""
ALONE = -1
"""In place of an entry's index, for rot that no other may accompany."""


class Record(NamedTuple):
    path: str
    offset: int
    size: int
    index: int
    synced: int


class Rot(Fault):
    share = 1.0

    def __init__(self, simulation, random):
        super().__init__(simulation, random)
        self.every_us = random.choice((500, 2000)) * MS
        self.crash_share = random.choice((0.2, 0.7))
        self.repairs = {}

    def start(self):
        simulation = self.simulation
        if not simulation.plan.rotting:
            return
        memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None  # The repair flushes real files.
        directory = simulation.cleanup.enter_context(tempfile.TemporaryDirectory(prefix="raft-chat-sim-", dir=memory))
        for node in simulation.nodes.values():
            node.repair = self.repairs[node.id] = SimRepair(simulation, node, directory, self.repairs)
        simulation.scheduler.after(SECOND, self.again, self.every_us)
        self._step()

    def _step(self):
        for repair in self.repairs.values():
            repair.step()
        self.simulation.scheduler.after(_STEP_US, self._step)

    def unhealed(self):
        rotten = [f"{name} of node {node}" for node, repair in self.repairs.items() for name in repair.rotten()]
        return ", ".join(rotten + [f"node {id} is down" for id in self.repairs if not self.simulation.nodes[id].up])

    def strike(self):
        simulation, random = self.simulation, self.random
        self.again(self.every_us)
        taken = {
            index
            for node, repair in self.repairs.items()
            for name in repair.rotten()
            for index in simulation.nodes[node].storage.disk.open(name).rot.values()
        }
        node = random.choice(list(simulation.nodes.values()))
        if not node.up or ALONE in taken or any(each.storage.recovering for each in simulation.nodes.values()):
            return
        crashes = random.random() < self.crash_share
        kinds = [self._committed_record]
        if not taken:
            kinds += [self._state, *[self._uncommitted_record, self._header] * crashes]
        if (target := random.choice(kinds)(node)) is None:
            return
        path, offset, index = target
        file = node.storage.disk.open(path)
        if index in taken or offset in file.rot or file.durable[offset] != file.data[offset]:
            return
        file.rot[offset] = index
        simulation.say(f"a bit flips on node {node.id} in {path}, byte {offset}")
        if crashes:
            node.repair.suspect = random.choice(("", path))
            node.crash(power_lost=random.random() < 0.5)
            simulation.restart_later(node)

    # Each returns a path, an offset, and the entry there or ALONE. None: the node has no such place.

    def _committed_record(self, node):
        records = [each for each in _records(node) if each.index <= node.storage.durable_hard_state.commit]
        return self._inside(self.random.choice((records, records[-5:])), None)

    def _uncommitted_record(self, node):
        """Only a later record tells damage from a write that a power failure has torn."""
        records = [each for each in _records(node) if each.index <= node.storage.durable_index]
        synced, commit = max((each.synced for each in records), default=0), node.storage.durable_hard_state.commit
        return self._inside([each for each in records if commit < each.index <= synced], ALONE)

    def _inside(self, records, index):
        if not records:
            return None
        record = self.random.choice(records)
        return record.path, record.offset + self.random.randrange(record.size), index or record.index

    def _header(self, node):
        return self.random.choice(node.storage.log.segments()).path, self.random.randrange(8, 56), ALONE

    def _state(self, node):
        disk = node.storage.disk
        paths = table_files.snapshot_paths(disk)[-2:] + [run.path for run in node.maintenance.state.table.runs] * 2
        if not paths:
            return None
        path = self.random.choice(paths)
        return path, self.random.randrange(disk.open(path).size), ALONE


def _records(node):
    log, disk = node.storage.log, node.storage.disk
    segments = log.segments()
    ends = [*(each.base_index - 1 for each in segments[1:]), log.last_index]
    for segment, last_index in zip(segments, ends, strict=True):
        file = disk.open(segment.path)
        offset = COMPACTED_HEADER_BYTES if segment.revision else SEGMENT_HEADER_BYTES
        while offset + RECORD_HEADER_BYTES <= file.size:
            synced, body_size, index = _RECORD.unpack_from(file.data, offset)
            if not 0 < index <= last_index:  # A sealed segment may hold more, which a later one has replaced.
                break
            yield Record(segment.path, offset, RECORD_HEADER_BYTES + body_size, index, synced)
            offset += RECORD_HEADER_BYTES + body_size + (-body_size & 7)
