"""`raft-chat recover` on real nodes: what goes on, when it refuses, and what becomes of former members."""

from __future__ import annotations

import shutil
import signal
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from raftchat.backup.copies import Copy
from raftchat.backup.failed_entries import replayed
from raftchat.client import Arrival, Reset, SyncClient
from raftchat.datadir import identity
from raftchat.datadir.id_gap import SKIPPED_IDS
from tests.support.certificates import Authority
from tests.support.nodes import aged
from tests.support.nodes.administrator import Admin
from tests.support.nodes.cluster import Cluster, Node, command, new_key, tell_the_same
from tests.support.nodes.disaster import join_again, lose_all_but, recover, require_left_behind
from tests.support.nodes.people import asked
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.waiting import wait_for

pytestmark = pytest.mark.usefixtures("inside")
deep = pytest.mark.deep
NewCluster = Callable[..., Cluster]


@pytest.fixture
def cluster(new_cluster: NewCluster, tmp_path: Path) -> Cluster:
    return new_cluster(3, "--cluster-key-file", new_key(tmp_path))


def signal_all(nodes: list[Node], number: int) -> None:
    for process in [each for node in nodes for each in node.processes().all()]:
        process.send_signal(number)


@pytest.mark.parametrize("number", [pytest.param(1, marks=deep), 2, pytest.param(3, marks=deep)])
def test_survivor_keeps_logins_hooks_and_streams_and_grows_to_three_again(cluster: Cluster, number: int) -> None:
    admin, survivor, other = Admin(cluster), cluster[number], cluster[number % 3 + 1]
    admin.node = survivor
    with Receiver() as receiver:
        admin.ask("PUT", "/hooks/outgoing", {"Allowed": [receiver.url]})
        admin.ask("POST", "/rooms/ops/hooks", {"Target": receiver.url})
        receiver.status = 500
        survivor.must_post("ops", "kept")
        wait_for("a first delivery", lambda: receiver.got)
        assert survivor.stop() == 0
        lost_id = [other.must_post("ops", "lost") for _ in range(30)][-1]
        assert "The majority is not lost: 3 of 3" in recover(survivor, code=1)
        former = lose_all_but(cluster, survivor)
        receiver.status = 200
        survivor.must_post("ops", "new")
        wait_for("the hook goes on", lambda: "new" in receiver.texts, 30)
        wait_for("health knows of that delivery", lambda: not admin.health()["Problems"], 30)
    assert len({each.headers["webhook-id"] for each in receiver.got if each.text == "kept"}) == 1
    assert survivor.texts("ops", after=lost_id, min_index=lost_id) == ["new"]
    reset = asked(survivor, "GET", f"/rooms/ops?after={lost_id}", admin.token).links["reset"]["url"]
    (kept,) = admin.ask("GET", reset)
    assert "reset" not in asked(survivor, "GET", f"/rooms/ops?after={kept['ID']}", admin.token).links
    for rooms, epoch in ((["ops"], 1), ([], 1), (["ops"], 0)):
        chat = SyncClient(survivor.url, token=admin.token)
        with chat, chat.stream(rooms, since=lost_id, epoch=epoch) as stream:
            assert isinstance(stream.next(20), Reset)
            while (arrival := stream.next(20)).room != "ops":
                assert not rooms
            assert isinstance(arrival, Arrival)
            assert (arrival.message.text, arrival.message.id > SKIPPED_IDS) == ("new", True)
    assert wait_for("the notice", lambda: admin.told(f"node {number} alone")) == ["Recovered:"]
    assert [each["Of"] for each in admin.ask("GET", "/audit") if each["What"] == "recover cluster"] == [str(number)]

    for node in former:
        node.start()
    for node in former:
        require_left_behind(node)
        assert " ready on " not in node.said()
        assert "Only here: 30 posts" in node.said()
        join_again(cluster, admin, node)
    assert survivor.stop() == 0
    other.must_post("ops", "without the survivor")
    assert other.texts("ops") == ["kept", "new", "without the survivor"]


@deep
def test_refuses_while_the_majority_is_paused_or_restarts(cluster: Cluster) -> None:
    first, second, third = cluster.start()
    first.kill()
    signal_all([second, third], signal.SIGSTOP)
    assert "may only be slow" in recover(first, code=1)
    assert "The answer was no" in recover(first, "--lost", "2", "--lost", "3", answer="n", code=1)
    second.kill()
    third.kill()
    with ThreadPoolExecutor() as pool:
        before = (first.data_dir / "LOCK").read_text()
        said = pool.submit(recover, first, "--wait", "80s", code=1)
        wait_for("its first round", lambda: (first.data_dir / "LOCK").read_text() != before, 30)
        second.start()
        assert "does not run, although its machine answers" in said.result()
        assert "The majority is not lost: 2 of 3" in said.result()
    assert "another cluster key" in recover(first, "--cluster-key-file", new_key(cluster.directory), code=1)
    first.start()
    first.wait_ready()
    assert first.get("/raft").json()["Epoch"] == 1


@deep
def test_members_with_empty_directories_do_not_block_recover_and_can_be_added_again(cluster: Cluster) -> None:
    first, *empty = cluster.start()
    first.must_post("ops", "kept")
    for node in empty:
        node.kill()
    wait_for("no leader", lambda: not first.get("/raft").json()["Leader"], 30)
    for node in empty:
        shutil.rmtree(node.data_dir)
        node.start()
        wait_for("its start", lambda node=node: "Connected to a peer" in node.said(), 30)
    assert "A node runs on" in recover(first, code=3)
    first.kill()
    recover(first)
    first.start()
    first.wait_ready()
    for node in empty:
        command("member", "add", node.id, cluster.peers[node.id - 1], "--url", first.url)
        node.wait_ready()
        assert node.texts("ops") == ["kept"]


