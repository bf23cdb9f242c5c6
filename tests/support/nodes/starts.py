"""Starts the processes of real nodes, and counts them for the record of what each test costs."""

import subprocess
from collections import defaultdict

from tests.support.nodes.fork_server import ForkServer

count = 0
may_fork = False
"""Whether the running test's nodes may come from a fork server. A lane's `--fork-nodes` sets it."""
fork_servers = defaultdict(ForkServer)
"""One for each node ID: members need different hash seeds, or tests would miss state that depends on a set's order."""


def start_node(command, **options):
    """Run a node's command as `subprocess.Popen` does, and count it."""
    global count
    count += 1
    return subprocess.Popen(command, **options)


def fork_node(node_id, arguments, directory, output):
    """Run a node's script as `ForkServer.start` does, and count it."""
    global count
    count += 1
    return fork_servers[node_id].start(arguments, directory, output)
