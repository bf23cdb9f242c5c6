"""Stream heartbeats: everything up to the index in a heartbeat has been sent."""

from __future__ import annotations

import contextlib
import json
from pathlib import Path

import pytest
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import ClientConnection

from raftchat import _log
from raftchat.chat.errors import UnknownKind
from raftchat.config import Config
from raftchat.server import server
from tests.support.server.fake_raft import record
from tests.support.server.sockets import messages, watching
from tests.support.server.worker import running


@pytest.fixture(autouse=True)
def often(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(server, "_SWEEP_INTERVAL_S", 0.001)


def test_heartbeats_tell_the_applied_index(tmp_path: Path) -> None:
    with running(tmp_path, config=Config(socket_heartbeat_ms=1)) as worker, watching(worker) as stream:
        worker.post("a", "1")
        messages(stream, 1)
        assert json.loads(stream.recv(timeout=10)) == {"Heartbeat": 2}
        assert json.loads(stream.recv(timeout=10)) == {"Heartbeat": 2}


def test_no_heartbeat_names_what_a_worker_that_fails_has_not_sent(tmp_path: Path) -> None:
    """It has applied the post before the entry that it cannot read, and ends before anybody is told."""
    with running(tmp_path, config=Config(socket_heartbeat_ms=1)) as worker, watching(worker) as stream:

        def append() -> None:
            worker.raft.append(record("a", "1") + _log.pack(200, b"", b"from the future"))
            worker.raft.commit()

        worker.call(append)
        frames = []
        with contextlib.suppress(ConnectionClosed):
            while True:
                frames.append(json.loads(stream.recv(timeout=10)))
        assert {"Heartbeat": 2} not in frames
    assert isinstance(worker.error, UnknownKind)
    assert worker.server._replica.applied_index == 2


@pytest.mark.slow
def test_a_node_that_hears_nothing_of_what_is_said_sends_no_heartbeats_so_that_its_clients_go_elsewhere(
    tmp_path: Path,
) -> None:
    with running(tmp_path, config=Config(socket_heartbeat_ms=1, request_timeout_ms=50)) as worker:
        raft = worker.raft
        for unwell, well in (("leaderless_reads", False), ("answer_reads", True)):
            with watching(worker) as stream:
                assert "Heartbeat" in json.loads(stream.recv(timeout=10))
                setattr(raft, unwell, not well)
                assert falls_silent(stream)
                setattr(raft, unwell, well)
                assert "Heartbeat" in json.loads(stream.recv(timeout=10))


def falls_silent(stream: ClientConnection) -> bool:
    for _ in range(2000):
        try:
            stream.recv(timeout=0.3)
        except TimeoutError:
            return True
    return False
