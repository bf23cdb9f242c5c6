"""Incarnations: a directory detects whether it is still where its incarnation began."""

from __future__ import annotations

import os
import shutil
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import orjson
import pytest

from raftchat.backup.backup import backup
from raftchat.datadir import copy_detection, hard_state, identity, incarnation, lock
from raftchat.datadir.errors import StorageError
from tests.support.storage.data_dir import DataDir


@pytest.fixture
def directory(tmp_path: Path) -> str:
    path = tmp_path / "node"
    path.mkdir()
    hard_state.create(str(path / "hard-state"))
    identity.store(str(path), identity.bootstrap(1, ["http://127.0.0.1:1"]))
    return str(path)


@pytest.fixture
def told(monkeypatch: pytest.MonkeyPatch) -> Callable[[bool], None]:
    """Whether the file system tells times of birth from now on."""
    born_ns = copy_detection._born_ns

    def tell(tells: bool) -> None:
        monkeypatch.setattr(copy_detection, "_born_ns", born_ns if tells else lambda path: 0)

    return tell


def rewrite(directory: str, *without: str, **fields: Any) -> None:
    """`life` as it would be with these fields."""
    path = Path(directory, incarnation.FILE_NAME)
    value = {**orjson.loads(path.read_bytes().partition(b" ")[2]), **fields}
    body = orjson.dumps({name: value[name] for name in value if name not in without})
    path.write_bytes(b"%s %s\n" % (incarnation._checksum(body), body))


def renumber(directory: str) -> None:
    """As if the file system had given other inode numbers at the last mount."""
    there = incarnation.resume(directory)
    numbers = {"Directory": there.directory, "HardState": there.hard_state}
    rewrite(directory, **{name: [inode + 1000, born_ns] for name, (inode, born_ns) in numbers.items()})


def test_a_directory_that_never_ran_begins_whole(directory: str) -> None:
    first = incarnation.resume(directory)
    assert first.recovering == incarnation.NOT_RECOVERING
    assert 0 < first.incarnation < 2**61
    assert incarnation.resume(directory) == first


def test_a_new_one_recovers_until_told(directory: str) -> None:
    new = incarnation.begin(directory, incarnation.NEW)
    assert incarnation.resume(directory) == new
    whole = incarnation.end_recovery(directory, new)
    assert (whole.incarnation, whole.recovering) == (new.incarnation, incarnation.NOT_RECOVERING)
    assert incarnation.resume(directory) == whole


def test_a_copy_begins_another_life(directory: str, tmp_path: Path) -> None:
    first = incarnation.resume(directory)
    copy = shutil.copytree(directory, tmp_path / "copy")
    other = incarnation.resume(str(copy))
    assert other.recovering == incarnation.COPIED
    assert other.incarnation != first.incarnation
    assert incarnation.resume(str(copy)) == other, "and goes on with it"
    assert incarnation.resume(directory) == first


def test_a_copy_of_hard_links_is_noticed(directory: str, tmp_path: Path) -> None:
    """As `cp -al` and rsync with --link-dest make them: `hard-state` is the very file, the directory is another one."""
    incarnation.resume(directory)
    copy = shutil.copytree(directory, tmp_path / "copy", copy_function=os.link)
    assert os.path.samefile(os.path.join(directory, "hard-state"), os.path.join(copy, "hard-state"))
    assert incarnation.resume(str(copy)).recovering == incarnation.COPIED


def test_a_copy_that_was_put_back_is_noticed(directory: str, tmp_path: Path) -> None:
    incarnation.resume(directory)
    copy = shutil.copytree(directory, tmp_path / "copy")
    shutil.rmtree(directory)
    shutil.move(copy, directory)
    assert incarnation.resume(directory).recovering == incarnation.COPIED


def test_files_that_were_put_back_into_the_same_directory_are_noticed(directory: str, tmp_path: Path) -> None:
    """As rsync does: each file that differs is another one."""
    incarnation.resume(directory)
    old = os.path.join(directory, "hard-state")
    shutil.copy2(old, tmp_path / "copy")
    os.rename(tmp_path / "copy", old)
    assert incarnation.resume(directory).recovering == incarnation.COPIED


def test_a_moved_one_is_the_same(directory: str, tmp_path: Path) -> None:
    first = incarnation.resume(directory)
    os.rename(directory, tmp_path / "moved")
    assert incarnation.resume(str(tmp_path / "moved")) == first


@pytest.mark.parametrize("data", [b"", b"0123456789abcdef {}\n", b"nonsense", b"\xff" * 100])
def test_one_that_cannot_be_read_begins_another_life(directory: str, data: bytes) -> None:
    first = incarnation.resume(directory)
    Path(directory, incarnation.FILE_NAME).write_bytes(data)
    other = incarnation.resume(directory)
    assert other.recovering == incarnation.UNREADABLE
    assert other.incarnation != first.incarnation


