"""The kernel's limit on mappings: a long history is warned of beforehand, and not mistaken for a lack of memory."""

from __future__ import annotations

import errno
from pathlib import Path
from typing import Any

import pytest

from raftchat import _log
from raftchat.config import Config
from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.datadir.mapping_limit import MappingMonitor, explain, limit
from raftchat.node.open_directory import open_directory
from raftchat.node.process_exit import failure_of
from tests.support.storage.data_dir import DataDir

NO_MEMORY = OSError(errno.ENOMEM, "Cannot allocate memory")


class Proc:
    def __init__(self, path: Path, allowed: str = "1000") -> None:
        self.path = path
        (path / "sys" / "vm").mkdir(parents=True)
        (path / "self").mkdir()
        (path / "sys" / "vm" / "max_map_count").write_text(f"{allowed}\n")

    def has(self, mappings: int) -> None:
        (self.path / "self" / "maps").write_text("7f00-7f01 r--s 00000000 fe:00 1 /log/1.log\n" * mappings)


def test_it_is_told_well_before_and_again_as_it_gets_closer(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    proc = Proc(tmp_path)
    mappings = MappingMonitor(str(tmp_path))
    told = []
    for segments, count in enumerate([799, 800, 820, 850, 700, 810], 1):
        proc.has(count)
        caplog.clear()
        mappings.check(segments)
        mappings.check(segments)
        told.append(len(caplog.records))
    assert told == [0, 1, 0, 1, 0, 1]
    assert "81 % of the mappings that the kernel allows it, 1000 (vm.max_map_count)" in caplog.text


@pytest.mark.parametrize("allowed", ["", "0", "nonsense"])
def test_where_the_kernel_does_not_tell_nothing_is_said(
    tmp_path: Path, caplog: pytest.LogCaptureFixture, allowed: str
) -> None:
    Proc(tmp_path, allowed).has(10**5)
    MappingMonitor(str(tmp_path)).check(1)
    MappingMonitor(str(tmp_path / "nowhere")).check(1)
    assert not caplog.records


def test_an_error_names_the_limit_and_how_to_raise_it(tmp_path: Path) -> None:
    Proc(tmp_path)
    words = explain(NO_MEMORY, str(tmp_path))
    assert "allows a process 1000 (vm.max_map_count)" in words
    assert "sysctl -w vm.max_map_count=" in words
    assert explain(OSError(errno.EIO, "Input/output error")) == "[Errno 5] Input/output error"


def test_at_the_start_and_while_it_runs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    directory = DataDir(tmp_path / "node")
    directory.close()

    def full(*_: Any, **__: Any) -> None:
        raise NO_MEMORY

    monkeypatch.setattr(_log, "Log", full)
    with pytest.raises(NodeFailed, match=r"vm\.max_map_count") as refused:
        open_directory(Config(), str(directory.path))
    assert refused.value.code == CANNOT_START
    # Python's own memory comes in mappings, too.
    for error in (NO_MEMORY, MemoryError()):
        ending = failure_of(error, "keeping the store")
        assert ending.code == CANNOT_START
        assert "keeping the store failed: " in str(ending)
        assert "Cannot allocate memory. If there is free memory" in str(ending)
        assert str(limit()) in str(ending)
