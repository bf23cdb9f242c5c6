"""Mounts a small disk for a node, and fills it."""

from __future__ import annotations

import contextlib
import itertools
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from raftchat.datadir import ballast
from tests.support.nodes.cluster import Cluster
from tests.support.waiting import wait_for

DISK_BYTES = 8 << 20
TEXT = "m" * 30_000
NODE_USER = 54321


@contextlib.contextmanager
def mounted(directory: Path, size_bytes: int = DISK_BYTES) -> Iterator[Path]:
    directory.mkdir()
    mount = ["mount", "-t", "tmpfs", "-o", f"size={size_bytes}", "tmpfs", str(directory)]
    if subprocess.run(mount, capture_output=True).returncode != 0:
        pytest.skip("a file system can be mounted by root only")
    try:
        yield directory
    finally:
        subprocess.run(["umount", "-l", str(directory)], check=True)


def wait_for_ballast(data_dir: Path) -> None:
    """Wait for the ballast if a segment is sealed. Fast posts would fill a small disk before it is made."""
    if len(list((data_dir / "log").glob("*.log"))) > 1:
        wait_for("the ballast", lambda: ballast.size_bytes(str(data_dir)) > 0)


def fill_all(cluster: Cluster, with_ballast: Sequence[Path] = ()) -> None:
    """Post until no node takes posts, whoever leads. `with_ballast`: data directories that need their ballast later."""
    refused = 0
    for number in range(3000):
        for data_dir in with_ballast:
            wait_for_ballast(data_dir)
        answers = [node.post("general", f"{number} {TEXT}").status_code for node in cluster]
        assert set(answers) <= {201, 503, 507}
        refused = refused + 1 if set(answers) == {507} else 0
        if refused == 5:
            return
    raise AssertionError("the disks were never full")


@contextlib.contextmanager
def mounted_ext4(scratch: Path, size_bytes: int, reserved_percent: int) -> Iterator[Path]:
    """Mount a new ext4 below `scratch`, with a folder `node` that belongs to `NODE_USER`."""
    image, directory = scratch / "ext4.image", scratch / "ext4"
    if not (shutil.which("mkfs.ext4") and os.geteuid() == 0 and os.path.exists("/dev/loop-control")):
        pytest.skip("this needs root, mkfs.ext4 and loop devices")
    directory.mkdir()
    with image.open("wb") as file:
        file.truncate(size_bytes)
    subprocess.run(["mkfs.ext4", "-q", "-b", "4096", "-N", "1024", "-m", str(reserved_percent), image], check=True)
    subprocess.run(["mount", "-t", "ext4", "-o", "loop,errors=remount-ro", image, directory], check=True)
    try:
        (directory / "node").mkdir()
        os.chown(directory / "node", NODE_USER, NODE_USER)
        yield directory
    finally:
        subprocess.run(["umount", "-l", directory], check=True)
        image.unlink()


def fill_as_root(directory: Path) -> Path:
    """Take every free block, also those that ext4 reserves for root. Returns the file that has them."""
    with (filler := directory / "filler").open("ab") as file:
        for step_bytes in (1 << 20, 4096):
            with contextlib.suppress(OSError):
                while True:
                    os.posix_fallocate(file.fileno(), filler.stat().st_size, step_bytes)
    assert os.statvfs(directory).f_bavail == 0
    return filler


def use_up_inodes(directory: Path) -> None:
    with contextlib.suppress(OSError):
        for number in itertools.count():
            (directory / f"empty-{number}").touch()
    assert os.statvfs(directory).f_ffree == 0


@pytest.fixture
def disk():
    """Yield a mounted ext4 whose reserve for root is larger than the ballast and all that the tests remove."""
    with tempfile.TemporaryDirectory(prefix="raft-chat-test-") as scratch:
        os.chmod(scratch, 0o755)
        with mounted_ext4(Path(scratch), 96 << 20, 40) as directory:
            yield directory
