"""Limits that a child process puts on itself before it parses a stranger's bytes.

They need no privilege and no namespace, which the systemd unit and containers forbid.
"""

from __future__ import annotations

import os
import re
import resource
from contextlib import suppress
from pathlib import Path

_MEMINFO = Path("/proc/meminfo")


def confine(cpu_max_s: int, memory_max_bytes: int) -> int:
    """Cap this process's CPU time and memory, and lower its priority. Return the cap on memory.

    A parser may need many times its input's size, so that cap also stays below the memory that the server has free.
    """
    os.nice(5)
    with suppress(OSError):
        if available := re.search(r"MemAvailable: *(\d+) kB", _MEMINFO.read_text()):
            memory_max_bytes = min(memory_max_bytes, int(available[1]) * 1024 * 3 // 4)
        # Memory can still run out, as in a container. Then the kernel shall end this process, and none of the node's.
        Path("/proc/self/oom_score_adj").write_text("1000")
    _limit(resource.RLIMIT_CORE, 0, 0)
    _limit(resource.RLIMIT_AS, memory_max_bytes, memory_max_bytes)
    # The soft limit ends the process by SIGXCPU. So SIGKILL tells the parent that the input was not at fault.
    _limit(resource.RLIMIT_CPU, cpu_max_s, cpu_max_s + 1)
    return memory_max_bytes


def _limit(kind: int, soft: int, hard: int) -> None:
    if (inherited := resource.getrlimit(kind)[1]) != resource.RLIM_INFINITY:
        soft, hard = min(soft, inherited), min(hard, inherited)
    resource.setrlimit(kind, (soft, hard))
