"""The launcher of child processes: `python -m raftchat.ipc.spawn MODULE PARENT_PID`.

It makes the child die with its parent, removes environment variables meant for other programs, and runs MODULE. It
imports very little, so a supervisor that is killed while its children are still importing leaves no orphans.
"""

from __future__ import annotations

import ctypes
import gc
import os
import runpy
import signal
import sys

_PR_SET_PDEATHSIG = 1
_LIBRARY_PREFIXES = ("PROMETHEUS_", "UV_", "WEBSOCKETS_")
"""Upper-case prefixes of environment variables that libraries read, some at import. Only its own options configure a
node."""


def die_with_parent(parent_pid: int) -> None:
    """Have the kernel kill this process when its parent ends (Linux); now, if it already has."""
    if sys.platform == "linux":
        ctypes.CDLL(None, use_errno=True).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
    if os.getppid() != parent_pid:
        # The parent ended before the call above could take effect.
        os.kill(os.getpid(), signal.SIGKILL)


def run(module: str) -> None:
    """Run a child's module as `__main__`."""
    for name in [name for name in os.environ if name.upper().startswith(_LIBRARY_PREFIXES)]:
        del os.environ[name]
    sys.argv = [module]
    gc.disable()  # Until `read_child_config`. Collections would take a tenth of the time of the imports.
    runpy.run_module(module, run_name="__main__", alter_sys=True)


if __name__ == "__main__":
    die_with_parent(int(sys.argv[2]))
    run(sys.argv[1])
