"""Measures the CPU time of this process together with all processes that it starts.

`getrusage` would miss most of it: it counts a process only after its parent has waited for it. Nobody waits for the
workers of a killed node, and a shared browser outlives the test. A counter of perf_event_open(2) is inherited instead.
"""

import ctypes
import math
import os
import platform
import struct

SYS_PERF_EVENT_OPEN = {"x86_64": 298, "aarch64": 241}
PERF_TYPE_SOFTWARE = 1
PERF_COUNT_SW_TASK_CLOCK = 1
PERF_FLAG_FD_CLOEXEC = 8
INHERIT = 1 << 1
EXCLUDE_KERNEL = 1 << 5
"""Users other than root must set it. This clock counts the time in the kernel all the same."""


class CpuClock:
    """Counts the calling thread, and the threads and processes that descend from it from now on."""

    def __init__(self):
        self._fd = -1
        if number := SYS_PERF_EVENT_OPEN.get(platform.machine()):
            layout = struct.Struct("IIQ24xQ16x")
            event = layout.pack(PERF_TYPE_SOFTWARE, layout.size, PERF_COUNT_SW_TASK_CLOCK, INHERIT | EXCLUDE_KERNEL)
            this_thread, any_cpu, no_group = 0, -1, -1
            arguments = map(ctypes.c_long, (this_thread, any_cpu, no_group, PERF_FLAG_FD_CLOEXEC))
            self._fd = ctypes.CDLL(None).syscall(ctypes.c_long(number), event, *arguments)

    def seconds(self):
        """The CPU time so far, or NaN if the system refused the counter, as most containers do."""
        return struct.unpack("Q", os.read(self._fd, 8))[0] / 1e9 if self._fd >= 0 else math.nan
