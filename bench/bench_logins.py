"""Compares the time of a login under an unknown name with one under a known name: it must not tell them apart.

`LOGIN_TRIES` sets the number of logins of each kind. The bound is wider for few.
"""

from __future__ import annotations

import os
import statistics
import time
from collections.abc import Callable
from pathlib import Path

import httpx2
from pytest_benchmark.fixture import BenchmarkFixture

from bench.scenario import add_figure, run_once
from raftchat.config import Config
from tests.support.nodes.cluster import Cluster
from tests.support.plain import NO_TLS
from tests.support.server.worker import running


def compare(benchmark: BenchmarkFixture, client: httpx2.Client, name: str, tries: int, within: float) -> None:
    """The medians of a run in which both names take turns."""
    client.post("/users", json={"User": "zoe", "Password": "correct horse battery"}).raise_for_status()
    took: dict[str, list[float]] = {"zoe": [], "nobody": []}

    def try_both() -> None:
        for n in range(tries):
            for user in ("zoe", "nobody") if n % 2 else ("nobody", "zoe"):
                began_s = time.perf_counter()
                assert client.post("/login", json={"User": user, "Password": "wrong password"}).status_code == 401
                took[user].append(time.perf_counter() - began_s)

    run_once(benchmark, try_both)
    known_s, unknown_s = statistics.median(took["zoe"]), statistics.median(took["nobody"])
    difference = abs(unknown_s / known_s - 1)
    reference = f"a known name ({known_s * 1000:.1f} ms)"
    add_figure(benchmark, name, difference * 100, "% apart", reference=reference, floor=f"figure <= {within * 100}")
    print(f"\n{name}: {unknown_s / known_s:.3f} × {reference}")


def test_unknown_names_take_as_long_as_wrong_passwords(
    benchmark: BenchmarkFixture, new_cluster: Callable[..., Cluster]
) -> None:
    tries = int(os.environ.get("LOGIN_TRIES", "150"))
    node = new_cluster(1, "--login-attempts", "0").start()[1]
    with httpx2.Client(base_url=node.url, timeout=15, verify=NO_TLS) as client:
        compare(benchmark, client, "login under an unknown name", tries, 0.05 if tries >= 1000 else 0.1)


def test_unknown_names_take_as_long_with_a_cheap_hash(benchmark: BenchmarkFixture, tmp_path: Path) -> None:
    """The hash hides less of the other work."""
    with running(tmp_path, config=Config(password_memory_kib=2048, password_passes=2)) as worker:
        compare(benchmark, worker.client, "login under an unknown name, cheap hash", 200, 0.2)
