"""Bit flips in segments and indexes that a reader has already mapped and trusts: an error or an answer, never a crash.

Each read runs in its own process, and only how that process exits counts.
"""

from __future__ import annotations

import contextlib
import ctypes
import itertools
import mmap
import multiprocessing
import os
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import pytest

from raftchat import _log

ROOM = b"room"
POSTS = 70
BODY_BYTES = 120
"""Without any of these bits, a record ends 8, 16, 32 or 64 bytes too early."""
RECORD_BYTES = 48 + BODY_BYTES


def filled(directory: Path, *, beyond_page: int | None = None) -> Any:
    """The first segment of a log: posts, something behind them, and an index. `beyond_page`: it is compacted, and its
    file ends so many bytes behind the last whole page."""
    ids = itertools.count(1)
    log = _log.Log(str(directory), new_segment_id=lambda: next(ids), segment_size_bytes=1 << 16)
    more = 0 if beyond_page is None else (beyond_page - 104 - POSTS * RECORD_BYTES) % 4096
    for number in range(POSTS):
        log.append(_log.pack(16, ROOM, b"v" * (BODY_BYTES - len(ROOM) + (0 if number else more))), 1, 1000)
    log.append(_log.pack(1, b"", b""), 1, 1000)
    log.roll()
    segment = log.segments()[0]
    if beyond_page is not None:
        log.install(_log.compact(str(directory), [segment], {ROOM: 0}, new_segment_id=lambda: next(ids)))
        segment = log.segments()[0]
        assert segment.size_bytes % 4096 == beyond_page
    _log.write_index(segment)
    log.close()
    return segment


def ask(reader: Any) -> None:
    """Whatever reads records where something says that they lie."""
    last = POSTS + 1
    for question in (
        lambda: reader.entries(last, last),
        lambda: reader.entries(1, last),
        lambda: reader.page([POSTS]),
        lambda: reader.frames(POSTS - 5, last, None),
        lambda: reader.scan(65, last),
        lambda: reader.below(ROOM, last, POSTS, 0),
        lambda: reader.trim(ROOM, 2, last, messages=POSTS - 3, bytes=0, before_ms=0, below=0),
        lambda: reader.live_bytes({ROOM: POSTS - 5}, 1, last),
        lambda: reader.nth_oldest({ROOM: 2}, last, messages=POSTS - 2, bytes=1),
        # What was found last is begun from next time.
        lambda: reader.entries(1, 1),
    ):
        with contextlib.suppress(_log.LogError, IndexError, ValueError):
            question()


def flip(fd: int, offset: int, bit: int) -> None:
    """In place, as it is mapped."""
    (byte,) = os.pread(fd, 1, offset)
    os.pwrite(fd, bytes([byte ^ 1 << bit]), offset)


