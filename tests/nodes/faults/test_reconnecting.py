"""Many WebSockets that reconnect constantly while nodes restart: each gets every message once, in order.

`RECONNECT_SOCKETS` sets the number of sockets and `RECONNECT_SECONDS` the minimum duration. Sockets change node about
once a second. On a slow machine the test runs until enough of each event has happened.
"""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import os
import time
from bisect import bisect_right
from collections.abc import Callable
from random import Random
from urllib.parse import urlsplit

import httpx2
import orjson
import pytest
import uvloop

from tests.support.nodes.cluster import Cluster, Node
from tests.support.plain import NO_TLS

SOCKETS = int(os.environ.get("RECONNECT_SOCKETS", "25"))
SECONDS = float(os.environ.get("RECONNECT_SECONDS", "10"))
STAYS_S = (0.5, 1.5)
FAULT_INTERVAL_S = 4.0
POST_PAUSE_S = 0.01
CATCH_UP_S = 60.0
STARTS, CONNECTIONS, MESSAGES = 2, 5 * SOCKETS, 100
"""At least so many nodes are started again, connections made and messages posted."""
pytestmark = pytest.mark.timeout(300 + SECONDS)


class Refused(Exception):
    """The handshake was, or was not answered."""


class Connection:
    """One WebSocket, as little of one as will do: many of these must leave the machine to the nodes."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader, self._writer = reader, writer

    @classmethod
    async def open(cls, node: Node, query: str) -> Connection:
        """Raises OSError or Refused."""
        parts = urlsplit(node.url)
        reader, writer = await asyncio.open_connection(parts.hostname, parts.port)
        writer.write(
            f"GET /ws?{query} HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
            "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n".encode()
        )
        try:
            head = await reader.readuntil(b"\r\n\r\n")
        except BaseException as error:
            writer.transport.abort()
            raise Refused from error
        if not head.startswith(b"HTTP/1.1 101"):
            writer.transport.abort()
            raise Refused
        return cls(reader, writer)

    async def frame(self) -> bytes | None:
        """The next text; None: the server closes. Raises EOFError or OSError if it is just gone."""
        while True:
            first, size = await self._reader.readexactly(2)
            if size == 126:
                size = int.from_bytes(await self._reader.readexactly(2), "big")
            payload = await self._reader.readexactly(size)
            if first == 0x81:
                return payload
            if first == 0x88:
                return None

    def close(self) -> None:
        self._writer.transport.abort()


class Watcher:
    """A client that keeps only its position and epoch from one connection to the next."""

    def __init__(self, nodes: list[Node], seed: int) -> None:
        self.position = 0
        self.epoch = 0
        self.runs: list[tuple[int, list[int]]] = [(0, [])]
        """(position it began at, the IDs that came): one run to the next Reset."""
        self.connections = 0
        self._nodes = nodes
        self._random = Random(seed)

    @property
    def resets(self) -> int:
        return len(self.runs) - 1

    async def watch(self, stopping: asyncio.Event, last: asyncio.Future[int]) -> None:
        """Come and go until `stopping`; then stay until `last` has come."""
        while True:
            with contextlib.suppress(OSError, EOFError, Refused, TimeoutError):
                query = f"since={self.position}&epoch={self.epoch}"
                connection = await Connection.open(self._random.choice(self._nodes), query)
                self.connections += 1
                try:
                    stays_s = None if stopping.is_set() else self._random.uniform(*STAYS_S)
                    async with asyncio.timeout(stays_s):
                        if await self._listen(connection, last):
                            return
                finally:
                    connection.close()
            await asyncio.sleep(self._random.uniform(0.01, 0.1))

    async def _listen(self, connection: Connection, last: asyncio.Future[int]) -> bool:
        """True: `last` has come. False: the server closed."""
        while (data := await connection.frame()) is not None:
            frame = orjson.loads(data)
            if "Post" in frame:
                self.position = frame["Post"]["ID"]
                self.runs[-1][1].append(self.position)
            elif "Hello" in frame:
                self.epoch = frame["Hello"]["Epoch"]
            elif "Reset" in frame:
                self.position, self.epoch = frame["Reset"]["Since"], frame["Reset"]["Epoch"]
                self.runs.append((self.position, []))
            if last.done() and self.position >= last.result():
                return True
        return False

    def check(self, truth: list[int]) -> None:
        """`truth`: the IDs of all messages, in order."""
        for since, ids in self.runs:
            first = bisect_right(truth, since)
            assert ids == truth[first : first + len(ids)], f"after {since}"


async def post(nodes: list[Node], stopping: asyncio.Event, number: int) -> None:
    random = Random(number)
    async with httpx2.AsyncClient(timeout=15, verify=NO_TLS) as client:
        for n in itertools.count():
            if stopping.is_set():
                return
            body = {"Message": f"{number} {n}", "User": "u"}
            with contextlib.suppress(httpx2.TransportError):
                await client.post(f"{random.choice(nodes).url}/rooms/r", json=body)
            await asyncio.sleep(POST_PAUSE_S)


async def restart(nodes: list[Node]) -> None:
    """One after the other, by SIGKILL and by SIGTERM in turn."""
    for round in itertools.count():
        await asyncio.sleep(FAULT_INTERVAL_S / 2)
        node = nodes[round % len(nodes)]
        if round % 2:
            assert await asyncio.to_thread(node.stop) == 0
        else:
            await asyncio.to_thread(node.kill)
        node.start()
        await asyncio.to_thread(node.wait_ready, CATCH_UP_S)
        await asyncio.sleep(FAULT_INTERVAL_S / 2)


@pytest.mark.sampled(1, group="under load")
def test_sockets_that_change_nodes_all_the_time_see_everything_once(
    new_cluster: Callable[..., Cluster], figure: Callable[[str], None]
) -> None:
    cluster = new_cluster(3).start()
    nodes = list(cluster)
    watchers = [Watcher(nodes, seed) for seed in range(SOCKETS)]

    async def scenario() -> None:
        stopping = asyncio.Event()
        last: asyncio.Future[int] = asyncio.get_running_loop().create_future()
        watching = [asyncio.create_task(watcher.watch(stopping, last)) for watcher in watchers]
        posting = [asyncio.create_task(post(nodes, stopping, number)) for number in range(2)]
        faults = asyncio.create_task(restart(nodes))
        until_s = time.monotonic() + SECONDS

        def enough() -> bool:
            starts = sum(node.starts for node in nodes) - len(nodes)
            connections = sum(watcher.connections for watcher in watchers)
            messages = max(sum(len(ids) for _, ids in watcher.runs) for watcher in watchers)
            return starts >= STARTS and connections >= CONNECTIONS and messages >= MESSAGES

        while not faults.done() and (time.monotonic() < until_s or not enough()):  # noqa: ASYNC110 (nobody tells)
            await asyncio.sleep(0.1)
        faults.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await faults
        stopping.set()
        await asyncio.gather(*posting)
        for node in nodes:
            if not node.running():
                node.start()
            await asyncio.to_thread(node.wait_ready, CATCH_UP_S)
        last.set_result(await asyncio.to_thread(nodes[0].must_post, "r", "the last"))
        async with asyncio.timeout(CATCH_UP_S):
            await asyncio.gather(*watching)

    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(scenario())
    truth = [message["ID"] for message in nodes[1].history("r")]
    for watcher in watchers:
        watcher.check(truth)
    starts = sum(node.starts for node in nodes) - len(nodes)
    connections = sum(watcher.connections for watcher in watchers)
    resets = sum(watcher.resets for watcher in watchers)
    figure(
        f"{SOCKETS} sockets, {connections} connections, {SECONDS:g} s: {len(truth)} messages, once and in order; "
        f"{starts} nodes started again, {resets} resets"
    )
