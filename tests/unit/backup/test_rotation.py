"""`backup --keep` deletes an old backup only after a valid new one of the same cluster exists."""

from __future__ import annotations

import io
import json
import subprocess
from datetime import UTC, datetime
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftchat import _log
from raftchat.backup import rotation
from raftchat.backup.backup import backup
from raftchat.backup.verify import verify
from raftchat.chat.files.attachments import attachment
from raftchat.cli import admin_sockets, main
from raftchat.cli.local_nodes import LocalNode
from raftchat.datadir import hard_state, identity, incarnation, removed
from raftchat.datadir.errors import StorageError
from raftchat.datadir.file_store import FileStore
from raftchat.datadir.lock import is_rotated_backup
from tests.support.nodes.cluster import raft_chat
from tests.support.storage.data_dir import DataDir, contents, flip, restored


@pytest.fixture
def node(tmp_path: Path) -> DataDir:
    return DataDir(tmp_path / "node")


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    return tmp_path / "backups"


def add(node: DataDir, folder: Path, *days: int) -> list[int]:
    """One post and one backup for each day. Returns the days that have a backup afterwards."""
    for day in days:
        node.post("a")
        with rotation.staged(str(node.path), folder) as new:
            backup(str(node.path), str(new))
            rotation.rotate(new, 2, datetime(2020, 1, day, tzinfo=UTC))
    return sorted(int(path.name[8:10]) for path in folder.glob("*Z"))


def test_the_newest_stay_and_so_does_what_is_not_dated(node: DataDir, folder: Path) -> None:
    (folder / rotation.INCOMPLETE / "log").mkdir(parents=True)
    (folder / "monday").mkdir()
    assert add(node, folder, 1, 2, 3, 4) == [3, 4]
    assert verify(str(folder / "latest")).last_index == 4
    assert (folder / "monday").exists()
    assert not (folder / rotation.INCOMPLETE).exists()


def test_a_clock_that_stands_or_goes_back_does_not_cost_the_new_one(node: DataDir, folder: Path) -> None:
    assert add(node, folder, 9, 9, 1) == [1, 9]
    assert verify(str(folder / "latest")).last_index == 3


def test_future_dated_backup_is_rotated_out_and_not_taken_for_the_newest(node: DataDir, folder: Path) -> None:
    def add_committed(day: int) -> list[int]:
        (node.path / hard_state.FILE_NAME).write_bytes(hard_state.initial(node.term, node.log.last_index))
        return add(node, folder, day)

    assert [add_committed(day) for day in (30, 2)][-1] == [2, 30]
    newest = rotation.newest_time(str(node.path), folder, datetime(2020, 1, 2, 1, tzinfo=UTC))
    assert newest == datetime(2020, 1, 2, tzinfo=UTC)
    assert add_committed(3) == [2, 3]


def test_another_cluster_does_not_rotate_them_away(node: DataDir, folder: Path, tmp_path: Path) -> None:
    add(node, folder, 1)
    assert add(DataDir(tmp_path / "other", ["http://127.0.0.1:1"]), folder, 2, 3, 4) == [1, 3, 4]


@pytest.mark.parametrize("has_same_id", [False, True])
def test_new_chat_of_a_lost_directory_replaces_no_backup(node, folder, tmp_path, has_same_id) -> None:
    def back_up(directory: Path):
        command = ["backup", str(folder), "--keep", "1", "--data-dir", str(directory)]
        return CliRunner().invoke(main, [*command, "--after-backup", f"echo >>{tmp_path}/copied"])

    node.post("a", 5)
    (node.path / hard_state.FILE_NAME).write_bytes(hard_state.initial(node.term, node.log.last_index))
    assert back_up(node.path).exit_code == 0
    anew = DataDir(tmp_path / "anew") if has_same_id else DataDir(tmp_path / "anew", ["http://127.0.0.1:1"])
    anew.post("a")
    refused = back_up(anew.path)
    assert (refused.exit_code, "`raft-chat restore` that backup" in refused.output) == (1, True)
    assert [verify(str(path)).last_index for path in (folder / "latest", *folder.glob("*Z"))] == [5, 5]
    assert (tmp_path / "copied").read_text() == "\n"
    (folder / "latest").rename(tmp_path / "former")
    assert back_up(anew.path).exit_code == 0


