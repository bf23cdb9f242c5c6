"""Setup and invite links on three real nodes: races between nodes, a killed leader, and the command line."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor

import pytest
from click.testing import CliRunner

from raftchat.cli import main
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import PASSWORD, asked, setup_link
from tests.support.waiting import wait_for


def race(nodes: Sequence[Node], kind: str, link: str) -> tuple[list[str], set[str]]:
    """Use the link on all nodes at once. Returns the new accounts, and the codes of the refusals."""

    def register(number: int) -> dict[str, str]:
        body = {"User": f"{kind} {'abcd'[number]}", "Password": PASSWORD, kind: link.rpartition("/")[2]}
        return dict(asked(nodes[number], "POST", "/users", body=body).json())

    with ThreadPoolExecutor(len(nodes)) as pool:
        answers = list(pool.map(register, range(len(nodes))))
    return [each["User"] for each in answers if "User" in each], {each["code"] for each in answers if "code" in each}


@pytest.mark.sampled(3, group="features in a failover")
def test_links_count_once_in_the_whole_cluster(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3, "--auth", "required", "--log-level", "warning").start()
    assert len({setup_link(node).partition("#")[2] for node in cluster}) == 1
    leader = cluster.leader()
    others = [node for node in cluster if node is not leader]
    [admin], refusals = race(list(cluster), "Setup", setup_link(leader))
    assert refusals == {"setup_done"}
    token = asked(leader, "POST", "/login", body={"User": admin, "Password": PASSWORD}).json()["Token"]

    def invite(*arguments: str) -> str:
        done = CliRunner().invoke(main, ["invite", *arguments, "--url", leader.url], env={"RAFTCHAT_TOKEN": token})
        assert done.exit_code == 0, done.output
        assert ("--host" in done.stderr) == (arguments[0] == "create"), "a local link comes with advice"
        return done.stdout

    link = invite("create", "--uses", "2", "--qr").strip()
    leader.kill()
    wait_for("a new leader", lambda: all(asked(node, "GET", "/invites", token).is_success for node in others), 60)
    joined, refusals = race(others * 2, "Invite", link)
    assert (len(joined), refusals) == (2, {"invite_used_up"})

    printed = len(leader.output.read_text())
    leader.start()
    leader.wait_ready()
    row = invite("list").splitlines()[1]
    assert "used up  2 of 2" in row
    invite("revoke", row.split()[0])
    assert asked(others[0], "GET", "/invites", token).json() == []
    assert "/setup/" not in leader.output.read_text()[printed:]
