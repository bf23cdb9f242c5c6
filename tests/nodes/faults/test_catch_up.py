"""Catch-up by snapshot: a node that is behind the start of the others' logs receives files, then log entries again."""

from __future__ import annotations

import itertools
import re
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import httpx2
import pytest

from bench import history
from raftchat.datadir.files import free_bytes
from tests.nodes.lagging import fill, leave_behind, status
from tests.support.certificates import Authority
from tests.support.nodes.cluster import Cluster, Node, new_key, tell_the_same
from tests.support.nodes.small_disk import mounted
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for

KEPT = 300
FLAGS = ("--segment-size", "512KiB", "--max-messages", str(KEPT), "--delete-grace", "0s")
ROOM_BYTES = 2 << 20
"""Left on a small disk: enough for the next segments."""
ON_A_TERMINAL = (sys.executable, "-c", "import pty, sys; pty.spawn(sys.argv[1:])")


@contextmanager
def posting(node: Node, numbers: Iterator[int]) -> Iterator[list[int]]:
    """One post after the other, meanwhile: the IDs that were acknowledged."""
    stop, ids = threading.Event(), list[int]()

    def run() -> None:
        with httpx2.Client(base_url=node.url, timeout=20, verify=NO_TLS) as client:
            while not stop.is_set():
                answer = client.post("/rooms/meanwhile", json={"Message": str(next(numbers)), "User": "tester"})
                assert answer.status_code == 201, answer.text
                ids.append(answer.json()["ID"])

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield ids
    finally:
        stop.set()
        thread.join()


@pytest.mark.timeout(300)
def test_a_node_that_missed_what_was_compacted_gets_a_snapshot_while_posts_go_on(
    new_cluster: Callable[..., Cluster], figure: Callable[[str], None]
) -> None:
    cluster = new_cluster(3, *FLAGS).start()
    numbers = itertools.count()
    fill(cluster[1], 80, numbers)
    away = cluster.followers()[0]
    others = [node for node in cluster if node is not away]
    assert away.stop() == 0
    leave_behind(others, numbers)
    # Otherwise new posts would push out all that comes with the snapshot, before it is compared.
    httpx2.put(f"{others[0].url}/retention", json={"MaxMessages": 10**6}, timeout=20, verify=NO_TLS).raise_for_status()
    with posting(others[0], numbers) as ids:
        away.start()
        away.wait_ready(60)
        seen = len(ids)
        wait_for("posts went on", lambda: len(ids) > seen, 60)
    assert "Installed the received snapshot" in away.output.read_text()
    last = away.must_post("meanwhile", "posted by the one that came back")
    assert last > max(ids)
    found = [message["ID"] for message in away.history("meanwhile")]
    assert found == [*ids, last]
    assert sum(len(away.history(f"room-{number}")) for number in range(5)) >= KEPT
    tell_the_same([*others, away])
    figure(f"snapshot installed; {len(ids)} posts acknowledged meanwhile")
    # It is a full member: with one of the others gone, it makes the majority.
    others[0].kill()
    wait_for("the two go on", lambda: away.post("meanwhile", "two are enough").status_code == 201, 60)


@pytest.mark.sampled(1, group="catching up")
@pytest.mark.parametrize("how", ["plain", "TLS and key"])
def test_a_new_member_of_a_cluster_with_a_long_history_gets_files_and_not_entries(
    new_cluster: Callable[..., Cluster], figure: Callable[[str], None], tmp_path: Path, how: str
) -> None:
    """The logs of the others hold everything, so entries would do; they would take many times as long."""
    if how == "plain":
        cluster = new_cluster(3, "--segment-size", "1MiB")
    else:
        secrets = [*Authority(tmp_path).issue().peer_flags, "--cluster-key-file", new_key(tmp_path)]
        cluster = new_cluster(3, "--segment-size", "1MiB", *secrets, scheme="https")
    ends_ms = int(time.time() * 1000)
    for node in (cluster[1], cluster[2]):
        history.make(
            node.data_dir, messages=60_000, rooms=50, size_bytes=130, urls=cluster.peers, node_id=node.id,
            ends_ms=ends_ms, segment_size_bytes=2**20,
        )  # fmt: skip
        node.start()
    for node in (cluster[1], cluster[2]):
        wait_for("a snapshot", lambda node=node: node.ready() and status(node)["Store"]["SnapshotIndex"], 60)
    newcomer, numbers = cluster[3], itertools.count()
    with posting(cluster[1], numbers) as ids:
        newcomer.start(*(ON_A_TERMINAL if how == "plain" else ()))
        newcomer.wait_ready(60)
        seen = len(ids)
        wait_for("posts went on", lambda: len(ids) > seen, 60)
    assert "Installed the received snapshot" in newcomer.output.read_text()
    if how == "plain":
        bars = re.findall(
            r"Receiving  \[[#-]{20}\] +(\d+)%(?:  \d:\d\d:\d\d)?  \S+ \S+ of", newcomer.output.read_text()
        )
        assert bars == sorted(bars, key=int)
        assert len(bars) > 1
    # They were made while the files came, and are good: none is made again.
    assert newcomer.metrics()["raftchat_segment_indexes_total"] <= 1
    assert [message["ID"] for message in newcomer.history("meanwhile")] == ids
    name = history.room_name(7)
    assert newcomer.history(name) == cluster[1].history(name)
    figure(f"{status(newcomer)['Log']['Segments']} segments came as files, {len(ids)} posts acknowledged meanwhile")


@pytest.mark.sampled(1, group="catching up")
@pytest.mark.timeout(300)
def test_a_node_without_room_for_a_second_copy_waits_for_it_and_leaves_the_disk_alone(
    new_cluster: Callable[..., Cluster], tmp_path: Path
) -> None:
    cluster, numbers = new_cluster(3, *FLAGS), itertools.count()
    away, *others = cluster
    with mounted(tmp_path / "small", 24 << 20) as disk:
        away.command = [*away.command, "--data-dir", str(disk / "node")]
        cluster.start()
        fill(others[0], 80, numbers)
        away.stop()
        leave_behind(others, numbers)
        filler = disk / "filler"
        filler.write_bytes(bytes(free_bytes(str(disk)) - ROOM_BYTES))
        away.start()
        wait_for("it says so", lambda: "there is no room for it: it takes " in away.output.read_text(), 60)
        assert not (disk / "node" / "incoming").exists()
        assert free_bytes(str(disk)) > ROOM_BYTES // 2
        filler.unlink()
        away.wait_ready(60)
        assert "Installed the received snapshot" in away.output.read_text()
        tell_the_same([*others, away])
        away.kill()


@pytest.mark.sampled(1, group="catching up")
@pytest.mark.timeout(300)
def test_a_node_that_dies_again_and_again_while_it_catches_up_needs_no_hand(
    new_cluster: Callable[..., Cluster],
) -> None:
    """Row 20, with real processes: killed a few milliseconds after each step, however fast the machine is."""
    cluster = new_cluster(3, *FLAGS).start()
    numbers = itertools.count()
    away = cluster.followers()[0]
    others = [node for node in cluster if node is not away]
    away.kill()
    leave_behind(others, numbers)
    for step in ("Started", "Receiving a snapshot", "Installing a snapshot", "Installed the received snapshot"):
        away.start()
        # A kill may come so late that the step after it is done as well.
        wait_for(step, lambda step=step: step in away.said() or away.ready(), 60, interval_s=0.002)
        away.kill()
    away.start()
    away.wait_ready(60)
    # Only this line is written before its step. A kill can fall between a later step and its line.
    assert "Receiving a snapshot" in away.output.read_text()
    tell_the_same([*others, away])
