"""Asks the kernel whether a time service keeps this machine's clock.

A child process makes the system call, because a filter such as systemd's `SystemCallFilter=@system-service` kills
whoever calls `adjtimex`, even to read.
"""

from __future__ import annotations

import subprocess
import sys
import time
from collections.abc import Callable

_PROGRAM = """
import ctypes
timex = (ctypes.c_long * 64)()
assert ctypes.CDLL(None).adjtimex(timex) >= 0
print(timex[3])
"""
"""Prints `maxerror`. With `modes` 0, the call changes nothing."""
_ERROR_LIMIT_US = 16_000_000
"""`maxerror` of a clock that nothing keeps. `timedatectl` goes by it too: chrony may leave `STA_UNSYNC` set."""
_CHECKS_MIN = 6
"""So many checks in a row must agree, since a time service needs a while after a boot."""
_TIMEOUT_S = 10


class ClockSync:
    def __init__(self, interval_ms: int, clock_s: Callable[[], float] = time.monotonic) -> None:
        self._interval_s = interval_ms / 1000
        self._clock_s = clock_s
        self._due_s = clock_s() + self._interval_s
        self._failures = 0

    def is_unsynchronized(self) -> bool:
        """Whether the last checks all found the clock unsynchronized; False if unknown. Blocks if a check is due."""
        if self._clock_s() >= self._due_s:
            self._due_s = self._clock_s() + self._interval_s
            self._failures = self._failures + 1 if self._error_us() >= _ERROR_LIMIT_US else 0
        return self._failures >= _CHECKS_MIN

    def _error_us(self) -> int:
        command = [sys.executable, "-I", "-S", "-c", _PROGRAM]
        try:
            return int(subprocess.run(command, capture_output=True, check=True, timeout=_TIMEOUT_S).stdout)
        except subprocess.CalledProcessError:
            self._due_s = float("inf")  # The filter stays, and each kill may leave a core dump.
        except OSError, ValueError, subprocess.TimeoutExpired:
            pass
        return 0
