"""Retention on real nodes: all nodes remove the same, disk space is reclaimed, and posts go on.

`RETENTION_MIB` sets the size of the history (64), most of which is removed. `RETENTION_SEGMENT_MIB` sets the segment
size (1).
"""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Callable
from pathlib import Path
from random import Random
from typing import Any

import httpx2
import pytest

from bench import history
from raftchat.backup.failed_entries import state_in
from tests.nodes.features.history_removal import HISTORY_MIB, RATE_PER_S, disk, drop_history_under_posts, grow
from tests.nodes.retention_kit import (
    Rooms,
    details,
    dry_run,
    held_by_all,
    left_by_age,
    left_by_amount,
    left_by_rooms,
    losses,
    posted_s,
    put,
)
from tests.nodes.steady_load import Steady
from tests.support.nodes.cluster import Cluster, Node, raft_chat
from tests.support.nodes.starts import run_command
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for

__all__ = ["disk"]


KEPT = 300
SHORT_KEPT = 10
KILLS = 12
SEED = 7
COMPACTED, DROPPED = "Compacted segments", "Dropped the oldest segments"


@pytest.mark.deep
@pytest.mark.timeout(240 + HISTORY_MIB)
def test_space_of_what_a_policy_drops_comes_back_while_posts_go_on(
    disk: Path | None, new_cluster: Callable[..., Cluster]
) -> None:
    _, meanwhile = drop_history_under_posts(disk, new_cluster)
    assert meanwhile


def test_policies_of_every_kind_remove_what_a_dry_run_said_on_all_nodes(
    new_cluster: Callable[..., Cluster], figure: Callable[[str], None]
) -> None:
    cluster = new_cluster(3, "--segment-size", "512KiB", "--delete-grace", "0s")
    grow(cluster, messages=3000, rooms=8, size_bytes=300, segment_size_bytes=512 * 1024)
    cluster.start()
    for name in ("leaving", "staying"):
        cluster[1].must_post(name, "soon gone")
    rooms = held_by_all(cluster.nodes)
    assert [len(rooms), sum(map(len, rooms.values()))] == [10, 3002]

    of_rooms: dict[str, tuple[dict[str, Any], Rooms]] = {}

    def choose(number: int, policy: dict[str, Any], left: Callable[[Rooms], Rooms]) -> None:
        name = history.room_name(number)
        of_rooms[name] = policy, left({name: rooms[name]})

    now_s = time.time()
    half_s, quarter_s = age_s(rooms, now_s, 0.5), age_s(rooms, now_s, 0.75)
    choose(0, {"MaxMessages": 50}, lambda one: left_by_amount(one, messages=50))
    choose(1, {"MaxBytes": "20KiB"}, lambda one: left_by_amount(one, size_bytes=20 * 1024))
    choose(2, {"MaxAge": quarter_s}, lambda one: left_by_age(one, quarter_s, now_s))
    for (name, (policy, left)), node in zip(of_rooms.items(), cluster, strict=True):
        assert dry_run(node, f"/rooms/{name}/retention", policy) == losses({name: rooms[name]}, left), policy
    for (name, (policy, left)), node in zip(of_rooms.items(), cluster, strict=True):
        put(node, f"/rooms/{name}/retention", policy)
        rooms |= left
    for name in ("leaving", "staying"):
        put(cluster[2], f"/rooms/{name}/retention", {"MaxAge": "1ms"})
        rooms[name] = []
    emptying = time.monotonic()
    holds(cluster, rooms)

    # Whoever comes back in time keeps the room; it must not go with the age of the cluster either.
    assert httpx2.delete(f"{cluster[3].url}/rooms/staying/retention", verify=NO_TLS).status_code == 204
    cluster[2].must_post("staying", "back in time")
    rooms["staying"] = held_by_all(cluster.nodes)["staying"]
    with_posts = {name: messages for name, messages in rooms.items() if messages}
    kinds: list[tuple[dict[str, Any], Rooms]] = [
        ({"MaxAge": half_s}, left_by_age(with_posts, half_s, now_s)),
        ({"MaxMessages": 700}, left_by_amount(with_posts, messages=700)),
        ({"MaxBytes": "200KiB"}, left_by_amount(with_posts, size_bytes=200 * 1024)),
        # "leaving" is one of those that stay: it was posted to after all the others but one.
        ({"MaxRooms": 7}, left_by_rooms(with_posts, 6)),
    ]
    for (policy, left), node in zip(kinds, [*cluster, cluster[1]], strict=True):
        assert dry_run(node, "/retention", policy) == losses(with_posts, left), policy
    policy = {"MaxRooms": 7, "MaxAge": half_s, "MaxBytes": "200KiB", "MaxMessages": 500}
    left = left_by_age(left_by_rooms(with_posts, 6), half_s, now_s)
    left = left_by_amount(left, messages=500, size_bytes=200 * 1024)
    assert dry_run(cluster[3], "/retention", policy) == losses(with_posts, left)
    put(cluster[3], "/retention", policy)
    holds(cluster, {**left, "leaving": []})
    assert {node.get("/retention").text for node in cluster} == {cluster[1].get("/retention").text}

    for node in cluster:
        name = next(name for name in left if name != "staying")
        assert httpx2.delete(f"{node.url}/rooms/{name}", timeout=15, verify=NO_TLS).status_code == 204
        del left[name]
        assert name not in details(node)
    # The longest that it may have been empty by now, and a little: however slow this is, the room is there until then.
    set_s = round(time.monotonic() - emptying) + 3
    put(cluster[3], "/retention", policy | {"EmptyRoomAge": f"{set_s}s"})
    wait_for("the room that nobody came back to is gone", lambda: "leaving" not in details(cluster[1]), 60, 0.1)
    aged_s = time.monotonic() - emptying
    assert aged_s > set_s
    holds(cluster, left)
    figure(f"what dry runs told, and a model, went on all nodes; an empty room after {aged_s:.1f} s, set to {set_s} s")


