"""Adding and removing real nodes under load: no acknowledged post is lost, and posting continues (rows 5 and 18)."""

from __future__ import annotations

import asyncio
import itertools
import json
import signal
import subprocess
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import httpx2
import pytest
from websockets.sync.client import connect

from raftchat.config import Config
from tests.nodes.frames import next_frame
from tests.nodes.timed import Growing, grow_to_five_and_shrink
from tests.support.nodes.aged import also_aged
from tests.support.nodes.cluster import HOST, Cluster, Node, free_port, raft_chat, tell_the_same
from tests.support.nodes.posting import post_all
from tests.support.nodes.starts import run_command
from tests.support.plain import NO_TLS
from tests.support.timing import longest_s, on_a_slow_machine
from tests.support.waiting import wait_for

ELECTION_TIMEOUT_S = Config().election_timeout_ms / 1000


@pytest.mark.sampled(1, group="longest")
def test_from_one_node_to_five_and_back_under_posts(new_cluster: Callable[..., Cluster]) -> None:
    assert longest_s(grow_to_five_and_shrink(new_cluster(1).start())) <= on_a_slow_machine(2 * ELECTION_TIMEOUT_S)


@also_aged
def test_a_removed_node_stays_away_and_comes_back_with_an_empty_directory(three_nodes: Cluster) -> None:
    """It was down when it was removed: it finds out when it is started again, and no term moves (rows 5 and 19)."""
    cluster = three_nodes
    gone = cluster.followers()[0]
    others = [node for node in cluster if node is not gone]
    cluster[1].must_post("general", "before")
    assert gone.stop() == 0
    assert httpx2.delete(f"{others[0].url}/raft/{gone.id}", timeout=30, verify=NO_TLS).status_code == 204
    term = others[0].get("/raft").json()["Term"]
    gone.start()
    assert gone.process is not None
    assert gone.process.wait(30) == 0
    assert "was removed from the cluster" in gone.tail()
    gone.start()
    assert gone.process.wait(30) == 3
    assert "`raft-chat member invite`" in gone.tail()
    assert others[0].get("/raft").json()["Term"] == term
    url = cluster.peers[gone.id - 1]
    assert httpx2.post(f"{others[0].url}/raft/{gone.id}", content=url, timeout=30, verify=NO_TLS).status_code == 204
    moved = Path(gone.data_dir)
    moved.rename(moved.with_name("old"))
    gone.command = [*gone.command, "--join"]
    gone.start()
    gone.wait_ready()
    gone.must_post("general", "after")
    assert gone.texts("general") == ["before", "after"]
    assert others[0].get("/raft").json()["Term"] == term


@pytest.mark.sampled(1, group="catching up")
def test_learners_count_for_nothing_until_they_are_promoted(new_cluster: Callable[..., Cluster]) -> None:
    """One of three voters and two learners: nothing is committed. Promoted, they vote and can lead (row 18)."""
    cluster = new_cluster(3).start()
    growing = Growing(cluster)
    for _ in range(2):
        node = growing.cluster.new_node()
        added = httpx2.post(
            f"{cluster[1].url}/raft/{node.id}?role=learner", content=cluster.peers[-1], timeout=30, verify=NO_TLS
        )
        assert added.status_code == 204, added.text
        node.start()
    for node in cluster:
        node.wait_ready()
    learner, other = cluster[4], cluster[5]
    learner.must_post("general", "by way of a learner")
    assert other.texts("general") == ["by way of a learner"]
    stays = cluster.leader()
    gone = [node for node in cluster if node.id <= 3 and node is not stays]
    committed = stays.get("/raft").json()["CommitIndex"]
    for node in gone:
        node.kill()
    with ThreadPoolExecutor(3) as pool:  # each waits for a leader that does not come
        answers = pool.map(lambda node: node.post("general", "with one of three voters"), (learner, stays, other))
        assert [answer.status_code for answer in answers] == [503] * 3
    for node in (learner, stays, other):
        assert node.texts("general", consistency="local") == ["by way of a learner"]
        assert node.get("/raft").json()["CommitIndex"] == committed
        assert node.get("/raft").json()["Leader"] == 0
    for node in gone:
        node.start()
    for node in gone:
        node.wait_ready()

    def promoted(node: Node) -> bool:
        answer = httpx2.post(f"{cluster[1].url}/raft/{node.id}/promote", timeout=30, verify=NO_TLS)
        assert answer.status_code == 204 or answer.json()["retryable"], answer.text
        return answer.status_code == 204

    wait_for("node 4 is promoted", lambda: promoted(learner), 60)
    wait_for("node 5 is promoted", lambda: promoted(other), 60)
    assert (
        httpx2.post(f"{cluster[2].url}/raft/transfer", json={"To": learner.id}, timeout=30, verify=NO_TLS).status_code
        == 204
    )
    assert cluster.leader() is learner
    for node in gone:
        node.kill()
    assert other.must_post("general", "with three of five voters, two of which were learners")


def test_a_learner_serves_reads_sockets_and_posts_and_survives_restarts(new_cluster: Callable[..., Cluster]) -> None:
    """Killed and started again it is a learner still, and has what was posted meanwhile."""
    cluster = new_cluster(1).start()
    voter, learner = cluster[1], cluster.new_node()
    added = httpx2.post(f"{voter.url}/raft/2?role=learner", content=cluster.peers[-1], timeout=30, verify=NO_TLS)
    assert added.status_code == 204, added.text
    learner.start()
    learner.wait_ready()
    for life in range(2):
        with connect(learner.url.replace("http", "ws", 1) + "/ws?room=general") as socket:
            first = voter.must_post("general", f"{life} to the voter")
            second = learner.must_post("general", f"{life} to the learner")
            frames = [next_frame(socket, 10) for _ in range(2)]
        assert [frame["Post"]["ID"] for frame in frames] == [first, second]
        assert learner.history("general") == voter.history("general")
        learner.kill()
        voter.must_post("general", f"{life} while the learner is away")
        learner.start()
        learner.wait_ready()
        assert learner.history("general") == voter.history("general")
        assert learner.get("/raft").json()["Role"] == "learner"
        assert voter.get("/raft/2").json()["Role"] == "learner"


