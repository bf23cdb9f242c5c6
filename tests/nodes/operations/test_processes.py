"""The processes of one node: which restarts which, and which exit together."""

from __future__ import annotations

import asyncio
import contextlib
import signal
import time
from collections.abc import Callable

import httpx2
import pytest

from tests.nodes.timed import stop_the_leader_under_posts
from tests.support.nodes.checker import check
from tests.support.nodes.cluster import Cluster
from tests.support.nodes.history import Outcome
from tests.support.nodes.load import Load
from tests.support.timing import longest_s
from tests.support.waiting import wait_for


def test_a_killed_supervisor_leaves_no_orphan_and_its_port_is_free_at_once(new_cluster: Callable[..., Cluster]) -> None:
    node = new_cluster(1).start()[1]
    node.must_post("general", "before")
    before = node.wait_processes()
    before.supervisor.kill()
    wait_for("the supervisor ended", lambda: not node.running(), 60)
    node.start()  # at once: no waiting for the orphans, by the same command
    node.wait_ready()
    wait_for("no orphan", lambda: not [p for p in [before.raft, *before.workers] if p and p.is_running()], 60)
    assert node.texts("general") == ["before"]
    assert not {p.pid for p in before.all()} & {p.pid for p in node.wait_processes().all()}


def test_a_killed_raft_process_ends_the_node_with_a_message(new_cluster: Callable[..., Cluster]) -> None:
    node = new_cluster(1).start()[1]
    node.must_post("general", "before")
    raft = node.wait_processes().raft
    assert raft is not None
    raft.kill()
    assert node.process is not None
    assert node.process.wait(60) == 1
    wait_for("no orphan", lambda: not node.leftovers(), 60)
    assert "the Raft process was killed by SIGKILL" in node.tail()
    node.start()
    node.wait_ready()
    assert node.texts("general") == ["before"]


def test_a_node_whose_directory_is_moved_away_ends_rather_than_acknowledge_what_is_lost(
    new_cluster: Callable[..., Cluster],
) -> None:
    node = new_cluster(1).start()[1]
    node.must_post("general", "before")
    moved = node.directory / "moved"
    node.data_dir.rename(moved)
    assert node.process is not None
    assert node.process.wait(60) == 4
    wait_for("no orphan", lambda: not node.leftovers(), 60)
    assert f"{node.data_dir} was removed or replaced while this node ran" in node.tail()
    moved.rename(node.data_dir)
    node.start()
    node.wait_ready()
    assert node.texts("general") == ["before"]


@pytest.mark.parametrize("kills", [pytest.param(1, marks=pytest.mark.smoke), 5])
def test_a_killed_worker_is_restarted_and_costs_no_message(new_cluster: Callable[..., Cluster], kills: int) -> None:
    """Its clients do not know what became of their posts; what they were told stands, and it happens once."""
    cluster = new_cluster(1, "--workers", "2").start()
    load = Load(cluster.nodes, ["general"], seed=3)

    async def scenario() -> None:
        async with load.running(posters=4, pause_s=0.005):
            for _ in range(kills):
                before = await asyncio.to_thread(cluster[1].wait_processes, 2)
                before.workers[0].kill()
                await load.acknowledges(20)
                after = await asyncio.to_thread(cluster[1].wait_processes, 2)
                assert before.supervisor.pid == after.supervisor.pid
                assert before.raft == after.raft
        await load.finish()

    asyncio.run(scenario())
    assert not check(load.history)
    assert load.history.count(Outcome.OK) >= 20 * kills


def test_a_worker_that_stands_still_is_not_killed_and_catches_up(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(1, "--workers", "2").start()
    node = cluster[1]
    processes = node.wait_processes(2)
    stalled = processes.workers[0]
    stalled.send_signal(signal.SIGSTOP)
    posted: list[str] = []
    try:
        began = time.monotonic()
        while time.monotonic() - began < 10 or len(posted) < 10:
            assert time.monotonic() - began < 60
            # The kernel may hand a connection to the worker that stands still: such a client waits in vain.
            with contextlib.suppress(httpx2.TimeoutException):
                if node.post("general", text := f"meanwhile {len(posted)}", timeout_s=0.5).status_code == 201:
                    posted.append(text)
            time.sleep(0.05)
    finally:
        stalled.send_signal(signal.SIGCONT)
    assert {p.pid for p in node.wait_processes(2).all()} == {p.pid for p in processes.all()}
    for _ in range(20):  # both workers answer some of these
        texts = [message["Message"] for message in node.history("general")]
        assert [text for text in texts if text in set(posted)] == posted


def test_sigterm_ends_a_node_in_order_and_a_restart_has_everything(three_nodes: Cluster) -> None:
    leader = three_nodes.leader()
    leader.must_post("general", "before")
    assert leader.stop() == 0
    assert not leader.leftovers()
    other = next(node for node in three_nodes if node is not leader)
    wait_for("posts go on", lambda: other.post("general", "meanwhile").status_code == 201, 60)
    leader.start()
    leader.wait_ready()
    assert leader.texts("general")[0] == "before"
    assert leader.texts("general")[-1] == "meanwhile"


def test_leadership_is_handed_over_on_sigterm_without_an_election_timeout(new_cluster: Callable[..., Cluster]) -> None:
    """The timeout is long, so that a slow handover cannot be taken for an election."""
    cluster = new_cluster(3, "--election-timeout", "4s").start()
    assert longest_s(stop_the_leader_under_posts(cluster)) < 3


@pytest.mark.parametrize("damage", [b"", bytes(8192), b"\xff" * 8192], ids=["cut", "zeros", "ones"])
def test_a_corrupt_hard_state_is_exit_4_and_names_the_file(new_cluster: Callable[..., Cluster], damage: bytes) -> None:
    node = new_cluster(1).start()[1]
    assert node.stop() == 0
    (path := node.data_dir / "hard-state").write_bytes(damage)
    node.start()
    assert node.process.wait(30) == 4
    assert f"{path}: neither copy of term and vote can be read" in node.said()
