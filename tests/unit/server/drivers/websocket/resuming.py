"""Fills a room, and reads the frames of a socket that resumes."""

from __future__ import annotations

import json
from typing import Any

from websockets.sync.client import ClientConnection

from tests.support.server.worker import Worker
from tests.support.waiting import wait_for


def frames(stream: ClientConnection, count: int) -> list[Any]:
    return [json.loads(stream.recv(timeout=10)) for _ in range(count)]


def posts(worker: Worker, room: str, count: int, size: int = 3) -> None:
    worker.call(lambda: worker.raft.post(room, *["x" * size] * count))
    wait_applied(worker)


def wait_applied(worker: Worker) -> None:
    wait_for("applied", lambda: worker.call(lambda: worker.server._replica.applied_index) == worker.raft.committed)