def test_longer_new_chat_of_a_cluster_with_the_same_id_replaces_no_backup(node, folder, tmp_path) -> None:
    def back_up(directory: DataDir, posts: int) -> int:
        directory.post("a", posts)
        command = ["backup", str(folder), "--keep", "1", "--data-dir", str(directory.path)]
        return CliRunner().invoke(main, command).exit_code

    anew = DataDir(tmp_path / "anew")
    anew.began_ms += 86_400_000
    for each in (node, anew):  # Every cluster begins with the same no-op, which has no time.
        each.log.append(_log.pack(1, b"", b""), each.term, 0)
    assert [back_up(node, 5), back_up(anew, 6)] == [0, 1]
    (folder / "latest").rename(tmp_path / "former")
    assert [back_up(anew, 1), back_up(anew, 1)] == [0, 0]
    assert sorted(verify(str(path)).last_index for path in folder.glob("*Z")) == [6, 9]


def test_restored_chat_takes_over_latest(node: DataDir, folder: Path, tmp_path: Path) -> None:
    add(node, folder, 1)
    runner, new = CliRunner(), str(tmp_path / "new")
    assert runner.invoke(main, ["restore", str(folder / "latest"), "--data-dir", new]).exit_code == 0
    assert runner.invoke(main, ["backup", str(folder), "--keep", "1", "--data-dir", new]).exit_code == 0
    assert identity.load(str(folder / "latest")) == identity.load(new)


