"""The snapshot checker flushes, verifies and renames received files in order, while the transfer continues.

An error stops it. It never leaks a file descriptor.
"""

from __future__ import annotations

import errno
import os
from pathlib import Path

import pytest

from raftchat.datadir.incoming import Incoming
from raftchat.peers.snapshot_checker import WAITING_MAX, SnapshotChecker

NAMES = [f"log/{number}.log" for number in range(3 * WAITING_MAX)]


@pytest.fixture
def incoming(tmp_path: Path) -> Incoming:
    incoming = Incoming(str(tmp_path))
    incoming.begin(b"{}", dict.fromkeys(NAMES, (1,)))
    return incoming


def part(incoming: Incoming, name: str) -> int:
    fd = incoming.open_part(name)
    os.write(fd, name.encode())
    return fd


def closed(fd: int) -> bool:
    try:
        os.fstat(fd)
    except OSError:
        return True
    return False


def test_at_the_end_of_the_block_everything_is_checked_and_has_its_name(incoming: Incoming) -> None:
    checked: list[str] = []

    def check(name: str, path: str) -> None:
        assert Path(path).read_text() == name
        checked.append(name)

    with SnapshotChecker(incoming, check) as checker:
        for name in NAMES:
            fd = part(incoming, name)
            checker.flush(name, fd)
            checker.arrived(name, fd)
    assert checked == NAMES
    assert all(map(incoming.has, NAMES))


def test_a_file_that_is_bad_goes_and_nothing_after_it_is_believed(incoming: Incoming) -> None:
    def check(name: str, path: str) -> None:
        if name == NAMES[1]:
            raise ValueError("rot")

    brought: list[int] = []
    with pytest.raises(ValueError, match="rot"), SnapshotChecker(incoming, check) as checker:  # noqa: PT012
        for name in NAMES:
            brought.append(part(incoming, name))
            checker.arrived(name, brought[-1])
    assert [name for name in NAMES if incoming.has(name)] == [NAMES[0]]
    assert incoming.part_size_bytes(NAMES[1]) == 0, "it is got again from its beginning"
    assert all(map(closed, brought))


def test_what_was_begun_stays_for_the_next_attempt_and_its_descriptor_does_not(incoming: Incoming) -> None:
    fd = -1
    with pytest.raises(ConnectionError), SnapshotChecker(incoming, lambda name, path: None) as checker:  # noqa: PT012
        checker.arrived(NAMES[0], part(incoming, NAMES[0]))
        fd = part(incoming, NAMES[1])
        checker.flush(NAMES[1], fd)
        checker.abandon(NAMES[1], fd)
        raise ConnectionError
    assert closed(fd)
    assert incoming.has(NAMES[0])
    assert not incoming.has(NAMES[1])
    assert incoming.part_size_bytes(NAMES[1]) == len(NAMES[1])


def test_a_disk_that_fails_in_a_step_is_told_of(incoming: Incoming) -> None:
    read_end, write_end = os.pipe()
    with pytest.raises(OSError, match="Invalid"), SnapshotChecker(incoming, lambda name, path: None) as checker:
        checker.flush(NAMES[0], write_end)
    os.close(read_end)
    os.close(write_end)


def test_what_could_not_be_flushed_is_got_again_whatever_a_second_flush_says(
    incoming: Incoming, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The kernel tells of a failed write once, and keeps the pages: the next attempt found the file whole, flushed it
    without an error, and gave it its name."""
    failures = iter([OSError(errno.EIO, "Input/output error")])

    def flush(fd: int) -> None:
        for failure in failures:
            raise failure

    monkeypatch.setattr(os, "fdatasync", flush)
    with pytest.raises(OSError, match="Input"), SnapshotChecker(incoming, lambda name, path: None) as checker:
        checker.arrived(NAMES[0], part(incoming, NAMES[0]))
    assert not incoming.has(NAMES[0])
    assert incoming.part_size_bytes(NAMES[0]) == 0