def test_two_changes_at_once_are_one_and_a_conflict_or_both(new_cluster: Callable[..., Cluster]) -> None:
    """Whatever each is answered, the members say the same afterwards, and what was refused was not done."""
    cluster = new_cluster(3).start()

    async def both() -> list[httpx2.Response]:
        async with httpx2.AsyncClient(timeout=30, verify=NO_TLS) as client:
            asks = [
                client.post(
                    f"{cluster[node].url}/raft/{10 + node}?role=learner", content=f"http://{HOST}:{free_port()}"
                )
                for node in (1, 2, 3)
            ]
            return list(await asyncio.gather(*asks))

    answers = asyncio.run(both())
    for answer in answers:
        assert answer.status_code == 204 or answer.json()["code"] == "change_in_progress", answer.text
    wanted = {1, 2, 3} | {10 + n for n, answer in enumerate(answers, start=1) if answer.status_code == 204}
    assert len(wanted) > 3
    for node in cluster:
        wait_for("members", lambda n=node: {m["ID"] for m in n.get("/raft").json()["Members"]} == wanted, 60)


def test_the_command_line_shows_and_changes_members(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(1).start()
    url = cluster[1].url

    def run(*words: str) -> subprocess.CompletedProcess[str]:
        command = [*raft_chat(), *words, "--url", url]
        return run_command(command, timeout=60)

    added = run("member", "add", "2", f"http://{HOST}:{free_port()}", "--learner")
    assert (added.returncode, added.stdout) == (0, "Node 2 is a member. Start it with --id 2 --join.\n"), added.stderr
    listed = json.loads(run("member", "list", "--json").stdout)
    assert [(member["ID"], member["Role"], member.get("Waiting")) for member in listed] == [
        (1, "voter", None),
        (2, "learner", "it has not answered yet"),
    ]
    shown = run("status")
    assert shown.returncode == 0
    assert "node 1 leads, term 1" in shown.stdout
    assert "never" in shown.stdout
    assert "(it has not answered yet)" in shown.stdout
    assert json.loads(run("status", "--json").stdout)["Leader"] == 1
    with subprocess.Popen(
        # Whoever runs these tests in the background has SIGINT ignored, and children inherit that.
        ["env", "--default-signal=INT", *raft_chat(), "status", "--watch", "--url", url],
        stdout=subprocess.PIPE,
        text=True,
    ) as watching:
        assert watching.stdout is not None
        heads = list(itertools.islice((line for line in watching.stdout if "node 1 leads" in line), 2))
        assert len(heads) == 2, "again, every second"
        watching.send_signal(signal.SIGINT)
        assert watching.wait(10) == 0
    refused = run("member", "promote", "2")
    assert (refused.returncode, refused.stdout) == (1, "")
    assert "409: Node 2 cannot vote yet: it has not answered yet. This may be tried again." in refused.stderr
    assert run("member", "remove", "1").returncode == 1
    assert run("member", "demote", "9").stderr.endswith("404: There is no member 9.\n")
    assert run("member", "remove", "2").returncode == 0
    assert run("member", "transfer").returncode == 1
    assert run("member", "transfer", "1").returncode == 0, "it leads already"
    cluster[1].kill()
    assert "no node answers" in run("status").stderr


@pytest.mark.sampled(1, group="catching up")
def test_a_node_joins_by_snapshot_where_the_log_begins_later(new_cluster: Callable[..., Cluster]) -> None:
    """What was removed by retention is in nobody's log any more: a newcomer gets state and files, and is promoted."""
    flags = ("--segment-size", "512KiB", "--max-messages", "500", "--delete-grace", "0s")
    cluster = new_cluster(1, *flags).start()
    first, growing = cluster[1], Growing(cluster)

    def begins_later() -> bool:
        post_all(first, [("general", "tester", f"{number} {'x' * 800}") for number in range(800)])
        return int(first.get("/raft").json()["FirstIndex"]) > 100

    wait_for("the log begins later", begins_later, 60, interval_s=0.5)
    node = growing.cluster.new_node()
    node.command = [*node.command, *flags]
    # Started first: it waits, and says so, until it is let in.
    node.start()

    def it_waits() -> bool:
        assert node.running(), f"it has ended: {node.tail()}"
        return "Waiting to be added" in node.output.read_text()

    wait_for("it waits", it_waits, 60)
    added = httpx2.post(f"{first.url}/raft/{node.id}", content=cluster.peers[-1], timeout=30, verify=NO_TLS)
    assert added.status_code == 204, added.text
    node.wait_ready(60)
    assert "Installed the received snapshot" in node.output.read_text()
    wait_for("it votes", lambda: first.get(f"/raft/{node.id}").json()["Role"] == "voter", 60)
    tell_the_same([node, first])
    assert httpx2.post(f"{first.url}/raft/transfer", json={"To": node.id}, timeout=30, verify=NO_TLS).status_code == 204
    assert node.must_post("general", "as the leader")
    assert first.texts("general", limit=1) == ["as the leader"]
