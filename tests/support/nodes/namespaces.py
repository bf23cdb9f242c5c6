"""Clusters with a network namespace for each node, on one bridge, with links that can be cut in one direction.

A node can also have its own host name and hosts file. Needs root and `ip` (iproute2). Names contain their creator's
pid, so the next run removes what a killed run left behind.
"""

from __future__ import annotations

import contextlib
import ctypes
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import psutil

from tests.support.nodes.cluster import Cluster, Node, new_key, raft_chat

AVAILABLE = os.geteuid() == 0 and shutil.which("ip") is not None
_NAME = re.compile(r"\brc([0-9]+)[nbv][0-9]*\b")
_CLONE_NEWNET = 0x40000000
_NOWHERE = "02:00:00:00:00:fe"
PEER_PORT, PORT = 9021, 9121
HOSTS_FILES = Path("/etc/netns")
"""`ip netns exec` lays HOSTS_FILES/<namespace>/hosts over /etc/hosts."""


def _ip(*arguments: str) -> None:
    done = subprocess.run(["ip", *arguments], capture_output=True, text=True)
    assert done.returncode == 0, f"ip {' '.join(arguments)}: {done.stderr}"


def _names(*arguments: str) -> Iterator[str]:
    listed = subprocess.run(["ip", *arguments], capture_output=True, text=True, check=True).stdout
    yield from (found[0] for found in _NAME.finditer(listed))


def _remove(of: int | None) -> None:
    """What that process has made; None: what was made by processes that are gone."""
    # Links go by name: those of a deleted namespace stay until its last connection has timed out.
    for kind, listing in (("link", ("-o", "link", "show")), ("netns", ("netns", "list"))):
        for name in set(_names(*listing)):
            made_by = int(_NAME.fullmatch(name)[1])  # type: ignore[index]
            if made_by == of or (of is None and not psutil.pid_exists(made_by)):
                with contextlib.suppress(AssertionError):
                    _ip(kind, "del", name)
                shutil.rmtree(HOSTS_FILES / name, ignore_errors=True)
    with contextlib.suppress(OSError):
        HOSTS_FILES.rmdir()  # Unless there are others.


@contextlib.contextmanager
def own_loopback() -> Iterator[list[str]]:
    """What is put in front of a command so that all ports of 127.0.0.1 are free for it; nothing where that cannot be.

    For commands that name their ports. On the machine's own loopback each of them may be taken: by another run or,
    above 32768, as the near end of anybody's connection.
    """
    if not AVAILABLE:
        yield []
        return
    _remove(None)
    space = f"rc{os.getpid()}n0"
    _ip("netns", "add", space)
    try:
        _ip("-n", space, "link", "set", "lo", "up")
        yield ["ip", "netns", "exec", space]
    finally:
        _ip("netns", "del", space)


@contextlib.contextmanager
def only_loopback() -> Iterator[None]:
    """Move this thread into a new network without a way out. The threads and processes that it starts stay there."""
    libc = ctypes.CDLL(None)
    with open("/proc/thread-self/ns/net") as own:
        assert libc.unshare(_CLONE_NEWNET) == 0
        try:
            _ip("link", "set", "lo", "up")
            yield
        finally:
            assert libc.setns(own.fileno(), _CLONE_NEWNET) == 0


