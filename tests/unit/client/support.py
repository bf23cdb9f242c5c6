"""Fake nodes with scripted responses, and a fake clock that never sleeps."""

from __future__ import annotations

import asyncio
import contextlib
import json
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine
from random import Random
from typing import Any

import httpx2
from websockets.asyncio.server import Server, ServerConnection, serve

from raftchat.client import Client
from tests.support.steady_loop import run_steadily

AT = "2026-01-31T12:00:00.000Z"


def post(id: int, room: str = "r", text: str | None = None) -> str:
    """The frame of a message."""
    message = {"ID": id, "PostedAt": AT, "User": "ada", "Message": text or f"m{id}"}
    return json.dumps({"RoomName": room, "Post": message})


def hello(since: int, epoch: int = 1) -> str:
    """The first frame of a stream."""
    return json.dumps({"Hello": {"Epoch": epoch, "Since": since}})


class Clock:
    """Sleeping takes no time but this clock's own."""

    def __init__(self) -> None:
        self.now = 0.0
        self.slept: list[float] = []

    def now_s(self) -> float:
        return self.now

    async def sleep_s(self, delay_s: float) -> None:
        self.slept.append(delay_s)
        self.now += delay_s
        await asyncio.sleep(0)


class Ceiling(Random):
    """Jitter that always waits as long as it may."""

    def uniform(self, a: float, b: float) -> float:
        return b


Answer = Callable[[httpx2.Request], httpx2.Response]


class Rest:
    """Answers requests one after the other, and remembers them. An exception in `answers` is raised."""

    def __init__(self, *answers: httpx2.Response | Exception | Answer) -> None:
        self.answers = list(answers)
        self.requests: list[httpx2.Request] = []

    async def __call__(self, request: httpx2.Request) -> httpx2.Response:
        self.requests.append(request)
        answer = self.answers.pop(0)
        if isinstance(answer, Exception):
            raise answer
        return answer if isinstance(answer, httpx2.Response) else answer(request)

    @property
    def hosts(self) -> list[str]:
        return [request.url.host for request in self.requests]


def problem(status: int, code: str, *, retryable: bool, **headers: str) -> httpx2.Response:
    body = {"status": status, "code": code, "detail": f"about {code}", "retryable": retryable}
    return httpx2.Response(status, json=body, headers={name.replace("_", "-"): text for name, text in headers.items()})


def created(id: int) -> httpx2.Response:
    return httpx2.Response(201, json={"ID": id, "PostedAt": AT})


def client(rest: Rest, clock: Clock, *hosts: str, **options: Any) -> Client:
    keys = iter(range(1, 1000))
    return Client(
        [f"http://{host}:1" for host in hosts or ("a", "b", "c")],
        clock=clock,
        random=Ceiling(),
        transport=httpx2.MockTransport(rest),
        new_key=lambda: f"key-{next(keys)}",
        **options,
    )


Handler = Callable[[ServerConnection], Awaitable[None]]


@contextlib.asynccontextmanager
async def node(*handlers: Handler) -> AsyncIterator[tuple[str, list[str]]]:
    """A WebSocket server whose n-th connection is the n-th handler's: its URL, and the paths that were asked for."""
    paths: list[str] = []

    async def handle(socket: ServerConnection) -> None:
        assert socket.request is not None
        paths.append(socket.request.path)
        if len(paths) <= len(handlers):
            await handlers[len(paths) - 1](socket)

    server: Server
    async with serve(handle, "127.0.0.1", 0, compression=None) as server:
        port = next(iter(server.sockets)).getsockname()[1]
        yield f"http://127.0.0.1:{port}", paths


def run[T](work: Coroutine[Any, Any, T]) -> T:
    return run_steadily(asyncio.wait_for(work, 60))
