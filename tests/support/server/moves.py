"""A team that moves messages between its rooms, on a worker in process."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from unittest.mock import patch

import httpx2

from raftchat.server.jobs.moving import Moving
from tests.support.server.people import FAST, member
from tests.support.server.team import PROXY, Office
from tests.support.server.worker import running
from tests.support.waiting import wait_for


class Movers(Office):
    """zoe, yan and bob, with the public rooms `a` and `b`."""

    def register(self, name: str, **members: Any) -> str:
        """Return the token of a new account."""
        self.worker.client.headers.pop("X-Forwarded-For")
        token = member(self.worker, name, **members)
        self.worker.client.headers.update(PROXY)
        return token

    def move(self, token: str, id: int, room: str = "a", **body: Any) -> httpx2.Response:
        return self.ask("POST", f"/rooms/{room}/messages/{id}/move", token, body)

    def moved(self, token: str, id: int, room: str = "a", **body: Any) -> int:
        """Move a message, wait for its replies, and return its new ID."""
        answer = self.move(token, id, room, **body)
        assert answer.status_code == 200, answer.text
        self.wait_moved()
        return answer.json()["ID"]

    def wait_moved(self) -> None:
        wait_for("the end of all moves", lambda: not self.worker.call(lambda: len(self.state.moves.orders)))

    def where(self, token: str, id: int, room: str = "a") -> httpx2.Response:
        return self.ask("GET", f"/rooms/{room}/messages/{id}/moved", token)

    def get(self, id: int, room: str = "b", token: str = "") -> dict[str, Any]:
        return self.ask("GET", f"/rooms/{room}/messages/{id}", token or self.zoe).json()

    def replies(self, root: int, room: str = "b") -> list[dict[str, Any]]:
        """Return the thread's replies, oldest first."""
        ids = self.worker.call(lambda: list(self.state.conversation.replies(room.encode(), root)))
        return [self.get(id, room) for id in ids]

    @contextmanager
    def replies_held_back(self) -> Iterator[None]:
        """Let the leader move only the first message of each order."""
        copies = Moving._copies
        with patch.object(Moving, "_copies", lambda job, order: [] if order.done else copies(job, order)):
            yield


@contextmanager
def running_movers(folder: Path, **options: Any) -> Iterator[Movers]:
    with running(folder, config=FAST, **options) as worker:
        team = Movers(worker)
        for room in "ab":
            team.write(team.zoe, "Welcome.", room)
        yield team
        worker.check_snapshot()
