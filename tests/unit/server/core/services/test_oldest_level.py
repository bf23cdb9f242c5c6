"""A worker serves only from the feature level of the oldest release that runs beside this one."""

from dataclasses import replace
from functools import partial

import pytest

from raftchat import _log
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.config import FEATURE_LEVEL_OLDEST
from tests.support.server.people import FAST
from tests.support.server.worker import Worker
from tests.support.waiting import wait_for

HASTY = replace(FAST, request_timeout_ms=300, leader_wait_max_ms=100, election_timeout_ms=60, heartbeat_interval_ms=20)


@pytest.fixture
def old_worker(tmp_path):
    with Worker(tmp_path, HASTY, level=FEATURE_LEVEL_OLDEST - 1) as worker:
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


@pytest.fixture
def new_worker(tmp_path):
    """Create a worker of a cluster that has had no leader yet, and so has committed nothing."""

    def without_leader(raft):
        raft.hello = partial(raft.hello, committed=0)
        raft.leaderless_reads = True

    with Worker(tmp_path, HASTY, without_leader) as worker:
        wait_for("the log is read", lambda: worker.server._replica.awaits_level)
        yield worker


def test_new_cluster_without_a_leader_answers_local_reads_and_refuses_the_rest_as_no_leader(new_worker):
    client = new_worker.client
    for path in ("/rooms", "/rooms/a"):
        assert client.get(f"{path}?consistency=local").json() == []
    for answer in (client.get("/rooms"), client.get("/rooms/a"), new_worker.post("a", "too early")):
        assert (answer.status_code, answer.json()["code"]) == (503, "no_leader")
    assert client.get("/readyz").json()["code"] == "not_ready"
    assert (new_worker.raft.serving, new_worker.raft.proposals) == (0, [])


def test_local_reads_before_the_first_leader_leave_nothing_stale(new_worker):
    worker, paths = new_worker, ("/rooms?consistency=local", "/rooms/a?consistency=local")
    assert [worker.client.get(path).json() for path in paths] == [[], []]
    worker.call(lambda: worker.raft.post("a", "first"))
    worker.wait_serving()
    assert [len(worker.client.get(path).json()) for path in paths] == [1, 1]
