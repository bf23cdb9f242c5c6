"""`read_if_cached` returns either the whole file or None."""

import os

import pytest

from raftchat.datadir.cached_files import read_if_cached

pytestmark = pytest.mark.slow  # Needs a real disk: tmpfs cannot read without waiting.


@pytest.fixture
def path(tmp_path):
    (tmp_path / "file").write_bytes(b"content")
    if (data := read_if_cached(str(tmp_path / "file"), 7)) is None:
        pytest.skip("This kernel or file system cannot read without waiting.")
    assert data == b"content"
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
