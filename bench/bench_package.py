"""Compares posts to the .deb in dist/ with posts to this checkout's modules, both on the package's Python."""

from __future__ import annotations

import subprocess
import sysconfig
from pathlib import Path
from typing import Any

import pytest

from bench.alternating import Load, compare_loads
from bench.bench_released import AIM, ROUNDS, post
from bench.bench_rest import cpu_s
from tests.packaging import debs
from tests.support.nodes.cluster import Cluster
from tests.support.repository import ROOT

pytestmark = pytest.mark.timeout(3600)


def test_posts_beside_a_build_with_gcc(benchmark: Any, tmp_path: Path) -> None:
    subprocess.run(["dpkg-deb", "--extract", debs.built(), tmp_path], check=True)
    packaged = [str(tmp_path / "usr/lib/raft-chat/packaged/bin/python"), "-m", "raftchat"]
    compiled = ["env", f"PYTHONPATH={ROOT / 'src'}:{sysconfig.get_path('purelib')}", *packaged]
    with Cluster(1, command=packaged) as ours, Cluster(1, command=compiled) as theirs:
        loads = [Load(lambda each=each: post(each), lambda each=each: cpu_s(each)) for each in (ours, theirs)]
        for cluster in (ours, theirs):
            cluster.start()
        name = "posts to the package, 1 node"
        compare_loads(benchmark, *loads, rounds=ROUNDS, name=name, reference_name="a build with gcc", aim=AIM)
