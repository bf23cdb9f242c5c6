"""Backup: links what never changes, copies the rest, and leaves nothing that looks like a copy when it fails."""

from __future__ import annotations

import errno
import os
from pathlib import Path
from typing import Any

import pytest

from raftchat import _log
from raftchat.backup import backup as backups
from raftchat.backup.backup import ATTEMPTS, backup
from raftchat.backup.directory_writer import NewCluster
from raftchat.backup.restore import restore
from raftchat.backup.verify import verify
from raftchat.datadir import segment_files, segment_records, snapshot
from raftchat.datadir.errors import StorageError
from tests.support.storage.data_dir import URLS, DataDir, contents, new_segment_id


@pytest.fixture
def filled(tmp_path: Path) -> DataDir:
    directory = DataDir(tmp_path / "node")
    directory.post("a", 90)
    directory.seal()
    directory.post("b", 90)
    return directory


def clean(path: Path) -> bool:
    report = verify(str(path))
    return not (report.corrupt or report.unreadable or report.notes)


def active(directory: DataDir) -> Path:
    return Path(directory.log.segments()[-1].path)


def test_of_a_log_in_use(filled: DataDir, tmp_path: Path) -> None:
    copy = tmp_path / "copy"
    made = backup(str(filled.path), str(copy))
    name = active(filled).name
    assert (made.copied, made.last_index) == (2, 180)
    others = [path for path in (copy / "log").iterdir() if path.name != name] + list((copy / "snapshots").iterdir())
    assert made.linked == len(others) > 10
    for path in (copy / "log").iterdir():
        assert path.samefile(filled.path / "log" / path.name) == (path.name != name)
        assert path.stat().st_mode & 0o777 == 0o600
    assert clean(copy)
    # What is written afterwards is not in it.
    filled.post("b", 90)
    assert clean(copy)
    assert verify(str(copy)).last_index == 180


def test_whole_records_only(filled: DataDir, tmp_path: Path) -> None:
    """A record that is being written when it is read."""
    path = active(filled)
    end = len(path.read_bytes().rstrip(b"\0"))
    with path.open("r+b") as file:
        file.seek(end + 64)
        file.write(b"the end of something")
    made = backup(str(filled.path), str(tmp_path / "copy"))
    assert made.last_index == 180
    assert clean(tmp_path / "copy")


@pytest.fixture
def other_file_system(monkeypatch: pytest.MonkeyPatch) -> None:
    """Nothing can be linked."""

    def refusing(*_: Any) -> None:
        raise OSError(errno.EXDEV, "Invalid cross-device link")

    monkeypatch.setattr(os, "link", refusing)


@pytest.mark.usefixtures("other_file_system")
def test_on_another_file_system(filled: DataDir, tmp_path: Path) -> None:
    told: list[tuple[int, int]] = []
    made = backup(str(filled.path), str(tmp_path / "copy"), lambda done, total: told.append((done, total)))
    assert made.linked == 0
    assert told[-1][0] == told[-1][1] > 0
    assert clean(tmp_path / "copy")
    assert not (tmp_path / "copy" / "identity").samefile(filled.path / "identity")


def test_what_is_kept_for_other_copies_only_is_left_out(filled: DataDir, tmp_path: Path) -> None:
    filled.remove("a")
    retired = filled.compact(0, 1)
    for _ in range(3):
        filled.post("b", 10)
        filled.seal()
    backup(str(filled.path), str(tmp_path / "copy"))
    filled.close()
    assert clean(tmp_path / "copy")
    names = set(os.listdir(tmp_path / "copy" / "log"))
    assert names.isdisjoint(os.path.basename(path) for path in retired)
    assert {segment.name for segment in map(Path, retired)} <= set(os.listdir(filled.path / "log"))
    assert len(os.listdir(tmp_path / "copy" / "snapshots")) == 2
    for newest in (True, False):
        if not newest:
            os.unlink(snapshot.paths(str(tmp_path / "copy" / "snapshots"))[0])
        new = tmp_path / f"new {newest}"
        restore(str(tmp_path / "copy"), str(new), NewCluster(1, URLS, lambda old: old + 1, new_segment_id, 1 << 20))
        assert {room: list(messages) for room, messages in contents(new).items()} == {"b": list(filled.posts["b"])}


