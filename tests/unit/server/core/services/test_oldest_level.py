"""A worker serves only from the feature level of the oldest release that runs beside this one."""

from dataclasses import replace

import pytest

from raftchat import _log
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.config import FEATURE_LEVEL_OLDEST
from tests.support.server.people import FAST
from tests.support.server.worker import Worker
from tests.support.waiting import wait_for


@pytest.fixture
def old_worker(tmp_path):
    config = replace(
        FAST, request_timeout_ms=300, leader_wait_max_ms=100, election_timeout_ms=60, heartbeat_interval_ms=20
    )
    with Worker(tmp_path, config, level=FEATURE_LEVEL_OLDEST - 1) as worker:
        worker.call(lambda: worker.raft.post("a", "from before"))
        wait_for("the log is read", lambda: worker.server._replica.applied_index == 2)
        yield worker


def test_worker_answers_as_a_starting_node_until_the_level_is_raised(old_worker):
    worker = old_worker
    for answer in (worker.client.get("/readyz"), worker.client.get("/rooms/a"), worker.post("a", "too early")):
        assert (answer.status_code, answer.json()["code"]) == (503, "not_ready")
        assert "waits for a leader" in answer.json()["detail"]
    assert (worker.raft.serving, worker.raft.proposals) == (0, [])
    worker.call(lambda: (worker.raft.append(_log.pack(*raise_level(FEATURE_LEVEL_OLDEST))), worker.raft.commit()))
    worker.wait_serving()
    assert worker.texts("a") == ["from before"]


def test_status_and_health_tell_why_a_worker_waits_for_the_level(old_worker):
    assert old_worker.client.get("/raft").json()["ID"] == 1
    assert "Problems" in old_worker.client.get("/team/health").json()
    assert old_worker.client.post("/raft/transfer").json()["code"] == "not_ready"
