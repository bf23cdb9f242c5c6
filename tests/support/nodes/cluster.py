"""Starts clusters of real nodes as a user does: each node has its own command line, ports and directory.

Uses the command line, the ready line, `/readyz` and `/raft`. Does not know about workloads or faults. A node's
processes are found by their parent and signalled by pid only; `close` leaves none behind.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import random
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO, Any

import httpx2
import psutil

from raftchat.datadir import joined
from tests.support.nodes import starts
from tests.support.nodes.fork_server import ForkedProcess
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for

HOST = "127.0.0.1"
START_TIMEOUT_S = 60.0
STOP_TIMEOUT_S = 30.0
TRANSCRIPT_LINES = 200
SEED_PORTS = {12379, 12380, 22379, 22380, 32379, 32380, 42379, 42380}


def raft_chat() -> list[str]:
    """The command: the console script beside this interpreter."""
    if not Path(starts.SCRIPT).exists():
        raise RuntimeError(f"{starts.SCRIPT} is missing: make install")
    return [starts.SCRIPT]


def command(*arguments: object) -> str:
    """Run a subcommand, and return its output. Raises AssertionError with what it said if it fails."""
    return starts.run_command([*raft_chat(), *arguments], timeout=60, check=True).stdout


def new_key(directory: Path, name: str = "cluster.key") -> str:
    """Path of a new key for a cluster, for `--cluster-key-file`."""
    command("key", "new", directory / name)
    return str(directory / name)


_reserved: dict[int, IO[str]] = {}


def free_port() -> int:
    """A port that nothing listens on and that no outgoing connection may be given, ours until this process ends."""
    locks = Path(tempfile.gettempdir()) / "raft-chat-test-ports"
    locks.mkdir(exist_ok=True)
    while True:
        port = random.SystemRandom().randrange(15_000, 32_000)  # below Linux's ephemeral ports
        if port in SEED_PORTS or port in _reserved:
            continue
        lock = (locks / str(port)).open("w")
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            with socket.socket() as probe:
                probe.bind((HOST, port))
        except OSError:
            lock.close()
            continue
        _reserved[port] = lock
        return port


@dataclass(frozen=True, slots=True)
class Processes:
    """A running node's processes, in the order in which they were started."""

    supervisor: psutil.Process
    raft: psutil.Process | None
    workers: list[psutil.Process]

    def all(self) -> list[psutil.Process]:
        return [self.supervisor, *([self.raft] if self.raft else []), *self.workers]


