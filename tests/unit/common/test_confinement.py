"""A child that parses a stranger's bytes learns how much memory is free, also inside a container."""

from __future__ import annotations

from pathlib import Path

import pytest

from raftchat.common import confinement

UNLIMITED = {"a/b/memory.max": "max\n", "a/b/memory.stat": "anon 100\n"}
FIRST_VERSION = {"memory/memory.limit_in_bytes": "400\n", "memory/memory.stat": "rss 0\ntotal_rss 150\n"}


@pytest.mark.parametrize(
    ("own", "files", "free_bytes"),
    [
        ("", {}, 1024),
        ("0::/a/b\n", UNLIMITED, 1024),
        ("0::/\n", {"memory.max": "400\n", "memory.stat": "active_anon 7\nanon 100\nfile 290\n"}, 300),
        ("0::/a/b\n", UNLIMITED | {"a/memory.max": "400\n", "a/memory.stat": "anon 200\n"}, 200),
        ("4:memory:/docker/f00\n0::/\n", FIRST_VERSION, 250),
    ],
    ids=["no groups", "no limit", "container", "limit of a parent", "container with version 1"],
)
def test_free_memory_is_the_least_that_the_machine_and_the_control_groups_leave(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, own: str, files: dict[str, str], free_bytes: int
) -> None:
    for name, text in (files | {"own": own, "meminfo": "MemAvailable:   1 kB\n"}).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    for constant, name in (("_MEMINFO", "meminfo"), ("_OWN_GROUPS", "own"), ("_GROUPS", "")):
        monkeypatch.setattr(confinement, constant, tmp_path / name)
    assert min(confinement._free_bytes()) == free_bytes
