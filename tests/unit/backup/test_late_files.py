"""A copy whose `files/` was listed before its log was read restores to the last state that has all its files."""

from __future__ import annotations

import io
import os
import shlex
import shutil
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path

import pytest

from raftchat import _log
from raftchat.backup.late_files import original_changed_ms
from raftchat.backup.verify import verify
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import KIND_POST, Command, delete_message, edit_message
from raftchat.chat.files.attachments import attachment
from raftchat.chat.files.commands import LOGO, set_picture
from raftchat.chat.messages.message import encode_post
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.datadir import identity, snapshot
from raftchat.datadir.file_store import FileStore
from tests.support.command_line import invoke
from tests.support.storage.data_dir import DataDir, as_copy
from tests.unit.backup.edited_directory import Node

EPOCH_MS = 1_700_000_000_000
"""An entry's time is this plus its index."""


class Busy(DataDir):
    say = Node.say

    def __init__(self, path: Path, level: int = 3) -> None:
        super().__init__(path)
        self.store = FileStore(path)
        self.say(raise_level(level))
        self.share(b"early", stored=True)
        self.post("a", 30)
        self.seal()
        self.post("a", 3)
        self.list_files()

    def file(self, data: bytes, *, stored: bool) -> str:
        return self.store.add(io.BytesIO(data))[0] if stored else sha256(data).hexdigest()

    def share(self, data: bytes, *, stored: bool = False, preview: bytes | None = None) -> int:
        file = attachment(self.file(data, stored=stored), "a", len(data))
        if preview is not None:
            file |= {"Preview": self.file(preview, stored=False), "PreviewSize": len(preview)}
        return self.say(Command(KIND_POST, b"a", encode_post("u", "", {"Files": [file]})))

    def list_files(self) -> None:
        """The copy tool reads the directory now, and so misses what comes later."""
        time_ns = (EPOCH_MS + self.log.last_index) * 1_000_000 + 1_000_000
        os.utime(self.store.directory, ns=(time_ns, time_ns))

    def copied(self, tmp_path: Path) -> Path:
        self.post("a", 2)
        self.close()
        return as_copy(self, tmp_path)


def restore(copy: Path, target: Path, *flags: str) -> tuple[ChatState, str]:
    result = invoke("restore", str(copy), "--data-dir", str(target), *flags)
    assert result.exit_code == 0, result.output
    return ChatState.decode(*snapshot.load_state(snapshot.paths(str(target / "snapshots"))[1])), result.output


def lacking(state: ChatState, directory: Path) -> set[str]:
    return set(state.files.shown()) - set(FileStore(directory).hashes())


def late_post(node: Busy) -> int:
    return node.share(b"late")


def late_preview(node: Busy) -> int:
    return node.share(b"early", preview=b"late")


def late_picture_of_a_link(node: Busy) -> int:
    id, preview = max(node.posts["a"]), {"Picture": {"Hash": 64 * "0", "Size": 1}}
    index = node.say(edit_message(b"a", id, 1, "u", "link", Config(), {"LinkPreview": preview}, amends=id))
    node.share(b"late")  # No message waits for that preview, so only this file is missed in the end.
    return index


def late_logo(node: Busy) -> int:
    return node.say(set_picture(LOGO, 64 * "0", 1))


def late_post_that_was_deleted(node: Busy) -> int:
    index = node.share(b"deleted")
    node.share(b"late")
    node.say(delete_message(b"a", index, 0))
    return index


@pytest.mark.parametrize("snapshots", [0, pytest.param(1, marks=pytest.mark.deep), 3])
@pytest.mark.parametrize(
    "late", [late_post, late_preview, late_picture_of_a_link, late_logo, late_post_that_was_deleted]
)
def test_a_restore_ends_before_the_first_late_file(tmp_path: Path, late: Callable[[Busy], int], snapshots: int) -> None:
    node = Busy(tmp_path / "node")
    node.post("a", 40)
    index = late(node)
    for _ in range(snapshots):
        node.post("a", 5)
        node.seal()
    copy = node.copied(tmp_path)
    state, output = restore(copy, tmp_path / "new")
    assert state.applied_index == index - 1
    assert state.rooms.message_count == 1 + sum(number < index for number in node.posts["a"])
    assert set(state.files.shown()) == {sha256(b"early").hexdigest()}
    assert not lacking(state, tmp_path / "new")
    assert f"entries left out: {node.log_last_index - index + 1}." in output
    (warning,) = verify(str(copy)).warnings
    assert f"a restore ends at entry {index - 1}" in str(warning)
    assert verify(str(tmp_path / "new")).warnings == []


