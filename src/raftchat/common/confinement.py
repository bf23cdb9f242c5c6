"""Limits that a child process puts on itself before it parses a stranger's bytes.

They need no privilege and no namespace, which the systemd unit and containers forbid.
"""

from __future__ import annotations

import os
import re
import resource
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

_MEMINFO = Path("/proc/meminfo")
_OWN_GROUPS = Path("/proc/self/cgroup")
_GROUPS = Path("/sys/fs/cgroup")


def confine(cpu_max_s: int, memory_max_bytes: int) -> int:
    """Cap this process's CPU time and memory, and lower its priority. Return the cap on memory.

    A parser may need many times its input's size, so that cap also stays below the memory that the server has free.
    """
    os.nice(5)
    memory_max_bytes = min([memory_max_bytes, *(free * 3 // 4 for free in _free_bytes())])
    with suppress(OSError):
        # Others can still use up the memory. Then the kernel shall end this process, and none of the node's.
        Path("/proc/self/oom_score_adj").write_text("1000")
    _limit(resource.RLIMIT_CORE, 0, 0)
    _limit(resource.RLIMIT_AS, memory_max_bytes, memory_max_bytes)
    # The soft limit ends the process by SIGXCPU. So SIGKILL tells the parent that the input was not at fault.
    _limit(resource.RLIMIT_CPU, cpu_max_s, cpu_max_s + 1)
    return memory_max_bytes


def _free_bytes() -> Iterator[int]:
    """Yield the free memory of the machine, and of each control group that limits this process, as a container's does.

    The cache of files counts as free. Where a group runs out, Kubernetes ends all of its processes.
    """
    with suppress(OSError):
        if available := re.search(r"MemAvailable: *(\d+) kB", _MEMINFO.read_text()):
            yield int(available[1]) * 1024
    with suppress(OSError):
        own = {kinds: path for _, kinds, path in (line.split(":", 2) for line in _OWN_GROUPS.read_text().splitlines())}
        if "memory" in own:  # Version 1 of control groups.
            top, group, limit, used = _GROUPS / "memory", own["memory"], "memory.limit_in_bytes", "total_rss"
        else:
            top, group, limit, used = _GROUPS, own.get("", ""), "memory.max", "anon"
        below = Path(group.lstrip("/"))
        for folder in (top / each for each in (below, *below.parents)):
            # A container sees only some of the groups, and one without a limit has "max".
            with suppress(OSError, ValueError, KeyError):
                numbers = dict(map(str.split, (folder / "memory.stat").read_text().splitlines()))
                yield max(0, int((folder / limit).read_text()) - int(numbers[used]))


def _limit(kind: int, soft: int, hard: int) -> None:
    if (inherited := resource.getrlimit(kind)[1]) != resource.RLIM_INFINITY:
        soft, hard = min(soft, inherited), min(hard, inherited)
    resource.setrlimit(kind, (soft, hard))
