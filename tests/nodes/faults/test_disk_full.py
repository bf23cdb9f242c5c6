"""A really full disk (a small tmpfs with a filler file), on a single node and on the leader of three."""

from __future__ import annotations

import contextlib
import re
import shutil
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import httpx2
import pytest

from raftchat.datadir import identity, incarnation
from raftchat.node.membership.removal import RemovalDetector
from raftchat.raft import Membership
from tests.support.nodes.cluster import Cluster, Node, tell_the_same
from tests.support.nodes.small_disk import DISK_BYTES, TEXT, fill_all, mounted, wait_for_ballast
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for


@pytest.fixture
def small_disk(tmp_path: Path) -> Iterator[Path]:
    with mounted(tmp_path / "small") as directory:
        yield directory


@pytest.fixture
def small_disks(tmp_path: Path) -> Iterator[list[Path]]:
    with contextlib.ExitStack() as mounts:
        yield [mounts.enter_context(mounted(tmp_path / f"small-{number}", 2 * DISK_BYTES)) for number in range(3)]


def post_until_full(node: Node) -> list[str]:
    """The texts that were acknowledged before the disk was full."""
    acknowledged: list[str] = []
    unknown = 0
    for number in range(1000):
        text = f"{number} {TEXT}"
        response = node.post("general", text)
        if response.status_code == 507:
            assert response.json()["code"] == "disk_full"
            return acknowledged
        if response.status_code == 503:
            # Committed by others at the moment when this node could not append it: it cannot tell.
            assert response.json()["code"] == "outcome_unknown"
            unknown += 1
            assert unknown == 1
        else:
            assert response.status_code == 201
            acknowledged.append(text)
    raise AssertionError("the disk was never full")


def on_small_disk(cluster: Cluster, directory: Path) -> Node:
    """The first node, which is also the first to campaign."""
    node = cluster[1]
    node.command = [*node.command, "--data-dir", str(directory / "node"), "--election-timeout", "400ms"]
    return node


def have(cluster: Cluster, node: Node, *, lead: bool) -> None:
    """Transfer leadership until it does, or does not."""
    wanted = node if lead else next(other for other in cluster if other is not node)

    def has_it() -> bool:
        leader = cluster.leader()
        if (leader is node) != lead:
            httpx2.post(f"{leader.url}/raft/transfer", json={"To": wanted.id}, timeout=30, verify=NO_TLS)
        return (leader is node) == lead

    wait_for("the wanted leader", has_it, 60, 0.1)


def fill(directory: Path) -> Path:
    """Leave room for a few segments."""
    filler = directory / "filler"
    filler.write_bytes(b"x" * (DISK_BYTES - (4 << 20)))
    return filler


@pytest.mark.parametrize("small", ["alone", "follower"])
def test_a_full_disk_refuses_posts_serves_reads_and_recovers_by_itself(
    new_cluster: Callable[..., Cluster], small_disk: Path, small: str
) -> None:
    cluster = new_cluster(1 if small == "alone" else 3, "--segment-size", "1MiB")
    node, others = on_small_disk(cluster, small_disk), cluster.nodes[1:]
    cluster.start()
    if small == "follower":
        have(cluster, node, lead=False)
    filler = fill(small_disk)
    acknowledged = post_until_full(node)
    assert len(acknowledged) > 20
    local = node.get("/rooms/general", consistency="local", limit=1000)
    assert [message["Message"] for message in local.json()] == acknowledged
    if small == "follower":
        others[0].must_post("elsewhere", "the others go on")
    filler.unlink()
    wait_for("posts again", lambda: node.post("general", "again").status_code == 201, 60)
    for other in cluster:
        texts = [message["Message"] for message in other.history("general")]
        assert [text for text in texts if text in set(acknowledged)] == acknowledged
        assert texts[-1] == "again"
        assert len(texts) <= len(acknowledged) + 2
    assert "The disk is full" in node.tail()
    # Small posts still fit into the segment; that there is room for another one is found out a moment later.
    wait_for(
        "room", lambda: node.post("more", "again").status_code and "There is room on the disk again" in node.tail(), 60
    )
    assert node.stop() == 0
    node.start()
    node.wait_ready()
    assert node.texts("general")[-1] == "again"