def age_s(rooms: Rooms, now_s: float, share: float) -> int:
    """About so much of them is older than that, however long the test takes: it lies between two times of posting."""
    posted = sorted({posted_s(message) for messages in rooms.values() for message in messages})
    at = int(len(posted) * share)
    return round(now_s - (posted[at - 1] + posted[at]) / 2)


def holds(cluster: Cluster, rooms: Rooms) -> None:
    """All nodes hold exactly this, once what the leader plans every few seconds is carried out."""
    counts = {name: len(messages) for name, messages in rooms.items()}

    def settled(node: Node) -> bool:
        return {name: room["Messages"] for name, room in details(node).items()} == counts

    for node in cluster:
        wait_for(f"node {node.id} holds {counts}", lambda node=node: settled(node), 60, 0.1)
    assert held_by_all(cluster.nodes) == rooms


@pytest.mark.deep
def test_nodes_killed_at_different_moments_hold_the_same_and_all_that_the_policies_keep(
    new_cluster: Callable[..., Cluster], figure: Callable[[str], None]
) -> None:
    cluster = new_cluster(
        3, "--segment-size", "512KiB", "--delete-grace", "0s", "--max-messages", str(KEPT), "--empty-room-age", "1s"
    ).start()
    random = Random(SEED)
    put(cluster[1], "/rooms/short/retention", {"MaxMessages": SHORT_KEPT})
    steady = Steady(cluster.nodes, RATE_PER_S, lambda number: f"long-{number % 2}" if number % 4 else "short", 20_000)
    in_the_act = 0
    with steady.running(may_fail=True):
        for number in range(KILLS):
            node = cluster[1 + number % 3]
            in_the_act += wait_for_the_act(node, random.random() * 1.5)
            node.kill()
            node.start()
            if random.random() < 0.75:  # otherwise the next is killed while this one is on its way
                again = time.monotonic()
                wait_for("posts go on", lambda again=again: len(steady.since(again)) > RATE_PER_S // 2, 60)
            if number % 3 == 2:  # or nobody would lead for long enough to plan what goes
                so_far = given_back(cluster)
                wait_for("space is given back", lambda so_far=so_far: given_back(cluster) > so_far, 60)
        for node in cluster:
            node.wait_ready()
        resumed = time.monotonic()
        wait_for("posts on all nodes", lambda: len(steady.since(resumed)) > RATE_PER_S, 60)

    def settled() -> bool:
        told = [details(node) for node in cluster]
        counts = [sum(room["Messages"] for room in rooms.values()) for rooms in told]
        return told[0] == told[1] == told[2] and counts[0] == KEPT and told[0]["short"]["Messages"] == SHORT_KEPT

    wait_for("the policies hold on all nodes alike", settled, 60, 0.2)
    rooms = held_by_all(cluster.nodes)
    everything = {(post.room, post.text): post.id for post in steady.sent}
    acknowledged = {post.id: post.room for post in steady.sent if post.id}
    found = {message["ID"]: name for name, messages in rooms.items() for message in messages}
    for name, messages in rooms.items():
        for message in messages:
            assert everything[name, message["Message"]] in (0, message["ID"]), "it is none that was posted"
    # Of the rooms with no policy of their own the oldest went: what came after the oldest that stays is there.
    oldest = min(id for id, name in found.items() if name != "short")
    assert {id for id, name in acknowledged.items() if id >= oldest and name != "short"} <= found.keys()
    oldest = min(id for id, name in found.items() if name == "short")
    assert {id for id, name in acknowledged.items() if id >= oldest and name == "short"} <= found.keys()
    said = "".join(node.output.read_text() for node in cluster)
    compactions, drops = said.count(COMPACTED), said.count(DROPPED)
    assert compactions + drops >= KILLS // 3
    assert "Unexpected failure" not in said
    for node in cluster:
        assert node.stop() == 0
        verify = [*raft_chat(), "verify", str(node.data_dir)]
        done = run_command(verify, timeout=60)
        assert done.returncode == 0, done.stdout + done.stderr
    figure(
        f"{KILLS} kills, {in_the_act} of them while a file was being written; {len(acknowledged)} of"
        f" {len(steady.sent)} posts acknowledged, {compactions} compactions, {drops} drops; the {KEPT} that the"
        " policies keep are there, the same on all nodes"
    )


def given_back(cluster: Cluster) -> int:
    """How often a node unlinked segments or compacted them, so far."""
    said = "".join(node.output.read_text() for node in cluster)
    return said.count(COMPACTED) + said.count(DROPPED)


def wait_for_the_act(node: Node, at_most_s: float) -> bool:
    """Until this node writes a snapshot, an index or a compacted segment, or for that long. True: it does."""
    deadline = time.monotonic() + at_most_s
    while time.monotonic() < deadline:
        for part in ("log", "snapshots"):
            with contextlib.suppress(FileNotFoundError):
                if any(name.endswith(".tmp") and name != "spare.tmp" for name in os.listdir(node.data_dir / part)):
                    return True
        time.sleep(0.002)
    return False


def test_restart_follows_a_changed_limit_unless_that_removes_messages(new_cluster: Callable[..., Cluster]) -> None:
    node = new_cluster(1, "--max-messages", "2").start()[1]
    wait_for("the first policy", lambda: node.get("/retention").json()["MaxMessages"] == 2)
    node.stop()
    node.set_option("--max-messages", "1000")
    node.start()
    node.wait_ready()
    wait_for("the new limit", lambda: node.get("/retention").json()["MaxMessages"] == 1000)
    for text in "abc":
        node.must_post("general", text)
    node.stop()
    refused = run_command([*node.command, "--max-messages", "1"], cwd=node.directory, timeout=30)
    assert (refused.returncode, "the new --max-messages would remove 2 messages" in refused.stderr) == (3, True)


def test_first_start_after_a_restore_follows_a_changed_limit(new_cluster: Callable[..., Cluster]) -> None:
    node = new_cluster(1, "--max-messages", "2").start()[1]
    wait_for("the first policy", lambda: node.get("/retention").json()["MaxMessages"] == 2)
    node.stop()
    former = node.data_dir.rename(node.directory / "former")
    peer_url = node.command[node.command.index("--cluster") + 1]
    restore = ["restore", str(former), "--data-dir", str(node.data_dir), "--cluster", peer_url]
    assert run_command([*raft_chat(), *restore], cwd=node.directory, timeout=60).returncode == 0
    node.set_option("--max-messages", "1")
    node.start()
    node.wait_ready()
    wait_for("the new limit", lambda: node.get("/retention").json()["MaxMessages"] == 1)
    node.stop()
    assert state_in(str(node.data_dir)).policies.are_paused


@pytest.mark.parametrize("is_set_by_hand", [False, True])
def test_upgrade_raises_a_limit_to_the_option_that_was_ignored(
    new_cluster: Callable[..., Cluster], is_set_by_hand: bool
) -> None:
    node = new_cluster(1, "--max-messages", "2").start()[1]
    wait_for("the first policy", lambda: node.get("/retention").json()["MaxMessages"] == 2)
    if is_set_by_hand:
        put(node, "/retention", {"MaxMessages": 2})
    node.stop()
    # As 0.6.0 leaves a directory after a restart with another value.
    (node.data_dir / "options.toml").write_text('max-messages = "1000"\n')
    (node.data_dir / "last-run").unlink()
    node.set_option("--max-messages", "1000")
    node.start()
    node.wait_ready()
    ids = [node.must_post("general", text) for text in "abc"]
    if is_set_by_hand:
        wait_for("the removal", lambda: len(node.texts("general")) < len(ids))
    else:
        wait_for("the new limit", lambda: node.get("/retention").json()["MaxMessages"] == 1000)
