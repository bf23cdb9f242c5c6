"""Runs an operator's shell command with a time limit, and leaves none of its processes behind.

The command has a session of its own. This file is also the program of its guard, which ends that session if the caller
is killed. So it imports only the standard library.
"""

from __future__ import annotations

import contextlib
import errno
import functools
import os
import select
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import NamedTuple

SIZE_MAX_BYTES = 4096
"""The longest command that is accepted."""
OUTPUT_MAX_BYTES = 8192
"""How much of the end of a command's output is kept."""
GRACE_S = 3.0
"""How long processes get to end by themselves, before the next stronger signal."""
_POLL_S = 0.05
_WITH_PIPEFAIL = (("/bin/sh", "-o", "pipefail"), ("/bin/bash", "--posix", "-o", "pipefail"))
"""Without `pipefail`, only the last program of a pipeline can fail. Debian 12's /bin/sh lacks that option."""
_VARIABLE = "RAFTCHAT_AFTER_BACKUP"
"""Hands the command to the shell. As an argument, every user of the machine could read it."""


class Ended(NamedTuple):
    """How a command ended."""

    code: int | None
    """The command's exit code, or the negative number of a signal. None: it ran out of time, or was cancelled."""
    output: str
    """The end of the command's stdout and stderr."""
    left_processes: bool
    """Whether the command left processes running in the background, which were then killed."""


def check(command: str) -> None:
    """Raise ValueError if the command is malformed. The message does not quote it, because it may hold secrets."""
    if not command.replace("\n", "").replace("\t", "").isprintable():
        raise ValueError("the command has an invisible character, or is not UTF-8")
    if len(command.encode()) > SIZE_MAX_BYTES:
        raise ValueError(f"the command is longer than {SIZE_MAX_BYTES} bytes: put it into a script")
    if all(line.strip()[:1] in ("", "#") for line in command.splitlines()):
        raise ValueError("the command has only spaces or comments")
    if command.lstrip().startswith("-"):
        raise ValueError("the command begins with an option instead of a program")
    if subprocess.run([*_shell(command), "-n"], input=command.encode(), capture_output=True).returncode:
        raise ValueError("the shell finds a syntax error in the command: check its quotes, brackets and operators")
    if command.rstrip().endswith("&"):
        raise ValueError("the command must not run in the background: leave out the last &")


def _shell(command: str) -> tuple[str, ...]:
    """Return a shell in which each program of the command can fail. Raises OSError if the machine has none."""
    if "|" not in command.replace("||", ""):
        return ("/bin/sh",)
    if (shell := next(filter(_runs, _WITH_PIPEFAIL), None)) is None:
        raise OSError(errno.ENOENT, "a pipeline needs a shell with pipefail: install bash")
    return shell


@functools.cache
def _runs(shell: tuple[str, ...]) -> bool:
    return os.path.exists(shell[0]) and not subprocess.run([*shell, "-c", ":"], capture_output=True).returncode


def run(
    command: str, environment: Mapping[str, str], timeout_s: float, is_cancelled: Callable[[], bool] = lambda: False
) -> Ended:
    """Run the command until a program fails, without input, a terminal or the caller's open files. Raises OSError."""
    guard_program = [sys.executable, "-I", "-S", __file__]
    with subprocess.Popen(guard_program, stdin=subprocess.PIPE, bufsize=0, start_new_session=True) as guard:
        shell = subprocess.Popen(
            [*_shell(command), "-ec", f'eval "unset {_VARIABLE}; ${_VARIABLE}"'],
            env={**environment, _VARIABLE: command},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
        assert guard.stdin is not None
        assert shell.stdout is not None
        with shell.stdout:
            output = _Output(shell.stdout.fileno())
            try:
                guard.stdin.write(b"%d" % shell.pid)
                _wait_until(lambda: shell.poll() is not None or is_cancelled(), timeout_s, output.read)
                code = shell.poll()
                has_left = code == 0 and not _wait_until(lambda: not _processes_of(shell.pid), GRACE_S, output.read)
            finally:
                _end_session(shell.pid)
                guard.kill()
                shell.poll()  # No wait: a process on a network disk that hangs may outlast even SIGKILL.
            output.read(0)
    return Ended(code, output.end.decode(errors="replace"), has_left)


class _Output:
    """Keeps the end of what comes through a pipe."""

    def __init__(self, fd: int) -> None:
        self._open = [fd]
        self.end = b""

    def read(self, timeout_s: float) -> None:
        for fd in select.select(self._open, [], [], timeout_s)[0]:
            if not (data := os.read(fd, 1 << 20)):
                self._open = []
            self.end = (self.end + data)[-OUTPUT_MAX_BYTES:]
            time.sleep(0.005)  # Endless output must not take a core from the node.


def _wait_until(is_done: Callable[[], bool], timeout_s: float, pause: Callable[[float], None] = time.sleep) -> bool:
    deadline_s = time.monotonic() + timeout_s
    while not is_done():
        if time.monotonic() >= deadline_s:
            return False
        pause(_POLL_S)
    return True


def _processes_of(session: int) -> list[int]:
    """List a session's live processes. Its first process group is not enough: `timeout` makes another, for example."""
    found = []
    for pid in map(int, filter(str.isdecimal, os.listdir("/proc"))):
        with contextlib.suppress(OSError):
            if os.getsid(pid) == session and b"\nState:\tZ" not in Path(f"/proc/{pid}/status").read_bytes():
                found.append(pid)
    return found


def _end_session(session: int) -> None:
    def is_empty_at(number: signal.Signals) -> bool:
        for pid in (found := _processes_of(session)):
            with contextlib.suppress(OSError):
                os.kill(pid, number)
        return not found

    if not is_empty_at(signal.SIGTERM):
        _wait_until(lambda: not _processes_of(session), GRACE_S)
        _wait_until(lambda: is_empty_at(signal.SIGKILL), GRACE_S)


if __name__ == "__main__" and (guarded := sys.stdin.read()):  # The input ends when the caller does.
    _end_session(int(guarded))
