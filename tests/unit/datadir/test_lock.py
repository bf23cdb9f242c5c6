"""The directory lock allows one owner at a time."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from raftchat.datadir import hard_state, incarnation
from raftchat.datadir.errors import StorageError
from raftchat.datadir.lock import DirectoryLock, is_copy, still_locks

HOLD = "import sys; from raftchat.datadir.lock import DirectoryLock; l = DirectoryLock(sys.argv[1]); print('held', flush=True); sys.stdin.read()"  # noqa: E501


@pytest.mark.slow
def test_a_second_owner_is_refused_by_name_and_gets_in_once_the_first_is_gone(tmp_path: Path) -> None:
    with subprocess.Popen(
        [sys.executable, "-c", HOLD, str(tmp_path)], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as owner:
        assert owner.stdout is not None
        assert owner.stdout.readline() == b"held\n"
        with pytest.raises(StorageError, match=f"process {owner.pid}"):
            DirectoryLock(str(tmp_path))
        owner.kill()
        owner.wait()
    lock = DirectoryLock(str(tmp_path))
    assert (tmp_path / "LOCK").read_text().startswith(f"{os.getpid()} {(tmp_path / 'LOCK').stat().st_ino} ")
    lock.close()
    DirectoryLock(str(tmp_path)).close()


def test_a_copy_is_told_from_the_original(tmp_path: Path) -> None:
    original, copy = tmp_path / "original", tmp_path / "copy"
    original.mkdir()
    assert not is_copy(str(original))
    DirectoryLock(str(original)).close()
    shutil.copytree(original, copy)
    assert not is_copy(str(original))
    assert is_copy(str(copy))
    original.rename(tmp_path / "moved")
    assert not is_copy(str(tmp_path / "moved"))
    DirectoryLock(str(copy)).close()
    assert not is_copy(str(copy))


def test_a_copy_that_has_the_inode_number_of_the_original_is_one_all_the_same(tmp_path: Path) -> None:
    """On another new volume, which counts from the start as well."""
    DirectoryLock(str(tmp_path)).close()
    owner, inode, born_ns = (tmp_path / "LOCK").read_text().split()
    assert int(born_ns) > 10**18, "the file systems that tests run on tell it"
    (tmp_path / "LOCK").write_text(f"{owner} {inode} {int(born_ns) - 1}\n")
    assert is_copy(str(tmp_path))


@pytest.mark.parametrize(
    ("written", "copied"), [("1 {inode}\n", False), ("1 {inode}0\n", True), ("1\n", False), ("", False)]
)
def test_what_earlier_versions_wrote_is_understood(tmp_path: Path, written: str, copied: bool) -> None:
    path = tmp_path / "LOCK"
    path.touch()
    path.write_text(written.format(inode=path.stat().st_ino))
    assert is_copy(str(tmp_path)) == copied


@pytest.mark.parametrize("left_out", [["LOCK"], ["life"], ["LOCK", "life"]])
def test_a_copy_without_some_small_files_is_a_copy_all_the_same(tmp_path: Path, left_out: list[str]) -> None:
    original, copy = tmp_path / "original", tmp_path / "copy"
    original.mkdir()
    hard_state.create(str(original / "hard-state"))
    DirectoryLock(str(original)).close()
    incarnation.resume(str(original))
    hard_state.HardStateFile(hard_state.OsFile(str(original / "hard-state"))).write(1, 1, 0)
    shutil.copytree(original, copy, ignore=lambda directory, names: left_out)
    assert is_copy(str(copy))
    (original / "LOCK").unlink()
    assert not is_copy(str(original))
    for name in left_out:
        (copy / name).write_bytes(b"")
    assert is_copy(str(copy))


def test_an_owner_can_tell_that_its_directory_is_gone_or_another_one(tmp_path: Path) -> None:
    directory, moved = tmp_path / "d", tmp_path / "moved"
    directory.mkdir()
    lock = DirectoryLock(str(directory))
    assert still_locks(str(directory), lock.fd)
    directory.rename(moved)
    assert not still_locks(str(directory), lock.fd)
    assert still_locks(str(moved), lock.fd)
    shutil.copytree(moved, directory)
    assert not still_locks(str(directory), lock.fd)
    lock.close()
