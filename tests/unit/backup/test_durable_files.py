"""The small files that commands write survive a power cut: content and name are flushed before the command returns."""

import os
from pathlib import Path

import pytest

from raftchat.cli import systemd
from raftchat.common import text_files
from raftchat.datadir import identity, last_backup, pings
from raftchat.peers import key_file
from tests.support.command_line import invoke
from tests.unit.backup.edited_directory import Node


@pytest.fixture
def durable(monkeypatch, tmp_path):
    """The paths that would exist after a power cut, in the order in which they became durable."""
    paths, flushed, fsync = [], set(), os.fsync

    def note(file):
        fd = file if isinstance(file, int) else file.fileno()
        fsync(fd)
        flushed.add(os.fstat(fd).st_ino)
        if (folder := Path(os.readlink(f"/proc/self/fd/{fd}"))).is_dir():
            paths.extend(path for path in folder.iterdir() if path.lstat().st_ino in flushed and path not in paths)

    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(os, "fsync", note)
    return paths


@pytest.mark.slow
def test_pings_are_paused_before_a_restored_node_can_start(durable, tmp_path):
    Node(tmp_path / "old", lambda node: node.post("c"))
    assert invoke("restore", "old", "--data-dir", "new").exit_code == 0
    assert durable.index(tmp_path / "new" / pings.PAUSED) < durable.index(tmp_path / "new" / identity.FILE_NAME)


def test_outcome_of_a_backup_is_durable(durable, tmp_path):
    Node(tmp_path / "old", lambda node: node.post("c"))
    assert invoke("backup", "copy", "--data-dir", "old").exit_code == 0
    assert tmp_path / "old" / last_backup.FILE_NAME in durable


@pytest.mark.parametrize(
    "write",
    [
        lambda path: key_file.make(str(path), bytes(32)),
        lambda path: text_files.write_private(str(path), "token"),
        lambda path: systemd.write(path, b"port = 1"),
    ],
    ids=["cluster key", "token or passwords", "unit or configuration"],
)
def test_output_file_of_a_command_is_durable(durable, tmp_path, write):
    write(tmp_path / "file")
    assert durable == [tmp_path / "file"]
