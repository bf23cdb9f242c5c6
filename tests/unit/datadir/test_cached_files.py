"""`read_if_cached` returns either the whole file or None."""

import os
import platform
import re
import subprocess

import pytest

from raftchat.datadir.cached_files import read_if_cached

pytestmark = pytest.mark.slow  # Needs a real disk: tmpfs cannot read without waiting.


def is_known_to_read_without_waiting(folder):
    """Ask the system and not `read_if_cached`, or the tests would be skipped if that never read anything."""
    kernel = tuple(map(int, re.findall(r"\d+", platform.release())[:2]))
    file_system = subprocess.check_output(["stat", "-f", "-c", "%T", folder], text=True).strip()
    return kernel >= (5, 12) and platform.libc_ver()[0] == "glibc" and file_system in ("ext2/ext3", "xfs", "btrfs")


@pytest.fixture
def path(tmp_path):
    if not is_known_to_read_without_waiting(tmp_path):
        pytest.skip("This kernel, C library or file system may be unable to read without waiting.")
    (tmp_path / "file").write_bytes(b"content")
    assert read_if_cached(str(tmp_path / "file"), 7) == b"content"
    return str(tmp_path / "file")


def test_a_missing_file_a_folder_and_a_file_of_another_size_are_not_read(path):
    others = (
        (f"{path}-missing", 7),
        (os.path.dirname(path), os.stat(os.path.dirname(path)).st_size),
        (path, 6),
        (path, 8),
    )
    assert [read_if_cached(*each) for each in others] == [None] * 4


def test_a_read_leaves_no_file_descriptor_open(path):
    before = set(os.listdir("/proc/self/fd"))
    assert [read_if_cached(path, size_bytes) for size_bytes in (7, 8)] == [b"content", None]
    assert set(os.listdir("/proc/self/fd")) <= before
