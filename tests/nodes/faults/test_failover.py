"""Failover when the leader is killed, or paused and resumed: how long posts wait, and what the old
leader may answer.
"""

from __future__ import annotations

import asyncio
import contextlib
import signal
import statistics
import time
from collections.abc import Callable

import httpx2
import pytest

from tests.nodes.timed import ELECTION_TIMEOUT_S, KILLS, kill_leaders, time_to_next_201
from tests.support.nodes.checker import check
from tests.support.nodes.cluster import Cluster
from tests.support.nodes.history import Outcome
from tests.support.nodes.load import Load
from tests.support.timing import on_a_slow_machine
from tests.support.waiting import wait_for


@pytest.mark.smoke
def test_posts_go_on_after_the_leader_is_killed(three_nodes: Cluster) -> None:
    leader, follower = three_nodes.leader(), three_nodes.followers()[0]
    follower.must_post("failover", "before")
    leader.kill()
    assert time_to_next_201(follower, time.monotonic(), "after") <= on_a_slow_machine(2 * ELECTION_TIMEOUT_S)
    leader.start()
    leader.wait_ready()
    # A post of unknown outcome was repeated, so it may be there twice.
    assert list(dict.fromkeys(leader.texts("failover"))) == ["before", "after"]


@pytest.mark.deep
@pytest.mark.timeout(100 + 15 * KILLS)
def test_each_of_many_killed_leaders_is_replaced(three_nodes: Cluster, figure: Callable[[str], None]) -> None:
    waits = kill_leaders(three_nodes)
    median = statistics.median(waits)
    figure(f"kill -9 of the leader to the next 201: median {median:.2f} s of {sorted(round(w, 2) for w in waits)}")
    assert median <= on_a_slow_machine(2 * ELECTION_TIMEOUT_S)


def test_posts_wait_through_an_election_however_long_its_timeout_is(new_cluster: Callable[..., Cluster]) -> None:
    """With a timeout for slow networks no election is over within the three seconds that are enough by default."""
    cluster = new_cluster(3, "--election-timeout", "4s", "--heartbeat-interval", "400ms").start()
    follower = cluster.followers()[0]
    follower.must_post("failover", "before")
    leader = cluster.leader()
    began = time.monotonic()
    leader.kill()
    # Of a post that was on its way to it nobody could tell what became of it.
    wait_for("the leader is gone", lambda: not follower.get(f"/raft/{leader.id}").json()["Connected"], 10)
    assert follower.post("failover", "meanwhile", timeout_s=60).status_code == 201
    assert time.monotonic() - began > 3
    assert follower.texts("failover") == ["before", "meanwhile"]


@pytest.mark.parametrize("what", ["whole node", "raft process"])
def test_a_leader_that_stood_still_for_2_s_never_reads_stale(shared_cluster: Cluster, what: str) -> None:
    """Requests lie in its sockets when it wakes up, and its clock says that no time has passed since its last round."""
    cluster = shared_cluster
    load = Load(cluster.nodes, ["general"], seed=1)

    async def scenario() -> None:
        async with load.client() as client:
            old = await asyncio.to_thread(cluster.leader)
            others = [node for node in cluster if node is not old]
            assert (await load.post(client, old, "general")).outcome is Outcome.OK
            assert await load.read(client, old, "general") is not None
            processes = old.wait_processes()
            assert processes.raft is not None
            stopped = processes.all() if what == "whole node" else [processes.raft]
            began = time.monotonic()
            try:
                for process in stopped:
                    process.send_signal(signal.SIGSTOP)
                while (await load.post(client, others[0], "general")).outcome is not Outcome.OK:
                    assert time.monotonic() - began < 15
                    await asyncio.sleep(0.02)
                await asyncio.sleep(max(0.0, began + 2 - time.monotonic()))
                assert (await load.post(client, others[1], "general")).outcome is Outcome.OK
                waiting = [asyncio.create_task(load.read(client, old, "general")) for _ in range(20)]
                await asyncio.sleep(0.1)  # they lie in its sockets
            finally:
                for process in reversed(stopped):
                    process.send_signal(signal.SIGCONT)
            after = [await load.read(client, old, "general") for _ in range(100)]
            await asyncio.gather(*waiting)
            assert any(read is not None for read in after), "it never served again: nothing was tried"
            assert cluster.leader() is not old or time.monotonic() - began > 4, "leadership never moved"
        await load.finish()

    asyncio.run(scenario())
    assert not check(load.history)


def test_two_of_three_nodes_down_refuse_posts_and_serve_local_reads(shared_cluster: Cluster) -> None:
    survivor, *others = shared_cluster.nodes
    survivor.must_post("general", "hello")
    wait_for("node 1 has it", lambda: survivor.texts("general", consistency="local") == ["hello"], 60)
    for node in others:
        node.kill()

    def refused() -> httpx2.Response | None:
        with contextlib.suppress(httpx2.ReadTimeout):
            response = survivor.post("general", "nobody will ever read this")
            assert response.status_code != 201
            return response if response.status_code == 503 else None
        return None

    response = wait_for("posts are refused", refused, 60)
    assert response.headers["content-type"] == "application/problem+json"
    assert ("retry-after" in response.headers) == response.json()["retryable"]
    assert survivor.texts("general", consistency="local") == ["hello"]
    assert survivor.get("/livez").status_code == 200
    assert survivor.get("/readyz").status_code == 503
    others[0].start()
    others[0].wait_ready()
    wait_for("posts again", lambda: survivor.post("general", "back").status_code == 201, 60)
