"""A restart, a backup and an export while the rows of a removed room and a deleted account wait for the vacuum."""

from __future__ import annotations

import pytest

from raftchat.client import SyncClient
from tests.support.nodes.cluster import command, with_limits
from tests.support.nodes.people import PASSWORD
from tests.support.waiting import wait_for

pytestmark = pytest.mark.process

THREADS = 500
"""Their rows are more than the entry of a removal takes along."""


def test_dead_rows_stay_hidden_in_every_copy_and_go_there_too(new_cluster, tmp_path):
    cluster = new_cluster(1, "--segment-size", "512KiB", "--delete-grace", "0s")
    node, usual = cluster[1], list(cluster[1].command)
    with_limits(node, table_memory_max_bytes=0, roll_interval_ms=500, vacuum_step_rows=1)
    cluster.start()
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
        assert (each.texts("large"), each.get("/rooms/large/pins").json()) == (["new"], [])
        assert each.history("kept")[0]["Reactions"] == [{"Emoji": "👍", "Count": 1, "Users": ["stayer"]}]
    for each in node, copies[0][1]:
        wait_for("the vacuum", lambda: "Vacuumed" in each.output.read_text(), 60)  # noqa: B023
