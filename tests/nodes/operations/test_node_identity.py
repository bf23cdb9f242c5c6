"""Node identity: a member removed and added again, a node of another cluster or epoch, a node started twice."""

from __future__ import annotations

import shutil
from collections.abc import Callable

import httpx2
import pytest

from tests.support.nodes.cluster import HOST, Cluster, Node, free_port, raft_chat
from tests.support.nodes.starts import run_command
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for


def change(at: Node, method: str, path: str, url: str = "") -> None:
    answer = httpx2.request(method, f"{at.url}{path}", content=url, timeout=30, verify=NO_TLS)
    assert answer.status_code == 204, answer.text


def ends_with(node: Node, code: int) -> None:
    assert node.process is not None
    assert node.process.wait(30) == code, node.tail()


def refused_at_start(node: Node, words: str) -> None:
    node.start()
    ends_with(node, 3)
    assert words in node.output.read_text().rpartition("--- start ")[2]


def wait_voter(at: Node, node: Node) -> None:
    def is_so() -> bool:
        answer = at.get(f"/raft/{node.id}")
        return answer.status_code == 200 and answer.json()["Role"] == "voter" and not answer.json().get("Recovering")

    wait_for(f"node {node.id} is a voter", is_so, 60)


def term(node: Node) -> int:
    return int(node.get("/raft").json()["Term"])


def one_and_two(cluster: Cluster) -> tuple[Node, Node, Node]:
    """A follower that is to go, and the two others, the leader first."""
    leader, gone = cluster.leader(), cluster.followers()[0]
    (other,) = (node for node in cluster if node not in (leader, gone))
    return gone, leader, other


def test_a_member_is_removed_and_added_again_under_its_id(new_cluster: Callable[..., Cluster]) -> None:
    """Its old directory is refused before and after; emptied, the same command line brings it back."""
    cluster = new_cluster(3).start()
    gone, leader, other = one_and_two(cluster)
    leader.must_post("general", "before")
    change(other, "DELETE", f"/raft/{gone.id}")
    ends_with(gone, 0)
    refused_at_start(gone, "raft-chat member invite")
    leader.must_post("general", "without it")
    change(other, "POST", f"/raft/{gone.id}", cluster.peers[gone.id - 1])
    refused_at_start(gone, "raft-chat member invite")
    before = term(leader)
    shutil.rmtree(gone.data_dir)
    gone.start()
    gone.wait_ready()
    wait_voter(other, gone)
    assert term(leader) == before
    # It counts: with it and without another one, posts go on.
    other.kill()
    gone.must_post("general", "with it again")
    assert gone.texts("general") == ["before", "without it", "with it again"]
    assert "was removed" not in gone.output.read_text().rpartition("--- start ")[2]


def test_a_member_that_was_away_while_it_was_removed_and_added(new_cluster: Callable[..., Cluster]) -> None:
    """It has kept every promise that it gave, so it may come back with its directory. It is fed both entries."""
    cluster = new_cluster(3).start()
    gone, leader, other = one_and_two(cluster)
    leader.must_post("general", "before")
    assert gone.stop() == 0
    change(other, "DELETE", f"/raft/{gone.id}")
    for number in range(20):
        leader.must_post("general", f"{number} without it")
    change(other, "POST", f"/raft/{gone.id}", cluster.peers[gone.id - 1])
    before = term(leader)
    gone.start()
    gone.wait_ready()
    wait_voter(other, gone)
    assert term(leader) == before
    other.kill()
    gone.must_post("general", "with it again")
    assert gone.history("general") == leader.history("general")


@pytest.mark.sampled(3, group="lost directories")
def test_nodes_of_two_clusters_refuse_each_other(new_cluster: Callable[..., Cluster]) -> None:
    """A node of the one is started at the address of the other's: it counts for nothing there, and both say why."""
    one = new_cluster(3).start()
    gone, leader, other = one_and_two(one)
    assert gone.stop() == 0
    peers = [f"http://{HOST}:{free_port()}" for _ in range(3)]
    peers[gone.id - 1] = one.peers[gone.id - 1]
    strangers = new_cluster(0)
    for id in range(1, 4):
        port = free_port()
        command = [*raft_chat(), "--id", str(id), "--cluster", ",".join(peers), "--port", str(port)]
        strangers.nodes.append(Node(id, command, f"http://{HOST}:{port}", strangers.directory))
    strangers.start()
    strangers[gone.id].must_post("general", "of the strangers")
    leader.must_post("general", "of the first")
    ours, theirs = ({node.get("/raft").json()["ClusterID"] for node in nodes} for nodes in ((leader, other), strangers))
    assert len(ours) == len(theirs) == 1
    assert ours != theirs
    wait_for("they say why", lambda: "different --cluster lists, or one" in leader.output.read_text(), 60)
    wait_for("they say so", lambda: "Refused a connection" in strangers[gone.id].output.read_text(), 60)
    assert strangers[gone.id].texts("general") == ["of the strangers"]
    assert leader.texts("general") == ["of the first"]
    # Two of the three addresses answer, and only one of them is a member's.
    other.stop()
    assert leader.post("general", "with a stranger", timeout_s=20).status_code == 503
    other.start()
    other.wait_ready()
    wait_for("a post", lambda: other.post("general", "of the first again").status_code == 201, 60)
    assert strangers[gone.id].texts("general") == ["of the strangers"]


