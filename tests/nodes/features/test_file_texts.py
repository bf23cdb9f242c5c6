"""Real nodes find documents by their text: imported ones, new ones, and those that only the bucket has."""

import json

import pytest

from tests.support.nodes.bucket import BUCKET_FLAGS, store, wait_offloaded, with_bucket
from tests.support.nodes.cluster import command
from tests.support.nodes.files import Person
from tests.support.sample_files import docx, pdf
from tests.support.waiting import wait_for

__all__ = ["store"]
pytestmark = pytest.mark.deep


def import_with_file(cluster, directory, data):
    (directory / "old.pdf").write_bytes(data)
    message = {"RoomName": "hall", "User": "ada", "Message": "", "PostedAt": "2020-01-01T00:00:00Z"}
    message["Files"] = [{"Name": "old.pdf", "Path": "old.pdf"}]
    lines = {"Export": 1, "Opened": True}, {"Room": "hall", "Private": False}, message
    (export := directory / "team.jsonl").write_text("".join(json.dumps(line) + "\n" for line in lines))
    for node in cluster:
        peers = node.command[node.command.index("--cluster") + 1]
        command("import", "jsonl", export, "--id", node.id, "--cluster", peers, "--data-dir", node.data_dir)


def wait_until_found(nodes, *passages):
    def quoted(node):
        rows = node.get("/search", q="acme")
        return rows.is_success and tuple(file["Passage"] for row in rows.json() for file in row["InFiles"])

    for node in nodes:
        wait_for(f"node {node.id} quotes {passages}", lambda node=node: quoted(node) == passages, 60)


def test_each_node_finds_imported_and_new_documents_and_a_new_leader_reads_the_bucket(new_cluster, store, tmp_path):
    cluster = new_cluster(3, *BUCKET_FLAGS, "--local-admin")
    import_with_file(cluster, tmp_path, old := pdf("Acme then"))
    with_bucket(cluster, store).start()
    with Person(follower := cluster.followers()[0]) as ada:
        ada.post("/rooms/hall", files={"file": ("new.docx", new := docx("Acme now"))}).raise_for_status()
        wait_until_found(cluster, "Acme now", "Acme then")

        wait_offloaded(cluster, old, new)
        ada.put("/team/settings", json={"SearchInFiles": False}).raise_for_status()
        wait_until_found(cluster)
        cluster.leader().kill()
        wait_for("a new leader", lambda: ada.put("/team/settings", json={"SearchInFiles": True}).is_success)
        wait_until_found([node for node in cluster if node.running()], "Acme now", "Acme then")
        assert follower.get("/team/file-texts").json()["Searchable"] == 2
