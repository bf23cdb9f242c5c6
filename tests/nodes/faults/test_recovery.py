"""Recovery of real nodes with a lost, rolled back, moved or swapped directory: nothing acknowledged is
lost (row 19).
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from collections.abc import Callable, Sequence
from pathlib import Path
from random import Random

import httpx2
import pytest

from raftchat.datadir.hard_state import commit_hint
from tests.nodes.hot_copy import Chatter, copy_in_disorder
from tests.support.nodes.cluster import Cluster, Node, command, raft_chat, tell_the_same
from tests.support.nodes.posting import post_all
from tests.support.nodes.starts import run_command
from tests.support.waiting import wait_for

SEED = 20240301


def status(node: Node) -> dict[str, object]:
    try:
        told: dict[str, object] = node.get("/raft").json()
    except httpx2.TransportError, ValueError:
        return {}
    return told


def recovering(node: Node) -> bool:
    """It says so."""
    return bool(status(node).get("Recovery"))


def wait_whole(node: Node) -> None:
    wait_for(f"node {node.id} counts again", lambda: status(node).get("Recovery", "?") is None, 60)


def post_many(node: Node, room: str, count: int, prefix: str) -> list[str]:
    """All acknowledged."""
    texts = [f"{prefix}{number}" for number in range(count)]
    post_all(node, [(room, "tester", text) for text in texts])
    return texts


def texts(node: Node, room: str) -> set[str]:
    return {message["Message"] for message in node.history(room)}


def test_an_empty_directory_heals_by_starting_the_node(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3).start()
    for node in cluster:
        assert status(node)["Recovery"] is None
    leader = cluster.leader()
    kept = set(post_many(leader, "general", 50, "a"))
    wiped, other = cluster.followers()
    life = status(wiped)["Incarnation"]
    wiped.stop()
    shutil.rmtree(wiped.data_dir)
    wiped.start()
    wiped.wait_ready()
    wait_whole(wiped)
    assert status(wiped)["Incarnation"] != life
    assert "This node votes and counts" in wiped.output.read_text()
    other.stop()
    kept.add("with the healed one")
    leader = cluster.leader()
    wait_for("a post", lambda: leader.post("general", "with the healed one").status_code == 201, 60)
    assert texts(wiped, "general") == kept


def test_a_directory_that_was_rolled_back_counts_for_nothing_until_the_others_are_there(
    new_cluster: Callable[..., Cluster],
) -> None:
    cluster = new_cluster(3).start()
    leader = cluster.leader()
    rolled, other = cluster.followers()
    kept = set(post_many(leader, "general", 20, "before "))
    rolled.stop()
    copy = cluster.directory / "copy"
    shutil.copytree(rolled.data_dir, copy)
    rolled.start()
    rolled.wait_ready()
    other.stop()
    # With the one that is rolled back, whose acknowledgement is needed for each of them.
    kept |= set(post_many(leader, "general", 1000, "after "))
    rolled.kill()
    leader.kill()
    other.start()
    shutil.rmtree(rolled.data_dir)
    shutil.move(copy, rolled.data_dir)
    rolled.start()
    wait_for("it knows what it is", lambda: recovering(rolled), 60)
    assert "is a copy" in rolled.output.read_text()
    # The two that are up are a majority, and neither has what was acknowledged: they must not go on.
    for node in (rolled, other):
        answer = node.post("general", "must not be taken", timeout_s=20)
        assert answer.status_code == 503
    assert status(rolled)["Role"] == "follower"
    told = run_command([*rolled.command[:1], "status", "--url", rolled.url]).stdout
    assert "recovering" in told
    leader.start()
    leader.wait_ready()
    wait_whole(rolled)
    kept.add("again")
    wait_for("a post", lambda: leader.post("general", "again").status_code == 201, 60)
    for node in cluster:
        wait_for("the same everywhere", lambda node=node: texts(node, "general") >= kept, 60)  # type: ignore[misc]
        assert texts(node, "general") - kept <= {"must not be taken"}


@pytest.mark.deep
def test_every_node_names_the_member_that_holds_posts_which_a_disk_snapshot_has_lost(new_cluster):
    cluster = new_cluster(3).start()
    leader = cluster.leader()
    rolled, other = cluster.followers()
    rolled.stop()
    snapshot = shutil.copytree(rolled.data_dir, cluster.directory / "snapshot")
    rolled.start()
    rolled.wait_ready()
    other.stop()
    lost = post_many(leader, "general", 30, "lost ")
    rolled.kill()
    wait_for("the commit is stored", lambda: commit_hint(str(leader.data_dir)) == status(leader)["CommitIndex"], 60)
    leader.kill()
    # The directory and its hard state keep their inodes, as on a disk that was rolled back.
    for path in rolled.data_dir.iterdir():
        if path.is_dir():
            shutil.rmtree(path)
    shutil.copytree(snapshot, rolled.data_dir, dirs_exist_ok=True)
    other.start()
    rolled.start()
    rolled.wait_ready()
    leader.start()

    def told(node):
        asks = [node.command[0], "status", "--url", node.url]
        said = run_command(asks)
        return " ".join(said.stdout.split())

    for node in cluster:
        wait_for("the member is named", lambda node=node: f"Node {leader.id} rejects the leader" in told(node), 60)
        assert "raft-chat export" in told(node)
        assert "raft-chat recover" not in told(node)
    leader.stop()
    exported = cluster.directory / "lost.jsonl"
    run_command([leader.command[0], "export", exported, "--data-dir", leader.data_dir], check=True)
    assert all(f'"{text}"' in exported.read_text() for text in lost)


def test_a_moved_directory_just_works(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3).start()
    leader = cluster.leader()
    moved, copied = cluster.followers()
    kept = set(post_many(leader, "general", 20, "a"))
    moved.stop()
    elsewhere = cluster.directory / "elsewhere"
    os.rename(moved.data_dir, elsewhere)
    os.rename(elsewhere, moved.data_dir)
    moved.start()
    moved.wait_ready()
    assert "This node is recovering" not in moved.output.read_text(), "the same files on the same file system"
    copied.stop()
    subprocess.run(["cp", "-a", copied.data_dir, elsewhere], check=True)
    shutil.rmtree(copied.data_dir)
    os.rename(elsewhere, copied.data_dir)
    assert "has a leader" in " ".join(command("trust", copied.data_dir).split())
    copied.start()
    copied.wait_ready()
    wait_whole(copied)
    assert "is a copy" in copied.output.read_text()
    leader.stop()
    cluster.leader()
    kept.add("b")
    wait_for("a post", lambda: copied.post("general", "b").status_code == 201, 60)
    assert texts(copied, "general") == kept


@pytest.mark.sampled(3, group="lost directories")
def test_a_cluster_that_was_copied_as_a_whole_goes_on_once_it_is_trusted(new_cluster: Callable[..., Cluster]) -> None:
    """All disks are replaced at the same time, while no node runs."""
    cluster = new_cluster(3).start()
    kept = set(post_many(cluster.leader(), "general", 20, "a"))
    for node in cluster:
        node.stop()
    for node in cluster:
        elsewhere = cluster.directory / "elsewhere"
        subprocess.run(["cp", "-a", node.data_dir, elsewhere], check=True)
        shutil.rmtree(node.data_dir)
        os.rename(elsewhere, node.data_dir)
        node.start()
    remedy = "raft-chat trust "
    # Each says so only while all others are there.
    for node in cluster:
        wait_for("it says what to do", lambda node=node: remedy in node.output.read_text(), 60)  # type: ignore[misc]
    for node in cluster:
        assert status(node)["Leader"] == 0
        said = node.output.read_text().partition(remedy)[2].partition("`")[0]
        running = run_command([*raft_chat(), "trust", said])
        assert (running.returncode, "is in use" in running.stderr) == (3, True)
        node.stop()
        command("trust", said)
    for node in cluster:
        node.start()
    for node in cluster:
        node.wait_ready()
        assert status(node)["Recovery"] is None
        assert texts(node, "general") == kept


def snapshots(node: Node) -> set[str]:
    return {path.name for path in (node.data_dir / "snapshots").glob("*.snapshot")}


def copy_by_and_by(node: Node, copy: Path, parts: Sequence[str], random: Random) -> None:
    """As `cp -a` does: one directory after the other, each listed when it comes to it. Here that takes two segments."""
    copy.mkdir()
    for part in parts:
        copy_in_disorder(node.data_dir / part, copy / part, random, pause_max_s=0.002)
        before = snapshots(node)
        wait_for("two more snapshots", lambda before=before: len(snapshots(node) - before) > 1, 60)  # type: ignore[misc]
    for name in ("hard-state", "identity", "life", "LOCK"):
        shutil.copy2(node.data_dir / name, copy)


@pytest.mark.sampled(3, group="lost directories")
def test_copies_of_a_running_node_are_put_back_as_members(new_cluster: Callable[..., Cluster]) -> None:
    """Their files were copied at different times."""
    cluster = new_cluster(3, "--segment-size", "260KiB", "--max-messages", "400", "--delete-grace", "60s").start()
    node, _ = cluster.followers()
    chatter, random = Chatter(cluster.leader().url, SEED), Random(SEED)
    copies = {cluster.directory / "log first": ["log", "snapshots"]}
    copies[cluster.directory / "snapshots first"] = ["snapshots", "log"]
    with chatter.running(posters=3, pause_s=0.005):
        wait_for("some snapshots", lambda: len(snapshots(node)) > 2, 60)
        for copy, parts in copies.items():
            copy_by_and_by(node, copy, parts, random)
    for copy in copies:
        node.kill()
        shutil.rmtree(node.data_dir)
        os.rename(copy, node.data_dir)
        node.start()
        node.wait_ready()
        wait_whole(node)
        tell_the_same([cluster.leader(), node])
    assert "were copied at different times" in node.output.read_text()


def refusal_of(node: Node) -> str:
    ended = run_command(node.command, cwd=node.directory, timeout=30)
    assert ended.returncode == 3, ended.stderr
    return ended.stderr


def test_only_voter_starts_on_a_moved_directory_once_it_is_trusted(new_cluster: Callable[..., Cluster]) -> None:
    node = new_cluster(1).start()[1]
    kept, epoch = set(post_many(node, "general", 5, "a")), status(node)["Epoch"]
    node.stop()
    shutil.copytree(node.data_dir.rename(node.directory / "old disk"), node.data_dir)
    assert f"raft-chat trust {node.data_dir}" in refusal_of(node)
    command("trust", node.data_dir)
    node.start()
    node.wait_ready()
    assert (status(node)["Epoch"], texts(node, "general")) == (epoch, kept)


def test_only_voter_refuses_an_older_copy_that_was_written_over_its_files(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(1).start()
    node = cluster[1]
    node.must_post("general", "kept")
    copy = shutil.copytree(node.data_dir, node.directory / "copy", ignore=shutil.ignore_patterns("*.tmp"))
    lost_id = node.must_post("general", "lost")
    node.stop()
    shutil.copytree(copy, node.data_dir, dirs_exist_ok=True)
    advice = re.search(r"raft-chat (restore .*) NEW_DIRECTORY", refusal_of(node))
    command(*advice[1].split(), node.directory / "new")
    node.command += ["--data-dir", str(node.directory / "new")]
    node.start()
    node.wait_ready()
    assert node.must_post("general", "new") > lost_id
    assert node.texts("general") == ["kept", "new"]


def test_a_directory_belongs_to_one_node_of_one_cluster(new_cluster: Callable[..., Cluster]) -> None:
    cluster, other = new_cluster(1).start(), new_cluster(2)

    def refused() -> str:
        command = [*other[1].command, "--data-dir", str(cluster[1].data_dir)]
        ended = run_command(command, timeout=30)
        assert ended.returncode == 3
        return ended.stderr

    assert "is in use by another raft-chat" in refused()
    cluster[1].stop()
    assert "holds a cluster of one node, and --cluster names 2" in refused()