def leave_gap(size_bytes: int) -> int:
    """The next mapping of that size lies directly below an address from which nothing can be read: this one."""
    libc = ctypes.CDLL(None)
    libc.mmap.restype = ctypes.c_void_p
    libc.mmap.argtypes = [ctypes.c_void_p, ctypes.c_size_t, *[ctypes.c_int] * 3, ctypes.c_long]
    libc.munmap.argtypes = [ctypes.c_void_p, ctypes.c_size_t]
    size_bytes = -(-size_bytes // mmap.PAGESIZE) * mmap.PAGESIZE

    def reserve() -> int:
        return int(libc.mmap(None, size_bytes, 0, mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS, -1, 0))

    above = reserve()
    while (below := reserve()) + size_bytes != above:
        above = below
    libc.munmap(below, size_bytes)
    return above


def look(directory: Path, segment: Any, path: Path, offsets: Iterable[int]) -> None:
    """Ask while each bit of these bytes of a file is flipped, one at a time."""
    end = leave_gap(segment.size_bytes)
    reader = _log.LogReader(str(directory))
    reader.add_segment(segment.sequence, segment.base_index, segment.revision)
    maps = Path("/proc/self/maps").read_text().splitlines()
    assert [f"-{end:x} " in line for line in maps if line.endswith(segment.path)][-1:] == [True]
    reader.add_segment(segment.sequence + 1, segment.last_index + 1)
    fd = os.open(path, os.O_RDWR)
    believed = False
    for offset, bit in itertools.product(offsets, range(8)):
        if not believed:
            assert reader.use_index(segment.sequence)
            ask(reader)
            assert reader.bad_indexes() == []
        flip(fd, offset, bit)
        ask(reader)
        flip(fd, offset, bit)
        believed = reader.bad_indexes() == []
    os.close(fd)


def survives(*arguments: Any) -> None:
    child = multiprocessing.get_context("fork").Process(target=look, args=arguments)
    child.start()
    child.join()
    assert child.exitcode == 0


@pytest.mark.parametrize("beyond_page", [0, 4080, 4088])
def test_a_record_of_a_compacted_segment_that_seems_to_end_just_before_the_file(
    fast_directory: Path, beyond_page: int
) -> None:
    """The header of the next one was read from behind the mapping."""
    segment = filled(fast_directory, beyond_page=beyond_page)
    last = segment.size_bytes - RECORD_BYTES
    survives(fast_directory, segment, Path(segment.path), range(last - RECORD_BYTES, last + 48))


@pytest.mark.parametrize("beyond_page", [None, 0])
def test_an_index_that_rots_after_it_was_believed(fast_directory: Path, beyond_page: int | None) -> None:
    """Its pages leave memory, and come back from the disk."""
    segment = filled(fast_directory, beyond_page=beyond_page)
    path = Path(segment.path).with_suffix(".idx")
    survives(fast_directory, segment, path, range(path.stat().st_size))


@pytest.mark.parametrize(
    ("expires", "question"),
    [
        (False, lambda reader: reader.live_bytes({ROOM: 2}, 1, POSTS)),
        (False, lambda reader: reader.nth_oldest({ROOM: 2}, POSTS, messages=5, bytes=0)),
        (True, lambda reader: reader.trim(ROOM, 0, POSTS, messages=5, bytes=0, before_ms=0, below=0)),
        (True, lambda reader: list(reader.below(ROOM, POSTS, POSTS, 0))),
    ],
)
@pytest.mark.parametrize("part", ["key", "postings"])
def test_an_index_is_not_believed_for_ever(fast_directory: Path, expires, question, part) -> None:
    """With a flipped key, compaction found nothing alive in the segment."""
    segment = filled(fast_directory)
    reader = _log.LogReader(str(fast_directory))
    reader.add_segment(segment.sequence, segment.base_index)
    reader.add_segment(segment.sequence + 1, segment.last_index + 1)
    assert reader.use_index(segment.sequence)
    expected = question(reader)
    with Path(segment.path).with_suffix(".idx").open("r+b") as file:
        data = file.read()
        flip(file.fileno(), data.index(ROOM) if part == "key" else len(data) - 8 * (POSTS // 2), 6)
    if expires:
        reader.expire_checks()
    assert question(reader) == expected
    assert reader.bad_indexes() == [segment.sequence]


def test_no_message_is_left_out_because_the_size_of_one_before_it_rotted(fast_directory: Path) -> None:
    """Of a compacted segment nobody knows which entries it has: who gets from one to the next by sizes alone may pass
    some by."""
    segment = filled(fast_directory, beyond_page=0)
    reader = _log.LogReader(str(fast_directory))
    reader.add_segment(segment.sequence, segment.base_index, segment.revision)
    reader.add_segment(segment.sequence + 1, segment.last_index + 1)
    assert reader.use_index(segment.sequence)
    wanted = range(POSTS - 5, POSTS + 1)
    fd = os.open(segment.path, os.O_RDWR)
    passed = refused = 0
    for number, byte in itertools.product(range(33, POSTS - 5), range(48)):
        offset = segment.size_bytes - (POSTS - number) * RECORD_BYTES + byte
        for bit in range(8):
            reader.entries(1, 1)  # What was found last is begun from next time.
            flip(fd, offset, bit)
            try:
                passed += [entry.index for entry in reader.entries(wanted[0], wanted[-1])] == [*wanted]
            except _log.CorruptLog, IndexError:
                refused += 1
            flip(fd, offset, bit)
    os.close(fd)
    assert refused > 0
    assert passed + refused == (POSTS - 5 - 33) * 48 * 8
