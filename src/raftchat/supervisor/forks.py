"""Forks a node's first children from the supervisor, so that the modules that all of them need are imported once.

They are forked before the supervisor has a key, a lock, a port, a thread or an event loop. Each waits on its stdin, a
socket, for its module and its descriptors. From then on it is like a child that `ipc/child.py` has started.

Later children are new interpreters: the package may have been upgraded, and a fork would mix two versions.

Imports take nine tenths of a start's CPU time. The forks share Python's hash seed, but no random generator. Add up
their memory by PSS, because RSS counts the shared modules in each of them.
"""

from __future__ import annotations

import asyncio
import atexit
import contextlib
import ctypes
import fcntl
import gc
import os
import resource
import signal
import socket
import sys
import threading
from collections.abc import Iterable, Sequence
from importlib import import_module
from pathlib import Path
from typing import NoReturn, Self

from raftchat.console.exits import DONE, RUNTIME
from raftchat.ipc import spawn
from raftchat.ipc.child import ChildConfig

_ORDER_BYTES = 4096
"""Size of the first message to a fork: its module and the numbers of its descriptors, padded with spaces."""
_DESCRIPTORS_MAX = 253
"""The most descriptors that one message on a Unix socket can carry (unix(7))."""
_ARGUMENTS_AT = 45
"""Position of arg_start and arg_end among the fields after the name in /proc/PID/stat (proc(5))."""


class Fork:
    """A forked child, as the supervisor sees it."""

    def __init__(self, pid: int, stdin: socket.socket) -> None:
        self.pid = pid
        self.returncode: int | None = None
        self.stdin = stdin
        self._ended = asyncio.Event()

    async def start(self, module: str, child: ChildConfig) -> None:
        """Tell the waiting child to run `module`. On any error, such as OSError, kill the child and raise."""
        loop = asyncio.get_running_loop()
        order = " ".join([module, *map(str, child.descriptors)]).encode().ljust(_ORDER_BYTES)
        try:
            # The supervisor has raised its own limit since the fork.
            resource.prlimit(self.pid, resource.RLIMIT_NOFILE, resource.getrlimit(resource.RLIMIT_NOFILE))
            socket.send_fds(self.stdin, [order], child.descriptors)
            self.stdin.setblocking(False)
            await loop.sock_sendall(self.stdin, child.to_json() + b"\n")
            threading.Thread(target=self._watch, args=[loop], name="waitid", daemon=True).start()
        except BaseException:
            self.discard()
            raise

    async def wait(self) -> int:
        await self._ended.wait()
        assert self.returncode is not None
        return self.returncode

    def send_signal(self, number: int) -> None:
        if self.returncode is None:
            os.kill(self.pid, number)

    def terminate(self) -> None:
        self.send_signal(signal.SIGTERM)

    def kill(self) -> None:
        self.send_signal(signal.SIGKILL)

    def discard(self) -> None:
        """End a fork that was not started."""
        self.kill()
        self._reap()

    def _watch(self, loop: asyncio.AbstractEventLoop) -> None:
        # Only the loop reaps, so it never signals a pid that another process has got since.
        os.waitid(os.P_PID, self.pid, os.WEXITED | os.WNOWAIT)
        with contextlib.suppress(RuntimeError):  # The loop is closed.
            loop.call_soon_threadsafe(self._reap)

    def _reap(self) -> None:
        self.returncode = os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])
        self.stdin.close()
        self._ended.set()


