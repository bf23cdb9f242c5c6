"""Measures what the repair of one record moves, and what the scrub adds to a post, on three nodes that share one disk.

RAFTCHAT_BENCH_MESSAGES sets the length of the history, as in `bench_catch_up.py`.
"""

from __future__ import annotations

import statistics
import time
from typing import Any

from bench import history
from bench.bench_catch_up import MB, MESSAGES, POSTS_PER_S, SEGMENT_MIB, grown
from raftchat.node.repair import scrub
from tests.nodes.steady_load import Steady, median_s
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.rot import flip, live_segments
from tests.support.waiting import wait_for

__all__ = ["grown"]

PAIRS = 4
MEASURED_S = 10


def test_one_record_is_repaired(benchmark: Any, grown: Cluster) -> None:
    leader, room = grown.leader(), history.room_name(7)
    path = live_segments(leader)[0]
    flip(path, path.read_bytes().index(b'%b"User"' % room.encode()) + len(room) + 10)

    def read() -> None:
        wait_for("the repair", lambda: leader.get(f"/rooms/{room}", after=0, limit=1).status_code == 200, 60)

    assert leader.get(f"/rooms/{room}", after=0, limit=1).status_code == 503
    benchmark.pedantic(read, rounds=1, iterations=1)
    moved_bytes = wait_for("the metric", lambda: leader.metrics()["raftchat_repair_bytes_total"])
    benchmark.extra_info.update(
        name=f"moved to repair one of {MESSAGES:,} messages",
        figure=moved_bytes,
        unit="bytes",
        reference=f"a segment ({SEGMENT_MIB} MiB)",
        ratio=round(moved_bytes / (SEGMENT_MIB * 2**20), 6),
        floor="ratio <= 1",
    )
    print(f"{moved_bytes:,.0f} bytes; the page was back after {benchmark.stats['mean']:.1f} s")


def scrubbed_bytes(cluster: Cluster) -> float:
    return sum(node.metrics()["raftchat_scrubbed_bytes_total"] for node in cluster)


def restart(node: Node, *, is_behind: bool) -> None:
    """A node whose scrub is a whole period behind reads at the highest rate."""
    assert node.stop() == 0
    cursor = node.data_dir / scrub.FILE_NAME
    if is_behind:
        cursor.write_text("0")
    else:
        cursor.unlink()
    node.start()
    node.wait_ready(300)


def test_posts_while_all_nodes_scrub(benchmark: Any, grown: Cluster) -> None:
    medians_s: dict[bool, list[float]] = {False: [], True: []}
    rates = []

    def measure(is_behind: bool) -> None:
        for node in grown:
            restart(node, is_behind=is_behind)
        steady = Steady([grown.leader()], POSTS_PER_S, lambda number: "meanwhile", 100)
        with steady.running():
            time.sleep(1)
            began, before = time.monotonic(), scrubbed_bytes(grown)
            time.sleep(MEASURED_S)
            medians_s[is_behind].append(median_s(steady.since(began)))
            if is_behind:
                rates.append((scrubbed_bytes(grown) - before) / MEASURED_S / len(grown.nodes))

    for node in grown:
        wait_for("the search index", lambda node=node: node.get("/raft").json()["Store"]["SearchLag"] < 50_000, 900)
    order = [False, True, True, False] * (PAIRS // 2)
    benchmark.pedantic(lambda: [measure(is_behind) for is_behind in order], rounds=1, iterations=1)
    assert min(rates) > 0
    quiet_s, scrubbing_s = (statistics.mean(medians_s[is_behind]) for is_behind in (False, True))
    benchmark.extra_info.update(
        name=f"median post while each node scrubs {statistics.mean(rates) / MB:.1f} MB/s",
        figure=round(scrubbing_s * 1e3, 2),
        unit="ms",
        reference=f"without the scrub ({quiet_s * 1e3:.2f} ms)",
        ratio=round(scrubbing_s / quiet_s, 2),
        floor="ratio <= 1.1",
    )
    print({is_behind: [round(each * 1e3, 2) for each in found] for is_behind, found in medians_s.items()}, "ms")
