"""The soak test's faults, injected one at a time. Each verifies that it had an effect, then repairs what it broke.

Knows the processes, disks, links and clocks of a `NetworkCluster`. Does not know the clients or the expected results.
"""

from __future__ import annotations

import asyncio
import contextlib
import glob
import shutil
import signal
import subprocess
import time
from collections.abc import Awaitable, Callable, Iterator
from pathlib import Path
from random import Random

import httpx2
import psutil

from tests.support.nodes.cluster import Node
from tests.support.nodes.namespaces import NetworkCluster
from tests.support.plain import NO_TLS

FAKETIME = next(iter(glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")), "")
SETTLED_S = 60.0
LOOK_S = 0.05


class NoEffect(Exception):
    """A fault had no observable effect, so it does not count."""


async def until(what: str, probe: Callable[[], object], timeout_s: float) -> None:
    """Until `probe`, which may take its time, is true. Raises AssertionError with what did not happen."""
    began = time.monotonic()
    while not await asyncio.to_thread(probe):
        assert time.monotonic() - began < timeout_s, f"{what}: not within {timeout_s:g} s"
        await asyncio.sleep(LOOK_S)


class Faults:
    """`names` lists the faults. Node 1 is `spared`: its processes are never killed, to track their memory.

    The last node's clock can be set, if that node was started with `clock_environment`.
    """

    def __init__(self, cluster: NetworkCluster, random: Random) -> None:
        self._cluster, self._random = cluster, random
        self._kinds: dict[str, Callable[[], Awaitable[None]]] = {
            "supervisor killed": lambda: self._kill("supervisor"),
            "Raft process killed": lambda: self._kill("raft"),
            "worker killed": lambda: self._kill("worker"),
            "node killed": self._kill_node,
            "node stopped in order": self._stop,
            "directory lost": self._lose_directory,
            "node stood still": lambda: self._stand_still(all_of_it=True),
            "worker stood still": lambda: self._stand_still(all_of_it=False),
            "node cut off": self._cut_off,
            "node hears nothing": lambda: self._cut_one_way(hears=False),
            "node is not heard": lambda: self._cut_one_way(hears=True),
            "one link cut": self._cut_link,
            "leadership handed over": self._hand_over,
        }
        if shutil.which("strace"):
            self._kinds["fdatasync failed"] = self._fail_flush
            self._kinds["disk full"] = self._fill_disk
        if FAKETIME:
            self._kinds["clock leapt"] = self._leap
        self.clock = cluster.directory / "clock"
        self.clock.write_text("+0")

    @property
    def names(self) -> list[str]:
        return list(self._kinds)

    @property
    def clock_environment(self) -> dict[str, str]:
        return {
            "LD_PRELOAD": FAKETIME,
            "FAKETIME_TIMESTAMP_FILE": str(self.clock),
            "FAKETIME_CACHE_DURATION": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            "FAKETIME_FORCE_MONOTONIC_FIX": "0",
        }

    async def happen(self, name: str) -> None:
        """Break something, heal it, wait until all nodes serve. Raises NoEffect; AssertionError if it stays broken."""
        await self._kinds[name]()
        for node in self._cluster:
            await until(f"node {node.id} whole after: {name}", lambda node=node: whole(node), SETTLED_S)

    def _any(self) -> Node:
        return self._random.choice(self._cluster.nodes)

    def _expendable(self) -> Node:
        return self._random.choice(self._cluster.nodes[1:])

    # Processes

    async def _kill(self, kind: str) -> None:
        node = self._expendable()
        found = node.wait_processes()
        assert found.raft is not None
        victim = {"supervisor": found.supervisor, "raft": found.raft, "worker": found.workers[0]}[kind]
        victim.kill()
        if kind == "worker":
            await until("another worker", lambda: victim.pid not in _pids(node), 60)
            return
        await until(f"node {node.id} ended after its {kind} was killed", lambda: not node.running(), 60)
        await until(f"no orphan of node {node.id}", lambda: not node.leftovers(), 60)
        node.start()

    async def _kill_node(self) -> None:
        node = self._expendable()
        node.kill()
        await asyncio.sleep(self._random.uniform(0, 3))
        node.start()

    async def _stop(self) -> None:
        node = self._expendable()
        code = await asyncio.to_thread(node.stop)
        assert code == 0, f"node {node.id} ended with {code}"
        node.start()

    async def _stand_still(self, *, all_of_it: bool) -> None:
        found = self._any().wait_processes()
        stopped = found.all() if all_of_it else found.workers
        try:
            for process in stopped:
                process.send_signal(signal.SIGSTOP)
            await asyncio.sleep(self._random.uniform(0.5, 4))
            if any(process.status() != psutil.STATUS_STOPPED for process in stopped):
                raise NoEffect("it did not pause")
        finally:
            for process in reversed(stopped):
                process.send_signal(signal.SIGCONT)

    async def _hand_over(self) -> None:
        before = await asyncio.to_thread(self._cluster.leader)
        async with httpx2.AsyncClient(timeout=20, verify=NO_TLS) as client:
            answer = await client.post(f"{self._any().url}/raft/transfer")
        if answer.status_code >= 300:
            raise NoEffect(answer.text)
        await until("another leader", lambda: self._cluster.leader() is not before, 60)

    # Disks

    async def _lose_directory(self) -> None:
        node = self._expendable()
        node.kill()
        shutil.rmtree(node.data_dir)
        node.start()

    async def _fail_flush(self) -> None:
        """fdatasync says EIO: the node ends, and is started again."""
        node = self._expendable()
        with self._refused(node, "fdatasync:error=EIO"):
            await until(f"node {node.id} ended, its disk failing", lambda: not node.running(), 60)
        assert node.process is not None
        assert node.process.returncode == 1, node.process.returncode
        node.start()

    async def _fill_disk(self) -> None:
        """No room for another segment, until one was asked for and some time more."""
        node = self._any()
        with self._refused(node, "fallocate:error=ENOSPC") as trace:
            with contextlib.suppress(AssertionError):
                await until("room was asked for", lambda: "ENOSPC" in trace.read_text(), 60)
            await asyncio.sleep(2)
            if "ENOSPC" not in trace.read_text():
                raise NoEffect("the node did not try to allocate disk space")

    @contextlib.contextmanager
    def _refused(self, node: Node, what: str) -> Iterator[Path]:
        """While the block runs, that system call of the Raft process is answered so. The trace is the proof."""
        raft = node.wait_processes().raft
        assert raft is not None
        trace = self._cluster.directory / "trace"
        call = what.partition(":")[0]
        command = ["strace", "-f", "-o", str(trace), "-e", f"trace={call}", "-e", f"inject={what}", "-p", str(raft.pid)]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE) as tracer:
            assert tracer.stderr is not None
            said = tracer.stderr.readline().decode()
            try:
                if "attached" not in said:
                    raise NoEffect(said)
                yield trace
            finally:
                if tracer.poll() is None:
                    tracer.terminate()

    # Links

    async def _cut_off(self) -> None:
        node = self._any()
        await self._broken(
            [node, *self._others(node)], lambda: [self._cluster.cut_both(node, other) for other in self._others(node)]
        )

    async def _cut_one_way(self, *, hears: bool) -> None:
        node = self._any()
        others = self._others(node)
        if hears:
            await self._broken([node], lambda: [self._cluster.cut(node, other) for other in others])
        else:
            await self._broken(others, lambda: [self._cluster.cut(other, node) for other in others])

    async def _cut_link(self) -> None:
        one, other = self._random.sample(self._cluster.nodes, 2)
        await self._broken([one, other], lambda: [self._cluster.cut_both(one, other)])

    async def _broken(self, senders: list[Node], cut: Callable[[], object]) -> None:
        before = [self._cluster.lost_packets(node) for node in senders]
        try:
            await asyncio.to_thread(cut)
            await asyncio.sleep(self._random.uniform(1, 6))
            if any(self._cluster.lost_packets(node) <= lost for node, lost in zip(senders, before, strict=True)):
                raise NoEffect("no traffic was dropped")
        finally:
            await asyncio.to_thread(self._cluster.heal)

    def _others(self, node: Node) -> list[Node]:
        return [other for other in self._cluster if other is not node]

    # Clocks

    async def _leap(self) -> None:
        self.clock.write_text(self._random.choice(["+1d", "-1d", "+366d", "+10", "-10"]))
        await asyncio.sleep(self._random.uniform(2, 6))
        self.clock.write_text("+0")


def _pids(node: Node) -> set[int]:
    with contextlib.suppress(RuntimeError, psutil.NoSuchProcess):
        found = node.processes()
        if found.raft is not None and found.workers:
            return {process.pid for process in found.all()}
    return {process.pid for process in node.known.values()}


def whole(node: Node) -> bool:
    """It serves, and counts."""
    with contextlib.suppress(httpx2.TransportError, ValueError, KeyError):
        if node.running() and httpx2.get(f"{node.url}/readyz", timeout=2, verify=NO_TLS).status_code == 200:
            return httpx2.get(f"{node.url}/raft", timeout=2, verify=NO_TLS).json()["Recovery"] is None
    return False