@dataclass(slots=True)
class Node:
    id: int
    command: Sequence[str]
    url: str
    directory: Path
    """Where it is started, and where its data directory and output are."""
    process: subprocess.Popen[bytes] | ForkedProcess | None = None
    starts: int = 0
    environment: dict[str, str] = field(default_factory=dict)
    known: dict[int, psutil.Process] = field(default_factory=dict)
    """Every process of this node ever seen, so that `close` ends them all."""
    is_lenient: bool = True
    """It runs with `--local-setup` and `--auth optional`, for tests that are not about who gets in."""

    @property
    def data_dir(self) -> Path:
        return self.directory / f"raft-chat-{self.id}"

    @property
    def verify(self) -> ssl.SSLContext | bool:
        """For requests to it: over HTTPS its certificate has to be one that the system takes."""
        return NO_TLS if self.url.startswith("http:") else True

    @property
    def output(self) -> Path:
        return self.directory / f"node-{self.id}.log"

    def set_option(self, name: str, value: str) -> None:
        """Replace the value of an option, from the next start on."""
        at = self.command.index(name) + 1
        self.command = [*self.command[:at], value, *self.command[at + 1 :]]

    def start(self, *prefix: str) -> None:
        """Start it as `command`, under `prefix` if there is one (a tracer)."""
        assert self.process is None or self.process.poll() is not None, f"node {self.id} is running"
        self.starts += 1
        with self.output.open("ab") as output:
            output.write(f"--- start {self.starts}\n".encode())
            output.flush()
            command, environment = [*prefix, *self.command], {**os.environ, **self._leniency(), **self.environment}
            forked = starts.fork_node(self.id, command, self.directory, self.output, environment)
            self.process = forked or starts.start_node(
                command,
                cwd=self.directory,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                env=environment,
                start_new_session=True,
            )

    def _leniency(self) -> dict[str, str]:
        """As variables, which the command's own options override. A release would warn that it does not know them."""
        if not self.is_lenient or not {starts.SCRIPT, starts.WITH_LIMITS[-1]} & {*self.command}:
            return {}
        has_other_source = any(word.startswith(("--config", "--domain", "--join-token")) for word in self.command)
        has_joined = (self.data_dir / joined.FILE_NAME).exists()
        return {"RAFTCHAT_LOCAL_SETUP": "1"} | ({} if has_other_source or has_joined else {"RAFTCHAT_AUTH": "optional"})

    def said(self) -> str:
        """Its output since it was last started."""
        return self.output.read_text(errors="replace").rpartition("--- start ")[2]

    def ready(self) -> bool:
        """It has said so since it was started, and says so when asked."""
        if f" ready on {self.url}\n" not in self.said():
            return False
        with contextlib.suppress(httpx2.TransportError):
            return httpx2.get(f"{self.url}/readyz", timeout=2, verify=self.verify).status_code == 200
        return False

    def wait_ready(self, timeout_s: float = START_TIMEOUT_S) -> None:
        def probe() -> bool:
            assert self.process is not None
            if self.process.poll() is not None:
                raise RuntimeError(f"node {self.id} ended with {self.process.returncode}:\n{self.tail()}")
            return self.ready()

        wait_for(f"node {self.id} ready", probe, timeout_s)

    def level_settled(self) -> bool:
        """It has applied the level that all members know. Also true if it does not tell, as old versions do."""
        status = self.get("/raft").json()
        known = [member.get("FeatureLevel") or 1 for member in status.get("Members", ())]
        return status.get("FeatureLevel", 1) >= min(known, default=1)

    def running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def processes(self) -> Processes:
        """Raises RuntimeError unless the supervisor runs. A child that is just being replaced may be missing."""
        if self.process is None or self.process.poll() is not None:
            raise RuntimeError(f"node {self.id} does not run")
        raft, workers = None, []
        supervisor = psutil.Process(self.process.pid)
        for child in supervisor.children(recursive=True):
            with contextlib.suppress(psutil.NoSuchProcess, psutil.ZombieProcess):
                command = child.cmdline()
                if any(part.startswith("raftchat.node") for part in command):
                    raft = child
                elif any(part.startswith(("raftchat.server", "raftchat.worker")) for part in command):
                    workers.append(child)
                self.known[child.pid] = child
        self.known[supervisor.pid] = supervisor
        return Processes(supervisor, raft, workers)

    def wait_processes(self, workers: int = 1) -> Processes:
        """All of them, once they are there."""

        def probe() -> Processes | None:
            found = self.processes()
            return found if found.raft and len(found.workers) == workers else None

        return wait_for(f"node {self.id} has all its processes", probe, START_TIMEOUT_S)

    def kill(self) -> None:
        """SIGKILL to all processes at once, as a power cut of the machine minus the disk."""
        if self.running():
            with contextlib.suppress(RuntimeError, psutil.NoSuchProcess):
                self.processes().supervisor.suspend()  # Or it would replace the child that dies first.
                self.processes()
        self._kill_known()
        # A dying process keeps its ports and locks until the kernel has freed its memory.
        wait_for(f"the processes of node {self.id} end", lambda: not self.leftovers(), STOP_TIMEOUT_S)

    def stop(self) -> int:
        """SIGTERM to the supervisor; its exit code."""
        assert self.process is not None
        with contextlib.suppress(RuntimeError, psutil.NoSuchProcess):
            self.processes()
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(STOP_TIMEOUT_S)

    def _kill_known(self) -> None:
        for process in self.known.values():
            with contextlib.suppress(psutil.NoSuchProcess):
                # Once psutil has found a process gone, `kill` no longer notices that a stranger has its pid.
                if process.is_running():
                    process.kill()
        if self.process is not None:
            if self.process.poll() is None:
                self.process.kill()
            self.process.wait(STOP_TIMEOUT_S)

    def leftovers(self) -> list[psutil.Process]:
        """Processes of this node that still run, the supervisor's end notwithstanding."""
        alive = []
        for process in self.known.values():
            with contextlib.suppress(psutil.NoSuchProcess):
                if process.is_running() and process.status() != psutil.STATUS_ZOMBIE:
                    alive.append(process)
        return alive

    def tail(self, lines: int = 40) -> str:
        if not self.output.exists():
            return "(never started)"
        return "\n".join(self.output.read_text(errors="replace").splitlines()[-lines:])

    def now(self) -> str:
        """What it says of itself, and what each thread waits for in the kernel: for the report of what never came."""
        if not self.running():
            return f"ended with {self.process.returncode}" if self.process is not None else "(never started)"
        lines = []
        for path in ("/readyz", "/raft"):
            try:
                answer = httpx2.get(f"{self.url}{path}", timeout=3, verify=self.verify)
                lines.append(f"{path}: {answer.status_code} {answer.text}")
            except httpx2.TransportError as error:
                lines.append(f"{path}: {error!r}")
        with contextlib.suppress(RuntimeError, psutil.NoSuchProcess):
            for process in self.processes().all():
                waits = sorted(_waits(thread) for thread in Path(f"/proc/{process.pid}/task").iterdir())
                role = " ".join(process.cmdline()).strip() if process.pid != self.process.pid else "supervisor"
                lines.append(f"{process.pid} {role} {process.status()} {process.cpu_times()[:2]}: {', '.join(waits)}")
        return "\n".join(lines)

    def get(self, path: str, **params: Any) -> httpx2.Response:
        return httpx2.get(f"{self.url}{path}", params=params, timeout=15, verify=self.verify)

    def metrics(self) -> dict[str, float]:
        """Name, with its labels if it has any → value."""
        lines = self.get("/metrics").text.splitlines()
        return {name: float(value) for name, _, value in (line.rpartition(" ") for line in lines if line[0] != "#")}

    def post(self, room: str, message: str, user: str = "tester", timeout_s: float = 15) -> httpx2.Response:
        return httpx2.post(
            f"{self.url}/rooms/{room}", json={"Message": message, "User": user}, timeout=timeout_s, verify=self.verify
        )

    def must_post(self, room: str, message: str) -> int:
        """The new message's ID. Fails the test unless it is 201."""
        response = self.post(room, message)
        assert response.status_code == 201, f"node {self.id}: {response.status_code} {response.text}"
        return int(response.json()["ID"])

    def texts(self, room: str, **params: Any) -> list[str]:
        """Return the texts of the page that `params` select, or without them those of the whole room."""
        if not params:
            return [message["Message"] for message in self.history(room)]
        response = self.get(f"/rooms/{room}", **params)
        assert response.status_code == 200, f"node {self.id}: {response.status_code} {response.text}"
        return [message["Message"] for message in response.json()]

    def history(self, room: str) -> list[dict[str, Any]]:
        """Every message of a room, oldest first, page by page."""
        messages: list[dict[str, Any]] = []
        while True:
            after = messages[-1]["ID"] if messages else 0
            response = self.get(f"/rooms/{room}", after=after, limit=1000)
            assert response.status_code == 200, f"node {self.id}: {response.status_code} {response.text}"
            page = response.json()
            messages += page
            if len(page) < 1000:
                return messages


