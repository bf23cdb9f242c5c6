"""What the tests of `raft-chat recover` do to real nodes."""

from __future__ import annotations

import contextlib
import json
import re
import shlex
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from tests.support.nodes.administrator import Admin
from tests.support.nodes.cluster import Cluster, Node, raft_chat
from tests.support.nodes.starts import run_command
from tests.support.nodes.third_party import require
from tests.support.waiting import wait_for


def recover(node: Node, *flags: str, code: int = 0, answer: str = "y") -> str:
    """Run the command on the node's directory, and return its output as one line."""
    key = node.command[node.command.index("--cluster-key-file") :][:2] if "--cluster-key-file" in node.command else []
    command = [*raft_chat(), "recover", "--data-dir", str(node.data_dir), "--wait", "0", *key, *flags]
    done = run_command(command, input=answer, stderr=subprocess.STDOUT, timeout=90)
    assert done.returncode == code, done.stdout
    return " ".join(done.stdout.split())


def lose_all_but(cluster: Cluster, survivor: Node) -> list[Node]:
    """Kill all nodes, and start the survivor alone with its old options. Returns the others."""
    for node in cluster:
        node.kill()
    assert f"Node {survivor.id} can now run alone" in recover(survivor)
    survivor.start()
    survivor.wait_ready()
    return [node for node in cluster if node is not survivor]


def require_left_behind(node: Node) -> None:
    wait_for(f"node {node.id} stops", lambda: not node.running(), 60)
    assert node.process is not None
    assert node.process.returncode == 4, node.said()
    assert "its cluster was recovered without it" in node.said()


def join_again(cluster: Cluster, admin: Admin, node: Node) -> None:
    """Follow the remedy in a former member's log, at its old address."""
    subprocess.run(re.findall("`(mv .*?)`", node.said())[0], shell=True, check=True)
    token = re.findall(r"rcjoin-\S+", admin.run("member", "invite").stdout)[0]
    place = ["--peer-url", cluster.peers[node.id - 1], "--port", node.url.rpartition(":")[2]]
    node.command = [*raft_chat(), "--join-token", token, "--data-dir", str(node.data_dir), *place]
    node.start()
    node.wait_ready()
    assert admin.run("status", "--wait").returncode == 0


@contextlib.contextmanager
def peer_ports_blocked(cluster: Cluster) -> Iterator[None]:
    """Refuse new connections to all peer ports, so that only a node which restarts is cut off. For `own_machine`."""
    require("nft")
    ports = ", ".join(url.rpartition(":")[2] for url in cluster.peers)
    rule = f"tcp dport {{ {ports} }} tcp flags & (syn | ack) == syn reject with tcp reset"
    table = f"table ip peers {{ chain c {{ type filter hook input priority 0; {rule}; }}; }}"
    subprocess.run(["nft", "-f", "-"], input=table, text=True, check=True)
    yield
    subprocess.run(["nft", "delete table ip peers"], check=True)


def named_messages(told: str, directory: Path) -> list[str]:
    """Type the `export` command of a notice, a remedy or a log, and return the texts of the messages that it writes."""
    command = shlex.split(re.findall(r"`raft-chat (export [^`]*)`", told)[-1])
    with tempfile.TemporaryDirectory(dir=directory) as folder:
        run_command([*raft_chat(), *command], cwd=folder, check=True)
        lines = [json.loads(line) for line in Path(folder, "lost.jsonl").read_text().splitlines()]
    return [line["Message"] for line in lines if "Message" in line and line["User"] != "raft-chat"]