def test_posts_go_on_through_another_leader(new_cluster: Callable[..., Cluster], small_disk: Path) -> None:
    """Whoever posts to another node does not notice that the leader's disk is full. That node says it is behind."""
    cluster = new_cluster(3, "--segment-size", "1MiB")
    node, others = on_small_disk(cluster, small_disk), cluster.nodes[1:]
    cluster.start()
    have(cluster, node, lead=True)
    filler = fill(small_disk)
    posted = [f"{number} {TEXT}" for number in range(200)]
    for text in posted:
        others[0].must_post("general", text)
    assert cluster.leader() in others
    assert "This node hands leadership over: its disk is full" in node.output.read_text()
    wait_for("not ready", lambda: not node.ready(), 10)
    assert all(other.ready() for other in others)
    refused = node.post("general", "here")
    assert (refused.status_code, refused.json()["code"]) == (503, "not_applied")
    assert "its disk is full" in refused.json()["detail"]
    for asked in cluster:
        told = asked.get("/raft").json()
        assert told["DiskFull"] == (asked is node)
        assert [member["DiskFull"] for member in told["Members"]] == [True, False, False]
        assert f"\nraftchat_disk_full {told['DiskFull']:d}.0\n" in asked.get("/metrics").text
    began_s = time.monotonic()
    answer = node.get("/rooms/general")
    assert (answer.status_code, answer.json()["code"]) == (503, "not_applied")
    assert time.monotonic() - began_s < 2
    filler.unlink()
    node.wait_ready(60)
    assert [message["Message"] for message in node.history("general")] == posted
    node.must_post("general", "here again")
    wait_for("nobody's disk is full", lambda: "true" not in re.findall(r'"DiskFull":(\w+)', node.get("/raft").text), 30)


@pytest.mark.parametrize("by", ["room", "retention"])
@pytest.mark.parametrize("size", [1, pytest.param(3, marks=pytest.mark.sampled(1, group="full disks"))])
def test_what_is_removed_on_full_disks_makes_room_and_posts_go_on(
    new_cluster: Callable[..., Cluster], small_disks: list[Path], size: int, by: str
) -> None:
    """Nothing else is deleted, nobody restarts, and the hour for copies is not over."""
    cluster = new_cluster(size, "--segment-size", "1MiB")
    for node, disk in zip(cluster, small_disks, strict=False):
        node.command = [*node.command, "--data-dir", str(disk / "node")]
    cluster.start()
    cluster.leader().must_post("stays", "first")
    fill_all(cluster, [disk / "node" for disk in small_disks[:size]])
    leader = cluster.leader()
    assert len(leader.texts("general", limit=1000)) * len(TEXT) > DISK_BYTES
    method, path, body = {
        "room": ("DELETE", "/rooms/general", None),
        "retention": ("PUT", "/retention", {"MaxMessages": 3}),
    }[by]
    with httpx2.Client(base_url=leader.url, timeout=30) as client:
        answer = client.request(method, path, json=body)
    assert answer.is_success, answer.text
    for node in cluster:
        wait_for("posts again", lambda node=node: node.post("after", "again").status_code == 201, 60, 0.5)
    for number in range(100):
        wait_for("a post", lambda n=number: cluster.leader().post("after", f"{n} {TEXT}").status_code == 201, 30, 0.5)
    for node in cluster:
        node.wait_ready()
        assert node.running()
        assert node.texts("stays") == (["first"] if by == "room" else [])