class Cluster:
    """`size` nodes on free ports below one directory of their own. A context manager; nothing runs until `start`."""

    def __init__(
        self,
        size: int,
        *flags: str,
        command: Sequence[str] | None = None,
        scheme: str = "http",
        within: Path | None = None,
        is_lenient: bool = True,
    ) -> None:
        """`scheme`: of the peer URLs. `within`: where its directory is to be; None: where temporary ones are."""
        self.directory = Path(tempfile.mkdtemp(prefix="raft-chat-test-", dir=within))
        self.peers = [f"{scheme}://{HOST}:{free_port()}" for _ in range(size)]
        self.nodes = []
        for id in range(1, size + 1):
            port = free_port()
            arguments = ["--id", str(id), "--cluster", ",".join(self.peers), "--port", str(port), *flags]
            self.nodes.append(
                Node(id, [*(command or raft_chat()), *arguments], f"http://{HOST}:{port}", self.directory)
            )
            self.nodes[-1].is_lenient = is_lenient

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def start(self) -> Cluster:
        for node in self.nodes:
            node.start()
        for node in self.nodes:
            node.wait_ready()
        # The leader commits the level by itself, a moment later: tests that count entries must not race with that.
        wait_for("the feature level is settled", lambda: all(map(Node.level_settled, self.nodes)), START_TIMEOUT_S)
        return self

    def new_peer_url(self) -> str:
        return f"http://{HOST}:{free_port()}"

    def add(self, *nodes: Node) -> None:
        """Make them members, start them, and wait until they vote."""
        for node in nodes:
            command("member", "add", node.id, self.peers[node.id - 1], "--url", self[1].url)
            node.start()
        for node in nodes:
            node.wait_ready()
        command("status", "--wait", "--url", self[1].url)

    def replace_disk(self, node: Node) -> None:
        """Restart it with an empty directory, and wait until it has everything again."""
        assert node.stop() == 0
        shutil.rmtree(node.data_dir)
        node.set_option("--cluster", ",".join(self.peers))
        node.start()
        node.wait_ready()
        command("status", "--wait", "--url", node.url)

    def new_node(self, *flags: str) -> Node:
        """One more, to be added and then started with `--join`: its `--cluster` list ends with itself."""
        self.peers.append(self.new_peer_url())
        number, port = len(self.peers), free_port()
        command = ["--id", str(number), "--cluster", ",".join(self.peers), "--port", str(port), "--join", *flags]
        self.nodes.append(Node(number, [*raft_chat(), *command], f"http://{HOST}:{port}", self.directory))
        return self.nodes[-1]

    def __iter__(self) -> Iterator[Node]:
        return iter(self.nodes)

    def __getitem__(self, id: int) -> Node:
        """By its id, from 1."""
        return self.nodes[id - 1]

    def leader(self, timeout_s: float = START_TIMEOUT_S) -> Node:
        """The node that knows itself to lead, once there is one."""

        def probe() -> Node | None:
            for node in self.nodes:
                if node.running():
                    with contextlib.suppress(httpx2.TransportError, ValueError, KeyError):
                        status = httpx2.get(f"{node.url}/raft", timeout=1, verify=node.verify).json()
                        if status["Role"] == "leader":
                            return node
            return None

        return wait_for("a leader", probe, timeout_s)

    def followers(self) -> list[Node]:
        """The nodes that run and do not lead."""
        leader = self.leader()
        return [node for node in self.nodes if node is not leader and node.running()]

    def transcript(self) -> list[tuple[str, str]]:
        """The end of what each node said, and how it is now, for the report of a test that failed."""
        said = [(f"node {node.id}", node.tail(TRANSCRIPT_LINES)) for node in self.nodes]
        return said + [(f"node {node.id}, now", node.now()) for node in self.nodes]

    def close(self) -> None:
        for node in self.nodes:
            node.kill()
        shutil.rmtree(self.directory, ignore_errors=True)


