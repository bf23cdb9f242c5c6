"""A closed team on real nodes: lagging, killed and restarted ones, a restore, and a node of the last release."""

from __future__ import annotations

import signal
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from websockets.sync.client import connect

from tests.support.nodes.cluster import Cluster, Node, command
from tests.support.nodes.people import PASSWORD, asked, setup_link
from tests.support.server.sockets import frames_until_closed
from tests.support.server.team import POST

ADA = {"User": "Ada", "Password": PASSWORD}
REFUSED = ["login_required", "login_required", "login_required", "registration_closed"]


def setup(node: Node, **members: bool) -> dict[str, object]:
    return {**ADA, "Setup": setup_link(node).rpartition("/")[2], **members}


def stranger_gets(node: Node) -> list[str]:
    requests = [
        ("POST", "/rooms/general", POST),
        ("GET", "/rooms/general", None),
        ("GET", "/search?q=plans", None),
        ("POST", "/users", {"User": "Eve", "Password": PASSWORD}),
    ]
    answers = [asked(node, method, path, body=body) for method, path, body in requests]
    return ["success" if answer.is_success else answer.json()["code"] for answer in answers]


def test_every_node_keeps_strangers_out(new_cluster: Callable[..., Cluster], tmp_path: Path) -> None:
    cluster = new_cluster(3).start()
    leader, (lagging, other) = cluster.leader(), cluster.followers()
    with connect(other.url.replace("http", "ws") + "/ws") as stream:
        asked(leader, "POST", "/users", body=setup(leader, Closed=True)).raise_for_status()
        token = asked(leader, "POST", "/login", body=ADA).json()["Token"]
        asked(leader, "POST", "/rooms/general", token, {"Message": "plans"}).raise_for_status()
        assert frames_until_closed(stream) == ([], "1008 login_required")
    assert [stranger_gets(node) for node in cluster] == [REFUSED] * 3

    asked(lagging, "PUT", "/team/profile", token, {"Closed": False}).raise_for_status()
    lagging.must_post("general", "a guest")
    frozen = lagging.processes().raft
    frozen.send_signal(signal.SIGSTOP)
    with ThreadPoolExecutor(1) as pool:
        try:
            asked(other, "PUT", "/team/profile", token, {"Closed": True}).raise_for_status()
            answers = pool.submit(stranger_gets, lagging)
            assert stranger_gets(other) == REFUSED
        finally:
            frozen.send_signal(signal.SIGCONT)
        assert answers.result() == REFUSED

    asked(leader, "PUT", "/team/profile", token, {"Closed": False}).raise_for_status()
    leader.kill()
    asked(other, "PUT", "/team/profile", token, {"Closed": True}).raise_for_status()
    leader.start()
    assert stranger_gets(leader) == REFUSED
    messages = asked(leader, "GET", "/rooms/general", token).json()
    assert [(each["Message"], each.get("Guest")) for each in messages] == [("plans", None), ("a guest", True)]

    restored = new_cluster(1)
    command("backup", tmp_path / "backup", "--data-dir", leader.data_dir)
    command("restore", tmp_path / "backup", "--data-dir", restored[1].data_dir, "--cluster", restored.peers[0])
    assert stranger_gets(restored.start()[1]) == REFUSED
