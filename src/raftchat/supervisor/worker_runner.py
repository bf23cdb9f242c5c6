"""Keeps one worker running: starts it, connects it to the Raft process, and restarts it when it exits or hangs.

Restarts back off exponentially. The node ends instead if the log caused the exit, or if the worker keeps failing before
the node was ever ready.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import signal
import socket
from collections.abc import Awaitable, Callable

from raftchat.config import Config
from raftchat.console.exits import CANNOT_START, CORRUPT, RUNTIME, Damaged, NodeFailed
from raftchat.ipc.pulse import INTERVAL_S, TRACEBACK_SIGNAL, Pulse
from raftchat.supervisor.forks import Fork

log = logging.getLogger(__name__)

Process = asyncio.subprocess.Process | Fork
_TRACEBACK_WAIT_S = 0.2


class RaftGone(Exception):
    """The Raft process has ended, so a worker cannot be connected."""


class WorkerRunner:
    def __init__(
        self,
        config: Config,
        number: int,
        stopping: asyncio.Event,
        start: Callable[[int, int], Awaitable[Process]],
        connect: Callable[[int, int], Awaitable[None]],
        fail: Callable[[NodeFailed], None],
        has_served: Callable[[], bool],
        crashed: Callable[[str], None],
        pulse: Pulse,
        damaged_path: Callable[[], str],
    ) -> None:
        """`start(number, descriptor)` and `connect(number, descriptor)` get the two ends of the worker's socket. Both
        raise OSError, and `connect` also RaftGone. `fail` ends the node. `has_served()`: whether the node was ever
        ready; if so, restarts are unlimited. `crashed(summary)` is called for each crash and each hang.
        `damaged_path()`: the table file that has ended a worker, if any."""
        self.number = number
        self.process: Process | None = None
        self.serving = False
        self._config = config
        self._stopping = stopping
        self._start = start
        self._connect = connect
        self._fail = fail
        self._has_served = has_served
        self._crashed = crashed
        self._pulse = pulse
        self._damaged_path = damaged_path
        self._has_hung = False

    async def run(self) -> None:
        """Until the node stops."""
        try:
            await self._keep_running()
        except Exception as error:
            log.critical("Unexpected failure", exc_info=error)
            what = f"supervising worker {self.number} failed: {type(error).__name__}: {error}"
            self._fail(NodeFailed(RUNTIME, what))

    async def _keep_running(self) -> None:
        config = self._config
        delay_ms, failures = config.worker_restart_min_ms, 0
        while not self._stopping.is_set():
            self.serving = self._has_hung = False
            self._pulse.write(0)
            code: int | None = None
            try:
                code = await self._run_once()
                what, why = "ended", describe_exit(code)
            except RaftGone:
                return  # The supervisor handles that.
            except OSError as error:
                # Out of memory, processes or descriptors. That may be temporary.
                what, why = "could not be started", str(error)
            # systemd stops the whole service when the kernel has killed one of its processes for lack of memory.
            is_expected = self._stopping.is_set() and code != -signal.SIGKILL
            if not (is_expected or self._has_hung or code in (CANNOT_START, CORRUPT)):
                self._crashed(f"worker {self.number} {f'{what}: {why}' if code is None else why}")
            if self._stopping.is_set():
                return
            if code in (CANNOT_START, CORRUPT):
                # Committed entries are unreadable or unknown. A new worker would fail in the same way.
                message = f"worker {self.number} cannot go on with this log: see its error above"
                self._fail(Damaged(message, self._damaged_path()) if code == CORRUPT else NodeFailed(code, message))
                return
            if self.serving:
                delay_ms, failures = config.worker_restart_min_ms, 0
            else:
                failures += 1
                if failures >= config.worker_failures_max and not self._has_served():
                    self._fail(NodeFailed(RUNTIME, f"worker {self.number} {what} {failures} times in a row: {why}"))
                    return
            log.error(f"A worker {what}, starting it again", extra={"worker": self.number, "code": code, "why": why})
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(self._stopping.wait(), delay_ms / 1000)
            delay_ms = min(2 * delay_ms, config.worker_restart_max_ms)

    async def _run_once(self) -> int:
        """Run the worker and return its exit code. Raises RaftGone, or OSError if it cannot be started or connected."""
        ours, theirs = socket.socketpair()
        with ours, theirs:
            self.process = process = await self._start(self.number, theirs.fileno())
            try:
                await self._connect(self.number, ours.fileno())
            except OSError, RaftGone:
                # The worker is useless without its connection.
                with contextlib.suppress(ProcessLookupError):
                    process.kill()
                await process.wait()
                raise
        if self._stopping.is_set():
            process.terminate()
        watchdog = asyncio.create_task(self._kill_if_hanging(process))
        try:
            return await process.wait()
        finally:
            watchdog.cancel()

    async def _kill_if_hanging(self, process: Process) -> None:
        """Kill the worker when its pulse stops. Looks are counted, not time, so a paused machine kills nobody."""
        last = missed = 0
        while True:
            await asyncio.sleep(INTERVAL_S)
            before, last = last, self._pulse.read()
            missed = missed + 1 if self.serving and 0 < last == before else 0
            if missed * INTERVAL_S * 1000 >= self._config.worker_stall_ms:
                # A process that waits for a dead disk outlives the signal, and is then counted again.
                self._has_hung, missed = True, 0
                log.error("A worker hangs, and is killed. Its traceback follows", extra={"worker": self.number})
                self._crashed(f"worker {self.number} hung")
                with contextlib.suppress(ProcessLookupError):
                    process.send_signal(TRACEBACK_SIGNAL)
                    await asyncio.sleep(_TRACEBACK_WAIT_S)
                    process.kill()


def describe_exit(code: int) -> str:
    """Describe a process's return code, such as "was killed by SIGKILL"."""
    names = {each.value: each.name for each in signal.Signals}
    return f"was killed by {names.get(-code, f'signal {-code}')}" if code < 0 else f"ended with {code}"
