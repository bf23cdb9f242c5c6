"""A node's ballast file: created whole or not at all, and whether a copy of it counts."""

from __future__ import annotations

import errno
import os
from pathlib import Path
from types import SimpleNamespace

import pytest

from raftchat.datadir import ballast

SIZE_BYTES = 1 << 20


def occupied_bytes(directory: Path) -> int:
    return (directory / ballast.FILE_NAME).stat().st_blocks * 512


def test_it_occupies_what_it_says_until_it_is_given_up(tmp_path: Path) -> None:
    directory = str(tmp_path)
    assert ballast.size_bytes(directory) == 0
    assert ballast.make(directory, SIZE_BYTES, 0)
    assert ballast.size_bytes(directory) == SIZE_BYTES <= occupied_bytes(tmp_path)
    assert ballast.make(directory, 2 * SIZE_BYTES, 0)
    assert ballast.size_bytes(directory) == 2 * SIZE_BYTES <= occupied_bytes(tmp_path)
    ballast.spend(directory)
    assert ballast.size_bytes(directory) == ballast.SPENT_BYTES
    assert occupied_bytes(tmp_path) <= 64 * 1024
    assert ballast.make(directory, SIZE_BYTES, 0)
    assert ballast.size_bytes(directory) == SIZE_BYTES


def test_it_is_not_made_where_too_little_would_be_left(tmp_path: Path) -> None:
    there = os.statvfs(tmp_path)
    assert not ballast.make(str(tmp_path), SIZE_BYTES, there.f_blocks * there.f_frsize)
    assert not os.listdir(tmp_path)


@pytest.mark.parametrize(("user", "is_made"), [(0, True), (1000, False)])
def test_what_a_file_system_keeps_for_root_is_room_for_root(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, user: int, is_made: bool
) -> None:
    """As ext4 does with 5 %. Posts of a node that runs as root had taken all of that; then they waited until as much
    was free again, and the ballast besides."""
    there = os.statvfs(tmp_path)
    kept = SimpleNamespace(f_bavail=0, f_bfree=there.f_bfree, f_frsize=there.f_frsize)
    monkeypatch.setattr(os, "statvfs", lambda path: kept)
    monkeypatch.setattr(os, "geteuid", lambda: user)
    assert ballast.make(str(tmp_path), SIZE_BYTES, 0) == is_made


def test_it_grows_where_blocks_cannot_be_reserved(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """There the C library writes into each block, and first reads what there is."""
    reserve = os.posix_fallocate

    def write(fd: int, offset: int, size_bytes: int) -> None:
        os.pread(fd, 1, offset)
        reserve(fd, offset, size_bytes)

    monkeypatch.setattr(os, "posix_fallocate", write)
    assert ballast.make(str(tmp_path), SIZE_BYTES, 0)
    assert ballast.make(str(tmp_path), 2 * SIZE_BYTES, 0)
    assert ballast.size_bytes(str(tmp_path)) == 2 * SIZE_BYTES


@pytest.mark.parametrize("before_bytes", [0, SIZE_BYTES, ballast.SPENT_BYTES])
def test_what_a_quota_refuses_leaves_it_as_it_was(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, before_bytes: int
) -> None:
    directory = str(tmp_path)
    if before_bytes:
        ballast.make(directory, SIZE_BYTES, 0)
    if before_bytes == ballast.SPENT_BYTES:
        ballast.spend(directory)
    allocate = os.posix_fallocate

    def refused(fd: int, offset: int, length: int) -> None:
        allocate(fd, offset, length // 2)
        raise OSError(errno.EDQUOT, os.strerror(errno.EDQUOT))

    monkeypatch.setattr(ballast.os, "posix_fallocate", refused)
    with pytest.raises(OSError, match="quota"):
        ballast.make(directory, 4 * SIZE_BYTES, 0)
    assert ballast.size_bytes(directory) == before_bytes


def test_a_copy_with_holes_is_none(tmp_path: Path) -> None:
    copy = tmp_path / "copy"
    copy.mkdir()
    ballast.make(str(tmp_path), SIZE_BYTES, 0)
    with open(copy / ballast.FILE_NAME, "wb") as file:
        file.truncate(SIZE_BYTES)
    assert ballast.size_bytes(str(copy)) == 0
    assert ballast.make(str(copy), SIZE_BYTES, 0)
    assert occupied_bytes(copy) >= SIZE_BYTES


def test_it_makes_room_once(tmp_path: Path) -> None:
    directory = str(tmp_path)
    assert not ballast.make_room(directory)
    ballast.make(directory, SIZE_BYTES, 0)
    assert ballast.make_room(directory)
    assert not ballast.make_room(directory)
    assert ballast.size_bytes(directory) == ballast.SPENT_BYTES


def test_one_that_cannot_be_given_up_makes_no_room(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A node that found no room to start then ended with this error, and without a word of what to do."""
    ballast.make(str(tmp_path), SIZE_BYTES, 0)

    def refuse(path: str, size_bytes: int) -> None:
        raise OSError(errno.EPERM, os.strerror(errno.EPERM))

    monkeypatch.setattr(os, "truncate", refuse)
    assert not ballast.make_room(str(tmp_path))
    assert ballast.size_bytes(str(tmp_path)) == SIZE_BYTES