@pytest.mark.slow
@pytest.mark.usefixtures("other_file_system")
def test_what_was_replaced_and_removed_meanwhile_costs_no_file_twice(
    filled: DataDir, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It takes longer than the grace, again and again."""
    for _ in range(ATTEMPTS + 2):
        filled.post("b", 30)
        filled.seal()
    copied, gone = list[str](), list[str]()
    copy = backups._Copy._copy

    def slow(self: backups._Copy, source: str, destination: str) -> None:
        for at, segment in enumerate(filled.log.segments()[:-1]):
            if segment.path == source and not segment.revision:
                gone.extend(filled.compact(at, at))
                os.unlink(source)
        copy(self, source, destination)
        copied.append(source)

    monkeypatch.setattr(backups._Copy, "_copy", slow)
    made = backup(str(filled.path), str(tmp_path / "copy"))
    assert clean(tmp_path / "copy")
    assert made.last_index == filled.log.last_index
    assert len(gone) > ATTEMPTS
    assert len(copied) == len(set(copied))


def test_never_over_something(filled: DataDir, tmp_path: Path) -> None:
    (tmp_path / "copy").mkdir()
    (tmp_path / "copy" / "mine").touch()
    with pytest.raises(StorageError, match="is not empty"):
        backup(str(filled.path), str(tmp_path / "copy"))
    assert os.listdir(tmp_path / "copy") == ["mine"]
    with pytest.raises(StorageError, match="lies within"):
        backup(str(filled.path), str(filled.path / "copy"))
    with pytest.raises(StorageError, match="it has no identity file"):
        backup(str(tmp_path / "copy"), str(tmp_path / "other"))


def test_into_a_new_disks_mount_point(filled: DataDir, tmp_path: Path) -> None:
    (tmp_path / "copy" / "lost+found").mkdir(parents=True)
    backup(str(filled.path), str(tmp_path / "copy"))
    assert clean(tmp_path / "copy")


def everything(directory: Path) -> dict[str, bytes]:
    return {str(path): path.read_bytes() for path in directory.rglob("*") if path.is_file()}


@pytest.mark.parametrize("way", ["", ".", "log/..", "./", "log", "../link", "../link/new", "../node/log/new", ".."])
def test_never_into_the_node_itself(way: str, filled: DataDir, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Whatever way leads there. "" is a variable that is not set."""
    (tmp_path / "link").symlink_to("node")
    before = everything(tmp_path)
    monkeypatch.chdir(filled.path)
    with pytest.raises(StorageError, match=r"itself|lies within|contains|names no directory"):
        backup(".", way)
    assert everything(tmp_path) == before


@pytest.mark.parametrize("way", ["", ".", "incoming", "log/new"])
def test_never_into_another_node(way: str, filled: DataDir, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    DataDir(tmp_path / "other").post("c", 3)
    before = everything(tmp_path)
    monkeypatch.chdir(tmp_path / "other")
    with pytest.raises(StorageError, match=r"node's data|names no directory"):
        backup(str(filled.path), way)
    assert everything(tmp_path) == before


def test_removes_nothing_that_it_did_not_make(filled: DataDir, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Between two tries somebody else puts a file there."""
    link, theirs = os.link, tmp_path / "copy" / "log" / "notes"

    def failing(source: str, destination: str) -> None:
        if not theirs.exists():
            theirs.write_text("mine")
            raise FileNotFoundError(source)
        link(source, destination)

    monkeypatch.setattr(os, "link", failing)
    backup(str(filled.path), str(tmp_path / "copy"))
    assert theirs.read_text() == "mine"


def test_two_at_once_into_one_directory(filled: DataDir, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The second finds it empty, and then it is not."""
    monkeypatch.setattr(backups, "require_empty", lambda directory: None)
    backup(str(filled.path), str(tmp_path / "copy"))
    before = everything(tmp_path)
    with pytest.raises(StorageError, match="another process"):
        backup(str(filled.path), str(tmp_path / "copy"))
    assert everything(tmp_path) == before


def test_a_segment_that_goes_away_while_it_is_copied(
    filled: DataDir, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The grace of what was replaced may end just then: from the start."""
    filled.remove("a")
    retired = filled.compact(0, 1)
    link = os.link

    def slow(source: str, destination: str) -> None:
        for path in retired:
            if os.path.exists(path):
                os.unlink(path)
        link(source, destination)

    monkeypatch.setattr(os, "link", slow)
    backup(str(filled.path), str(tmp_path / "copy"))
    assert clean(tmp_path / "copy")
    assert not [path for path in retired if (tmp_path / "copy" / "log" / Path(path).name).exists()]


def test_a_corrupt_log_is_named_and_leaves_no_copy(filled: DataDir, tmp_path: Path) -> None:
    path = active(filled)
    filled.post("b")  # which says that what came before it is durable
    assert active(filled) == path
    data = path.read_bytes()
    with path.open("r+b") as file:
        file.seek(70)
        file.write(bytes([data[70] ^ 1]))
    with pytest.raises(_log.CorruptLog, match=path.name):
        backup(str(filled.path), str(tmp_path / "copy"))
    assert not (tmp_path / "copy" / "identity").exists()


def test_a_full_disk_leaves_no_copy(filled: DataDir, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def full(*_: Any) -> None:
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr(os, "link", full)
    with pytest.raises(OSError, match="No space left"):
        backup(str(filled.path), str(tmp_path / "copy"))
    assert not (tmp_path / "copy" / "identity").exists()


def test_not_while_a_snapshot_is_being_put_in_place(filled: DataDir, tmp_path: Path) -> None:
    """Of a node that was killed just then the log may be nowhere: a copy without it would look whole."""
    (filled.path / "log").rename(filled.path / "log.replaced")
    (filled.path / "incoming" / "log").mkdir(parents=True)
    (filled.path / "incoming" / "complete").write_text('{"Index":1}')
    with pytest.raises(StorageError, match="put in place"):
        backup(str(filled.path), str(tmp_path / "copy"))
    assert not (tmp_path / "copy").exists()


def test_a_segment_that_shrinks_while_it_is_copied_ends_the_copy(filled: DataDir) -> None:
    path = active(filled)
    filled.close()
    with segment_records.Records(segment_files.read_header(str(path))) as records:
        records.walk()
        os.truncate(path, 0)
        with pytest.raises(OSError, match="became shorter"):
            next(records.contents())
