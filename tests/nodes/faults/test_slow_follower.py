"""A paused follower costs the leader bounded memory, however much is posted meanwhile (row 30)."""

from __future__ import annotations

import signal
from collections.abc import Callable
from pathlib import Path

import pytest

from raftchat.config import MIB, Config
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.posting import post_all
from tests.support.waiting import wait_for

TEXT = "x" * 30_000
POSTED_BYTES = 96 * MIB


def own_memory_bytes(node: Node) -> int:
    """Of its Raft process: not what is mapped from the log."""
    raft = node.wait_processes().raft
    assert raft is not None
    for line in Path(f"/proc/{raft.pid}/status").read_text().splitlines():
        if line.startswith("RssAnon:"):
            return int(line.split()[1]) * 1024
    raise AssertionError("the system does not tell")


@pytest.mark.sampled(1, group="catching up")
def test_a_follower_that_stands_still_costs_bounded_memory_and_catches_up(
    three_nodes: Cluster, figure: Callable[[str], None]
) -> None:
    leader = three_nodes.leader()
    still, _ = three_nodes.followers()
    leader.must_post("general", "first")
    processes = still.wait_processes().all()
    before = own_memory_bytes(leader)

    try:
        for process in processes:
            process.send_signal(signal.SIGSTOP)
        post_all(leader, [("general", "tester", TEXT)] * (POSTED_BYTES // len(TEXT)))
        grown = own_memory_bytes(leader) - before
        lag = next(m["Lag"] for m in leader.get("/raft").json()["Members"] if m["ID"] == still.id)
        assert f'raftchat_raft_member_lag_entries{{member="{still.id}"}}' in leader.get("/metrics").text
    finally:
        for process in reversed(processes):
            process.send_signal(signal.SIGCONT)
    figure(f"{POSTED_BYTES // MIB} MiB posted, {lag} entries behind: the leader grew by {grown / MIB:.1f} MiB")
    assert lag > 1000
    # What waits to be written to it, twice while a frame is made; and what the interpreter keeps.
    assert grown < 2 * Config().peer_send_buffer_max_bytes + 16 * MIB < POSTED_BYTES
    last = leader.get("/raft").json()["CommitIndex"]
    wait_for("it has caught up", lambda: still.get("/raft").json()["CommitIndex"] >= last, 60)
