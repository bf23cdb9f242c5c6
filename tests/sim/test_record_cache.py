"""Tests that the record cache drops a record as soon as its bytes change."""

from __future__ import annotations

from itertools import count
from random import Random

import pytest

from tests.support.reference_log.log import KIND_POST, CorruptLog, Log, LogReader, pack
from tests.support.reference_log.segment import SegmentFile

from .disk import SimDisk, SimFile
from .record_cache import remembered_checks

RECORD = pack(KIND_POST, b"room", b'"User":"u","Message":"m"')


class Reads:
    """A log of five posts, each read twice, and a count of the reads of its file."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, seed: int = 0) -> None:
        ids = count(1)
        self.disk = SimDisk(Random(seed))
        self.log = Log("log", new_segment_id=lambda: next(ids), segment_size_bytes=4096, disk=self.disk)
        self.log.append(RECORD * 5, 1, 0)
        self.reader = LogReader("log", disk=self.disk)
        self.reader.add_segment(self.log.active_sequence, 1)
        (path,) = [f"log/{name}" for name in self.disk.list_directory("log") if name.endswith(".log")]
        self.file = self.disk.open(path)
        self.all = [self.entries(), self.entries()]
        self.count = 0
        plain = SimFile.read

        def read(file: SimFile, offset: int, size: int) -> bytes:
            self.count += 1
            return plain(file, offset, size)

        monkeypatch.setattr(SimFile, "read", read)

    def entries(self) -> list[int]:
        self.reader.scan(1, 5)
        return [entry.index for entry in (*self.log.entries(1, 5), *self.reader.entries(1, 5))]


def test_what_was_read_once_is_not_read_again(monkeypatch: pytest.MonkeyPatch) -> None:
    with remembered_checks():
        reads = Reads(monkeypatch)
        assert reads.all == [[1, 2, 3, 4, 5] * 2] * 2
        reads.entries()
        assert reads.count == 0
        reads.log.append(RECORD, 1, 0)
        reads.entries()
        assert reads.count == 0, "what is written behind a record leaves it as it was"


@pytest.mark.parametrize("entry", range(1, 6))
def test_a_changed_byte_is_noticed_by_all_who_have_read_the_record(entry: int, monkeypatch: pytest.MonkeyPatch) -> None:
    with remembered_checks():
        reads = Reads(monkeypatch)
        offset = 64 + (entry - 1) * len(RECORD) + 60
        (byte,) = reads.file.data[offset : offset + 1]
        reads.file.write(offset, bytes([byte ^ 1]))
        for read in (reads.log.entries, reads.reader.entries, reads.reader.scan):
            with pytest.raises(CorruptLog) as found:
                read(1, 5)
            assert found.value.offset == 64 + (entry - 1) * len(RECORD)


def test_what_a_loss_of_power_took_is_not_remembered(monkeypatch: pytest.MonkeyPatch) -> None:
    kept = set()
    for seed in range(30):
        with remembered_checks(), monkeypatch.context() as patch:
            reads = Reads(patch, seed)
            before = reads.file.data
            reads.disk.lose_power()
            kept.add(reads.file.data == before)
            if reads.file.data != before:
                with pytest.raises(CorruptLog):
                    reads.log.entries(1, 5)
    assert kept == {False, True}


def test_outside_nothing_is_remembered() -> None:
    plain = SegmentFile.record
    with remembered_checks():
        assert SegmentFile.record is not plain
    assert SegmentFile.record is plain
