"""Warns about the kernel's limit on memory mappings per process (`vm.max_map_count`, 65,530 by default).

The Raft process needs three mappings per segment: the log's own, and the maintenance thread's for segment and index. A
worker needs up to three. The default is enough for 1.3 TiB, and all nodes reach it at nearly the same time. The kernel
then reports ENOMEM.
"""

from __future__ import annotations

import errno
import logging
import os

log = logging.getLogger(__name__)

PROC = "/proc"
WARN_PERCENT = 80
"""The first warning comes at this share of the limit."""
STEP_PERCENT = 5
"""Each further step of this size repeats the warning."""
_CHUNK_BYTES = 4096
"""The kernel returns no more per read, and a larger buffer may itself need a mapping."""
_REMEDY = (
    "raise it on all nodes, with `sysctl -w vm.max_map_count=1048576` and in /etc/sysctl.d for the next start of the "
    "machine (docs/admin/troubleshooting.md)"
)


def limit(proc: str = PROC) -> int:
    """Return how many memory mappings the kernel allows a process, or 0 if that is unknown."""
    try:
        with open(os.path.join(proc, "sys/vm/max_map_count"), "rb") as file:
            return int(file.read())
    except OSError, ValueError:
        return 0


def explain(error: Exception, proc: str = PROC) -> str:
    """The error's message, with advice if it is "out of memory": the usual cause is the mapping limit."""
    if not isinstance(error, MemoryError) and not (isinstance(error, OSError) and error.errno == errno.ENOMEM):
        return str(error)
    message = str(error) or "Cannot allocate memory"
    return (
        f"{message}. If there is free memory, there are no mappings left: each segment of the log takes three, and the "
        f"kernel allows a process {limit(proc) or 'only so many'} (vm.max_map_count); {_REMEDY}"
    )


class MappingMonitor:
    """Watches the number of mappings of this process."""

    def __init__(self, proc: str = PROC) -> None:
        self._proc = proc
        self._segments = 0
        self._warned_percent = 0

    def check(self, segments: int) -> None:
        """Warn if the limit is near. Counting is slow, so it happens only when the number of segments has changed."""
        if segments == self._segments:
            return
        self._segments = segments
        allowed = limit(self._proc)
        percent = 100 * self._count() // allowed if allowed else 0
        if percent < WARN_PERCENT:
            self._warned_percent = 0
        elif percent >= self._warned_percent + STEP_PERCENT:
            self._warned_percent = percent
            log.warning(
                "This process has %d %% of the mappings that the kernel allows it, %d (vm.max_map_count). Each segment "
                "of the log takes three, and when there are no more, the node ends: %s",
                percent,
                allowed,
                _REMEDY,
            )

    def _count(self) -> int:
        try:
            with open(os.path.join(self._proc, "self/maps"), "rb", buffering=0) as file:
                return sum(chunk.count(b"\n") for chunk in iter(lambda: file.read(_CHUNK_BYTES), b""))
        except OSError, MemoryError:
            return 0
