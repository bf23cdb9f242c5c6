"""Disk space for snapshots: one that does not fit never fills the disk, and a partial one yields its
space to the log.
"""

from __future__ import annotations

import errno
from collections.abc import Callable
from pathlib import Path

import pytest

from raftchat.config import MIB, Config
from raftchat.datadir.incoming import Incoming
from raftchat.peers.snapshot_space import DISK_CHECKS_MAX, RESERVE_SEGMENTS, NoSpace, SnapshotSpace
from tests.support.storage.store import open_store, small_config

CONFIG = Config(segment_size_bytes=1 * MIB)
RESERVE_BYTES = RESERVE_SEGMENTS * MIB


class Disk:
    """What others have left free on it, and how long was waited."""

    def __init__(self, data_dir: Path, free_bytes: int) -> None:
        self.incoming = Incoming(str(data_dir))
        self.free_bytes = free_bytes
        self.own_bytes = 0
        self.room = SnapshotSpace(CONFIG, self.incoming, lambda: self.free_bytes, lambda: self.own_bytes)
        self.waits: list[float] = []
        self.then: Callable[[], object] = lambda: None

    def wait(self, seconds: float) -> bool:
        self.waits.append(seconds)
        self.then()
        return False

    def fail(self, snapshot_bytes: int) -> NoSpace:
        with pytest.raises(NoSpace) as refused:
            self.room.require(snapshot_bytes)
        return refused.value


def gather(data_dir: Path, size_bytes: int, index: int = 9) -> Path:
    """So much came of the snapshot of that entry."""
    gathering = Incoming(str(data_dir))
    gathering.begin(b'{"Index":%d}' % index, {"log/1.log": (1, 3)})
    (data_dir / "incoming" / "log" / "1.log.part").write_bytes(b"x" * size_bytes)
    return data_dir / "incoming"


def test_it_has_to_fit_beside_the_log_with_its_indexes_and_a_reserve(tmp_path: Path) -> None:
    disk = Disk(tmp_path, 90 * MIB + RESERVE_BYTES)
    disk.room.require(80 * MIB)
    disk.free_bytes -= 1
    words = str(disk.fail(80 * MIB))
    assert "it takes 90.0 MiB" in words
    assert f"the disk of {tmp_path} has 90.0 MiB for it" in words
    assert "give this node a larger disk" in words


def test_what_came_of_it_before_need_not_fit_again(tmp_path: Path) -> None:
    disk = Disk(tmp_path, RESERVE_BYTES + 7 * MIB)
    disk.fail(8 * MIB)
    gather(tmp_path, 2 * MIB)
    disk.room.require(8 * MIB)


def test_without_room_the_sender_is_asked_often_enough_to_send_entries_and_then_seldom(tmp_path: Path) -> None:
    disk = Disk(tmp_path, 0)
    for _ in range(CONFIG.transfer_attempts_max):
        disk.room.pause(disk.fail(MIB), disk.wait)
    assert disk.waits == [CONFIG.transfer_retry_ms / 1000] * CONFIG.transfer_attempts_max
    disk.waits.clear()
    disk.room.pause(disk.fail(MIB), disk.wait)
    assert disk.waits == [CONFIG.store_retry_ms / 1000] * DISK_CHECKS_MAX


def test_the_log_goes_first_if_both_do_not_fit_but_not_at_once(tmp_path: Path) -> None:
    disk = Disk(tmp_path, 3 * MIB)
    disk.own_bytes = 10 * MIB
    for _ in range(CONFIG.transfer_attempts_max):
        assert "the local log will be deleted" in str(disk.fail(8 * MIB))
        assert not disk.room.should_discard_log()
        disk.room.pause(disk.fail(8 * MIB), disk.wait)
    assert disk.room.should_discard_log()
    assert "give this node a larger disk" in str(disk.fail(9 * MIB)), "10 MiB are free then, with the reserve"
    assert not disk.room.should_discard_log()


def test_the_sender_is_told_how_much_fits(tmp_path: Path) -> None:
    disk = Disk(tmp_path, RESERVE_BYTES + 9 * MIB)
    room_bytes = disk.room.available_bytes()
    assert room_bytes == 8 * MIB
    disk.room.require(room_bytes)
    disk.fail(room_bytes + 8)


def test_once_there_is_room_it_is_tried_at_once(tmp_path: Path) -> None:
    disk = Disk(tmp_path, 0)
    for _ in range(CONFIG.transfer_attempts_max):
        disk.room.pause(disk.fail(MIB), disk.wait)
    disk.waits.clear()

    def freed() -> None:
        disk.free_bytes = 100 * MIB * (len(disk.waits) == 3)

    disk.then = freed
    disk.room.pause(disk.fail(MIB), disk.wait)
    assert len(disk.waits) == 3
    disk.room.require(MIB)


@pytest.mark.parametrize(("free_bytes", "stays"), [(RESERVE_BYTES - 1, False), (RESERVE_BYTES, True)])
def test_what_was_gathered_is_given_back_if_the_log_needs_the_room(
    tmp_path: Path, free_bytes: int, stays: bool
) -> None:
    gathered = gather(tmp_path, MIB)
    disk = Disk(tmp_path, free_bytes)
    disk.room.pause(OSError(errno.ENOSPC, "No space left on device"), disk.wait)
    assert gathered.exists() == stays
    assert disk.waits == [CONFIG.transfer_retry_ms / 1000]


def test_another_failure_costs_nothing_of_what_was_gathered(tmp_path: Path) -> None:
    gathered = gather(tmp_path, MIB)
    disk = Disk(tmp_path, 0)
    disk.room.pause(ConnectionResetError(errno.ECONNRESET, "Connection reset by peer"), disk.wait)
    assert gathered.exists()


def test_what_nobody_gathers_any_more_goes_when_the_disk_is_full(tmp_path: Path) -> None:
    store = open_store(tmp_path / "node", small_config())
    gathered = gather(store.path, 100, index=1000)
    store.post("general", 10)
    store.rounds(1)
    assert gathered.exists(), "a leader may offer it again"
    store.owner.full = True
    store.rounds(1)
    assert not gathered.exists()
    store.close()