@pytest.mark.parametrize("without", [(), ("Written",)])
def test_times_of_birth_that_become_known_are_no_copy(
    directory: str, tmp_path: Path, told: Callable[[bool], None], without: tuple[str, ...]
) -> None:
    """After an upgrade of the kernel or of ZFS; earlier versions did not write when."""
    told(False)
    first = incarnation.begin(directory, incarnation.NOT_RECOVERING)
    rewrite(directory, *without)
    told(True)
    now = incarnation.resume(directory)
    assert (now.incarnation, now.recovering) == (first.incarnation, incarnation.NOT_RECOVERING)
    assert now.directory[1] > 10**18, "a copy is known by it from now on"
    told(False)
    assert incarnation.resume(directory) == now, "nor are they forgotten"


@pytest.mark.parametrize("tells", [True, False])
def test_inode_numbers_that_were_given_anew_are_no_copy(
    directory: str, told: Callable[[bool], None], tells: bool
) -> None:
    """At each mount, as some network and user-space file systems do."""
    told(tells)
    first = incarnation.begin(directory, incarnation.NOT_RECOVERING)
    for _ in range(3):
        renumber(directory)
        assert incarnation.resume(directory).incarnation == first.incarnation


@pytest.mark.parametrize("without", [(), ("Written",)])
@pytest.mark.parametrize("tells", [(False, False), (False, True), (True, False)])
def test_a_copy_is_noticed_whatever_the_file_system_tells(
    directory: str, tmp_path: Path, told: Callable[[bool], None], tells: tuple[bool, bool], without: tuple[str, ...]
) -> None:
    told(tells[0])
    incarnation.resume(directory)
    rewrite(directory, *without)
    time.sleep(0.02)  # Files get the time of the last tick.
    copy = str(shutil.copytree(directory, tmp_path / "copy"))
    shutil.copytree(directory, tmp_path / "hard-state only")
    told(tells[1])
    assert incarnation.is_copy(copy)
    assert incarnation.resume(copy).recovering == incarnation.COPIED
    os.rename(tmp_path / "hard-state only" / "hard-state", os.path.join(directory, "hard-state"))
    assert incarnation.resume(directory).recovering == incarnation.COPIED


def test_a_copy_is_noticed_though_the_clock_was_ahead_when_its_life_was_written(
    directory: str, tmp_path: Path, told: Callable[[bool], None]
) -> None:
    told(False)
    incarnation.resume(directory)
    rewrite(directory, Written=time.time_ns() + 3600 * 10**9)
    copy = str(shutil.copytree(directory, tmp_path / "copy"))
    assert incarnation.is_copy(copy)
    told(True)
    assert incarnation.is_copy(copy)
    assert not incarnation.is_copy(directory)


def test_a_copy_that_lacks_its_life_is_noticed_by_its_next_owner(directory: str, tmp_path: Path) -> None:
    lock.DirectoryLock(directory).close()
    incarnation.resume(directory)
    copy = shutil.copytree(directory, tmp_path / "copy", ignore=shutil.ignore_patterns(incarnation.FILE_NAME))
    for there, found in ((str(copy), incarnation.MISSING), (directory, incarnation.NOT_RECOVERING)):
        lock.DirectoryLock(there).close()
        assert incarnation.resume(there).recovering == found
    os.unlink(os.path.join(directory, incarnation.FILE_NAME))
    lock.DirectoryLock(directory).close()
    assert incarnation.resume(directory).recovering == incarnation.NOT_RECOVERING, "the original has forgotten nothing"


@pytest.mark.parametrize("why", [incarnation.COPIED, incarnation.UNREADABLE, incarnation.MISSING])
def test_a_copy_that_is_trusted_counts(directory: str, why: str) -> None:
    copied = incarnation.begin(directory, why)
    assert incarnation.trust(directory)
    trusted = incarnation.resume(directory)
    assert (trusted.incarnation, trusted.recovering) == (copied.incarnation, incarnation.NOT_RECOVERING)
    assert not incarnation.trust(directory), "there is nothing left to do"


@pytest.mark.parametrize("why", [incarnation.NEW, incarnation.JOINED, incarnation.ROLLED_BACK])
def test_what_is_known_to_lack_something_cannot_be_trusted(directory: str, why: str) -> None:
    lacking = incarnation.begin(directory, why)
    with pytest.raises(StorageError, match=f"{why}; start the node, and it recovers"):
        incarnation.trust(directory)
    assert incarnation.resume(directory) == lacking


def test_a_birth_time_is_told(directory: str) -> None:
    """On the file systems that tests run on; without it a recycled inode number would do."""
    assert incarnation.resume(directory).directory[1] > 10**18


def test_a_backup_is_a_copy(tmp_path: Path) -> None:
    source = DataDir(tmp_path / "node")
    source.close()
    incarnation.resume(str(source.path))
    backup(str(source.path), str(tmp_path / "backup"))
    assert not lock.is_copy(str(tmp_path / "backup")), "but nothing is missing in it"
    assert incarnation.resume(str(tmp_path / "backup")).recovering == incarnation.COPIED
