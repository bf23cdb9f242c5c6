"""A node that had no leader for a while catches up on accounts and rooms before it lets guests post."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from websockets.sync.client import connect

from tests.support.server.people import FAST
from tests.support.server.worker import Worker, running
from tests.support.waiting import later, wait_for
from tests.unit.server.earlier_life import remember

TAKEN = [
    ("a", {"User": "zoe", "Message": "it is me"}, 3, "name_registered"),
    ("board", {"User": "eve", "Message": "hello"}, 0, "room_private"),
]
"""Room, post, how often it is taken before, and why it is not any more. What is posted again goes a shorter way."""


def taken_elsewhere(worker: Worker) -> None:
    """A new leader leads, and has entries that this worker is not told of yet."""

    def lead() -> None:
        worker.raft.lead(2, ready=False)
        remember(worker.raft)
        worker.raft.committed = worker.raft.log.last_index
        worker.raft.reads = 0

    worker.call(lead)
    wait_for("it knows", lambda: worker.call(lambda: not worker.server._link.leader.ready))


@pytest.mark.parametrize(("room", "post", "before", "code"), TAKEN)
@pytest.mark.parametrize("headers", [{}, {"Idempotency-Key": "k"}])
def test_a_guest_does_not_post_by_rights_of_before(
    tmp_path: Path, room: str, post: dict[str, str], before: int, code: str, headers: dict[str, str]
) -> None:
    with running(tmp_path, config=FAST) as worker:
        for _ in range(before):
            assert worker.client.post(f"/rooms/{room}", json=post, headers=headers).status_code == 201
        taken_elsewhere(worker)
        proposals = len(worker.raft.proposals)
        answer = later(lambda: worker.client.post(f"/rooms/{room}", json=post, headers=headers))
        wait_for("it asks the leader", lambda: worker.raft.reads, 5)
        worker.call(worker.raft.commit)
        assert answer.result(20).json()["code"] == code
        assert len(worker.raft.proposals) == proposals


@pytest.mark.parametrize(("room", "post", "before", "code"), TAKEN)
def test_nor_over_a_socket(tmp_path: Path, room: str, post: dict[str, str], before: int, code: str) -> None:
    frame = json.dumps({"RoomName": room, **post})
    with running(tmp_path, config=FAST) as worker, connect(f"ws://127.0.0.1:{worker.port}/ws") as stream:
        for _ in range(before):
            stream.send(frame)
            while "Ack" not in json.loads(stream.recv(timeout=10)):
                pass
        taken_elsewhere(worker)
        proposals = len(worker.raft.proposals)
        stream.send(frame)
        wait_for("it asks the leader", lambda: worker.raft.reads, 5)
        worker.call(worker.raft.commit)
        while "Error" not in (said := json.loads(stream.recv(timeout=10))):
            pass
        assert said["Error"]["code"] == code
        assert len(worker.raft.proposals) == proposals


def test_a_guest_of_a_node_that_nobody_leads_is_told_so(tmp_path: Path) -> None:
    with running(tmp_path, config=FAST) as worker:
        assert worker.post("a", "m").status_code == 201
        worker.raft.leaderless_reads = True
        worker.call(lambda: worker.raft.lead(0, ready=False))
        wait_for("it knows", lambda: worker.call(lambda: not worker.server._link.leader.ready))
        answer = worker.post("a", "m")
        assert (answer.status_code, answer.json()["code"]) == (503, "no_leader")
        worker.raft.leaderless_reads = False
        worker.call(worker.raft.lead)
        assert worker.post("a", "m").status_code == 201
