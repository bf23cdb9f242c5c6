"""Real nodes start on imported directories."""

import csv

import httpx2

from tests.support.nodes.cluster import Cluster, command
from tests.support.storage.exports import Outcome, said, slack, ts
from tests.support.waiting import wait_for

BOARD = {"groups.json": [{"id": "G1", "name": "board", "members": ["U1"]}], "board/1.json": [said(9, "secret")]}


def start_from(cluster, *arguments):
    for node in cluster:
        peers = node.command[node.command.index("--cluster") + 1]
        command("import", *arguments, "--id", node.id, "--cluster", peers, "--data-dir", node.data_dir)
    cluster.start()


def test_three_imports_form_a_cluster_that_survives_its_leader(tmp_path):
    event = said(1, "plan", files=[{"id": "F", "name": "a.txt"}], edited={"ts": ts(2)})
    source = slack(tmp_path, event, said(3, "oops"), more={**BOARD, "__uploads/F/a.txt": b"bytes"})
    with Cluster(3, "--local-admin") as cluster:
        start_from(cluster, *source, "--passwords", tmp_path / "first.csv")
        cluster.leader().kill()
        node = cluster.leader()
        password = dict(csv.reader((tmp_path / "first.csv").read_text().splitlines()))["zoe"]
        token = httpx2.post(f"{node.url}/login", json={"User": "zoe", "Password": password}, timeout=30).json()["Token"]
        with httpx2.Client(base_url=node.url, headers={"Authorization": f"Bearer {token}"}, timeout=30) as zoe:
            assert {room["Name"]: room["Unread"] for room in zoe.get("/me/rooms").json()} == {"board": 0, "general": 0}
            assert [each.get("/rooms").status_code for each in cluster if each.running()] == [401, 401]
            command("team", "open", "--url", node.url)
            assert [len(who.json()) for who in (zoe.get("/search?q=secret"), node.get("/search", q="secret"))] == [1, 0]
            plan, oops = zoe.get("/rooms/general").json()
            assert zoe.get(f"/files/{plan['Files'][0]['Hash']}/a.txt").content == b"bytes"
            zoe.patch(f"/rooms/general/messages/{plan['ID']}", json={"Message": "new plan"}).raise_for_status()
            zoe.delete(f"/rooms/general/messages/{oops['ID']}").raise_for_status()
        node.must_post("general", "today")
        command("verify", node.data_dir)
        command("export", tmp_path / "team.jsonl", "--data-dir", node.data_dir)
    out = Outcome(tmp_path, ("jsonl", str(tmp_path / "team.jsonl")))
    assert out.column("Message") == ["new plan", "secret", "today"]
    assert out.report == "audit log: not exported, so keep a backup\tall records\n"


def test_without_passwords_nobody_logs_in_and_the_setup_link_is_shown(tmp_path):
    with Cluster(1) as cluster:
        start_from(cluster, *slack(tmp_path, said(1, "a")))
        wait_for("the setup link", lambda: "#//setup/" in cluster[1].output.read_text(), 30)
        assert httpx2.post(f"{cluster[1].url}/login", json={"User": "zoe", "Password": ""}).status_code == 401
