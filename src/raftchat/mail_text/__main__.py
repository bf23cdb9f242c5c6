"""Reads one mail in a process of its own, which the system ends when it takes too much time or memory.

Python's parser has no limits, and a thread could not be stopped. The arguments are an `Order` as JSON, the seconds of
CPU time and the bytes of memory. Standard input is the mail's file. The output is a `ReadMail` as a line of JSON, and
then the bytes of its files.
"""

from __future__ import annotations

import os
import re
import resource
import sys
from contextlib import suppress
from pathlib import Path

import msgspec

from raftchat.mail_text.message import read_mail
from raftchat.mail_text.result import Order

_MEMINFO = Path("/proc/meminfo")


def _confine(cpu_max_s: int, memory_max_bytes: int) -> None:
    """Cap this process's CPU time and memory, and lower its priority.

    Parsing needs 6 to 30 times a mail's size, so the cap also stays below the memory that the server has free.
    """
    os.nice(5)
    with suppress(OSError):
        if available := re.search(r"MemAvailable: *(\d+) kB", _MEMINFO.read_text()):
            memory_max_bytes = min(memory_max_bytes, int(available[1]) * 1024 * 3 // 4)
        # Memory can still run out, as in a container. Then the kernel shall end this process, and none of the node's.
        Path("/proc/self/oom_score_adj").write_text("1000")
    limits = {resource.RLIMIT_CORE: 0, resource.RLIMIT_CPU: cpu_max_s, resource.RLIMIT_AS: memory_max_bytes}
    for kind, limit in limits.items():
        hard = resource.getrlimit(kind)[1]
        resource.setrlimit(kind, (limit if hard == resource.RLIM_INFINITY else min(limit, hard),) * 2)


def _main(order: str, cpu_max_s: str, memory_max_bytes: str) -> None:
    _confine(int(cpu_max_s), int(memory_max_bytes))
    mail, contents = read_mail(sys.stdin.buffer, msgspec.json.decode(order, type=Order))
    sys.stdout.buffer.writelines([msgspec.json.encode(mail), b"\n", *contents])


if __name__ == "__main__":
    _main(*sys.argv[1:])
