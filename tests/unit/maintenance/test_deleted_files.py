"""Log files deleted while the node runs are restored, or the node exits. There are no false alarms."""

from __future__ import annotations

import asyncio
import os
import shutil
from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest

from raftchat import _log
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import delete_message
from raftchat.console.exits import CORRUPT, NodeFailed
from raftchat.datadir import file_rescue, incarnation, snapshot
from raftchat.datadir.hard_state import OsFile
from raftchat.maintenance.deleted_files import DeletedFileWatch
from tests.support.storage.data_dir import DataDir, new_segment_id


@pytest.fixture
def node(tmp_path: Path) -> DataDir:
    directory = DataDir(tmp_path / "node")
    for _ in range(3):
        directory.post("a", 20)
        directory.log.roll()
    directory.post("a", 5)
    return directory


def everything(directory: DataDir) -> dict[str, bytes]:
    return {str(path): path.read_bytes() for path in directory.path.rglob("*") if path.is_file()}


def check(directory: DataDir, settling: Callable[[], object] = lambda: None) -> list[Exception]:
    """`settling()`: what happens between the two looks. What the node ended with."""
    failures: list[Exception] = []

    async def sleep(_: float) -> None:
        settling()

    async def run() -> None:
        watch = DeletedFileWatch(str(directory.path), directory.log.segments, failures.append, sleep, lambda _: None)
        await watch.check(everything=True)

    asyncio.run(run())
    return failures


def test_nothing_is_done_while_all_is_there(node: DataDir) -> None:
    before = everything(node)
    assert check(node) == []
    assert everything(node) == before


@pytest.mark.parametrize("linked", [False, True], ids=["", "through a symbolic link"])
def test_a_sealed_segment_comes_back(node: DataDir, linked: bool, tmp_path: Path) -> None:
    if linked:
        (tmp_path / "link").symlink_to("node")
        node.log.close()
        node.path = tmp_path / "link"
        node.log = _log.Log(str(node.path / "log"), new_segment_id=new_segment_id, segment_size_bytes=4096)
    before = everything(node)
    for segment in node.log.segments()[:-1]:
        os.unlink(segment.path)
    assert check(node) == []
    assert everything(node) == before


@pytest.mark.parametrize("what", ["the file", "the directory", "moved", "at the end"])
def test_the_newest_snapshot_comes_back(node: DataDir, what: str, tmp_path: Path) -> None:
    """Without it a log that was compacted cannot be opened."""
    failures: list[Exception] = []
    watch = DeletedFileWatch(
        str(node.path), node.log.segments, failures.append, lambda _: asyncio.sleep(0), lambda _: None
    )
    asyncio.run(watch.check(everything=False))
    for number in range(3):  # The node itself removes all but the two newest.
        node.post("a", 2)
        newest = node.seal()
        snapshot.prune(str(node.path / "snapshots"), keep=1 if number == 2 else 2)
        asyncio.run(watch.check(everything=False))
    before = everything(node)
    if what == "moved":
        os.rename(newest, tmp_path / "moved")
    else:
        os.unlink(newest)
    if what == "the directory":
        (node.path / "snapshots").rmdir()
    if what != "at the end":
        asyncio.run(watch.check(everything=False))
        assert everything(node) == before
    watch.close()
    assert not failures
    assert everything(node) == before


@pytest.mark.parametrize("name", ["hard-state", "log/*"])
def test_what_is_written_to_comes_back_and_the_node_ends(node: DataDir, name: str) -> None:
    before = everything(node)
    held = OsFile(str(node.path / "hard-state"))
    for path in node.path.glob(name):
        path.unlink()
    (failure,) = check(node)
    held.close()
    assert isinstance(failure, NodeFailed)
    assert failure.code == CORRUPT
    assert "start the node again" in str(failure)
    assert everything(node) == before