def _waits(thread: Path) -> str:
    """What it waits for in the kernel: a function, or its system call, as far as this system tells."""
    try:
        return f"{(thread / 'wchan').read_text()} ({(thread / 'syscall').read_text().split()[0]})"
    except OSError as error:
        return type(error).__name__


def tell_the_same(nodes: Sequence[Node]) -> None:
    """As soon as nothing is removed between two questions: retention goes on, and they are asked in turn."""

    def told(node: Node) -> dict[str, list[dict[str, Any]]]:
        return {name: node.history(name) for name in node.get("/rooms").json()}

    def same() -> bool:
        before = told(nodes[0])
        return all(told(node) == before for node in nodes[1:]) and told(nodes[0]) == before

    wait_for("all tell the same", same, 60, interval_s=0.5)


def change_version(node: Node, command: list[str]) -> None:
    """Let the node start with another version's command. Its options, from `--id` on, stay."""
    node.command = [*command, *node.command[list(node.command).index("--id") :]]


def with_limits(node: Node, **limits: int) -> None:
    """From its next start on, the node has these values for fields of `Config` that no option sets."""
    has_limits = starts.WITH_LIMITS[-1] in node.command
    earlier, arguments = (json.loads(node.command[3]), node.command[4:]) if has_limits else ({}, node.command[1:])
    node.command = [*starts.WITH_LIMITS, json.dumps(earlier | limits), *arguments]
