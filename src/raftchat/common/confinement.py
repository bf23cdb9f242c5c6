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
    _limit({resource.RLIMIT_CORE: 0, resource.RLIMIT_CPU: cpu_max_s + 1, resource.RLIMIT_AS: memory_max_bytes})
    # The lower limit ends it by SIGXCPU. So SIGKILL tells the parent that the input was not at fault.
    hard_s = resource.getrlimit(resource.RLIMIT_CPU)[1]
    resource.setrlimit(resource.RLIMIT_CPU, (min(cpu_max_s, hard_s), hard_s))
    return memory_max_bytes


def cut_off() -> None:
    """Leave this process only the descriptors that it has: it can open no socket and no file, so import nothing.

    Nor can it write to a file or start a process. A process of root could lift these limits again.
    """
    _limit({resource.RLIMIT_NOFILE: 0, resource.RLIMIT_FSIZE: 0, resource.RLIMIT_NPROC: 0})


def _limit(limits: dict[int, int]) -> None:
    for kind, limit in limits.items():
        hard = resource.getrlimit(kind)[1]
        resource.setrlimit(kind, (limit if hard == resource.RLIM_INFINITY else min(limit, hard),) * 2)
