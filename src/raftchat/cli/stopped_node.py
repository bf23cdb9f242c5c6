"""Lets a command work in a node's data directory: as the owner of its files, and while the node is stopped."""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
import sys
import time
from collections.abc import Iterator

import click

from raftchat.cli import node_process, output, systemd
from raftchat.datadir import identity
from raftchat.datadir.errors import StorageError
from raftchat.datadir.lock import DirectoryLock

_POLL_S = 0.25
_PROGRESS_S = 15.0


@contextlib.contextmanager
def locked(data_dir: str) -> Iterator[None]:
    """Hold the directory's lock. Root acts as the node's user meanwhile, so no kill leaves a file of root's there."""
    with contextlib.ExitStack() as stack:
        if os.geteuid() == 0:
            owner = os.stat(os.path.join(data_dir, identity.FILE_NAME))
            stack.callback(os.setegid, os.getegid())
            os.setegid(owner.st_gid)
            stack.callback(os.seteuid, 0)
            os.seteuid(owner.st_uid)
        try:
            stack.callback(DirectoryLock(data_dir).close)
        except StorageError:
            raise StorageError(f"A node runs on {data_dir}. Stop it, and repeat this command") from None
        yield


def service_lacks_level(level: int) -> bool:
    """Whether the installed unit starts a version below this feature level, as while an upgrade waits for its turn."""
    start = systemd.show(systemd.NODE, "ExecStart")
    python = re.search(r"argv\[\]=(/\S+) -\w -m raftchat ", start)
    if python is None or python[1] == sys.executable:
        return False
    check = f"from raftchat.config import FEATURE_LEVEL; raise SystemExit(FEATURE_LEVEL < {level})"
    return subprocess.run([python[1], "-I", "-c", check], capture_output=True).returncode != 0


@contextlib.contextmanager
def service_stopped() -> Iterator[None]:
    """Stop the installed node. If the block fails, start the node again, unless it was stopped before."""
    was_stopped = systemd.node_state() in ("dead", "failed")
    output.echo("Stopping the node.")
    try:
        systemd.run("systemctl", "stop", systemd.NODE)
        yield
    except BaseException:
        if not was_stopped:
            systemd.run("systemctl", "start", "--no-block", systemd.NODE)
        raise


def start_service() -> None:
    """Start the installed node unless it runs, and wait until it is ready. Raises ClickException if it ends."""
    systemd.run("systemctl", "reset-failed", systemd.NODE)
    systemd.run("systemctl", "start", "--no-block", systemd.NODE)
    due_s = time.monotonic()
    while systemd.node_state() != "running":
        if node_process.has_service_ended():
            raise click.ClickException(
                "The node could not start. Correct what `journalctl -u raft-chat` names, and repeat this command."
            )
        if time.monotonic() >= due_s:
            output.echo("Waiting for the node to start.")
            due_s += _PROGRESS_S
        time.sleep(_POLL_S)
