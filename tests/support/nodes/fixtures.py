"""Fixtures for real clusters that stop with the test. A conftest.py imports them."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.support.nodes.aged import age
from tests.support.nodes.cluster import Cluster

CLUSTERS = pytest.StashKey[list[Cluster]]()


@pytest.fixture
def new_cluster(request: pytest.FixtureRequest) -> Iterator[Callable[..., Cluster]]:
    """Make clusters (not started); all their processes and files go with the test."""
    clusters = request.node.stash[CLUSTERS] = []

    def make(size: int, *flags: str, scheme: str = "http", within: Path | None = None) -> Cluster:
        clusters.append(Cluster(size, *flags, scheme=scheme, within=within))
        return clusters[-1]

    yield make
    for cluster in clusters:
        cluster.close()


@pytest.fixture
def three_nodes(new_cluster: Callable[..., Cluster], request: pytest.FixtureRequest) -> Cluster:
    return age(new_cluster(1)) if getattr(request, "param", "new") == "aged" else new_cluster(3).start()
