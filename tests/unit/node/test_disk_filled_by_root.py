"""Files of a node's own user, on an ext4 whose reserve root has used up. Freed blocks do not come back."""

from __future__ import annotations

import contextlib
import os

import pytest

from raftchat.datadir import ballast, incarnation
from raftchat.datadir.files import write_durably
from raftchat.datadir.lock import DirectoryLock
from raftchat.log import ballast_parts
from tests.support.nodes.small_disk import NODE_USER, disk, fill_as_root, use_up_inodes

__all__ = ["disk"]

MIB = 1 << 20
SEGMENT_BYTES = 2 * MIB


@contextlib.contextmanager
def as_user(disk):
    os.seteuid(NODE_USER)
    try:
        yield str(disk / "node")
    finally:
        os.seteuid(0)


def make_ballast(data_dir):
    assert ballast.make(data_dir, 3 * SEGMENT_BYTES, 0)
    ballast.divide(data_dir, SEGMENT_BYTES)
    assert ballast.size_bytes(data_dir) == 3 * SEGMENT_BYTES


def test_directory_can_be_locked_again_on_a_full_disk(disk):
    with as_user(disk) as data_dir:
        DirectoryLock(data_dir).close()
    fill_as_root(disk)
    with as_user(disk) as data_dir:
        DirectoryLock(data_dir).close()
    assert (disk / "node" / "LOCK").read_text().startswith(f"{os.getpid()} ")


def test_empty_lock_file_on_a_full_disk_spends_the_ballast_or_fails_with_advice(disk):
    """Version 0.5.0 leaves an empty lock file when it fails to start."""
    (disk / "node" / "LOCK").touch()
    ballast.make(str(disk / "node"), MIB, 0)
    fill_as_root(disk)
    DirectoryLock(str(disk / "node")).close()
    assert ballast.size_bytes(str(disk / "node")) == ballast.SPENT_BYTES
    os.truncate(disk / "node" / "LOCK", 0)
    fill_as_root(disk)
    with pytest.raises(OSError, match=r"until `df` shows it as available.*LOCK"):
        DirectoryLock(str(disk / "node"))


def test_dividing_the_ballast_takes_no_more_space_and_can_be_repeated(disk):
    with as_user(disk) as data_dir:
        make_ballast(data_dir)
        parts = ballast_parts.listed(data_dir)
        make_ballast(data_dir)
        assert ballast_parts.listed(data_dir) == parts
    assert parts[-1][0] == SEGMENT_BYTES
    assert sum(each.stat().st_blocks * 512 for each in (disk / "node").rglob("*")) < 3.05 * SEGMENT_BYTES


def test_spending_the_ballast_deletes_its_parts_if_the_node_can_use_the_freed_space(disk):
    with as_user(disk) as data_dir:
        make_ballast(data_dir)
        ballast.spend(data_dir)
        assert (ballast.size_bytes(data_dir), ballast_parts.listed(data_dir)) == (ballast.SPENT_BYTES, [])


@pytest.mark.parametrize("exhaust", [fill_as_root, use_up_inodes])
def test_identity_may_use_ballast_parts_at_once_but_snapshots_only_after_spending(disk, exhaust):
    with as_user(disk) as data_dir:
        make_ballast(data_dir)
        os.mkdir(f"{data_dir}/snapshots")
    exhaust(disk)
    with as_user(disk) as data_dir:
        write_durably(f"{data_dir}/identity", b"small")
        with pytest.raises(OSError, match="No space"):
            write_durably(f"{data_dir}/snapshots/one", b"x" * 100_000)
        assert ballast.make_room(data_dir)
        write_durably(f"{data_dir}/snapshots/one", b"x" * 100_000, read_back=True)
    assert (disk / "node" / "identity").read_bytes() == b"small"


@pytest.mark.parametrize("user", ["nobody", "a reader", "a backup"])
def test_compaction_reuses_a_retired_segment_only_if_it_is_neither_open_nor_linked(disk, user):
    with as_user(disk) as data_dir:
        make_ballast(data_dir)
        os.mkdir(f"{data_dir}/log")
        write_durably(old := f"{data_dir}/log/old.log", b"x" * SEGMENT_BYTES)
    fill_as_root(disk)
    with as_user(disk) as data_dir, contextlib.ExitStack() as stack:
        ballast.spend(data_dir)
        ballast_parts.keep_retired(old)
        if user == "a reader":
            stack.enter_context(open(old, "rb"))
        elif user == "a backup":
            os.link(old, f"{data_dir}/backup.log")
        inode = os.stat(old).st_ino
        os.unlink(old)
        stack.callback(os.close, fd := ballast_parts.create_compacted(f"{data_dir}/log/new.tmp", MIB))
        assert os.pwrite(fd, b"y" * MIB, 0) == MIB
        ballast_parts.free_rest(fd, MIB)
        assert (os.fstat(fd).st_size, os.fstat(fd).st_ino == inode) == (MIB, user == "nobody")


def test_root_leaves_no_temporary_file_that_the_node_could_not_replace(disk):
    (disk / "node" / "hard-state").touch()
    incarnation.begin(str(disk / "node"), incarnation.COPIED)
    fill_as_root(disk)
    assert incarnation.trust(str(disk / "node"))
    assert sorted(os.listdir(disk / "node")) == ["hard-state", "life"]
