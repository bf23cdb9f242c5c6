"""The quick start's commands, verbatim, through a shell, with the ports that they name."""

from __future__ import annotations

import fcntl
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

import psutil
import pytest

from tests.support.nodes.cluster import wait_for
from tests.support.nodes.namespaces import own_loopback

pytestmark = pytest.mark.process
README = Path(__file__).resolve().parents[2] / "README.md"

ONE = "raft-chat --id 1 --cluster http://127.0.0.1:12379 --port 12380"
PEERS = "http://127.0.0.1:12379,http://127.0.0.1:22379,http://127.0.0.1:32379"
THREE = [
    f"raft-chat --id 1 --cluster {PEERS} --port 12380",
    f"raft-chat --id 2 --cluster {PEERS} --port 22380",
    f"raft-chat --id 3 --cluster {PEERS} --port 32380",
]
POST_HELLO = """curl -L http://127.0.0.1:12380/rooms/general -d '{"Message": "hello", "User": "username"}'"""
READ_ROOM = "curl -L http://127.0.0.1:12380/rooms/general"
READ_ROOMS = "curl -L http://127.0.0.1:12380/rooms"
POST_FOO = """curl -L http://127.0.0.1:12380/rooms/general -d '{"Message": "foo", "User": "username"}'"""
POST_BAR = """curl -L http://127.0.0.1:22380/rooms/general -d '{"Message": "bar", "User": "username"}'"""
READ_GENERAL = "curl -L http://127.0.0.1:12380/general"


class Terminal:
    """A directory, and shells in it that find `raft-chat` on their path."""

    def __init__(self, directory: Path, network: list[str]) -> None:
        """`network`: what is put in front of each shell."""
        self.directory = directory
        self.network = network
        self.environment = {**os.environ, "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"}
        self.nodes: list[subprocess.Popen[bytes]] = []
        self.waiting: list[Callable[[], bool]] = []
        self.seen: dict[int, psutil.Process] = {}

    def start(self, command: str) -> subprocess.Popen[bytes]:
        """Run a node as a shell would. `wait_ready` then waits for the line that says that it is."""
        port = command.split("--port ")[1].split()[0]
        output = self.directory / f"output-{len(self.nodes)}"
        with output.open("wb") as file:
            node = subprocess.Popen(
                [*self.network, "bash", "-c", f"exec {command}"],
                cwd=self.directory,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                stdout=file,
                stderr=file,
                start_new_session=True,
            )
        self.nodes.append(node)

        def ready() -> bool:
            text = output.read_text(errors="replace")
            assert node.poll() is None, f"{command} ended with {node.returncode}:\n{text}"
            return f"http://127.0.0.1:{port}" in text

        self.waiting.append(ready)  # not here: one node of three is ready only when another is there
        return node

    def wait_ready(self) -> None:
        while self.waiting:
            wait_for("the line with the node's URL", self.waiting.pop(), 60)
        for node in self.nodes:
            if node.poll() is None:
                process = psutil.Process(node.pid)
                self.seen |= {p.pid: p for p in [process, *process.children(recursive=True)]}

    def run(self, command: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [*self.network, "bash", "-c", command],
            cwd=self.directory,
            env=self.environment,
            capture_output=True,
            text=True,
            timeout=30,
        )

    def curl(self, command: str) -> Any:
        """What a curl command prints, as JSON. Fails unless curl succeeds."""
        done = self.run(command)
        assert done.returncode == 0, f"{command}: curl's exit code"
        return json.loads(done.stdout)

    def close(self) -> None:
        for process in self.seen.values():
            if process.is_running():
                process.kill()
        for node in self.nodes:
            if node.poll() is None:
                node.kill()
            node.wait(10)


def reserve(port: int) -> socket.socket:
    """Keeps Linux from giving this ephemeral port to other tests' connections. A node can still listen on it."""
    holder = socket.socket()
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)

    def bound() -> bool:
        with suppress(OSError):
            holder.bind(("127.0.0.1", port))
            return True
        return False

    wait_for(f"port {port} is free", bound, 120, 0.5)
    return holder


@pytest.fixture
def terminal(tmp_path: Path) -> Iterator[Terminal]:
    """The commands name their ports: in a network of its own, or else one at a time on a machine."""
    lock_path = Path(tempfile.gettempdir()) / "raft-chat-quick-start.lock"
    with lock_path.open("w") as lock, own_loopback() as network, ExitStack() as reserved:
        if not network:
            fcntl.flock(lock, fcntl.LOCK_EX)
            for port in (42379, 42380):
                reserved.enter_context(reserve(port))
        terminal = Terminal(tmp_path, network)
        try:
            yield terminal
        finally:
            terminal.close()
            for output in sorted(tmp_path.glob("output-*")):
                print(f"--- {output.name}\n{output.read_text(errors='replace')}")


def posts(answer: Any) -> list[tuple[str, str]]:
    return [(message["User"], message["Message"]) for message in answer]


@pytest.mark.smoke
def test_single_node(terminal: Terminal) -> None:
    terminal.start(ONE)
    terminal.wait_ready()
    posted = terminal.curl(POST_HELLO)
    assert set(posted) == {"ID", "PostedAt"}
    (message,) = terminal.curl(READ_ROOM)
    assert message == posted | {"User": "username", "Message": "hello"}
    assert terminal.curl(READ_ROOMS) == ["general"]


@pytest.mark.smoke
def test_three_nodes_take_and_show_messages_on_any_member(terminal: Terminal) -> None:
    for command in THREE:
        terminal.start(command)
    terminal.wait_ready()
    for port in (12380, 22380, 32380):
        terminal.curl(POST_HELLO.replace("12380", str(port)).replace("hello", f"hello from {port}"))
    for port in (12380, 22380, 32380):
        assert posts(terminal.curl(READ_ROOM.replace("12380", str(port)))) == [
            ("username", f"hello from {p}") for p in (12380, 22380, 32380)
        ]


@pytest.mark.smoke
def test_cluster_recovery(terminal: Terminal) -> None:
    nodes = [terminal.start(command) for command in THREE]
    terminal.wait_ready()
    terminal.curl(POST_FOO)
    nodes[0].send_signal(signal.SIGINT)  # what Ctrl-C does
    assert nodes[0].wait(15) == 0
    assert set(terminal.curl(POST_BAR)) == {"ID", "PostedAt"}
    terminal.start(THREE[0])
    terminal.wait_ready()
    assert posts(terminal.curl(READ_GENERAL)) == [("username", "foo"), ("username", "bar")]


@pytest.mark.parametrize("command", [ONE, *THREE, POST_HELLO, READ_ROOM, READ_ROOMS, POST_FOO, POST_BAR, READ_GENERAL])
def test_the_readme_shows_what_is_tested_here(command: str) -> None:
    assert command in README.read_text()
