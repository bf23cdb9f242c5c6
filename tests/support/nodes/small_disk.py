"""Mounts a small disk for a node, and fills it."""

from __future__ import annotations

import contextlib
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.nodes.cluster import Cluster

DISK_BYTES = 8 << 20
TEXT = "m" * 30_000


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


def fill_all(cluster: Cluster) -> None:
    """Until nobody takes posts, whoever leads."""
    refused = 0
    for number in range(3000):
        answers = [node.post("general", f"{number} {TEXT}").status_code for node in cluster]
        assert set(answers) <= {201, 503, 507}
        refused = refused + 1 if set(answers) == {507} else 0
        if refused == 5:
            return
    raise AssertionError("the disks were never full")