def test_what_was_removed_between_messages_that_stay_is_won_too(
    new_cluster: Callable[..., Cluster], small_disk: Path
) -> None:
    """A quarter of each segment."""
    node = new_cluster(1, "--segment-size", "260KiB")[1]
    node.command = [*node.command, "--data-dir", str(small_disk / "node")]
    node.start()
    node.wait_ready()

    def post_while_there_is_room() -> int:
        with httpx2.Client(timeout=30, verify=NO_TLS) as client:
            for number in range(DISK_BYTES // len(TEXT)):
                told = {"Message": f"{number} {TEXT}", "User": "tester"}
                room = "gone" if number % 4 == 0 else "stays"
                wait_for_ballast(small_disk / "node")
                if client.post(f"{node.url}/rooms/{room}", json=told).status_code == 507:
                    return number
        raise AssertionError("the disk was never full")

    removed = post_while_there_is_room() // 4
    assert httpx2.delete(f"{node.url}/rooms/gone", timeout=30).status_code == 204
    posted = 0

    def as_many_again() -> bool:
        nonlocal posted
        posted += node.post("stays", TEXT).status_code == 201
        return posted > removed // 2

    wait_for("posts take the room of what was removed", as_many_again, 60)


@pytest.mark.sampled(1, group="longest")
def test_a_member_whose_disk_is_the_smallest_comes_back_though_more_was_posted_than_it_holds(
    new_cluster: Callable[..., Cluster], small_disk: Path
) -> None:
    """What was removed lies on the others' disks for an hour. By itself, and then with an empty directory."""
    cluster = new_cluster(3, "--segment-size", "260KiB", "--max-bytes", "1MiB")
    node = on_small_disk(cluster, small_disk)
    cluster.start()
    have(cluster, node, lead=False)
    leader = cluster.leader()
    with httpx2.Client(timeout=60, verify=NO_TLS) as client, ThreadPoolExecutor(8) as pool:

        def post(number: int) -> int:
            told = {"Message": f"{number} {TEXT}", "User": "tester"}
            return client.post(f"{leader.url}/rooms/general", json=told).status_code

        assert set(pool.map(post, range(3 * DISK_BYTES // len(TEXT)))) == {201}
    assert "The disk is full" in node.output.read_text()
    committed = leader.get("/raft").json()["CommitIndex"]

    def has_caught_up() -> bool:
        with contextlib.suppress(httpx2.TransportError):  # Installing a snapshot restarts its workers.
            applied = node.get("/readyz").json().get("AppliedIndex", 0)
            return applied >= committed and node.get("/raft").json().get("Recovery", "unknown") is None
        return False

    for emptied in (False, True):
        if emptied:
            node.stop()
            shutil.rmtree(small_disk / "node")
            node.start()
        # A node can be ready while it is behind.
        wait_for("it has what there is", has_caught_up, 180, 0.5)
        tell_the_same([leader, node])
        assert cluster.leader().get("/raft").json()["FirstIndex"] > 1
    cluster.leader().must_post("general", "again")
    tell_the_same([leader, node])


def test_a_node_without_room_to_start_says_so_with_exit_3(
    new_cluster: Callable[..., Cluster], small_disk: Path
) -> None:
    node = new_cluster(1)[1]
    node.command = [*node.command, "--data-dir", str(small_disk / "node")]  # 64 MiB do not fit
    node.start()
    assert node.process is not None
    assert node.process.wait(15) == 3
    assert "No space left on device; the log grows by segments of 64 MiB: make room" in node.tail()


@pytest.mark.parametrize(("before", "after"), [("", incarnation.MAKES_ROOM), (incarnation.COPIED, "")])
def test_the_reason_for_recovery_is_stored_without_a_free_block(small_disk: Path, before: str, after: str) -> None:
    """A node may delete its log only after it has recorded that, and the log may have taken the last block."""
    (small_disk / "hard-state").touch()
    incarnation.begin(str(small_disk), before)
    with pytest.raises(OSError, match="No space"):
        (small_disk / "filler").write_bytes(b"x" * DISK_BYTES)
    stored = incarnation.begin(str(small_disk), after)
    assert incarnation.resume(str(small_disk)) == stored
    assert stored.recovering == after


def test_a_removed_node_stops_though_it_cannot_record_that(small_disk: Path, caplog: pytest.LogCaptureFixture) -> None:
    with pytest.raises(OSError, match="No space"):
        (small_disk / "filler").write_bytes(b"x" * (DISK_BYTES + 1))
    urls, stops = ["http://127.0.0.1:1", "http://127.0.0.1:2"], []
    own, members = identity.bootstrap(1, urls), Membership(dict(enumerate(urls, 1)))
    RemovalDetector(own, str(small_disk), "", lambda: (0, members), stops.append, lambda: False).on_not_member(2, 7)
    assert stops == [7]
    assert "cannot record" in caplog.text
