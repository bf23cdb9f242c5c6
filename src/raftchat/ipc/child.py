"""Starts a child process of the supervisor and passes it its configuration.

The first line of a child's stdin is a `ChildConfig` in JSON. Nothing else is written there. End of file means that the
supervisor is gone, and the child then kills itself. On Linux, `spawn.py` also sets PR_SET_PDEATHSIG before the child's
imports begin. So no child outlives the supervisor.

Each child has its own process group. Ctrl-C in a terminal therefore reaches only the supervisor, which stops the others
in the right order. SIGTERM asks a worker to finish and exit 0. REMOVED_SIGNAL does the same when the node will not come
back.
"""

from __future__ import annotations

import asyncio
import dataclasses
import gc
import os
import signal
import sys
import threading
from dataclasses import dataclass, field
from typing import Any

import orjson

from raftchat.config import Config
from raftchat.console import logs
from raftchat.ipc import spawn

REMOVED_SIGNAL = signal.SIGUSR1
COUNTED_BYTES = 4096
"""Size of each worker's slot in the shared counter memory."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ChildConfig:
    """The configuration of a child process. Descriptors in `fds` are inherited and open."""

    role: str
    """`raft`, `worker` or `backup`."""
    number: int
    """The worker's number, from 1, unchanged by a restart. 0: it is no worker."""
    node_id: int
    data_dir: str
    parent_pid: int
    fds: dict[str, Any]
    """worker: `{"http": [listening sockets], "admin": [the admin socket, if any], "ipc": fd, "damage": see
    `damaged_table.py`, "counted": memory that all workers map}`;
    raft: `{"peer": [listening sockets], "control": fd}`.

    Both have `lock`: while it is open, the data directory is locked.
    """
    log_format: str
    """`text` or `json`: decided by the supervisor, who knows whether stderr is a terminal."""
    log_level: str
    config: Config
    settings: dict[str, Any] = field(default_factory=dict)
    """Settings specific to the role."""

    @property
    def descriptors(self) -> list[int]:
        return [fd for value in self.fds.values() for fd in (value if isinstance(value, list) else [value])]

    def to_json(self) -> bytes:
        return orjson.dumps(dataclasses.asdict(self))

    @classmethod
    def from_json(cls, line: bytes) -> ChildConfig:
        """Raises ValueError or TypeError if another version of this program wrote the line."""
        values = orjson.loads(line)
        values["config"] = Config(**values["config"])
        return cls(**values)


async def start_child(module: str, child: ChildConfig) -> asyncio.subprocess.Process:
    """Run `python -m module` with the descriptors of `child.fds`. stdout and stderr are inherited."""
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-Pm",  # -P: never import modules from the working directory.
        "raftchat.ipc.spawn",
        module,
        str(child.parent_pid),
        stdin=asyncio.subprocess.PIPE,
        pass_fds=child.descriptors,
        process_group=0,
    )
    assert process.stdin is not None
    process.stdin.write(child.to_json() + b"\n")
    return process


def read_child_config() -> ChildConfig:
    """Read the configuration from stdin, or exit 2 if there is none. A child calls this first.

    Afterwards the child dies with its parent, and its log lines carry the node id.
    """
    gc.freeze()  # What the imports made is permanent.
    gc.enable()
    line = bytearray()
    while not line.endswith(b"\n"):
        chunk = os.read(0, 65536)
        if not chunk:
            sys.stderr.write("This program is started by raft-chat; it cannot be run alone.\n")
            raise SystemExit(2)
        line += chunk
    child = ChildConfig.from_json(bytes(line))
    gc.set_threshold(child.config.gc_threshold_objects)  # Before a snapshot is loaded, which makes many objects.
    logs.set_node_id(child.node_id)
    spawn.die_with_parent(child.parent_pid)
    threading.Thread(target=_die_at_end_of_stdin, name="stdin", daemon=True).start()
    return child


def _die_at_end_of_stdin() -> None:
    # os.read, not sys.stdin: a daemon thread must not hold a lock that the interpreter wants when it exits.
    while os.read(0, 4096):
        pass
    os.kill(os.getpid(), signal.SIGKILL)