class NetworkCluster(Cluster):
    """`size` nodes, each with an address. A context manager; `cut` and `heal` work while it runs."""

    def __init__(self, size: int, *flags: str) -> None:
        _remove(None)
        pid = os.getpid()
        _remove(pid)
        self._net = f"10.201.{pid % 250}"
        self._pid = pid
        bridge = f"rc{pid}b"
        _ip("link", "add", bridge, "type", "bridge")
        _ip("addr", "add", f"{self._net}.254/24", "dev", bridge)
        _ip("link", "set", bridge, "up")
        self.directory = Path(tempfile.mkdtemp(prefix="raft-chat-test-"))
        # Addresses that others can reach are for nodes that prove who they are.
        key = new_key(self.directory)
        self.peers = [f"http://{self.host(id)}:{PEER_PORT}" for id in range(1, size + 1)]
        self.nodes = []
        for id in range(1, size + 1):
            space = self._space(id)
            _ip("netns", "add", space)
            _ip("link", "add", self.link(id), "type", "veth", "peer", "name", "eth0", "netns", space)
            _ip("link", "set", self.link(id), "master", bridge, "up")
            inside = ("-n", space)
            _ip(*inside, "addr", "add", f"{self.address(id)}/24", "dev", "eth0")
            # A pair of ends that lead nowhere: what is sent there is lost, and nobody is told.
            _ip(*inside, "link", "add", "hole0", "type", "veth", "peer", "name", "hole1")
            for device in ("lo", "eth0", "hole0", "hole1"):
                _ip(*inside, "link", "set", device, "up")
            arguments = ["--id", str(id), "--cluster", ",".join(self.peers), "--host", self.address(id)]
            arguments += ["--port", str(PORT), *self.key_flags(key), *flags]
            command = [*self.inside(id), *raft_chat(), *arguments]
            self.nodes.append(Node(id, command, f"http://{self.address(id)}:{PORT}", self.directory))

    def key_flags(self, key: str) -> list[str]:
        return ["--cluster-key-file", key]

    def inside(self, id: int) -> list[str]:
        """What is put in front of a command that is to run on that node's machine."""
        return ["ip", "netns", "exec", self._space(id)]

    def host(self, id: int) -> str:
        """As it is called in the peer URLs."""
        return self.address(id)

    def link(self, id: int) -> str:
        """The device on this machine through which all of that node's traffic passes."""
        return f"rc{self._pid}v{id}"

    def _space(self, id: int) -> str:
        return f"rc{self._pid}n{id}"

    def address(self, id: int) -> str:
        return f"{self._net}.{id}"

    def cut(self, sender: Node, receiver: Node) -> None:
        """From now on nothing that `sender` sends reaches `receiver`. The other way is as it was."""
        inside, address = ("-n", self._space(sender.id)), self.address(receiver.id)
        _ip(*inside, "neigh", "replace", address, "lladdr", _NOWHERE, "dev", "hole0", "nud", "permanent")
        _ip(*inside, "route", "replace", f"{address}/32", "dev", "hole0", "src", self.address(sender.id))

    def cut_both(self, one: Node, other: Node) -> None:
        self.cut(one, other)
        self.cut(other, one)

    def limit_rate(self, node: Node, rate: str) -> None:
        """In both directions, with a queue of 50 ms. `rate` as `tc` writes it: 100mbit."""
        shape = ["root", "tbf", "rate", rate, "burst", "64kb", "latency", "50ms"]
        subprocess.run([*self.inside(node.id), "tc", "qdisc", "add", "dev", "eth0", *shape], check=True)
        subprocess.run(["tc", "qdisc", "add", "dev", self.link(node.id), *shape], check=True)

    def lost_packets(self, sender: Node) -> int:
        """How many packets of this node went nowhere so far: the proof that a cut was one."""
        path = "/sys/class/net/hole0/statistics/tx_packets"
        command = ["ip", "netns", "exec", self._space(sender.id), "cat", path]
        return int(subprocess.run(command, capture_output=True, text=True, check=True).stdout)

    def heal(self) -> None:
        """All links carry everything again."""
        for node in self.nodes:
            inside = ("-n", self._space(node.id))
            _ip(*inside, "route", "flush", "dev", "hole0")
            _ip(*inside, "neigh", "flush", "dev", "hole0", "nud", "permanent")

    def close(self) -> None:
        super().close()
        _remove(self._pid)


class NamedCluster(NetworkCluster):
    """Its members call each other by name, as machines do. Each has a hosts file of its own, like Debian's."""

    NAMES = ("alpha", "beta", "gamma", "delta")

    def __init__(self, size: int, *flags: str, with_key: bool = True) -> None:
        self._with_key = with_key
        super().__init__(size, *flags)
        for id in range(1, size + 1):
            self.set_own_address(id, "127.0.1.1")

    def key_flags(self, key: str) -> list[str]:
        return super().key_flags(key) if self._with_key else []

    def host(self, id: int) -> str:
        return self.NAMES[id - 1]

    def set_own_address(self, id: int, *own: str) -> None:
        """What the machine of that node takes its own name for. It knows the others by their addresses."""
        lines = ["127.0.0.1 localhost", "::1 localhost", *(f"{address} {self.host(id)}" for address in own)]
        lines += [f"{self.address(other.id)} {self.host(other.id)}" for other in self.nodes if other.id != id]
        directory = HOSTS_FILES / self._space(id)
        directory.mkdir(parents=True, exist_ok=True)
        (directory / "hosts").write_text("\n".join(lines) + "\n")
