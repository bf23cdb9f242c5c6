"""A team that types, sets topics and writes direct messages, on a clock that the test moves."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import httpx2
import pytest
from websockets.sync.client import ClientConnection

from raftchat.chat.state import ChatState
from raftchat.ipc.frames import encode_signal
from raftchat.server.core.feeds.presence import PresenceFeed
from tests.support.server.people import FAST
from tests.support.server.team import Team
from tests.support.server.worker import running


class Clock:
    """Stands still until a test moves it."""

    def __init__(self) -> None:
        self.now_s = float(int(time.monotonic()))

    def __call__(self) -> float:
        return self.now_s


class People(Team):
    clock: Clock

    def direct(self, token: str, *users: Any) -> httpx2.Response:
        return self.ask("POST", "/direct", token, {"Users": users})

    def topic(self, token: str, room: str, text: Any) -> httpx2.Response:
        return self.ask("PUT", f"/rooms/{room}/topic", token, {"Topic": text})

    def signal(self, *values: Any) -> None:
        """As if another worker had sent it."""
        self.worker.call(lambda: self.worker.raft.send(encode_signal(json.dumps(values).encode())))
        self.ask("GET", "/rooms")

    def wait(self, seconds: int) -> None:
        for _ in range(seconds):
            self.clock.now_s += 1
            self.worker.call(PresenceFeed.of(self.worker.server._services).tick)
            self.ask("GET", "/rooms")

    def told(self, stream: ClientConnection, member: str) -> list[Any]:
        """That member of all frames so far."""
        # The first answer shows that the socket's frames were taken, the read that their signals are back.
        found = []
        for _ in range(2):
            self.ask("GET", "/rooms")
            stream.send("{}")
            while "Error" not in (frame := json.loads(stream.recv(timeout=20))):
                found.append(frame)
        return [frame[member] for frame in found if member in frame]


@pytest.fixture
def team(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[People]:
    monkeypatch.setattr("raftchat.server.server._SWEEP_INTERVAL_S", 3600)  # Only `People.wait` is to tick.
    clock = Clock()
    with running(tmp_path, config=FAST, clock_s=clock) as worker:
        team = People(worker)
        team.clock = clock
        team.say("hall", "hello")
        yield team
        assert ChatState.decode(encoded := team.worker.call(team.state.encode)).encode() == encoded
