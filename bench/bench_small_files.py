"""Compares the CPU time that a node needs to fetch many small files with reading, hashing and durably writing them."""

from __future__ import annotations

import os
import shutil
import time
from itertools import batched
from pathlib import Path
from statistics import median

import pytest
from pytest_benchmark.fixture import BenchmarkFixture

from bench.scenario import add_figure, run_once
from raftchat.datadir.file_store import FileStore
from tests.support.nodes.cluster import Cluster, new_key
from tests.support.nodes.files import Person, lacks_nothing, stored
from tests.support.waiting import wait_for

pytestmark = pytest.mark.timeout(1200)

FILES = 2_000
SIZE_BYTES = 2_000
ROUNDS = 3


def share(cluster: Cluster, contents: list[bytes]) -> None:
    with Person(cluster[1]) as person:
        for some in batched(contents, 10, strict=False):
            person.post("/rooms/files", files=[("file", ("a", content)) for content in some]).raise_for_status()
    wait_for("all have the files", lambda: all(map(lacks_nothing, cluster)), 600, interval_s=0.5)


def restart_cpu_s(cluster: Cluster, *, without_files: bool) -> float:
    """Restart node 2, and return the CPU time that both Raft processes use until node 2 has all files."""

    def cpu_s(id: int) -> float:
        return sum(cluster[id].wait_processes().raft.cpu_times()[:2])

    node = cluster[2]
    assert node.stop() == 0
    if without_files:
        shutil.rmtree(FileStore(node.data_dir).directory)
    before_s = cpu_s(1)
    node.start()
    node.wait_ready()
    wait_for("it has the files", lambda: lacks_nothing(node), 600, interval_s=0.5)
    assert stored(node) == stored(cluster[1])
    return cpu_s(1) - before_s + cpu_s(2)


def copy_cpu_s(source: FileStore, directory: Path) -> float:
    directory.mkdir()
    target, before_s = FileStore(directory), time.process_time()
    for digest in source.hashes():
        with source.open_unnoticed(digest) as file:
            target.add(file)
    took_s = time.process_time() - before_s
    shutil.rmtree(directory)
    return took_s


def test_a_node_fetches_small_files(benchmark: BenchmarkFixture, tmp_path: Path) -> None:
    with Cluster(2, "--workers", "1", "--cluster-key-file", new_key(tmp_path)) as cluster:
        share(cluster.start(), [os.urandom(SIZE_BYTES) for _ in range(FILES)])

        def pair() -> tuple[float, float]:
            fetch_s = restart_cpu_s(cluster, without_files=True) - restart_cpu_s(cluster, without_files=False)
            return fetch_s, copy_cpu_s(FileStore(cluster[1].data_dir), cluster.directory / "copy")

        pairs = run_once(benchmark, lambda: [pair() for _ in range(ROUNDS)])
    add_figure(
        benchmark,
        "CPU time of fetching a small file, on both nodes",
        median(fetch_s for fetch_s, _ in pairs) / FILES * 1000,
        "ms",
        reference="a local copy, hashed and flushed",
        ratio=median(fetch_s / copy_s for fetch_s, copy_s in pairs),
        floor="ratio <= 3",
    )
