"""Compares three nodes with a bucket on SeaweedFS and three without: posting files, serving them, and memory.

python -m bench.bench_bucket, as root and after `scripts/prerequisites deep`
"""

from __future__ import annotations

import http.client
import os
import tempfile
import time
from collections.abc import Callable, Sequence
from contextlib import closing
from pathlib import Path
from statistics import median

from tests.support.nodes import seaweedfs
from tests.support.nodes.bucket import wait_offloaded
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.files import Person, path_of
from tests.support.nodes.own_machine import own_machine
from tests.support.stand_ins.object_store import ObjectStore
from tests.support.waiting import wait_for

MB = 1_000_000
ROUNDS = {MB // 10: 150, 3 * MB: 50, 30 * MB: 10}
"""By the size of a file."""


def post_s(node: Node, data: bytes) -> float:
    with Person(node) as person:
        began_s = time.monotonic()
        person.share("files", data)
        return time.monotonic() - began_s


def get_s(node: Node, data: bytes) -> float:
    with closing(http.client.HTTPConnection(node.url.removeprefix("http://"))) as connection:
        path, began_s = path_of(data), time.monotonic()
        connection.request("GET", path)
        assert len(connection.getresponse().read()) == len(data)
        return time.monotonic() - began_s


def compare(name: str, clusters: Sequence[Cluster], blocks: int, rounds: int, measure: Callable[[Node], float]) -> None:
    """Alternate between the clusters. After each block of `rounds`, wait until the bucket has all files."""
    times_s: list[list[float]] = [[], []]
    for block in range(blocks):
        for number in (0, 1) if block % 2 else (1, 0):
            leader = clusters[number].leader()
            times_s[number] += [measure(leader) for _ in range(rounds)]
            wait_for("the copies", lambda: not waiting(clusters[1]), 120)
            time.sleep(0.3)
    without, with_bucket = map(median, times_s)
    print(f"{name}: {without * 1000:.2f} ms, with a bucket {with_bucket * 1000:.2f} ms, {with_bucket / without:.2f} ×")


def compare_all(clusters: Sequence[Cluster], size_bytes: int, rounds: int) -> None:
    """In a row, posts share the two cores with the copying of earlier ones, and with the store."""
    name, data = f"{size_bytes / MB:g} MB", os.urandom(size_bytes)
    compare(f"post {name}", clusters, 16, 1, lambda node: post_s(node, os.urandom(size_bytes)))
    compare(f"post {name} in a row", clusters, 4, rounds, lambda node: post_s(node, os.urandom(size_bytes)))
    for cluster in clusters:
        post_s(cluster[1], data)
    compare(f"get {name}, cached", clusters, 8, rounds, lambda node: get_s(node, data))


def waiting(cluster: Cluster) -> int:
    return int(cluster[1].get("/team/bucket").raise_for_status().json()["WaitingFiles"])


def own_mib(node: Node) -> list[float]:
    """Of its Raft process and its worker."""
    found = node.processes()
    return [((memory := each.memory_info()).rss - memory.shared) / 2**20 for each in (found.raft, *found.workers)]


def uncached(node: Node, size_bytes: int) -> None:
    data, before, grown = os.urandom(size_bytes), own_mib(node), [0.0, 0.0]
    post_s(node, data)
    wait_offloaded([node], data)
    with Person(node) as person, person.stream("GET", path_of(data)) as answer:
        for _ in answer.iter_raw(10 * MB):
            grown = [max(most, now - then) for most, now, then in zip(grown, own_mib(node), before, strict=True)]
    print(f"{size_bytes // MB} MB past the cache: Raft process +{grown[0]:.1f} MiB, worker +{grown[1]:.1f} MiB")


def main() -> None:
    flags = ("--workers", "1", "--max-upload", "1GB")
    with (
        own_machine(),
        tempfile.TemporaryDirectory() as scratch,
        seaweedfs.SeaweedFS(Path(scratch)),
        ObjectStore(Path(scratch)) as keys,
    ):
        url = f"http://127.0.0.1:{seaweedfs.PORT}/chat"
        bucket = (*flags, "--files-bucket-keys", str(keys.keys_file), "--files-bucket")
        with Cluster(3, *flags) as plain, Cluster(3, *bucket, f"{url}/three") as offloading:
            clusters = plain.start(), offloading.start()
            for size_bytes, rounds in ROUNDS.items():
                compare_all(clusters, size_bytes, rounds)
            print("Raft process and worker, MiB:", *(f"{each:.0f}" for c in clusters for each in own_mib(c.leader())))
        with Cluster(1, *bucket, f"{url}/one", "--files-cache", "0") as single:
            node = single.start()[1]
            for size_bytes in (50 * MB, 500 * MB):
                uncached(node, size_bytes)


if __name__ == "__main__":
    main()
