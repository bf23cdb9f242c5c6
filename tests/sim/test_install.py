"""Tests that a restarted snapshot transfer reuses complete files, but only those that match the new sender's."""

from __future__ import annotations

from dataclasses import replace
from random import Random

from raftchat.peers.snapshot_protocol import SegmentFile
from tests.support.reference_log.log import Log, write_index
from tests.support.reference_log.records import pack

from .disk import SimDisk
from .install import is_whole


def test_a_segment_of_another_member_is_not_whole_for_having_the_same_name() -> None:
    disk = SimDisk(Random(1))
    log = Log("incoming/log", new_segment_id=iter((17, 18)).__next__, segment_size_bytes=8192, disk=disk)
    log.append(pack(2, b"room", b"text"), 1, 1000)
    log.roll()
    segment = log.segments()[0]
    name = segment.path.rpartition("/")[2]
    wanted = SegmentFile(name, segment.sequence, 1, 0, segment.last_index, 17, segment.size_bytes)
    assert not is_whole(disk, wanted)  # It may have come whole and not have been checked.
    write_index(segment, disk=disk)
    assert is_whole(disk, wanted)
    assert not is_whole(disk, replace(wanted, segment_id=99))
    assert not is_whole(disk, replace(wanted, name="00000009-00000000000000000009.log"))
