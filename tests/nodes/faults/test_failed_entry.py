"""An entry that raises stops a node, which names it. The restore that its log advises brings the chat back."""

from __future__ import annotations

import re

import httpx2
import pytest

from tests.support.nodes.cluster import command, tell_the_same
from tests.support.plain import NO_TLS

PLANTED = """
from raftchat.chat.commands import KIND_REMOVE_ROOM
from raftchat.chat.state import COMMANDS

COMMANDS[KIND_REMOVE_ROOM] = COMMANDS[KIND_REMOVE_ROOM]._replace(apply=lambda *_: {}["planted"])
"""


@pytest.mark.sampled(1, group="longest")
def test_a_node_names_the_entry_and_the_cluster_goes_on_after_a_restore(new_cluster, tmp_path):
    (tmp_path / "sitecustomize.py").write_text(PLANTED)
    cluster = new_cluster(3)
    for node in cluster:
        node.environment["PYTHONPATH"] = str(tmp_path)
    leader = cluster.start().leader()
    leader.must_post("general", "before")
    with pytest.raises((httpx2.TransportError, httpx2.HTTPStatusError)):
        httpx2.delete(f"{leader.url}/rooms/general", timeout=20, verify=NO_TLS).raise_for_status()
    assert leader.process.wait(30) == 1
    advice = re.search(r"entry (\d+) of kind 18 cannot be applied .* (--without-entry \1) ", leader.tail(1))[2].split()
    for node in cluster:
        node.kill()  # One that has not heard of the commit still runs.

    best = leader.data_dir.rename(tmp_path / "best")
    for node in cluster:
        if node is not leader:
            node.data_dir.rename(tmp_path / f"old-{node.id}")
        new = "--id", node.id, "--cluster", ",".join(cluster.peers), "--data-dir", node.data_dir, "--epoch", 7
        command("restore", best, *new, *advice)
    cluster.start()[1].must_post("general", "after")
    assert cluster[2].texts("general") == ["before", "after"]
    tell_the_same(cluster.nodes)
