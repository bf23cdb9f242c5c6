"""Breaks down the time of removing messages by step: `python -m bench.trace.removal`.

A node has a long history in ten rooms. A policy removes half of it, then one room is removed, then five more. Last, a
leader's tail is truncated. Each table lists the steps with their start and duration, and the bare file operations on
the same disk. Times include throttling (`unlink_rate_max_bytes_per_s`, `compaction_rate_max_bytes_per_s`).
"""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import time
from collections.abc import Callable
from pathlib import Path

import httpx2

from bench import history, wrk
from bench.report import table
from bench.trace.recording import Events, recorded
from raftchat.config import MIB, Config
from tests.nodes.retention_kit import is_indexed, put
from tests.support.nodes.cluster import Cluster, Node
from tests.support.waiting import wait_for

STEPS = {
    "planned": "the leader plans what goes",
    "removal-applied": "the state forgets it",
    "snapshot-written": "snapshots are written",
    "counted": "live bytes are counted",
    "dropped": "dead segments leave the log",
    "rewritten": "segments are rewritten",
    "unlinked": "files are unlinked",
    "truncated": "the tail is cut",
}
SEGMENT_BYTES = Config().segment_size_bytes
LARGE_POST = json.dumps({"Message": "x" * 30_000, "User": "trace"})
QUIET_S = 3


def show(title: str, events: Events, began_ns: int) -> None:
    rows = [("step", "times", "begins after s", "together ms", "longest ms")]
    for step, text in STEPS.items():
        if spans := [event for event in events[step] if event.ns >= began_ns]:
            took_ms = [span.last / 1e6 for span in spans]
            after_s = (spans[0].ns - began_ns) / 1e9
            rows.append((text, str(len(spans)), f"{after_s:.2f}", f"{sum(took_ms):.1f}", f"{max(took_ms):.1f}"))
    print(f"\n{title}\n\n{table(rows)}", flush=True)


def bare(directory: Path) -> str:
    """What the disk takes for one segment."""
    path, data = directory / "bare", os.urandom(MIB)
    began_s = time.perf_counter()
    with path.open("wb") as file:
        for _ in range(SEGMENT_BYTES // MIB):
            file.write(data)
        file.flush()
        os.fdatasync(file.fileno())
    written_s = time.perf_counter()
    path.unlink()
    folder = os.open(directory, os.O_RDONLY)
    os.fsync(folder)
    os.close(folder)
    write_ms, unlink_ms = (written_s - began_s) * 1e3, (time.perf_counter() - written_s) * 1e3
    return f"A bare file of a segment's size: {write_ms:.0f} ms to write and flush, {unlink_ms:.0f} ms to unlink."


def raft_pid(node: Node) -> int:
    process = node.wait_processes().raft
    assert process is not None
    return process.pid


def settle(node: Node, events: Callable[[], Events]) -> None:
    """Space comes back after two more snapshots. So post until they are written, and wait for the work to end."""

    def store() -> dict[str, int]:
        return dict(node.get("/raft").json()["Store"])

    def is_over() -> bool:
        ended_ns = max(event.ns + event.last for step in STEPS if step != "planned" for event in events()[step])
        rewrites = any((node.data_dir / "log").glob("compact-*.tmp"))
        return time.monotonic_ns() - ended_ns > QUIET_S * 1e9 and not store()["RetiredBytes"] and not rewrites

    snapshots = len(events()["snapshot-written"])
    while len(events()["snapshot-written"]) < snapshots + 2:
        wrk.run([node.url], seconds=1, connections=1, method="POST", path="/rooms/filler", body=LARGE_POST)
    wait_for("the space has come back", is_over, 300, 0.5)


def removals(messages: int) -> None:
    with Cluster(1, "--delete-grace", "0s") as cluster, recorded(cluster) as events_of:
        node = cluster[1]
        history.make(node.data_dir, messages=messages, rooms=10, size_bytes=130, urls=cluster.peers)
        cluster.start()
        wait_for("the indexes", lambda: is_indexed(node), 600, 0.5)
        print(f"{messages:,} messages. {bare(cluster.directory)}")
        pid = raft_pid(node)

        def trace(title: str, remove: Callable[[], object]) -> None:
            began_ns, applied = time.monotonic_ns(), len(events_of(pid)["removal-applied"])
            remove()
            wait_for("the removal", lambda: len(events_of(pid)["removal-applied"]) > applied, 60)
            settle(node, lambda: events_of(pid))
            show(title, events_of(pid), began_ns)

        def delete(*rooms: int) -> None:
            for room in rooms:
                httpx2.delete(f"{node.url}/rooms/{history.room_name(room)}", timeout=15).raise_for_status()

        trace("A policy drops the older half", lambda: put(node, "/retention", {"MaxAge": history.SPAN_MS // 2000}))
        trace("A room with a tenth of the rest is removed", lambda: delete(0))
        trace("Five more rooms are removed: most of each segment is dead", lambda: delete(1, 2, 3, 4, 5))


def tail_cut() -> None:
    with Cluster(3) as cluster, recorded(cluster) as events_of:
        cluster.start()
        old, others = cluster.leader(), cluster.followers()
        for node in others:
            node.kill()
        with contextlib.suppress(httpx2.TimeoutException):
            old.post("trace", "only the old leader has this", timeout_s=0.3)
        old.kill()
        for node in others:
            node.start()
        for node in others:
            node.wait_ready()
        began_ns = time.monotonic_ns()
        old.start()
        old.wait_ready()
        events = events_of(raft_pid(old))
        assert events["truncated"], "the old leader had nothing to cut"
        show("A former leader starts again, with an entry that nobody else has", events, began_ns)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--messages", type=int, default=4_000_000)
    removals(parser.parse_args().messages)
    tail_cut()


if __name__ == "__main__":
    main()
