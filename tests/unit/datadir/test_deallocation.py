"""A large file is freed in steps, unless it can still be read through another name, a descriptor or a mapping."""

from __future__ import annotations

import fcntl
import mmap
import os
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from raftchat.datadir import deallocation
from raftchat.datadir.deallocation import STEP_BYTES, free_unused_tail, freed_in_steps

SIZE_BYTES = 3 * STEP_BYTES + 4096


def going_on() -> bool:
    return False


@pytest.fixture
def file(tmp_path: Path) -> Path:
    path = tmp_path / "file"
    path.write_bytes(bytes(range(256)) * (SIZE_BYTES // 256))
    return path


@pytest.fixture
def steps(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """Sizes that a file was cut down to."""
    cut: list[int] = []
    real = os.ftruncate

    def ftruncate(fd: int, size: int) -> None:
        cut.append(size)
        real(fd, size)

    monkeypatch.setattr(deallocation.os, "ftruncate", ftruncate)
    return cut


def test_what_nobody_has_goes_step_by_step(file: Path, steps: list[int]) -> None:
    with freed_in_steps(str(file), going_on):
        file.unlink()
        assert steps == []
    assert steps == [SIZE_BYTES - STEP_BYTES, SIZE_BYTES - 2 * STEP_BYTES, SIZE_BYTES - 3 * STEP_BYTES]


def test_what_is_left_goes_at_once_when_there_is_no_time_for_more(file: Path, steps: list[int]) -> None:
    with freed_in_steps(str(file), lambda: len(steps) == 2):
        file.unlink()
    assert steps == [SIZE_BYTES - STEP_BYTES, SIZE_BYTES - 2 * STEP_BYTES]


def mapped(path: Path) -> Callable[[], bytes]:
    with path.open("rb") as opened:
        mapping = mmap.mmap(opened.fileno(), 0, prot=mmap.PROT_READ)
    return lambda: mapping[:]


def opened(path: Path) -> Callable[[], bytes]:
    file = path.open("rb")
    return file.read


def linked(path: Path) -> Callable[[], bytes]:
    other = path.with_name("other")
    other.hardlink_to(path)
    return other.read_bytes


@pytest.mark.parametrize("reader", [mapped, opened, linked])
def test_whoever_can_still_read_it_reads_all_of_it(
    file: Path, steps: list[int], reader: Callable[[Path], Callable[[], bytes]]
) -> None:
    whole = file.read_bytes()
    read = reader(file)
    with freed_in_steps(str(file), going_on):
        file.unlink()
    assert steps == []
    assert read() == whole


def test_one_that_was_not_unlinked_after_all_stays_whole(file: Path, steps: list[int]) -> None:
    with freed_in_steps(str(file), going_on):
        pass
    with pytest.raises(ValueError, match="no"), freed_in_steps(str(file), going_on):
        raise ValueError("no")
    assert steps == []
    assert file.stat().st_size == SIZE_BYTES


def test_where_there_are_no_leases_it_is_freed_at_once(
    file: Path, steps: list[int], monkeypatch: pytest.MonkeyPatch
) -> None:
    real = fcntl.fcntl

    def refused(fd: int, command: int, argument: int = 0) -> int:
        if command == fcntl.F_SETLEASE:
            raise OSError(22, "Invalid argument")
        return real(fd, command, argument)

    monkeypatch.setattr(deallocation.fcntl, "fcntl", refused)
    with freed_in_steps(str(file), going_on):
        file.unlink()
    assert steps == []
    assert not file.exists()


def test_one_that_is_gone_already_is_no_matter(tmp_path: Path) -> None:
    with freed_in_steps(str(tmp_path / "none"), going_on):
        pass


@pytest.mark.slow  # That lane has a real disk: a tmpfs allocates what is read through a mapping.
def test_the_end_of_a_file_is_freed_and_reads_as_zeros_as_before(tmp_path: Path) -> None:
    path, used_bytes = tmp_path / "segment", 10_000
    used = bytes(range(250)) * (used_bytes // 250)
    with open(path, "w+b") as file:
        os.posix_fallocate(file.fileno(), 0, SIZE_BYTES)
        file.write(used)
        file.flush()
        with mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as mapped:
            free_unused_tail(str(path), used_bytes)
            assert mapped[:] == used + bytes(SIZE_BYTES - used_bytes)
    there = path.stat()
    assert there.st_size == SIZE_BYTES
    assert there.st_blocks * 512 <= 64 * 1024
    free_unused_tail(str(path), SIZE_BYTES)
    free_unused_tail(str(tmp_path / "gone"), 0)
    assert path.read_bytes()[:used_bytes] == used


@pytest.fixture
def overlay(tmp_path: Path) -> Iterator[Path]:
    """As a container has it for what is in no volume."""
    layers, there = tmp_path / "layers", tmp_path / "there"
    for directory in (layers, there):
        directory.mkdir()
    mount = ["mount", "-t", "tmpfs", "tmpfs", layers]
    if subprocess.run(mount, capture_output=True, check=False).returncode:
        pytest.skip("nothing can be mounted here")
    for name in ("lower", "upper", "work"):
        (layers / name).mkdir()
    options = f"lowerdir={layers}/lower,upperdir={layers}/upper,workdir={layers}/work"
    subprocess.run(["mount", "-t", "overlay", "-o", options, "overlay", there], check=True)
    yield there
    subprocess.run(["umount", there], check=True)
    subprocess.run(["umount", layers], check=True)


def test_in_a_containers_own_layer_nothing_is_cut_under_whoever_has_it_mapped(overlay: Path, steps: list[int]) -> None:
    """A lease is granted there although a process has it mapped; to read would end that process (SIGBUS)."""
    file = overlay / "file"
    file.write_bytes(bytes(SIZE_BYTES))
    with freed_in_steps(str(file), going_on):
        file.unlink()
    assert steps == []
