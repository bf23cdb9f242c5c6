"""The ballast file on a really full disk (a small tmpfs): removing data frees space without an operator's help."""

from __future__ import annotations

import errno
import itertools
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from raftchat import _log
from raftchat.chat.commands import remove_room
from raftchat.chat.retention.policy import Policy
from raftchat.config import KIB, Config
from raftchat.datadir import ballast
from raftchat.datadir.incoming import Incoming
from raftchat.maintenance import files
from tests.support.storage.store import Store, open_store, set_policy, small_config

DISK_BYTES = 6144 * KIB
SEGMENT_BYTES = 256 * KIB


@pytest.fixture
def disk(tmp_path: Path) -> Iterator[Path]:
    directory = tmp_path / "small"
    directory.mkdir()
    mount = ["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "tmpfs", str(directory)]
    if subprocess.run(mount, capture_output=True).returncode != 0:
        pytest.skip("a file system can be mounted by root only")
    yield directory
    subprocess.run(["umount", "-l", str(directory)], check=True)


def slow_config(**changes: Any) -> Config:
    """What is kept for copies stays for an hour."""
    times = {"delete_grace_ms": 3_600_000, "roll_interval_ms": 60_000}
    return small_config(segment_size_bytes=SEGMENT_BYTES, **times, **changes)


@pytest.fixture
def store(disk: Path) -> Store:
    return open_store(disk / "node", slow_config())


def free_bytes(path: Path) -> int:
    there = os.statvfs(path)
    return there.f_bavail * there.f_frsize


def post_until_full(store: Store) -> None:
    """In rooms that take turns; a file takes the last few bytes."""
    for number in itertools.count():
        try:
            store.post(("gone", "gone", "gone", "stays")[number // 10 % 4], size_bytes=3000)
        except OSError:
            (store.path / "filler").write_bytes(bytes(free_bytes(store.path)))
            store.owner.full = True
            return
        if number % 10 == 0:
            store.rounds(1, ms=10)


def held_bytes(store: Store) -> int:
    return ballast.size_bytes(str(store.path))


@pytest.mark.slow
def test_a_room_is_removed_on_a_full_disk_and_posts_go_on(store: Store, caplog: pytest.LogCaptureFixture) -> None:
    post_until_full(store)
    assert held_bytes(store) == 3 * SEGMENT_BYTES
    assert store.state.rooms.size_bytes > DISK_BYTES * 3 // 4, "posts had their place"
    stays = store.page("stays")
    store.owner.append(_log.pack(*remove_room(b"gone")))
    store.rounds(2)
    assert store.owner.waits
    for seconds in itertools.count():
        store.rounds(1, ms=1000)
        if not store.owner.waits:
            break
        assert seconds < 20
    assert store.page("stays") == stays
    store.rounds(20, ms=1000)
    assert held_bytes(store) == 3 * SEGMENT_BYTES
    for _ in range(50):
        store.post("stays", 10, size_bytes=3000)
        store.rounds(1, ms=1000)
    assert "without waiting for --delete-grace" in caplog.text


def test_a_room_is_removed_on_a_full_disk_to_which_nobody_posts(store: Store) -> None:
    """Other files filled it, or a majority of the nodes refuses posts: none came that would have found it full."""
    store.post("gone", 1000, size_bytes=3000)
    store.rounds(2, ms=10_000)
    store.post("stays", 10, size_bytes=3000)
    assert held_bytes(store) == 3 * SEGMENT_BYTES
    while store.opened.log.active_used_bytes < SEGMENT_BYTES * 3 // 4:
        store.post("stays", size_bytes=3000)
    (store.path / "filler").write_bytes(bytes(free_bytes(store.path)))
    store.rounds(5, ms=1000)
    assert held_bytes(store) == 3 * SEGMENT_BYTES, "there is nothing to win"
    store.owner.append(_log.pack(*remove_room(b"gone")))
    store.rounds(60, ms=10_000)
    assert free_bytes(store.path) > 4 * SEGMENT_BYTES
    assert held_bytes(store) == 3 * SEGMENT_BYTES
    assert not store.owner.waits


def test_posts_do_not_wait_for_what_was_only_not_tried_again_since_there_is_room(
    store: Store, caplog: pytest.LogCaptureFixture
) -> None:
    store.post("gone", 1000, size_bytes=3000)
    store.rounds(2, ms=10_000)
    while store.opened.log.active_used_bytes < SEGMENT_BYTES * 3 // 4:
        store.post("stays", size_bytes=3000)
    filler = store.path / "filler"
    filler.write_bytes(bytes(free_bytes(store.path)))
    store.rounds(5, ms=1000)
    store.owner.append(_log.pack(*remove_room(b"gone")))
    while "will be retried" not in caplog.text:
        store.rounds(1, ms=1000)
    filler.unlink()
    for _ in range(5):
        store.rounds(1, ms=10)
        assert not store.owner.waits


@pytest.mark.slow
def test_what_is_removed_little_by_little_never_needs_more_than_the_ballast(store: Store) -> None:
    """Each time two segments are sealed that are almost empty."""
    post_until_full(store)
    for number in range(40):
        store.owner.append(_log.pack(*remove_room(b"nothing")))
        store.owner.append(post_and_remove(number))
        store.rounds(12, ms=1000)
    assert store.owner.waits
    store.owner.append(_log.pack(*remove_room(b"gone")))
    store.rounds(20, ms=1000)
    assert not store.owner.waits


def post_and_remove(number: int) -> bytes:
    room = f"small-{number}".encode()
    post = _log.pack(_log.KIND_POST, room, b'"User":"u","Message":"m"')
    return post + _log.pack(*remove_room(room))


@pytest.mark.slow
def test_what_is_kept_for_copies_goes_when_the_disk_is_full_and_not_before(store: Store) -> None:
    for _ in range(4):
        store.post("gone", 100, size_bytes=3000)
        store.rounds(1, ms=10)
    store.owner.append(_log.pack(*remove_room(b"gone")))
    store.clock.now_ms += store.config.delete_grace_ms
    for _ in range(3):
        store.post("stays", 90, size_bytes=3000)
        store.rounds(4, ms=10)
    retired = store.opened.log.retired()
    assert retired
    store.rounds(5, ms=60_000)
    assert store.opened.log.retired() == retired, "there is room, and their hour is not over"
    post_until_full(store)
    store.rounds(3, ms=1000)
    assert not set(retired) & set(store.opened.log.retired())


@pytest.mark.parametrize("ballast_segments", [3, 0])
def test_what_is_kept_for_copies_and_members_that_are_away_goes_while_there_is_room_for_posts(
    disk: Path, ballast_segments: int, caplog: pytest.LogCaptureFixture
) -> None:
    """That the next segment found no room was the first sign, half a segment before posts were refused: too late if
    they came fast, or if what was to make room needed some itself."""
    store = open_store(disk / "node", slow_config(ballast_segments=ballast_segments))
    set_policy(store, Policy(max_messages=30))
    for _ in range(10):
        store.post("a", 40, size_bytes=3000)
        store.rounds(4, ms=5000)
    assert store.opened.log.first_index == 1
    (store.path / "filler").write_bytes(bytes(free_bytes(store.path) - 3 * SEGMENT_BYTES // 2))
    store.rounds(8, ms=store.config.store_retry_ms)
    assert store.opened.log.first_index > 1
    assert store.opened.log.retired() == []
    assert free_bytes(store.path) > 3 * SEGMENT_BYTES
    assert held_bytes(store) == ballast_segments * SEGMENT_BYTES
    assert "will be retried" not in caplog.text
    assert store.upkeep.due_ms > store.clock.now_ms, "then it rests"


def test_a_disk_is_filling_also_while_a_little_of_the_ballast_is_missing(store: Store) -> None:
    """As after it was given up and made again, or when the snapshots grew: copies kept their room for an hour."""
    for _ in range(4):
        store.post("a", 40, size_bytes=3000)
        store.rounds(4, ms=5000)
    assert held_bytes(store) == 3 * SEGMENT_BYTES
    ballast.spend(str(store.path))
    ballast.make(str(store.path), 3 * SEGMENT_BYTES - SEGMENT_BYTES // 8, 0)
    (store.path / "filler").write_bytes(bytes(free_bytes(store.path) - SEGMENT_BYTES))
    store.close()
    again = open_store(store.path, store.config, store.clock)
    again.rounds(2, ms=10_000)
    assert again.upkeep._ballast.is_filling


def with_ballast(store: Store) -> Store:
    for _ in range(4):
        store.post("a", 40, size_bytes=3000)
        store.rounds(4, ms=5000)
    assert held_bytes(store) == 3 * SEGMENT_BYTES
    return store


def test_a_ballast_that_was_deleted_is_made_again(store: Store) -> None:
    (with_ballast(store).path / "ballast").unlink()
    store.rounds(4, ms=10_000)
    assert held_bytes(store) == 3 * SEGMENT_BYTES
    assert not store.owner.waits


@pytest.mark.parametrize("why", [errno.ENOENT, errno.EPERM])
def test_posts_do_not_wait_for_a_ballast_that_could_not_be_given_up(
    store: Store, why: int, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    """They were refused from then on, with whatever room there was: a node that refuses posts counts as full, so it
    tried again with each round."""
    with_ballast(store)
    tries = []

    def refuse(data_dir: str) -> None:
        tries.append(data_dir)
        raise OSError(why, os.strerror(why))

    monkeypatch.setattr(ballast, "spend", refuse)
    if why == errno.ENOENT:
        (store.path / "ballast").unlink()
    store.owner.append(_log.pack(*remove_room(b"a")))
    store.rounds(1)
    store.owner.full = True
    store.rounds(5, ms=1000)
    assert len(tries) == 1
    assert not store.owner.waits
    assert caplog.text.count("release of the ballast failed") == 1
    assert "released the ballast" not in caplog.text
    monkeypatch.undo()
    store.rounds(3, ms=10_000)
    assert not store.owner.waits
    assert held_bytes(store) == 3 * SEGMENT_BYTES


def test_a_ballast_is_made_once_where_nothing_shows_that_its_blocks_are_reserved(
    store: Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    """ZFS only looks whether there is room."""
    made = []

    def reserve(fd: int, offset: int, size_bytes: int) -> None:
        made.append(size_bytes)
        os.ftruncate(fd, offset + size_bytes)

    store.post("a", 100, size_bytes=3000)
    monkeypatch.setattr(os, "posix_fallocate", reserve)
    store.rounds(5, ms=10_000)
    assert made.count(3 * SEGMENT_BYTES) == 1
    (store.path / "ballast").unlink()
    store.rounds(5, ms=10_000)
    assert made.count(3 * SEGMENT_BYTES) == 2


@pytest.mark.parametrize("fills", [False, True])
def test_a_disk_that_does_not_tell_its_room_is_taken_for_what_it_was(
    store: Store, fills: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It counted as full: what is kept for copies and members that are away was removed at once."""
    with_ballast(store)
    if fills:
        (store.path / "filler").write_bytes(bytes(free_bytes(store.path) - SEGMENT_BYTES))
    store.rounds(2, ms=10_000)
    assert store.upkeep._ballast.is_filling == fills

    def fail(path: str) -> int:
        raise OSError(errno.EIO, os.strerror(errno.EIO))

    monkeypatch.setattr(files, "free_bytes", fail)
    store.rounds(3, ms=10_000)
    assert store.upkeep._ballast.is_filling == fills


@pytest.mark.slow
@pytest.mark.parametrize("waits", [False, True])
def test_a_node_starts_on_a_full_disk_and_posts_wait_as_before(store: Store, waits: bool) -> None:
    post_until_full(store)
    if waits:
        store.owner.append(post_and_remove(0))
        store.rounds(12, ms=1000)
    (store.path / "filler").write_bytes(bytes(free_bytes(store.path)))
    assert store.owner.waits == waits
    last_index = store.opened.log.last_index
    store.close()
    again = open_store(store.path, store.config, store.clock)
    assert again.opened.log.last_index == last_index
    again.rounds(1)
    assert again.owner.waits == waits, "what was not needed is the ballast's again"
    (store.path / "filler").unlink()
    again.rounds(3, ms=10_000)
    assert again.owner.waits == waits, "nothing was won yet"
    assert held_bytes(again) == (ballast.SPENT_BYTES if waits else 3 * SEGMENT_BYTES)


@pytest.mark.slow
def test_what_came_of_a_snapshot_goes_before_the_ballast_does(store: Store) -> None:
    """It filled the disk, and then power was lost: to start takes another segment."""
    part = store.path / "part"
    part.write_bytes(bytes(2 * SEGMENT_BYTES))
    post_until_full(store)
    active = store.opened.log.segments()[-1]
    store.close()
    os.truncate(active.path, active.size_bytes - 1)
    for prepared in (store.path / "log").glob("*.tmp"):
        prepared.unlink()
    os.truncate(part, SEGMENT_BYTES)
    gathering = Incoming(str(store.path))
    gathering.begin(b'{"Index":1000000}', {"log/1.log": (1, 3)})
    part.rename(Path(gathering.log_directory, "1.log.part"))
    (store.path / "filler").write_bytes(bytes(free_bytes(store.path)))
    again = open_store(store.path, store.config, store.clock)
    assert again.opened.log.last_index == store.opened.log.last_index
    assert not Path(gathering.path).exists()
    assert held_bytes(again) == 3 * SEGMENT_BYTES


def test_posts_come_before_the_ballast(disk: Path) -> None:
    (disk / "filler").write_bytes(bytes(DISK_BYTES - 6 * SEGMENT_BYTES))
    store = open_store(disk / "node", small_config(segment_size_bytes=SEGMENT_BYTES))
    store.post("general", 100, size_bytes=3000)
    store.rounds(3, ms=60_000)
    assert held_bytes(store) == 0
    assert not store.owner.waits
    (disk / "filler").unlink()
    store.rounds(1, ms=60_000)
    assert held_bytes(store) == 3 * SEGMENT_BYTES


@pytest.mark.slow
def test_without_a_ballast_nobody_waits_for_one(disk: Path) -> None:
    store = open_store(disk / "node", small_config(segment_size_bytes=SEGMENT_BYTES, ballast_segments=0))
    post_until_full(store)
    store.owner.append(_log.pack(*remove_room(b"gone")))
    store.rounds(5, ms=1000)
    assert not store.owner.waits
    assert not (store.path / ballast.FILE_NAME).exists()