@pytest.mark.parametrize("is_stopping", [False, True])
def test_a_restored_hard_state_does_not_make_the_directory_a_copy(node: DataDir, is_stopping: bool) -> None:
    before = incarnation.begin(str(node.path), incarnation.NOT_RECOVERING)
    held = OsFile(str(node.path / "hard-state"))
    (node.path / "hard-state").unlink()
    if is_stopping:
        DeletedFileWatch(str(node.path), node.log.segments, lambda error: None, pause=lambda seconds: None).close()
    else:
        check(node)
    held.close()
    assert incarnation.resume(str(node.path)).incarnation == before.incarnation


def test_another_file_in_place_of_the_active_one(node: DataDir) -> None:
    """As when a copy is put back while the node runs."""
    active = Path(node.log.segments()[-1].path)
    failures: list[Exception] = []

    async def run() -> None:
        watch = DeletedFileWatch(
            str(node.path), node.log.segments, failures.append, lambda _: asyncio.sleep(0), lambda _: None
        )
        await watch.check(everything=False)
        shutil.copy(active, f"{active}.new")
        os.rename(f"{active}.new", active)
        await watch.check(everything=False)

    asyncio.run(run())
    assert "restore a backup" in str(failures[0])


@pytest.mark.parametrize("what", ["LOCK", "."])
def test_a_directory_that_is_being_removed_is_left_alone(node: DataDir, what: str) -> None:
    def settling() -> None:
        if what == ".":
            shutil.rmtree(node.path)
        else:
            (node.path / what).unlink()

    os.unlink(node.log.segments()[-1].path)
    assert check(node, settling) == []
    assert not list(node.path.glob("log/*.tmp"))


@pytest.mark.parametrize("ending", [False, True], ids=["while it runs", "while it ends"])
def test_a_directory_that_takes_long_to_remove_is_left_alone(node: DataDir, ending: bool) -> None:
    """One large file after the other goes; what is put back meanwhile would stay behind."""
    going = [node.path / "hard-state", *sorted(node.path.glob("log/*")), node.path / "LOCK"]
    failures: list[Exception] = []

    def remove(_: float = 0) -> None:
        if going:
            going.pop(0).unlink()

    async def sleep(_: float) -> None:
        remove()

    remove()
    watch = DeletedFileWatch(str(node.path), node.log.segments, failures.append, sleep, remove)
    if ending:
        watch.close()
    else:
        asyncio.run(watch.check(everything=False))
    assert not failures
    assert not going
    assert not list(node.path.glob("log/*"))


@pytest.mark.parametrize("how", ["retention", "a cut", "a snapshot"])
def test_what_the_node_removes_itself_is_no_alarm(node: DataDir, monkeypatch: pytest.MonkeyPatch, how: str) -> None:
    """It goes after it was listed, and before it is looked for."""
    before = node.log.segments()

    async def late(function: Callable[..., object], *arguments: object) -> object:
        if node.log.segments() == before:
            if how == "retention":
                node.log.unlink(node.log.drop_prefix(before[0].last_index + 1))
            elif how == "a cut":
                node.log.truncate_suffix(before[0].last_index)
            else:
                node.log.reset(1000, 9, 1_800_000_000_000)
        return function(*arguments)

    monkeypatch.setattr(asyncio, "to_thread", late)
    assert check(node) == []
    assert {str(path) for path in node.path.glob("log/*.log")} == {segment.path for segment in node.log.segments()}
    assert len([segment for segment in before if not os.path.exists(segment.path)]) >= 1


def test_what_was_let_go_meanwhile_does_not_come_back(node: DataDir, monkeypatch: pytest.MonkeyPatch) -> None:
    """A segment without those around it would keep the log from being opened."""
    first = node.log.segments()[0]
    save = file_rescue.save

    def slow(path: str, size_bytes: int, known: int | None) -> str:
        saved = save(path, size_bytes, known)
        node.log.unlink(node.log.drop_prefix(first.last_index + 1))
        return saved

    monkeypatch.setattr(file_rescue, "save", slow)
    os.unlink(first.path)
    assert check(node) == []
    assert first.path not in everything(node)
    assert not list(node.path.glob("log/*.tmp"))