@deep
def test_survivor_that_loses_its_disk_finds_members_that_its_options_lack(cluster: Cluster) -> None:
    survivor = cluster.start()[1]
    survivor.must_post("ops", "kept")
    for node in lose_all_but(cluster, survivor):
        shutil.rmtree(node.data_dir)
        cluster.peers[node.id - 1] = url = cluster.new_peer_url()
        command("member", "add", node.id, url, "--url", survivor.url)
        node.set_option("--cluster", ",".join(cluster.peers))
        node.start()
        node.wait_ready()
    command("status", "--wait", "--url", survivor.url)
    survivor.kill()
    shutil.rmtree(survivor.data_dir)
    survivor.start()
    survivor.wait_ready()
    assert survivor.texts("ops") == ["kept"]


@deep
def test_of_two_survivors_among_five_the_more_recent_takes_over(new_cluster: NewCluster, tmp_path: Path) -> None:
    admin = Admin(cluster := new_cluster(5, "--cluster-key-file", new_key(tmp_path)))
    recent, behind, *lost = cluster
    assert behind.stop() == 0
    recent.must_post("ops", "kept")
    for node in lost:
        node.kill()
    assert f"Node 1 at {cluster.peers[0]} has a more recent copy" in recover(behind, code=1)
    recent.kill()
    behind.start()
    wait_for("its start", lambda: "Cannot connect" in behind.said(), 30)
    recover(recent)
    recent.start()
    require_left_behind(behind)
    assert "recovered already" in recover(lost[0], code=1)
    assert "has gone on without node 2" in recover(behind, code=3)
    recent.wait_ready()
    join_again(cluster, admin, behind)
    assert behind.texts("ops") == ["kept"]

    recent.kill()
    lost[0].start()  # It reaches only the new node at an old address.
    require_left_behind(lost[0])
    behind.kill()
    lost[0].start()  # It reaches nobody.
    require_left_behind(lost[0])
    lose_all_but(cluster, behind)
    assert behind.texts("ops") == ["kept"]
    for node in (recent, lost[1]):
        node.start()
        require_left_behind(node)


@deep
def test_aged_cluster_is_recovered_backed_up_restored_and_grown(new_cluster: NewCluster, tmp_path: Path) -> None:
    cluster = aged.age(new_cluster(1))
    survivor, backups = cluster[3], tmp_path / "backups"
    command("backup", backups, "--keep", 1, "--data-dir", survivor.data_dir)
    former = lose_all_but(cluster, survivor)
    assert survivor.texts(aged.ROOM) == aged.TEXTS
    command("backup", backups, "--keep", 1, "--data-dir", survivor.data_dir)
    assert len(list(backups.glob("2*"))) == 1
    command("restore", backups / "latest", "--data-dir", tmp_path / "restored", "--cluster", cluster.peers[0])
    assert identity.load(str(tmp_path / "restored")).ended_epochs == ()
    for node in former:
        shutil.rmtree(node.data_dir)
        command("member", "add", node.id, cluster.peers[node.id - 1], "--url", survivor.url)
        node.start()
        node.wait_ready()
    command("status", "--wait", "--url", survivor.url)
    tell_the_same(cluster.nodes)


@deep
def test_upload_that_only_the_lost_nodes_had_is_announced_and_blocks_no_new_member(cluster: Cluster) -> None:
    admin, survivor = Admin(cluster), cluster[1]
    digest = admin.post_file()
    for node in cluster:
        node.kill()
    (survivor.data_dir / "files" / digest).unlink()
    assert "lacks 1 of the uploaded files" in recover(survivor)
    survivor.start()
    survivor.wait_ready()
    assert "backup" in admin.problem("files_gone")["Remedy"]
    cluster[2].start()
    require_left_behind(cluster[2])
    join_again(cluster, admin, cluster[2])


@deep
def test_loss_of_the_server_that_copied_the_backups_is_told_until_another_does(
    cluster: Cluster, tmp_path: Path
) -> None:
    def back_up(node: Node) -> None:
        folder = tmp_path / f"backups-{node.id}"
        command("backup", folder, "--keep", 1, "--after-backup", "true", "--data-dir", node.data_dir)

    def copying() -> list[int]:
        best = next((copy := Copy(str(survivor.data_dir))).candidates())
        return replayed(copy, best, best.last_index, ()).state.offsite_copies.noted.copying

    admin, survivor = Admin(cluster), cluster[1]
    back_up(cluster[3])
    wait_for("the cluster knows who copies", lambda: copying() == [3], 30, 0.2)
    lose_all_but(cluster, survivor)
    admin.is_told("offsite_ended", "node 3 did that")
    back_up(survivor)
    admin.is_told_of_the_end("node 3 did that")


@deep
def test_recover_works_with_peer_certificates(new_cluster: NewCluster, tmp_path: Path) -> None:
    own = (authority := Authority(tmp_path)).issue("node", "127.0.0.1")
    flags = ["--peer-cert", str(own.cert), "--peer-key", str(own.key), "--peer-ca", str(authority.path)]
    survivor, former = new_cluster(2, *flags, scheme="https").start()
    assert "--peer-cert" in recover(survivor, code=2)
    assert "The majority is not lost" in recover(survivor, *flags, code=1)
    survivor.kill()
    former.kill()
    recover(survivor, *flags)
    survivor.start()
    former.start()
    require_left_behind(former)
