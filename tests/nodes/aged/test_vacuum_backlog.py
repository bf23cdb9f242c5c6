"""Copies, a new disk and a new leader, while the rows of a removed room and a deleted account wait for the vacuum."""

from __future__ import annotations

import pytest

from raftchat.client import SyncClient
from raftchat.config import Config
from tests.support.nodes import aged
from tests.support.nodes.cluster import command, with_limits
from tests.support.nodes.people import PASSWORD
from tests.support.waiting import wait_for

THREADS = 500
"""Their rows are more than the entry of a removal takes along."""


def remove_much(node):
    with SyncClient(node.url) as admin, SyncClient(node.url) as chat:
        for name in "stayer", "leaver":
            chat.register(name, PASSWORD)
        chat.login("leaver", PASSWORD)
        chat.react("kept", kept := chat.post("kept", "kept").id, "🎉")
        for _ in range(THREADS):
            chat.react("large", root := chat.post("large", "removed").id, "👍")
            chat.post("large", "removed", reply_to=root)
        chat.pin("large", root)
        chat.login("stayer", PASSWORD)
        chat.react("kept", kept, "👍")
        admin.delete_room("large")
        admin.delete_user("leaver")
        chat.post("large", "new")


def check_hidden(node):
    assert (node.texts("large"), node.get("/rooms/large/pins").json()) == (["new"], [])
    assert node.history("kept")[0]["Reactions"] == [{"Emoji": "👍", "Count": 1, "Users": ["stayer"]}]


def backlog(node):
    """None until the node has applied everything."""
    store = node.get("/raft").json()["Store"]
    return None if store["Lag"] else store["VacuumBacklog"]


def restart(node, step_rows):
    node.kill()
    with_limits(node, vacuum_step_rows=step_rows)
    node.start()
    node.wait_ready()


@pytest.mark.sampled(1, group="longest")
def test_dead_rows_stay_hidden_in_every_copy_and_go_there_too(new_cluster, tmp_path):
    cluster = new_cluster(1, "--segment-size", "512KiB", "--delete-grace", "0s")
    node, usual = cluster[1], list(cluster[1].command)
    with_limits(node, table_memory_max_bytes=0, roll_interval_ms=500, vacuum_step_rows=1)
    remove_much(cluster.start()[1])
    assert node.stop() == 0
    assert "Vacuumed" not in node.output.read_text()

    command("verify", node.data_dir)
    copies = []
    for out, back in (["backup"], ["restore"]), (["export"], ["import", "jsonl"]):
        copies.append(copy := new_cluster(1))
        command(*out, tmp_path / out[0], "--data-dir", node.data_dir)
        command(*back, tmp_path / out[0], "--data-dir", copy[1].data_dir, "--cluster", copy.peers[0])
    node.command = usual
    for each in (one.start()[1] for one in (cluster, *copies)):
        check_hidden(each)
    for each in node, copies[0][1]:
        wait_for("the vacuum", lambda: "Vacuumed" in each.output.read_text(), 60)  # noqa: B023


@pytest.mark.deep
@pytest.mark.timeout(600)
def test_an_aged_cluster_takes_a_backlog_to_a_new_disk_and_a_new_leader(new_cluster):
    cluster = aged.age(new_cluster(1))
    for node in cluster:
        restart(node, 1)
    remove_much(cluster[1])
    aged.compact(cluster, cluster[1].must_post("filler", "only snapshots have the removals"))
    # The grace keeps the entries after a snapshot. Without one, these hastened nodes compact them within a second, and
    # a follower whose restart takes longer needs one snapshot after another. So no node may still lead without it.
    for node in cluster:
        node.set_option("--delete-grace", "1h")
        node.kill()
    cluster.start()
    cluster.replace_disk(cluster[2])
    for node in cluster:
        check_hidden(node)
        wait_for("the backlog", lambda: backlog(node), 60)  # noqa: B023
    for node in cluster:
        restart(node, Config().vacuum_step_rows)
    wait_for("the vacuum", lambda: all(backlog(node) == 0 for node in cluster), 60)
    for node in cluster:
        check_hidden(node)
    for node in cluster:
        assert node.stop() == 0
        command("verify", node.data_dir)
