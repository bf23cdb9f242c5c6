"""Shells in which the documents' commands run as they are written."""

from __future__ import annotations

import fcntl
import json
import os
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

from tests.support.nodes.namespaces import own_loopback
from tests.support.nodes.starts import start_node
from tests.support.waiting import wait_for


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
            node = start_node(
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
