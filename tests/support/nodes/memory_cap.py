"""Caps the memory of some processes with a control group below this process's own, without swap. Needs root."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.support.waiting import wait_for

_TOP = Path("/sys/fs/cgroup")


class MemoryCap(NamedTuple):
    group: Path
    is_v2: bool

    @property
    def inside(self) -> list[str]:
        """What is put in front of a command so that it runs under the cap, with all its children."""
        return ["sh", "-ec", 'echo $$ >"$0/cgroup.procs"; exec "$@"', str(self.group)]

    def needed_bytes(self) -> int:
        """What the kernel cannot take back without swap: all but the cache of files."""
        stat = self._numbers("memory.stat")
        if self.is_v2:
            return stat["anon"] + stat["shmem"] + stat["slab_unreclaimable"] + stat["kernel_stack"] + stat["sock"]
        return stat["rss"] + stat["shmem"] + int((self.group / "memory.kmem.usage_in_bytes").read_text())

    def kills(self) -> int:
        """How many processes the kernel has ended for lack of memory."""
        return self._numbers("memory.events" if self.is_v2 else "memory.oom_control")["oom_kill"]

    def _numbers(self, name: str) -> dict[str, int]:
        return {key: int(value) for key, value in map(str.split, (self.group / name).read_text().splitlines())}


@contextlib.contextmanager
def memory_cap(size_bytes: int) -> Iterator[MemoryCap]:
    """Skips the test where no such group can be made. Its processes must have been ended when the block ends."""
    own = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
    is_v2 = "memory" not in own
    parent = _TOP / own[""].lstrip("/") if is_v2 else _TOP / "memory" / own["memory"].lstrip("/")
    group = parent / f"raft-chat-test-{os.getpid()}"
    with contextlib.ExitStack() as cleanup:
        try:
            if is_v2 and "memory" not in (parent / "cgroup.subtree_control").read_text().split():
                cleanup.enter_context(_controlling_memory(parent))
            group.mkdir()
        except OSError as error:
            pytest.skip(f"cannot cap memory ({error}): run this alone, under systemd-run --scope -p Delegate=yes")
        cleanup.callback(group.rmdir)
        cleanup.callback(wait_for, "the capped processes end", lambda: not (group / "cgroup.procs").read_text(), 60)
        (group / ("memory.max" if is_v2 else "memory.limit_in_bytes")).write_text(str(size_bytes))
        # Version 1 limits the sum of memory and swap.
        swap = group / ("memory.swap.max" if is_v2 else "memory.memsw.limit_in_bytes")
        if swap.exists():
            swap.write_text("0" if is_v2 else str(size_bytes))
        elif len(Path("/proc/swaps").read_text().splitlines()) > 1:
            pytest.skip("this machine has swap, and its kernel cannot limit that")
        yield MemoryCap(group, is_v2)


@contextlib.contextmanager
def _controlling_memory(parent: Path) -> Iterator[None]:
    """In version 2, only a group without processes can cap its children. So this process moves into a child."""
    aside = parent / f"raft-chat-test-{os.getpid()}-aside"
    with contextlib.ExitStack() as cleanup:
        aside.mkdir()
        cleanup.callback(aside.rmdir)
        (aside / "cgroup.procs").write_text(str(os.getpid()))
        cleanup.callback((parent / "cgroup.procs").write_text, str(os.getpid()))
        (parent / "cgroup.subtree_control").write_text("+memory")
        cleanup.callback((parent / "cgroup.subtree_control").write_text, "-memory")
        yield
