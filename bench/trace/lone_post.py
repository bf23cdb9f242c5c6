"""Counts what a lone post costs each process of three nodes: `python -m bench.trace.lone_post [--details]`.

One connection sends our clients' posts to the leader. System calls and Python calls are counted in runs of their own.
Counting slows the posts down, so work that comes by the clock weighs more in these two columns than it should.
"""

from __future__ import annotations

import json
import signal
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Callable
from pathlib import Path

import psutil

from bench.bench_rest import POST
from bench.peers import client_posts
from bench.report import table
from tests.support.nodes.cluster import Cluster, new_key
from tests.support.waiting import wait_for

Load = Callable[[], float]
"""Posts for some seconds, and returns the number of posts."""
Counts = dict[str, float]
"""Per post."""


def scheduled(process: psutil.Process) -> tuple[int, int]:
    """The CPU time in ns, and how often one of its threads has gone to sleep."""
    times = (path.read_text() for path in Path(f"/proc/{process.pid}/task").glob("*/schedstat"))
    sleeps = (psutil.Process(thread.id).num_ctx_switches().voluntary for thread in process.threads())
    return sum(int(each.split()[0]) for each in times), sum(sleeps)


def times_and_wake_ups(processes: list[psutil.Process], load: Load) -> list[tuple[float, float]]:
    before, posts = [*map(scheduled, processes)], load()
    pairs = zip(before, map(scheduled, processes), strict=True)
    return [((late[0] - early[0]) / 1000 / posts, (late[1] - early[1]) / posts) for early, late in pairs]


def system_calls(process: psutil.Process, load: Load) -> Counts:
    command = ["strace", "-qfc", "-U", "calls,name", "-p", str(process.pid)]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as tracer:
        try:
            wait_for("strace", lambda: "TracerPid:\t0\n" not in Path(f"/proc/{process.pid}/status").read_text(), 10)
            posts = load()
        finally:
            tracer.send_signal(signal.SIGINT)
        return per_post(tracer.communicate()[1], posts)


def python_calls(processes: list[psutil.Process], load: Load, directory: Path) -> list[Counts]:
    for process in processes:
        process.send_signal(signal.SIGPROF)
    posts = load()
    for process in processes:
        process.send_signal(signal.SIGPROF)
    paths = [directory / str(process.pid) for process in processes]
    wait_for("the counts", lambda: all(map(Path.exists, paths)), 10)
    return [per_post(path.read_text(), posts) for path in paths]


def per_post(text: str, posts: float) -> Counts:
    """`text` has lines of a count and a name."""
    lines = (line.split() for line in text.splitlines())
    return {line[1]: int(line[0]) / posts for line in lines if line and line[0].isdigit() and line[1] != "total"}


def main(*, details: bool) -> None:
    with (
        tempfile.TemporaryDirectory() as directory,
        Cluster(3, "--cluster-key-file", new_key(Path(directory))) as cluster,
    ):
        for node in cluster:
            node.environment = {"PYTHONPATH": str(Path(__file__).with_name("calls")), "RAFTCHAT_TRACE": directory}
        leader, follower = cluster.start().leader(), cluster.followers()[0]
        post = client_posts.loads(client_posts.set_up_team(leader.url), json.loads(POST)["Message"]).of_clients
        post([leader.url], seconds=1)  # Everybody joins every room.

        def load() -> float:
            rate = post([leader.url], seconds=3, connections=1)
            return rate.per_s * rate.seconds

        named = {}
        for role, node in (("leader", leader), ("follower", follower)):
            found = node.wait_processes()
            assert found.raft is not None
            named |= {f"{role}'s worker": found.workers[0], f"{role}'s Raft process": found.raft}
        processes = list(named.values())
        times = times_and_wake_ups(processes, load)
        system = [system_calls(process, load) for process in processes]
        python = python_calls(processes, load, Path(directory))
    rows = [("a lone post", "CPU µs", "wake-ups", "system calls", "Python calls")]
    for name, spent, *counts in zip(named, times, system, python, strict=True):
        rows.append((name, *(f"{each:.1f}" for each in (*spent, *(sum(each.values()) for each in counts)))))
        for each in counts if details else ():
            print(f"{name}:", *(f"{count:6.1f} {what}" for what, count in Counter(each).most_common(25)), sep="\n")
    print(table(rows))


if __name__ == "__main__":
    main(details="--details" in sys.argv)
