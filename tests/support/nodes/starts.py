"""Starts the processes of real nodes and commands, by a fork where that is possible.

Counts the nodes for the record of what each test costs.
"""

import os
import subprocess
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

from tests.support.nodes.fork_server import ForkServer, read_at_import

SCRIPT = str(Path(sys.executable).with_name("raft-chat"))
WITH_LIMITS = [sys.executable, "-P", str(Path(__file__).with_name("run_with_limits.py"))]

count = 0
may_fork = False
"""Whether the running test's nodes and commands may come from a fork server. A lane's `--fork-nodes` sets it."""
fork_servers = defaultdict(ForkServer)
"""One fork server for even node IDs and one for odd, since one hash seed would hide a dependence on set order."""


def start_node(command, **options):
    """Run a node's command as `subprocess.Popen` does, and count it."""
    global count
    count += 1
    return subprocess.Popen(command, **options)


def fork_node(node_id, command, directory, output, environment):
    """Run a node's command as `ForkServer.start` does, and count it. Returns None if it needs a new interpreter."""
    global count
    process = _fork(node_id % 2, command, directory, output, environment, is_node=True)
    count += process is not None
    return process


def run_command(command, *, input="", env=None, cwd=None, stderr=subprocess.PIPE, timeout=120, check=False):
    """Run a command as `subprocess.run` does, and capture its output as text. This version's `raft-chat` is forked."""
    command = [*map(str, command)]
    with tempfile.TemporaryDirectory(prefix="raft-chat-test-") as folder:
        typed, output, errors = (Path(folder, name) for name in ("stdin", "stdout", "stderr"))
        typed.write_text(input)
        streams = {"stdin": typed, "stderr": output if stderr == subprocess.STDOUT else errors}
        if process := _fork(1, command, cwd or ".", output, env or os.environ, **streams):
            try:
                process.wait(timeout)
            finally:
                process.kill()
                process.wait()
            said = (path.read_text() if path.exists() else None for path in (output, errors))
            done = subprocess.CompletedProcess(command, process.returncode, *said)
        else:
            streams = {"input": input, "stdout": subprocess.PIPE, "stderr": stderr}
            done = subprocess.run(command, env=env, cwd=cwd, text=True, timeout=timeout, **streams)
    assert not check or done.returncode == 0, f"{command}: {done.returncode}\n{done.stdout}\n{done.stderr}"
    return done


def _fork(server, command, directory, output, environment, **options):
    """Start the command as a fork, or return None if it needs a new interpreter.

    Only this version's `raft-chat` can be forked, run directly or behind `ip netns exec`.
    """
    inside = [*command[:4]] if [*command[:3]] == ["ip", "netns", "exec"] else []
    script = [*command[len(inside) :]]
    if script[:3] == WITH_LIMITS:
        del script[:2]
    elif script[0] != SCRIPT:
        return None
    if not may_fork or read_at_import(environment) != read_at_import(os.environ):
        return None
    return fork_servers[server].start(script, directory, output, environment=environment, inside=inside, **options)
