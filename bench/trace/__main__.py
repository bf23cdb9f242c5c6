"""Breaks down the latency of a post by step: `python -m bench.trace`.

Starts three nodes whose processes record each step (`sitecustomize.py`), and posts to the leader for a few seconds.
Prints the time from each step to the next: the median and the 99th percentile over all batches, and one batch in full.
All nodes run on one machine, so they share a clock.
"""

from __future__ import annotations

import argparse
import statistics
from bisect import bisect_left

from bench import wrk
from bench.bench_rest import POST
from bench.trace.recording import Event, Events, recorded
from tests.support.nodes.cluster import Cluster, Node

STEPS = (
    ("worker-sends", "leader's worker: the batch leaves for the Raft process"),
    ("raft-receives", "leader's Raft process has it"),
    ("appended", "appended to the log"),
    ("sent", "handed to the connections to the followers"),
    ("follower-receives", "first follower has it"),
    ("follower-flushed", "first follower: on its disk"),
    ("follower-answers", "first follower answers"),
    ("leader-receives", "leader has the answer"),
    ("leader-flushed", "leader: on its own disk"),
    ("committed", "committed: the workers are told"),
    ("worker-is-told", "leader's worker has the commit index"),
    ("worker-answered", "clients are answered"),
)
"""In the order in which they are shown. The leader's own flush goes on beside what stands above it."""


def reached(events: list[Event], index: int, since_ns: int) -> int | None:
    """When an event first covered that entry. Indexes only rise."""
    found = bisect_left(events, index, key=lambda event: event.last)
    while found < len(events) and events[found].ns < since_ns:
        found += 1
    return events[found].ns if found < len(events) else None


def follow(worker: Events, leader: Events, followers: list[Events]) -> list[dict[str, int]]:
    """For each batch: step → time in ns."""
    where = {event.first: event.last for event in worker["worker-is-told-where"]}
    received = {event.first: event.ns for event in leader["raft-receives"]}
    appended = {event.first: event for event in leader["appended"]}
    found = []
    for sends in worker["worker-sends"]:
        entries = appended.get(where.get(sends.first, 0))
        if entries is None or sends.first not in received:
            continue
        last = entries.last
        times: dict[str, int | None] = {
            "worker-sends": sends.ns,
            "raft-receives": received[sends.first],
            "appended": entries.ns,
            "sent": reached(leader["sent"], last, entries.ns),
            "leader-flushed": reached(leader["flushed"], last, entries.ns),
            "leader-receives": reached(leader["leader-receives"], last, entries.ns),
            "committed": reached(leader["committed"], last, entries.ns),
            "worker-is-told": reached(worker["worker-is-told"], last, entries.ns),
            "worker-answered": reached(worker["worker-answered"], last, entries.ns),
        }
        for name, step in (("receives", "follower-receives"), ("flushed", "flushed"), ("answers", "follower-answers")):
            each = [reached(follower[step], last, entries.ns) for follower in followers]
            times[f"follower-{name}"] = min((ns for ns in each if ns is not None), default=None)
        if all(ns is not None for ns in times.values()):
            found.append({step: ns for step, ns in times.items() if ns is not None})
    return found


def show(batches: list[dict[str, int]]) -> None:
    sample = sorted(batches, key=lambda batch: batch["worker-answered"] - batch["worker-sends"])[len(batches) // 2]
    print(f"{len(batches)} batches; µs since the step before, and since the first\n")
    print(f"{'step':<52} {'median':>7} {'99 %':>7} {'total':>7} {'one batch':>10}")
    before = STEPS[0][0]
    for step, text in STEPS:
        took = sorted((batch[step] - batch[before]) / 1000 for batch in batches)
        total = statistics.median((batch[step] - batch[STEPS[0][0]]) / 1000 for batch in batches)
        one = (sample[step] - sample[STEPS[0][0]]) / 1000
        print(f"{text:<52} {took[len(took) // 2]:>7.0f} {took[len(took) * 99 // 100]:>7.0f} {total:>7.0f} {one:>10.0f}")
        before = step


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=3.0)
    parser.add_argument("--connections", type=int, default=64)
    options = parser.parse_args()
    with Cluster(3) as cluster, recorded(cluster) as events_of:
        cluster.start()
        leader = cluster.leader()
        rate = wrk.run(
            [leader.url],
            seconds=options.seconds,
            connections=options.connections,
            method="POST",
            path="/rooms/trace",
            body=POST,
        )

        def events(node: Node, part: str) -> Events:
            found = node.processes()
            process = found.raft if part == "raft" else found.workers[0]
            assert process is not None
            return events_of(process.pid)

        followers = [events(node, "raft") for node in cluster if node is not leader]
        batches = follow(events(leader, "worker"), events(leader, "raft"), followers)
    print(f"{rate.per_s:,.0f} posts/s from {options.connections} connections, {rate.latency_ms['50']:.1f} ms each\n")
    assert batches, "no batch could be followed from its worker to its answer"
    show(batches)


if __name__ == "__main__":
    main()