@pytest.mark.sampled(3, group="lost directories")
def test_nodes_of_two_epochs_refuse_each_other(new_cluster: Callable[..., Cluster]) -> None:
    """The only voter begins a new epoch: its learner belongs to the life before, is told so, and joins anew."""
    cluster = new_cluster(1).start()
    voter = cluster[1]
    cluster.peers.append(f"http://{HOST}:{free_port()}")
    port = free_port()
    command = [*raft_chat(), "--id", "2", "--cluster", ",".join(cluster.peers), "--port", str(port), "--join"]
    learner = Node(2, command, f"http://{HOST}:{port}", cluster.directory)
    cluster.nodes.append(learner)
    change(voter, "POST", "/raft/2?role=learner", cluster.peers[1])
    learner.start()
    learner.wait_ready()
    voter.must_post("general", "before")
    wait_for("the learner has it", lambda: learner.texts("general", consistency="local") == ["before"], 60)
    epoch = voter.get("/raft").json()["Epoch"]
    voter.stop()
    (voter.data_dir / "life").write_text("damaged")
    voter.start()
    voter.wait_ready()
    assert voter.get("/raft").json()["Epoch"] > epoch
    voter.must_post("general", "in another life")
    remedy = "a learner that stays starts again with an empty directory"
    wait_for("the learner is told", lambda: remedy in learner.output.read_text(), 60)
    wait_for("the voter says so, too", lambda: remedy in voter.output.read_text(), 60)
    assert learner.texts("general", consistency="local") == ["before"]
    wait_for("the learner knows no leader", lambda: learner.get("/raft").json()["Leader"] == 0, 10)
    assert learner.post("general", "to the life before", timeout_s=20).status_code == 503
    assert learner.stop() == 0
    shutil.rmtree(learner.data_dir)
    learner.start()
    learner.wait_ready()
    assert learner.texts("general") == ["before", "in another life"]


def test_one_directory_is_not_started_twice(new_cluster: Callable[..., Cluster]) -> None:
    """By the very same command, and beside it with another directory: both are refused, and the node goes on."""
    cluster = new_cluster(1).start()
    node = cluster[1]

    def again(*more: str) -> str:
        ended = run_command([*node.command, *more], cwd=node.directory, timeout=30)
        assert ended.returncode == 3, ended.stderr
        return ended.stderr

    said = again()
    assert f"is in use by another raft-chat (process {node.process.pid})" in said
    assert str(node.data_dir) in said
    said = again("--data-dir", "elsewhere")
    assert "stop that, or change this node's URL in --cluster" in said
    assert node.must_post("general", "it goes on")


@pytest.mark.sampled(3, group="lost directories")
@pytest.mark.parametrize("terms", [1, 2])
def test_a_directory_of_an_earlier_cluster_ends_nobody_and_deceives_nobody(
    new_cluster: Callable[..., Cluster], terms: int
) -> None:
    """All three began anew, at the same URLs; then the old directory of one is moved back. It looks like the original,
    and its log better than theirs. `terms`: of the earlier cluster; with one, the logs seem to agree up to where the
    new one ends."""
    cluster = new_cluster(3).start()
    for number in range(30):
        cluster[1].must_post("general", f"earlier {number}")
    if terms > 1:
        leader = cluster.leader()
        leader.kill()
        leader.start()
        leader.wait_ready()
        cluster[1].must_post("general", "earlier, in another term")
    for node in cluster:
        assert node.stop() == 0
        node.data_dir.rename(node.directory / f"earlier-{node.id}")
    cluster.start()
    cluster[1].must_post("general", "now")
    odd, *healthy = [*cluster.followers()[:1], cluster.leader(), *cluster.followers()[1:]]
    assert odd.stop() == 0
    shutil.rmtree(odd.data_dir)
    (odd.directory / f"earlier-{odd.id}").rename(odd.data_dir)
    odd.start()

    def named() -> bool:
        return any("contradicts this node" in node.output.read_text() for node in cluster)

    wait_for("it is named", named, 60)
    wait_for("posts go on", lambda: healthy[1].post("general", "later").status_code == 201, 60)
    assert healthy[0].texts("general")[0] == "now"
    assert odd.post("general", "to the odd one", timeout_s=20).status_code == 503
    assert odd.get("/rooms/general").status_code == 503
    assert "to the odd one" not in healthy[0].texts("general")

    assert odd.stop() == 0
    shutil.rmtree(odd.data_dir)
    odd.start()
    odd.wait_ready()
    assert odd.texts("general") == healthy[0].texts("general")
    assert all(node.running() for node in healthy)
