"""A team on a worker without sockets, which sends raw requests, for the tests of the fast path."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Awaitable, Callable
from hashlib import sha256
from itertools import count
from pathlib import Path
from typing import Any

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Role, SessionKind
from raftchat.chat.commands import KIND_POST
from tests.support.server.socketless_worker import Connection, Worker

ROOT = By(LOCAL_ADMIN, "")
TOKEN = "Authorization: Bearer ann"
COOKIE = "Cookie: raftchat=ann\r\nOrigin: http://chat\r\nContent-Type: application/json"
GUEST = "Accept: */*"
KEYS = count()


def request(login: str = TOKEN, text: str = "m", room: str = "a", key: str = "", **members: Any) -> bytes:
    body = json.dumps({"Message": text, **({"User": "eve"} if login == GUEST else {}), **members}).encode()
    head = f"POST /rooms/{room} HTTP/1.1\r\nHost: chat\r\n{login}\r\nIdempotency-Key: {key or next(KEYS)}\r\n"
    return f"{head}Content-Length: {len(body)}\r\n\r\n".encode() + body


def answer(connection: Connection) -> dict[str, Any]:
    return dict(json.loads(connection.take().partition(b"\r\n\r\n")[2]))


class Team:
    """The administrator ann has joined the rooms `a` and `b`. The heads of `request` are known."""

    def __init__(self, worker: Worker) -> None:
        self.worker, self.raft = worker, worker.raft

    async def set_up(self) -> None:
        commit = self.worker.commit
        self.ann = await commit(accounts.register("ann", "hash", Role.ADMIN, ROOT))
        digest = sha256(b"ann").digest()
        self.session = await commit(accounts.begin_session(self.ann, digest, SessionKind.API, lifetime_ms=60_000))
        for login, room in ((TOKEN, "a"), (TOKEN, "b"), (COOKIE, "a"), (GUEST, "a")):
            await self.answers(request(login, room=room))
        self.worker.new_entries()
        self.raft.reads = 0
        self.raft.proposals.clear()

    async def send(self, *requests: bytes) -> list[Connection]:
        """All in one turn of the loop."""
        connections = [await self.worker.connect() for _ in requests]
        for connection, data in zip(connections, requests, strict=True):
            connection.send(data)
        return connections

    async def answers(self, *requests: bytes) -> list[dict[str, Any]]:
        connections = await self.send(*requests)
        await self.worker.settle()
        return [answer(connection) for connection in connections]

    async def begin_thread(self, room: str = "a") -> tuple[int, int]:
        """Return the IDs of a new message and of its first reply."""
        (root,) = await self.answers(request(room=room))
        (reply,) = await self.answers(request(room=room, ReplyTo=root["ID"]))
        self.worker.new_entries()
        return root["ID"], reply["ID"]

    async def post_one_at_a_time(self) -> None:
        """Send so many single posts that the worker proposes the next one without waiting for a batch."""
        for _ in range(16):
            await self.answers(request())
        self.worker.new_entries()
        self.raft.reads = 0

    def values(self) -> list[bytes]:
        return [entry.value for entry in self.worker.new_entries() if entry.kind == KIND_POST]


Scenario = Callable[[Team], Awaitable[None]]


def with_team(scenario: Scenario) -> Callable[[Path], None]:
    def test(tmp_path: Path) -> None:
        async def run() -> None:
            team = Team(Worker(tmp_path / "log"))
            try:
                await team.set_up()
                await scenario(team)
            finally:
                team.worker.close()

        asyncio.run(run())

    return test
