"""A team on real nodes: accounts, rooms and pages, and a meter for what their work costs the nodes."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import resource
import subprocess
import time
from collections import Counter
from collections.abc import Awaitable, Callable, Iterable, Iterator
from dataclasses import dataclass
from typing import Any

import argon2
import orjson

from bench.team.page import Connection, Page, Traffic
from tests.support import released
from tests.support.nodes.cluster import Cluster, Node, raft_chat

TEXT = 'The build is "green" again, and the release can go out after lunch.\nTell me if anything is missing.'
ADMINISTRATOR, PASSWORD = "administrator", "a password for benchmarks"
POSTERS = 32
_QUIET_S = 1.2
"""A node holds frames back for up to a second."""


@dataclass
class Cost:
    by_node_s: dict[int, float]
    """CPU time of all processes of each node, less what they take when idle."""
    size_bytes: float
    frames: float
    refusals: Counter[str]
    wall_s: float
    remark: str = ""

    @property
    def cpu_s(self) -> float:
        return sum(self.by_node_s.values())


async def each[T](things: Iterable[T], work: Callable[[T], Awaitable[Any]], at_once: int | None = None) -> None:
    waiting = list(things)
    queue = iter(waiting)

    async def lane() -> None:
        for thing in queue:
            await work(thing)

    await asyncio.gather(*(lane() for _ in range(at_once or len(waiting))))


def name_of(number: int) -> str:
    return f"person{number}"


@contextlib.contextmanager
def nodes_with_accounts(size: int, people: int, *, old: bool = False, **environment: str) -> Iterator[Cluster]:
    """Running nodes; `old`: of the released program. The accounts are imported, so one password is hashed."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    program = released.LATEST.command(optimized=True) if old else raft_chat()
    hashed = argon2.PasswordHasher(time_cost=2, memory_cost=19456, parallelism=1).hash(PASSWORD)
    lines = [{"Export": 1, "Opened": True}, {"Account": ADMINISTRATOR, "Role": "admin", "PasswordHash": hashed}]
    lines += [{"Account": name_of(number), "Role": "member", "PasswordHash": hashed} for number in range(people)]
    with Cluster(size, command=program) as cluster:
        (cluster.directory / "team.jsonl").write_bytes(b"".join(orjson.dumps(line) + b"\n" for line in lines))
        for node in cluster:
            node.environment |= environment
            place = ["--id", str(node.id), "--cluster", ",".join(cluster.peers)]
            command = [*program, "import", "jsonl", "team.jsonl", *place]
            done = subprocess.run(command, cwd=cluster.directory, capture_output=True, text=True)
            assert done.returncode == 0, done.stderr
        yield cluster.start()


class Team:
    """Everybody has a token, a page at one of the nodes, and a private room of ten, which the page shows."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.traffic = cluster, Traffic()
        self.pages: list[Page] = []
        self.administrator = Connection(cluster[1].url, None, self.traffic)
        self._idle: dict[int, float] = {}

    async def log_in(self) -> None:
        login = await self.administrator.json("POST", "/login", {"User": ADMINISTRATOR, "Password": PASSWORD})
        self.administrator.token = login["Token"]

    async def gather(self, people: int, *, compact: bool) -> None:
        urls, tokens = [node.url for node in self.cluster], {}

        async def make_tokens(lane: int) -> None:
            with contextlib.closing(Connection(urls[0], self.administrator.token, self.traffic)) as http:
                for number in range(lane, people, POSTERS):
                    tokens[number] = (await http.json("POST", f"/users/{name_of(number)}/tokens", {}))["Token"]

        await each(range(POSTERS), make_tokens)
        self.pages = [
            Page(name_of(number), urls[number % len(urls)], tokens[number], self.traffic, compact=compact)
            for number in range(people)
        ]
        await each(range(0, people, 10), self._make_room, POSTERS)

    def spread(self) -> None:
        """Over the nodes that there are now. No page may have a socket."""
        for page, node in zip(self.pages, itertools.cycle(self.cluster)):
            page.leave()
            page.http = Connection(node.url, page.http.token, self.traffic)

    async def _make_room(self, first: int) -> None:
        owner, *others = self.pages[first : first + 10]
        await owner.http.insist("PUT", f"/rooms/team-{first}", {"Private": True})
        for other in others:
            await owner.http.insist("PUT", f"/rooms/team-{first}/members/{other.name}", {})
        owner.http.close()
        for page in owner, *others:
            page.shown = {"Rooms": [f"team-{first}"], "People": [each.name for each in (owner, *others)]}

    async def posts(self, count: int, room: Callable[[int], str], body: Callable[[int], Any], *, keyed: bool) -> None:
        """The first people post as fast as they are answered."""
        numbers = iter(range(count))

        async def post(page: Page) -> None:
            for number in numbers:
                answer = await page.http.ask("POST", f"/rooms/{room(number)}", body(number), keyed=keyed)
                assert answer.status == 201, answer

        await each(self.pages[:POSTERS], post)

    def cpu_s(self) -> dict[tuple[int, int], float]:
        """By node and process. The clock of a process counts nanoseconds, where /proc counts hundredths."""
        return {
            (node.id, process.pid): time.clock_gettime(~process.pid << 3 | 2)
            for node in self.cluster
            if node.running()
            for process in node.processes().all()
        }

    @staticmethod
    def own_bytes(node: Node) -> int:
        """The memory of its processes, without mapped files."""
        return sum((memory := process.memory_info()).rss - memory.shared for process in node.processes().all())

    async def measure(self, work: Awaitable[str | None], times: int = 1) -> Cost:
        """What `work` costs until the sockets are quiet, divided by `times`. It may return a remark."""
        traffic = self.traffic
        traffic.size_bytes, traffic.frames, traffic.refusals = 0, 0, Counter()
        before, began_s = self.cpu_s(), time.monotonic()
        remark = await work
        wall_s, frames = time.monotonic() - began_s, -1
        while frames != traffic.frames:
            frames = traffic.frames
            await asyncio.sleep(_QUIET_S)
        spent: Counter[int] = Counter()
        for process, now_s in self.cpu_s().items():
            spent[process[0]] += now_s - before.get(process, 0)
        elapsed_s = time.monotonic() - began_s
        by_node_s = {node: (cpu_s - self._idle.get(node, 0) * elapsed_s) / times for node, cpu_s in spent.items()}
        return Cost(by_node_s, traffic.size_bytes / times, frames / times, traffic.refusals, wall_s, remark or "")

    async def measure_idle(self, seconds: int) -> Cost:
        """Of one second. From now on, it is taken off every cost."""
        self.forget_idle()
        cost = await self.measure(asyncio.sleep(seconds - _QUIET_S), seconds)
        self._idle = cost.by_node_s
        return cost

    def forget_idle(self) -> None:
        self._idle = {}

    def close(self) -> None:
        self.administrator.close()
        for page in self.pages:
            page.leave()
