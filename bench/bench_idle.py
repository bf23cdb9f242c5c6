"""Measures the CPU time of an idle cluster beside one of the released version, and with scheduled messages.

Both idle in the same seconds: what a wake-up costs differs threefold between machines.
"""

from __future__ import annotations

import time
from datetime import UTC, datetime, timedelta
from pathlib import Path

import httpx2
import orjson
from pytest_benchmark.fixture import BenchmarkFixture

from bench.scenario import add_figure, run_once
from tests.support import released
from tests.support.nodes.cluster import Cluster, command
from tests.support.waiting import wait_for


def spent_ns(cluster: Cluster) -> int:
    """From the scheduler: `cpu_times` counts in steps of 10 ms, which is all that a process uses here."""
    processes = [process for node in cluster for process in node.wait_processes().all()]
    threads = [path for process in processes for path in Path(f"/proc/{process.pid}/task").glob("*/schedstat")]
    return sum(int(path.read_text().split()[0]) for path in threads)


def idle_shares(benchmark: BenchmarkFixture, *clusters: Cluster, seconds: float = 5) -> list[float]:
    """For each cluster, the share of a core that one node uses."""

    def shares(seconds: float) -> list[float]:
        before = [*map(spent_ns, clusters)]
        time.sleep(seconds)
        spent_s = [(spent_ns(each) - ns) / 1e9 / len(each.nodes) for each, ns in zip(clusters, before, strict=True)]
        return [each / seconds for each in spent_s]

    wait_for("start-up work has ended", lambda: max(shares(1)) < 0.05, 60)
    return run_once(benchmark, shares, seconds)


def test_an_idle_cluster_costs_about_as_much_as_one_of_the_released_program(benchmark: BenchmarkFixture) -> None:
    with Cluster(3) as ours, Cluster(3, command=released.LATEST.command()) as theirs:
        for cluster in (ours, theirs):
            cluster.start()[2].must_post("general", "hello")
        own, reference = idle_shares(benchmark, ours, theirs)
    add_figure(
        benchmark,
        "idle node",
        own * 100,
        "% of a core",
        reference=f"version {released.LATEST.version}",
        ratio=own / reference,
        floor="ratio <= 1.5",
    )


def import_scheduled(cluster: Cluster, path: Path, each: int) -> None:
    """So many messages of each of 100 accounts wait for tomorrow."""
    at = (datetime.now(UTC) + timedelta(days=1)).isoformat()
    items = [{"ID": id, "Kind": "message", "At": at, "RoomName": "general", "Message": "x" * 100} for id in range(each)]
    accounts = ({"Account": f"person{number}x", "Scheduled": items} for number in range(200, 300))
    path.write_bytes(b"\n".join(map(orjson.dumps, [{"Export": 1, "Opened": True}, *accounts, {"Room": "general"}])))
    command("import", "jsonl", path, "--data-dir", cluster[1].data_dir, "--cluster", cluster.peers[0])
    assert not (cluster[1].data_dir / "import-report.txt").read_text()


def test_waiting_messages_cost_an_idle_node_nothing(benchmark: BenchmarkFixture, tmp_path: Path) -> None:
    with Cluster(1) as waiting, Cluster(1) as empty:
        for cluster, each in ((waiting, 1000), (empty, 0)):
            import_scheduled(cluster, tmp_path / f"{each}.jsonl", each)
            cluster.start()
        own, reference = idle_shares(benchmark, waiting, empty, seconds=30)
    add_figure(
        benchmark,
        "idle node with 100,000 scheduled messages",
        own * 100,
        "% of a core",
        reference="without any",
        ratio=own / reference,
        floor="ratio <= 1.5",
    )


def test_removing_a_room_with_10_000_scheduled_messages(benchmark: BenchmarkFixture, tmp_path: Path) -> None:
    """The worker applies the removal in one step, so its CPU time is how long its other clients wait."""
    with Cluster(1, "--workers", "1") as cluster:
        import_scheduled(cluster, tmp_path / "team.jsonl", 100)
        node = cluster.start()[1]
        node.must_post("general", "hello")
        (worker,) = node.wait_processes().workers
        loop_thread = Path(f"/proc/{worker.pid}/task/{worker.pid}/schedstat")
        wait_for("start-up work has ended", lambda: worker.cpu_percent(0.5) < 5, 60)

        def remove() -> float:
            before_ns = int(loop_thread.read_text().split()[0])
            httpx2.delete(f"{node.url}/rooms/general", timeout=30).raise_for_status()
            return (int(loop_thread.read_text().split()[0]) - before_ns) / 1e9

        stall_s = run_once(benchmark, remove)
    add_figure(benchmark, "pause: a room with 10,000 scheduled messages is removed", stall_s, "s", aim="figure <= 0.1")