def test_backup_does_not_guess_a_stopped_directory_beside_a_running_node(tmp_path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    DataDir(tmp_path / "raft-chat-1").post("a")
    running = [LocalNode("c1", 1, "http://127.0.0.1:12380", 0)]
    monkeypatch.setattr(admin_sockets, "running", lambda: running)
    refused = CliRunner().invoke(main, ["backup", "copy"])
    assert (refused.exit_code, "another node 1 runs at http://127.0.0.1:12380" in refused.output) == (2, True)
    running[0] = running[0]._replace(id=2)
    assert CliRunner().invoke(main, ["backup", "copy"]).exit_code == 0


def test_one_at_a_time(node: DataDir, folder: Path) -> None:
    with rotation.staged(str(node.path), folder), pytest.raises(StorageError, match="another backup"):
        add(node, folder, 1)


@pytest.mark.slow
def test_a_lost_file_ends_no_backups_and_its_last_copy_stays(node: DataDir, folder: Path, tmp_path: Path) -> None:
    digest, size_bytes = FileStore(node.path).add(io.BytesIO(b"photo"))
    value = f'"Files":{json.dumps([attachment(digest, "a", size_bytes)])},"User":"u","Message":""'
    node.log.append(_log.pack(_log.KIND_POST, b"a", value.encode(), b""), node.term, 1_700_000_000_000)
    add(node, folder, 1, 2)
    FileStore(node.path).remove(digest)
    node.post("a")
    command = [*raft_chat(), "backup", "--data-dir", node.path]
    done = subprocess.run([*command, folder, "--keep", "1", "--after-backup", "true"], capture_output=True)
    assert b"--after-backup has succeeded" in done.stdout
    assert (done.returncode, b"is kept" in done.stderr) == (4, True)
    assert [verify(str(path)).last_index for path in sorted(folder.glob("*Z"))] == [3, 4]
    single = subprocess.run([*command, tmp_path / "single"], capture_output=True)
    assert (single.returncode, b"missing or damaged in it: 1" in single.stderr) == (4, True)


@pytest.mark.slow
def test_a_damaged_backup_replaces_none(node: DataDir, folder: Path) -> None:
    add(node, folder, 1)
    node.post("a", 90)
    with open(node.log.segments()[1].path, "r+b") as segment:
        segment.seek(1000)
        segment.write(b"damage")
    done = subprocess.run([*raft_chat(), "backup", folder, "--keep", "1", "--data-dir", node.path], capture_output=True)
    assert done.returncode == 4
    assert b"the older ones stay" in done.stderr
    assert {path.name for path in folder.iterdir()} == {".lock", "2020-01-01T000000Z", "latest"}
    single = CliRunner().invoke(main, ["backup", str(folder.with_name("single")), "--data-dir", str(node.path)])
    assert (single.exit_code, "is kept, but damaged" in single.output) == (4, True)


@pytest.mark.slow
@pytest.mark.parametrize("is_removed", [True, False], ids=["removed", "wiped"])
def test_a_stopped_node_that_knows_it_is_behind_replaces_none(node: DataDir, folder: Path, is_removed: bool) -> None:
    add(node, folder, 1)
    if is_removed:
        removed.store(str(node.path), 2)
    else:
        incarnation.begin(str(node.path), incarnation.JOINED)
    done = subprocess.run([*raft_chat(), "backup", folder, "--keep", "1", "--data-dir", node.path], capture_output=True)
    assert (done.returncode, b"may be stale" in done.stderr) == (1, True)
    assert [path.name for path in folder.glob("*Z")] == ["2020-01-01T000000Z"]


def test_a_latest_that_is_no_backup_stays(node: DataDir, folder: Path) -> None:
    (folder / "latest/photos").mkdir(parents=True)
    with pytest.raises(StorageError, match="move it away"):
        add(node, folder, 1)
    assert (folder / "latest/photos").exists()


def test_only_the_newest_stale_backup_stays(node: DataDir, folder: Path) -> None:
    add(node, folder, 1)
    for day in (2, 3):
        with rotation.staged(str(node.path), folder) as new:
            backup(str(node.path), str(new))
            rotation.set_aside(new, datetime(2020, 1, day, tzinfo=UTC))
    assert sorted(path.name for path in folder.glob("2020*")) == ["2020-01-01T000000Z", "2020-01-03T000000Z-stale"]


@pytest.mark.slow
@pytest.mark.parametrize("torn", ["empty index", "postings", "hard state"])
def test_backup_succeeds_with_a_torn_index_or_hard_state(node: DataDir, folder: Path, torn: str) -> None:
    node.post("a", 90)
    node.seal()
    node.post("a")
    node.close()
    index = next((node.path / "log").glob("*.idx"))
    if torn == "hard state":
        flip(node.path / "hard-state", 20)
    else:
        index.write_bytes(b"" if torn == "empty index" else index.read_bytes()[:-8] + bytes(8))
    done = subprocess.run([*raft_chat(), "backup", folder, "--keep", "1", "--data-dir", node.path], capture_output=True)
    assert (done.returncode, index.name.encode() in done.stdout) == (0, torn != "hard state")
    report = verify(str(folder / "latest"))
    assert (report.corrupt, report.last_index) == ([], 91)
    restored(folder / "latest", folder.with_name("restored"))
    assert len(contents(folder.with_name("restored"))["a"]) == 91


def test_trust_refuses_a_dated_backup_and_commands_on_its_folder_suggest_latest(node: DataDir, folder: Path) -> None:
    def answer(*arguments: object) -> tuple[int, str]:
        result = CliRunner().invoke(main, [*map(str, arguments)])
        return result.exit_code, " ".join(result.output.split())

    assert answer("backup", folder, "--keep", 2, "--data-dir", node.path)[0] == 0
    code, said = answer("trust", folder / "latest")
    assert (code, "is a backup" in said, is_rotated_backup(str(folder / "latest"))) == (3, True, True)
    new = folder.with_name("new")
    for command in (("verify", folder), ("restore", folder, "--data-dir", new), ("export", new, "--data-dir", folder)):
        assert f"such as {folder}/latest" in answer(*command)[1]