class Forks:
    """A pool of forked children that wait for a module to run. It is empty until `make` is called."""

    def __init__(self) -> None:
        self._waiting: list[Fork] = []
        self._shares_memory = False

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        """Kill the unused forks, and arrange an exit without teardown. Each child also runs this at its end."""
        self.discard()
        if self._shares_memory and isinstance(error, SystemExit) and isinstance(error.code, int):
            atexit.register(_exit_without_teardown, error.code)  # Python first waits for the threads.

    def make(self, count: int, shared_modules: Iterable[str]) -> None:
        """Import the modules, and fork up to `count` children. In a child, this raises SystemExit at its end."""
        if not _may_fork():
            return
        if not sys.flags.safe_path:
            del sys.path[0]  # As -P does: never import modules from the working directory.
        gc.disable()
        for module in shared_modules:
            import_module(module)
        gc.freeze()  # A collection would write to every object, and so copy the shared memory.
        gc.enable()
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)  # If it were ignored, the kernel would discard exit codes.
        self._shares_memory = True
        parent_pid = os.getpid()
        with contextlib.suppress(OSError):  # The supervisor tries again, and reports it.
            for _ in range(count):
                ours, theirs = socket.socketpair()
                with theirs:
                    if pid := os.fork():
                        self._waiting.append(Fork(pid, ours))
                        continue
                    ours.close()
                    while self._waiting:
                        self._waiting.pop().stdin.close()
                    _run_child(parent_pid, theirs)

    async def start(self, module: str, child: ChildConfig) -> Fork | None:
        """Make a fork run `module`. Return None if none is left, or if it has died while it waited."""
        if not self._waiting:
            return None
        fork = self._waiting.pop(0)
        try:
            await fork.start(module, child)
        except OSError:
            return None
        return fork

    def discard(self) -> None:
        """End the forks that still wait."""
        while self._waiting:
            self._waiting.pop().discard()


def _may_fork() -> bool:
    # Tracers and profilers load themselves in this way, and expect to do so in each process.
    is_instrumented = "sitecustomize" in sys.modules and "PYTHONPATH" in os.environ
    # The socket of a fork must not get the number of a closed stream.
    has_streams = all((sys.stdin, sys.stdout, sys.stderr))
    return has_streams and not is_instrumented and threading.active_count() == 1 and bool(_command_line_addresses())


def _run_child(parent_pid: int, stdin: socket.socket) -> NoReturn:
    """Run the module that the supervisor sends. Raises only SystemExit, so none of the supervisor's handlers runs."""
    try:
        os.setpgid(0, 0)
        spawn.die_with_parent(parent_pid)
        order, received, _, _ = socket.recv_fds(stdin, _ORDER_BYTES, _DESCRIPTORS_MAX)
        if order:
            module, *numbers = order.decode().split()
            _keep_descriptors([stdin.detach(), *received], [0, *map(int, numbers)])
            _set_title(module)
            spawn.run(module)
    except Exception, KeyboardInterrupt:
        sys.excepthook(*sys.exc_info())
        sys.exit(RUNTIME)
    sys.exit(DONE)


def _exit_without_teardown(code: int) -> NoReturn:
    """Exit without freeing each object, which would first copy the shared memory."""
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(OSError):
            stream.flush()
    os._exit(code)


def _keep_descriptors(descriptors: Sequence[int], numbers: Sequence[int]) -> None:
    """Give the descriptors these numbers, and close all others except stdout and stderr."""
    # Copied out of the way first: one may have the number that another is to get.
    copies = [fcntl.fcntl(fd, fcntl.F_DUPFD, max(numbers) + 1) for fd in descriptors]
    for copy, number in zip(copies, numbers, strict=True):
        os.dup2(copy, number)
    for fd in set(map(int, os.listdir("/proc/self/fd"))) - {1, 2, *numbers}:
        with contextlib.suppress(OSError):  # The listing's own descriptor is closed already.
            os.close(fd)


def _command_line_addresses() -> range:
    """Where the kernel reads this process's command line. Empty if it does not tell."""
    try:
        fields = Path("/proc/self/stat").read_bytes().rpartition(b")")[2].split()
        return range(int(fields[_ARGUMENTS_AT]), int(fields[_ARGUMENTS_AT + 1]))
    except OSError, IndexError:
        return range(0)


def _set_title(module: str) -> None:
    """Show `module` in `ps`, and keep a signal that is sent to the supervisor's name from reaching its children."""
    addresses = _command_line_addresses()
    with contextlib.suppress(OSError):
        Path("/proc/self/comm").write_bytes(os.fsencode(os.path.basename(sys.executable)))
    ctypes.memset(addresses.start, 0, len(addresses))
    ctypes.memmove(addresses.start, module.encode(), min(len(module), len(addresses) - 1))