def test_without_room_the_node_goes_on_until_there_is_some(
    node: DataDir, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    """It holds the only copy."""
    before = everything(node)
    os.unlink(node.log.segments()[0].path)
    with monkeypatch.context() as full:
        full.setattr(file_rescue, "save", failing(28, "No space left on device"))
        assert check(node) == []
    assert "do not stop this node" in caplog.text
    assert check(node) == []
    assert everything(node) == before


def test_what_cannot_be_written_back_ends_the_node(node: DataDir, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(file_rescue, "save", failing(5, "Input/output error"))
    os.unlink(node.log.segments()[0].path)
    (failure,) = check(node)
    assert "Input/output error" in str(failure)
    assert "restore a backup" in str(failure)


def failing(number: int, why: str) -> Callable[..., str]:
    def fail(*_: object) -> str:
        raise OSError(number, why)

    return fail


def test_a_log_that_was_moved_away_can_be_moved_back(node: DataDir) -> None:
    """An empty directory in its place would take it in."""
    (node.path / "log").rename(node.path / "old")
    (failure,) = check(node)
    assert "put the files back" in str(failure)
    assert not (node.path / "log").exists()


def test_what_fails_because_files_were_removed_is_explained(node: DataDir) -> None:
    """The file set aside for the next segment is gone too, and the log may come upon that before the watch looks."""
    before = everything(node)
    watch = DeletedFileWatch(str(node.path), node.log.segments, lambda error: None, pause=lambda _: None)
    error = FileNotFoundError(2, "No such file or directory")
    assert watch.explained(error) is error
    held = OsFile(str(node.path / "hard-state"))
    node.log.prepare()
    for path in node.path.glob("log/*"):
        path.unlink()
    with pytest.raises(FileNotFoundError) as raised:
        node.log.roll()
    assert "start the node again" in str(watch.explained(raised.value))
    assert everything(node) == before
    held.close()


def test_what_was_removed_just_before_the_end_is_back_for_the_next_start(node: DataDir) -> None:
    before = everything(node)
    failures: list[Exception] = []
    watch = DeletedFileWatch(str(node.path), node.log.segments, failures.append, pause=lambda _: None)
    for path in node.path.glob("log/*"):
        path.unlink()
    watch.close()
    assert not failures
    assert everything(node) == before


def test_looks_go_on(node: DataDir) -> None:
    """What is written to each second, all else seldom; one that cannot be made changes nothing."""
    slept = 0

    async def sleep(_: float) -> None:
        nonlocal slept
        slept += 1
        if slept == 3:
            os.unlink(node.log.segments()[0].path)
        if slept == 20:
            raise asyncio.CancelledError

    run: Awaitable[None] = DeletedFileWatch(str(node.path), node.log.segments, lambda error: None, sleep).run()
    with pytest.raises(asyncio.CancelledError):
        asyncio.run(_await(run))
    assert os.path.exists(node.log.segments()[0].path)


async def _await(what: Awaitable[None]) -> None:
    await what


@pytest.mark.parametrize("moved", [False, True])
def test_a_file_of_the_table_comes_back(node: DataDir, tmp_path: Path, moved: bool) -> None:
    for command in (raise_level(3), delete_message(b"a", 5, 1)):
        node.log.append(_log.pack(*command), node.term, node.log.last_time_ms)
    node.seal()
    failures: list[Exception] = []
    watch = DeletedFileWatch(
        str(node.path), node.log.segments, failures.append, lambda _: asyncio.sleep(0), lambda _: None
    )
    asyncio.run(watch.check(everything=False))
    before = everything(node)
    (table,) = node.path.glob("snapshots/*.table")
    table.rename(tmp_path / "moved") if moved else table.unlink()
    asyncio.run(watch.check(everything=False))
    watch.close()
    assert not failures
    assert everything(node) == before
