"""The target of a restore: allowed locations, the space needed, and the error messages."""

from __future__ import annotations

import errno
import os
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftchat.backup.directory_writer import NewCluster
from raftchat.backup.restore import Restored, restore
from raftchat.cli import main
from raftchat.datadir import segment_files
from raftchat.datadir.errors import CorruptFile, StorageError
from tests.support.storage.data_dir import URLS, DataDir, flip, new_segment_id


@pytest.fixture
def node(tmp_path: Path) -> DataDir:
    directory = DataDir(tmp_path / "node", segment_size_bytes=8192)
    directory.post("a", 90)
    directory.seal()
    directory.post("a", 5)
    directory.close()
    return directory


def restored(source: Path, target: Path) -> Restored:
    """As the command does it."""
    return restore(str(source), str(target), NewCluster(1, URLS, lambda old: old + 1, new_segment_id))


def test_segments_are_as_large_as_in_the_copy(node: DataDir, tmp_path: Path) -> None:
    restored(node.path, tmp_path / "new")
    newest = max((tmp_path / "new" / "log").glob("*.log"))
    assert segment_files.read_header(str(newest)).size_bytes == 8192


def test_a_full_disk_is_named_with_the_room_that_is_needed(
    node: DataDir, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def full(*_: object) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    monkeypatch.setattr(os, "posix_fallocate", full)
    with pytest.raises(StorageError, match=r"new: not enough disk space: up to .* are needed, 8.0 KiB of them .* free"):
        restored(node.path, tmp_path / "new")
    assert not (tmp_path / "new" / "log").exists()


def test_into_a_new_disks_mount_point(node: DataDir, tmp_path: Path) -> None:
    (tmp_path / "new" / "lost+found").mkdir(parents=True)
    assert restored(node.path, tmp_path / "new").messages == 95


def test_a_reason_is_given_once(tmp_path: Path) -> None:
    """Both snapshots stand on the same segment."""
    node = DataDir(tmp_path / "node")
    for _ in range(2):
        node.post("a", 60)
        node.seal()
    for retired in node.compact(0, 1):
        os.unlink(retired)
    (compacted, *_) = node.log.segments()
    node.close()
    flip(compacted.path, 300)
    with pytest.raises(CorruptFile, match=r"cannot be restored: .*--up-to-fault") as error:
        restored(node.path, tmp_path / "new")
    assert str(error.value).count("checksum does not match") == 1


def test_an_empty_path_is_wrong_usage(node: DataDir, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    result = CliRunner().invoke(main, ["restore", str(node.path), "--data-dir", ""])
    assert result.exit_code == 2
    assert os.listdir(tmp_path) == ["node"]


def test_the_command_tells_what_is_missing(node: DataDir, tmp_path: Path) -> None:
    first = min((node.path / "log").glob("*.log"))
    flip(first, 300)
    arguments = ["restore", str(node.path), "--data-dir", str(tmp_path / "new")]
    refused = CliRunner().invoke(main, arguments)
    assert refused.exit_code == 4
    result = CliRunner().invoke(main, [*arguments, "--up-to-fault"])
    assert result.exit_code == 0
    assert f"lost: {first}: byte 240: entry 2 in room 'a': the checksum does not match" in result.output
    assert "messages known to be missing: 1\n" in result.output
    assert "94 messages in 1 rooms" in result.output
