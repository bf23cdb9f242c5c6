"""Reset links on real nodes: from the command line, through a failover, a race and a restore."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest
from click.testing import CliRunner

from raftchat.cli import main
from tests.support.nodes.cluster import Cluster
from tests.support.nodes.people import PASSWORD, asked
from tests.support.waiting import wait_for

pytestmark = pytest.mark.deep


def test_link_survives_its_leader_works_once_and_ends_at_a_restore(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3).start()
    leader = cluster.leader()
    others = [node for node in cluster if node is not leader]
    for name, role in (("root", "admin"), ("bob", "member")):
        assert asked(leader, "POST", "/users", body={"User": name, "Password": PASSWORD, "Role": role}).is_success
    token = asked(leader, "POST", "/login", body={"User": "root", "Password": PASSWORD}).json()["Token"]

    def run(*arguments: str) -> str:
        done = CliRunner().invoke(main, arguments, env={"RAFTCHAT_TOKEN": token, "RAFTCHAT_URL": leader.url})
        assert done.exit_code == 0, done.output
        return done.stdout.strip()

    assert "not linked" in run("user", "unlink", "bob")
    address, _, code = run("user", "reset-link", "bob", "--address", "https://chat.example.org/").rpartition("/")
    assert address == "https://chat.example.org/#//reset"
    leader.kill()
    link = {"Code": code}
    wait_for(
        "a leader", lambda: all(asked(one, "POST", "/login/reset/check", body=link).is_success for one in others), 60
    )
    body = {**link, "Password": "a new password"}
    with ThreadPoolExecutor(4) as pool:
        answers = pool.map(lambda node: asked(node, "POST", "/login/reset", body=body).status_code, others * 2)
    assert sorted(answers) == [200, 403, 403, 403]

    # The killed node's directory has the link as it was before its use.
    restored = new_cluster(1)
    run("restore", str(leader.data_dir), "--data-dir", str(restored[1].data_dir), "--cluster", restored.peers[0])
    node = restored.start()[1]
    assert asked(node, "POST", "/login/reset", body=body).json()["code"] == "reset_link_invalid"
    again = asked(node, "POST", "/login", body={"User": "root", "Password": PASSWORD}).json()["Token"]
    assert asked(node, "GET", "/audit", again).json()[-1]["What"] == "create reset link"