def test_a_file_that_the_node_lacked_costs_no_message(tmp_path: Path) -> None:
    node = Busy(tmp_path / "node")
    node.share(b"lost long ago")
    node.post("a", 40)
    node.list_files()
    index = node.share(b"late")
    state, output = restore(node.copied(tmp_path), tmp_path / "new")
    assert state.applied_index == index - 1
    assert lacking(state, tmp_path / "new") == {sha256(b"lost long ago").hexdigest()}
    assert "files missing: 1" in output


def test_an_entry_that_is_older_than_a_copy_may_take_is_not_late(tmp_path: Path) -> None:
    node = Busy(tmp_path / "node")
    node.share(b"left out by the copy tool")
    node.log.append(_log.pack(_log.KIND_NOOP, b"", b""), node.term, EPOCH_MS + 2 * Config().delete_grace_ms)
    node.sync()
    node.close()
    state, output = restore(as_copy(node, tmp_path), tmp_path / "new")
    assert state.applied_index == node.log_last_index
    assert "files missing: 1" in output


@pytest.mark.parametrize("doubt", ["older nodes", "times not kept", "files left out", "the original"])
def test_no_message_is_left_out_without_evidence(tmp_path: Path, doubt: str) -> None:
    node = Busy(tmp_path / "node", level=2 if doubt == "older nodes" else 3)
    node.share(b"late")
    copy = node.copied(tmp_path)
    if doubt == "times not kept":
        os.utime(copy / "files")
    elif doubt == "files left out":
        shutil.rmtree(copy / "files")
    state, _ = restore(node.path if doubt == "the original" else copy, tmp_path / "new")
    assert state.applied_index == node.log_last_index


def test_the_operator_can_take_the_late_messages(tmp_path: Path) -> None:
    node = Busy(tmp_path / "node")
    node.share(b"late")
    copy = node.copied(tmp_path)
    flags = restore(copy, tmp_path / "whole")[1].partition("restore with ")[2].split()[:2]
    assert restore(copy, tmp_path / "all", *flags)[0].applied_index == node.log_last_index
    result = invoke("restore", str(copy), "--data-dir", str(tmp_path / "more"), "--up-to-entry", "9999")
    assert result.exit_code == 3
    assert not (tmp_path / "more" / identity.FILE_NAME).exists()


@pytest.mark.parametrize("first_has_times", [True, False])
def test_all_members_end_at_one_entry_although_a_copy_lost_its_times(tmp_path: Path, first_has_times: bool) -> None:
    node = Busy(tmp_path / "node")
    node.share(b"late")
    copy = node.copied(tmp_path)
    before = (copy / "files").stat()
    times = [(before.st_atime_ns, before.st_mtime_ns), (2 * before.st_mtime_ns,) * 2][:: 1 if first_has_times else -1]
    os.utime(copy / "files", ns=times[0])
    _, output = restore(copy, tmp_path / "1", "--cluster", "http://127.0.0.1:1,http://127.0.0.1:2")
    os.utime(copy / "files", ns=times[1])
    command = shlex.split(output.partition("node 2: raft-chat ")[2].splitlines()[0].replace("DIR", str(tmp_path / "2")))
    assert invoke(*command).exit_code == 0
    first, second = (identity.load(str(tmp_path / name)) for name in "12")
    assert first.cluster_id == second.cluster_id


def test_a_time_that_rsync_left_alone_counts_from_the_start_of_its_second(tmp_path: Path) -> None:
    store = FileStore(tmp_path)
    os.mkdir(store.directory)
    assert original_changed_ms(store) == store.changed_ms() // 1000 * 1000
    os.utime(store.directory, ns=((EPOCH_MS + 900) * 1_000_000,) * 2)
    assert original_changed_ms(store) == EPOCH_MS + 900


def test_an_export_ends_where_a_restore_does(tmp_path: Path) -> None:
    node = Busy(tmp_path / "node")
    node.share(b"late")
    copy = node.copied(tmp_path)
    result = invoke("export", str(tmp_path / "team.jsonl"), "--data-dir", str(copy))
    assert result.exit_code == 0, result.output
    assert f" {restore(copy, tmp_path / 'new')[0].rooms.message_count} messages" in result.stdout
    assert "their files are not in it" in result.stderr
