"""A worker without sockets, threads or a running clock, so that two of them answer the same bytes in the same way."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from pathlib import Path
from typing import Any, Literal

from raftchat import _log
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import Command
from raftchat.config import FEATURE_LEVEL, Config
from raftchat.server.__main__ import load_state
from raftchat.server.drivers.routes.static import web_directory
from raftchat.server.server import WorkerServer
from tests.support.server.fake_raft import FakeRaft
from tests.support.server.worker import lenient_pack

Way = Literal["C", "parser", "ASGI"]
"""How far a request may get: into C, into the Python cycles of the fast path, or only into the application."""
_QUIET_ITERATIONS = 6


class Transport(asyncio.Transport):
    def __init__(self, on_write: Callable[[bytes], None]) -> None:
        super().__init__()
        self._on_write = on_write
        self.closing = self.paused = False

    def write(self, data: Any) -> None:
        assert not self.closing
        self._on_write(bytes(data))

    def close(self) -> None:
        self.closing = True

    abort = close

    def is_closing(self) -> bool:
        return self.closing

    def pause_reading(self) -> None:
        self.paused = True

    def resume_reading(self) -> None:
        self.paused = False

    def set_write_buffer_limits(self, high: int | None = None, low: int | None = None) -> None:
        pass

    def get_write_buffer_size(self) -> int:
        return 0


class Connection:
    def __init__(self, worker: Worker) -> None:
        self._worker = worker
        self._written: list[bytes] = []
        self._unread: list[bytes] = []
        self.transport = Transport(self._write)
        http = worker.server._server
        self.protocol: Any = http.config.http_protocol_class(  # type: ignore[operator]
            config=http.config, server_state=http.server_state, app_state={}
        )
        self.protocol.connection_made(self.transport)

    def _write(self, data: bytes) -> None:
        self._worker.is_busy = True
        self._written.append(data)
        asyncio.get_running_loop().call_soon(self._read)

    def send(self, data: bytes) -> None:
        """It arrives as one read."""
        self._unread.append(data)
        self._read()

    def _read(self) -> None:
        while self._unread and not self.transport.paused and not self.transport.closing:
            self.protocol.data_received(self._unread.pop(0))

    @property
    def is_in_c(self) -> bool:
        """Whether C has the latest request."""
        return type(self.protocol.cycle).__name__ in ("FastPost", "FastRead")

    def take(self) -> bytes:
        """What was answered since the last call."""
        written, self._written = self._written, []
        return b"".join(written)

    def close(self) -> None:
        self.transport.close()
        self.protocol.connection_lost(None)


class Worker:
    """Create it in the loop. Its Raft process knows idempotency keys, and commits each proposal at once."""

    def __init__(self, directory: Path, way: Way = "C", level: int = FEATURE_LEVEL, **settings: Any) -> None:
        waits = {"post_gather_max_ms": 0, "post_return_max_ms": 0, "read_return_max_ms": 0}
        config = Config(auth_is_given=True, **waits | settings | ({} if way == "C" else {"known_heads_max": 0}))
        self.is_busy = False
        self.server = WorkerServer(
            config,
            open_reader=_log.LogReader,
            load_state=load_state,
            pack=lenient_pack(config),
            web=web_directory(),
            clock_s=lambda: 0.0,
        )
        self.services = self.server._services
        self.server._server.config.load()
        if way == "ASGI":
            self.server._server.config.http_protocol_class.select_cycle = lambda protocol: None  # type: ignore[attr-defined]
        self.raft = FakeRaft(directory, first=self.services.pack(*raise_level(level)))
        self.raft.know_keys()
        self.raft.connection_made(self._pipe(self.services.link))
        self.services.link.connection_made(self._pipe(self.raft))
        self.raft.hello()
        self._seen = 0

    def _pipe(self, receiver: asyncio.Protocol) -> Transport:
        def write(data: bytes) -> None:
            self.is_busy = True
            asyncio.get_running_loop().call_soon(receiver.data_received, data)

        return Transport(write)

    async def settle(self) -> None:
        """Let the loop run until nothing is written any more."""
        quiet = 0
        while quiet < _QUIET_ITERATIONS:
            await asyncio.sleep(0)
            quiet, self.is_busy = 0 if self.is_busy else quiet + 1, False

    async def connect(self) -> Connection:
        """A connection that is past its first request, which is always parsed."""
        connection = Connection(self)
        connection.send(b"GET /livez HTTP/1.1\r\nHost: chat\r\n\r\n")
        await self.settle()
        assert connection.take().startswith(b"HTTP/1.1 200")
        return connection

    def append(self, command: Command) -> int:
        """Commit a command elsewhere: this worker hears of it only with the next commit."""
        index, _ = self.raft.append(self.services.pack(*command), self.raft.time_ms)
        self.raft.committed = index
        return index

    async def commit(self, command: Command) -> int:
        index = self.append(command)
        self.raft.commit()
        await self.settle()
        return index

    def new_entries(self) -> list[_log.Entry]:
        """Those since the last call."""
        first, self._seen = self._seen + 1, self.raft.log.last_index
        return list(self.raft.log.entries(first, self._seen)) if first <= self._seen else []

    def close(self) -> None:
        self.services.link.connected = False
        self.services.passwords.close()
        self.services.replica.close()
        self.raft.log.close()
