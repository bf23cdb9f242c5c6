"""Measures how long a fourth member takes to catch up while posts continue, compared with a plain copy of the history.

RAFTCHAT_BENCH_MESSAGES sets the length of the history; the default is a million messages of 130 bytes (200 MB). The
four nodes share one disk. Starting the node and restarting it on its snapshot takes about three seconds, which is
longer than transferring a short history.
"""

from __future__ import annotations

import json
import os
import shutil
import statistics
import time
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Any

import httpx2
import pytest

from bench import history
from raftchat.datadir import incarnation
from raftchat.datadir.ownership import bootstrap
from tests.nodes.steady_load import Steady, median_s, share_s
from tests.support.nodes.cluster import Cluster, Node
from tests.support.waiting import wait_for

MESSAGES = int(os.environ.get("RAFTCHAT_BENCH_MESSAGES", "1_000_000"))
ROOMS = 1_000
SIZE_BYTES = 130
SEGMENT_MIB = 64 if MESSAGES >= 5_000_000 else 16
"""Of few large files entries would be sent."""
POSTS_PER_S = 50
MB = 1e6


@pytest.fixture
def grown() -> Iterator[Cluster]:
    """Three members that have the history."""
    with Cluster(3, "--segment-size", f"{SEGMENT_MIB}MiB") as cluster:
        first, *others = cluster
        history.make(
            first.data_dir, messages=MESSAGES, rooms=ROOMS, size_bytes=SIZE_BYTES, urls=cluster.peers,
            segment_size_bytes=SEGMENT_MIB * 2**20,
        )  # fmt: skip
        for node in others:
            node.data_dir.mkdir()
            bootstrap(str(node.data_dir), node.id, cluster.peers)
            (node.data_dir / incarnation.FILE_NAME).unlink()
            shutil.rmtree(node.data_dir / "log")
            shutil.copytree(first.data_dir / "log", node.data_dir / "log")
            shutil.copy(first.data_dir / "hard-state", node.data_dir / "hard-state")
        for node in cluster:
            node.start()
        for node in cluster:
            node.wait_ready(300)
            wait_for("a snapshot", lambda node=node: node.get("/raft").json()["Store"]["SnapshotIndex"], 300)
        os.sync()
        yield cluster


def copy_s(log: Path, to: Path) -> tuple[float, float]:
    """Of a plain copy of the segments: in memory, and on the disk."""
    to.mkdir()
    began = time.perf_counter()
    for path in sorted(log.glob("*.log")):
        shutil.copyfile(path, to / path.name)
    copied = time.perf_counter()
    for path in to.iterdir():
        with path.open("rb") as file:
            os.fdatasync(file.fileno())
    synced = time.perf_counter()
    shutil.rmtree(to)
    os.sync()
    return copied - began, synced - began


def told_s(node: Node, what: str) -> float:
    """When the node said that for the first time."""
    line = next(line for line in node.output.read_text().splitlines() if what in line)
    return datetime.fromisoformat(json.loads(line)["Time"]).timestamp()


def test_a_new_member_catches_up(benchmark: Any, grown: Cluster) -> None:
    leader = grown.leader()
    log = grown[1].data_dir / "log"
    size_bytes = sum(path.stat().st_size for path in log.glob("*.log"))
    copies = [copy_s(log, grown.directory / "copy") for _ in range(2)]
    steady = Steady([leader], POSTS_PER_S, lambda number: "meanwhile", 100)
    with steady.running():
        began = time.monotonic()
        wait_for("posts of before", lambda: len(steady.since(began)) > 2 * POSTS_PER_S, 20)
        before, began = steady.since(began), time.monotonic()

        newcomer = grown.new_node("--segment-size", f"{SEGMENT_MIB}MiB")
        url = f"{leader.url}/raft/{newcomer.id}"
        assert httpx2.post(url, content=grown.peers[-1], timeout=30).status_code == 204

        def catch_up() -> None:
            newcomer.start()
            newcomer.wait_ready(300)

        benchmark.pedantic(catch_up, rounds=1, iterations=1)
        took_s = time.monotonic() - began
        meanwhile = steady.since(began)
    assert "Installed the received snapshot" in newcomer.output.read_text()
    transfer_s = told_s(newcomer, "Installing a snapshot") - told_s(newcomer, "Receiving a snapshot")
    copied_s, synced_s = (statistics.mean(both) for both in zip(*copies, strict=True))
    benchmark.extra_info.update(
        name=f"a fourth member is ready, {size_bytes / MB:,.0f} MB",
        figure=round(took_s, 2),
        unit="s",
        reference=f"plain copy, flushed ({synced_s:.2f} s)",
        ratio=round(took_s / synced_s, 2),
        aim="<= 2 of 2,000 MB",
    )
    print(
        f"{size_bytes / MB:,.0f} MB: copied in {copied_s:.2f} s, flushed in {synced_s:.2f} s; transferred in"
        f" {transfer_s:.2f} s, ready {took_s:.2f} s after its command line; posts before: median"
        f" {median_s(before) * 1e3:.1f} ms, 99 % {share_s(before, 0.99) * 1e3:.0f}, slowest"
        f" {share_s(before, 1) * 1e3:.0f}; meanwhile {len(meanwhile)}, {median_s(meanwhile) * 1e3:.1f},"
        f" {share_s(meanwhile, 0.99) * 1e3:.0f}, {share_s(meanwhile, 1) * 1e3:.0f}"
    )
