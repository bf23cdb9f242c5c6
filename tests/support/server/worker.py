"""A worker without a node: the real server in its own thread, and a fake Raft process that the test controls.

`FakeRaft` exchanges real frames over a real socket pair and appends to a real log. It has no elections or peers: the
test decides terms, commits and refusals.
"""

from __future__ import annotations

import asyncio
import contextlib
import socket
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import httpx2
import orjson
import uvloop

from raftchat import _log
from raftchat.chat.cluster.feature_level import KIND_LEVEL, raise_level
from raftchat.chat.migrations import rules
from raftchat.chat.rooms.my_rooms import create_room
from raftchat.chat.state import ChatState
from raftchat.config import FEATURE_LEVEL, Config
from raftchat.server.__main__ import load_state
from raftchat.server.drivers.routes.static import web_directory
from raftchat.server.jobs.timer import handovers
from raftchat.server.server import WorkerServer
from tests.support.server.client import Client
from tests.support.server.fake_raft import FakeRaft
from tests.support.server.remembered import remember_between_workers
from tests.support.waiting import wait_for

remember_between_workers()


def lenient_pack(config: Config) -> Callable[..., bytes]:
    """`_log.pack`, but a raise of the feature level says what a leader with this explicit `--auth` would ask for."""

    def pack(kind: int, key: bytes, value: bytes, *more: Any, **named: Any) -> bytes:
        if kind == KIND_LEVEL and (given := orjson.loads(value)).get("Level", 0) >= rules.CLOSED_BY_DEFAULT.since_level:
            value = orjson.dumps({"Closed": config.auth == "required"} | given)
        return _log.pack(kind, key, value, *more, **named)

    return pack


# This job would write an entry some seconds after each disabling. Its own tests run it by hand.
handovers._LOOK_S = 3600


class Worker:
    """A running worker. `client` and plain sockets talk to it; `call` runs something in its loop."""

    def __init__(
        self,
        directory: Path,
        config: Config | None = None,
        prepare: Callable[[FakeRaft], None] | None = None,
        segment_size_bytes: int = 1 << 20,
        clock_s: Callable[[], float] = time.monotonic,
        tls: tuple[str, str] | None = None,
        *,
        is_lenient: bool = True,
        level: int = FEATURE_LEVEL,
    ) -> None:
        """`prepare` is given the Raft process before it says hello; it may replace `raft.hello`.

        `is_lenient`: as with `--local-setup` and an explicit `--auth`, for tests that are not about who gets in.
        `level`: the feature level that the log begins at.
        """
        self.config = config or Config()
        if is_lenient:
            self.config = replace(self.config, auth_is_given=True, local_setup=True)
        self.directory = directory
        self._pack = lenient_pack(self.config) if is_lenient else _log.pack
        self.raft = FakeRaft(directory / "log", segment_size_bytes, self._pack(*raise_level(level)))
        if prepare is not None:
            prepare(self.raft)
        self.error: Exception | None = None
        self._clock_s = clock_s
        self._tls = tls
        self._listening = socket.create_server(("127.0.0.1", 0))
        self.port: int = self._listening.getsockname()[1]
        self.client = Client(self.port)
        self._started = threading.Event()
        self._thread = threading.Thread(target=self._run, name="worker")

    def __enter__(self) -> Worker:
        self._thread.start()
        assert self._started.wait(10)
        return self

    def __exit__(self, *_: object) -> None:
        self.client.close()
        self.stop()

    def stop(self) -> None:
        if self._thread.is_alive():
            with contextlib.suppress(RuntimeError):
                self._loop.call_soon_threadsafe(self.server.stop)
            self._thread.join(15)
            assert not self._thread.is_alive(), "the worker did not end"

    def check_snapshot(self) -> None:
        """Assert that the state survives encoding and decoding. It is read in the thread that applies entries."""
        encoded = self.call(self.server._replica.state.encode)
        assert ChatState.decode(encoded).encode() == encoded

    def call[T](self, function: Callable[[], T]) -> T:
        async def run() -> T:
            return function()

        return asyncio.run_coroutine_threadsafe(run(), self._loop).result(30)

    def _run(self) -> None:
        uvloop.run(self._serve())

    async def _serve(self) -> None:
        self._loop = asyncio.get_running_loop()
        ours, theirs = socket.socketpair()
        for sock in (ours, theirs, self._listening):
            sock.setblocking(False)
        await self._loop.create_unix_connection(lambda: self.raft, sock=theirs)
        self.server = WorkerServer(
            self.config,
            open_reader=_log.LogReader,
            load_state=load_state,
            pack=self._pack,
            web=web_directory(),
            clock_s=self._clock_s,
            tls=self._tls,
        )
        self.raft.hello()
        self._loop.call_later(0, self._started.set)
        try:
            await self.server.serve([self._listening], ours)
            self.error = self.server.error
        finally:
            if self.raft.transport is not None:
                self.raft.transport.close()
            self.raft.log.close()

    def post(self, room: str, text: str, user: str = "u") -> httpx2.Response:
        return self.client.post(f"/rooms/{room}", json={"Message": text, "User": user})

    def create_rooms(self, *rooms: str) -> None:
        """As if through another node. In a closed team, a post creates no room."""

        def create() -> None:
            for room in rooms:
                self.raft.append(_log.pack(*create_room(room.encode())))
            self.raft.commit()

        self.call(create)
        wait_for("the rooms", lambda: all(self.server._replica.state.is_listed(room.encode()) for room in rooms))

    def wait_serving(self) -> None:
        wait_for("serving", lambda: self.raft.serving)

    def texts(self, room: str, **params: Any) -> list[str]:
        return [message["Message"] for message in self.client.get(f"/rooms/{room}", params=params or None).json()]

    def exchange(self, request: bytes, *, shut: bool = False, timeout_s: float = 10) -> bytes:
        """Send raw bytes; everything that comes back until the server closes or has answered once."""
        with socket.create_connection(("127.0.0.1", self.port), timeout=timeout_s) as connection:
            with contextlib.suppress(ConnectionError):
                connection.sendall(request)
            if shut:
                connection.shutdown(socket.SHUT_WR)
            return read_answer(connection)


def read_answer(connection: socket.socket) -> bytes:
    answer = b""
    while chunk := connection.recv(65536):
        answer += chunk
        head, separator, body = answer.partition(b"\r\n\r\n")
        if separator and head.startswith((b"HTTP/1.1 204", b"HTTP/1.1 304")):
            return answer
        if separator and not head.startswith(b"HTTP/1.1 100"):
            for line in head.lower().split(b"\r\n"):
                if line.startswith(b"content-length:") and len(body) >= int(line.split(b":")[1]):
                    return answer
    return answer


@contextlib.contextmanager
def running(directory: Path, **keywords: Any) -> Iterator[Worker]:
    """A worker that serves."""
    with Worker(directory, **keywords) as worker:
        worker.wait_serving()
        yield worker
