"""Finds the process that runs the node of a data directory, checks its options, and restarts it."""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
from pathlib import Path
from typing import NamedTuple

import click

from raftchat.cli import installed, systemd
from raftchat.datadir import lock_file, writable
from raftchat.datadir.errors import explain_os_error
from raftchat.supervisor.supervisor import REEXEC_SIGNAL

_CHECK_TIMEOUT_S = 60


class NodeProcess(NamedTuple):
    """One run of a node's supervisor. Its methods raise OSError once it has ended."""

    pid: int
    locked_ns: int
    """When it locked the directory, which tells two runs in one process apart."""

    @property
    def uid(self) -> int:
        return int(self._status("Uid")[0])

    @property
    def is_service(self) -> bool:
        """Whether it is the main process of the installed unit."""
        return systemd.is_running() and systemd.show(systemd.NODE, "MainPID") == str(self.pid)

    @property
    def can_reexecute(self) -> bool:
        """Whether the node handles REEXEC_SIGNAL yet. The signal would kill one that is still starting."""
        return bool(int(self._status("SigCgt")[0], 16) >> (REEXEC_SIGNAL - 1) & 1)

    def check_options(self, python: str = "") -> str:
        """Try the node's command with `--check`, and return the version that a restart would run.

        Raises ClickException if it would not start.
        `python` replaces the command's interpreter, to try another installation.
        """
        command = self._strings("cmdline")
        if python:
            command[0] = python
        if any(re.fullmatch(r"(--[\w-]+=)?(-|/dev/stdin)", word) for word in command):
            raise click.ClickException(
                "The node has read an option from its standard input: stop and start it yourself."
            )
        # Never with more rights than the node, whose user controls its command line.
        is_root = os.geteuid() == 0
        user, group, groups = (list(map(int, self._status(name))) for name in ("Uid", "Gid", "Groups"))
        try:
            done = subprocess.run(
                [*command, "--check", "--log-format=text", "--log-level=error"],
                cwd=os.readlink(f"/proc/{self.pid}/cwd"),
                env=self._environment(),
                user=user[0] if is_root else None,
                group=group[0] if is_root else None,
                extra_groups=groups if is_root and user[0] else None,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                text=True,
                errors="replace",
                timeout=_CHECK_TIMEOUT_S,
                start_new_session=True,
            )
        except (OSError, subprocess.TimeoutExpired) as error:
            reason = getattr(error, "strerror", None) or "it hangs"
            raise click.ClickException(f"The node's program cannot be run again ({command[0]}: {reason}).") from None
        if done.returncode:
            logged = "\n".join(re.findall(r"^\S+ CRITICAL \S+ +(?:.*? ends: )?(.*)", done.stderr, re.MULTILINE))
            reason = logged or done.stderr.strip().rpartition("\n")[2].removeprefix("Error: ")
            raise would_not_start(reason)
        return done.stdout.strip().rpartition(" ")[2]

    def _strings(self, name: str) -> list[str]:
        return os.fsdecode(Path(f"/proc/{self.pid}/{name}").read_bytes()).split("\0")[:-1]

    def _environment(self) -> dict[str, str]:
        return dict(each.split("=", 1) for each in self._strings("environ") if "=" in each)

    def _status(self, name: str) -> list[str]:
        text = Path(f"/proc/{self.pid}/status").read_text(errors="replace")
        return text.partition(f"\n{name}:")[2].partition("\n")[0].split()

    def has_ended(self) -> bool:
        try:
            return self._status("State")[0] in "ZX"
        except FileNotFoundError, ProcessLookupError:
            return True


def find(data_dir: str) -> NodeProcess | None:
    """Return the process that has locked the directory, or None. Raises PermissionError."""
    path = Path(data_dir, lock_file.FILE_NAME)
    with contextlib.suppress(FileNotFoundError, ProcessLookupError, ValueError):
        status, pid = path.lstat(), int(path.read_bytes().partition(b" ")[0])
        # The file outlasts its node, whose pid may belong to a stranger by now.
        process = NodeProcess(pid, status.st_mtime_ns)
        if process.uid != status.st_uid:
            return None
        for descriptor in Path(f"/proc/{pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                if os.path.samestat(descriptor.stat(), status):
                    return process
    return None


def require_writable(data_dir: str) -> None:
    """Raise ClickException if the running node could not open its directory again."""
    try:
        writable.require_writable(data_dir)
    except OSError as error:
        raise would_not_start(explain_os_error(error)) from None


def would_not_start(reason: str) -> click.ClickException:
    return click.ClickException(f"The node is left running, because it would not start again: {reason}")


def is_installed(data_dir: str) -> bool:
    """Whether systemd's unit runs its node on this directory."""
    node = installed.node() if systemd.is_running() else None
    return node is not None and os.path.realpath(node.data_dir) == os.path.realpath(data_dir)


def restart_service() -> None:
    """Have systemd restart the unit, which goes on if this command is killed."""
    systemd.run("systemctl", "restart", "--no-block", systemd.NODE)


def service_crashes() -> int:
    """Return how often systemd has restarted the unit after a failure. A start by hand resets that count."""
    return int(systemd.show(systemd.NODE, "NRestarts") or 0)


def is_service_running() -> bool:
    return systemd.node_state() == "running"


def has_service_ended() -> bool:
    """Whether the unit neither runs nor is about to."""
    return not systemd.show(systemd.NODE, "Job") and systemd.show(systemd.NODE, "SubState").startswith(
        ("failed", "dead", "auto-restart")
    )
