"""Measures a 100 MB upload to three nodes: speed compared with three flushed copies, memory, and effect on posts.

python -m bench.bench_files
"""

from __future__ import annotations

import http.client
import os
import shutil
import subprocess
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from statistics import median

from tests.support.nodes.cluster import Cluster, Node
from tests.support.waiting import wait_for

SIZE_BYTES = 100_000_000
ROUNDS = 5


def copy_s(source: Path) -> float:
    began_s = time.monotonic()
    for number in range(3):
        (directory := source.with_name(f"copy-{began_s}-{number}")).mkdir()
        with open(shutil.copy(source, directory), "rb") as file:
            os.fsync(file.fileno())
    return time.monotonic() - began_s


def upload(cluster: Cluster, source: Path, meanwhile: Callable[[], object] = lambda: time.sleep(0.02)) -> float:
    """Seconds until the 201 for new bytes. Returns when all nodes have them."""
    with source.open("r+b") as file:
        file.write(os.urandom(16))
        os.fsync(file.fileno())
    command = ["curl", "-fsSo", os.devnull, "-w%{time_total}", f"-Ffile=@{source}", f"{cluster[1].url}/rooms/files"]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as curl:
        while curl.poll() is None:
            meanwhile()
        assert curl.returncode == 0
        took_s = float(curl.communicate()[0])
    wait_for("all have it", lambda: all(node.get("/raft").json()["Files"]["Missing"] == 0 for node in cluster), 120)
    return took_s


def own_mib(node: Node) -> float:
    return sum((memory := process.memory_info()).rss - memory.shared for process in node.known.values()) / 2**20


def beside_posts(cluster: Cluster, source: Path) -> tuple[float, float, float]:
    """The median milliseconds of a post alone and beside an upload, and the seconds of that upload."""
    with closing(http.client.HTTPConnection(cluster[1].url.removeprefix("http://"))) as connection:

        def post_ms() -> float:
            began_s = time.monotonic()
            connection.request("POST", "/rooms/talk", b'{"User":"u","Message":"m"}')
            assert b'"ID"' in connection.getresponse().read()
            return (time.monotonic() - began_s) * 1000

        alone, beside = [post_ms() for _ in range(300)], []
        took_s = upload(cluster, source, lambda: beside.append(post_ms()))
    return median(alone), median(beside), took_s


def main() -> None:
    with Cluster(3, "--workers", "1") as cluster:
        for node in cluster.start():
            node.wait_processes()
        (source := cluster.directory / "source").write_bytes(os.urandom(SIZE_BYTES))
        before, grown = {node.id: own_mib(node) for node in cluster}, []

        def measure() -> None:
            grown.extend(own_mib(node) - before[node.id] for node in cluster)
            time.sleep(0.02)

        upload(cluster, source, measure)
        print(f"own memory of a node: at most +{max(grown):.1f} MiB")
        pairs = [(copy_s(source), upload(cluster, source)) for _ in range(ROUNDS)]
        print("three copies / upload, s:", *(f"{copies:.2f}/{took:.2f}" for copies, took in pairs))
        print(f"median speed of an upload: {median(copies / took for copies, took in pairs):.2f} of the copies'")
        for alone_ms, beside_ms, took_s in (beside_posts(cluster, source) for _ in range(2)):
            print(f"median post: {alone_ms:.2f} ms alone, {beside_ms:.2f} ms beside an upload of {took_s:.1f} s")


if __name__ == "__main__":
    main()
