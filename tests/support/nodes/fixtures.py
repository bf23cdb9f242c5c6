"""Fixtures for real nodes: shared ones, and clusters that stop with the test. A conftest.py imports them."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path

import pytest

from tests.support.nodes.aged import age
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.own_machine import own_machine
from tests.support.nodes.shared import SharedCluster, SharedNode

CLUSTERS = pytest.StashKey[list[Cluster]]()


@pytest.fixture(scope="session")
def node_of_this_process() -> Iterator[SharedNode]:
    with closing(SharedNode()) as shared:
        yield shared


@pytest.fixture
def node(node_of_this_process: SharedNode, request: pytest.FixtureRequest) -> Node:
    """A running node with default options, and no rooms or accounts. Earlier tests may have posted to it."""
    cluster = node_of_this_process.take()
    request.node.stash.setdefault(CLUSTERS, []).append(cluster)
    return cluster[1]


@pytest.fixture(scope="module")
def cluster_of_this_module() -> Iterator[SharedCluster]:
    """Three nodes that the tests of one file share.

    They do not last for the session, because idling for half a minute takes as much CPU time as starting them.
    """
    with closing(SharedCluster(3)) as shared:
        yield shared


@pytest.fixture
def shared_cluster(cluster_of_this_module: SharedCluster, request: pytest.FixtureRequest) -> Cluster:
    """Three running nodes with default options, and no rooms or accounts. A test may kill them, and leave them dead."""
    cluster = cluster_of_this_module.take()
    request.node.stash.setdefault(CLUSTERS, []).append(cluster)
    return cluster


@pytest.fixture
def new_cluster(request: pytest.FixtureRequest) -> Iterator[Callable[..., Cluster]]:
    """Make clusters (not started); all their processes and files go with the test."""
    clusters = []

    def make(size: int, *flags: str, scheme: str = "http", within: Path | None = None) -> Cluster:
        clusters.append(Cluster(size, *flags, scheme=scheme, within=within))
        request.node.stash.setdefault(CLUSTERS, []).append(clusters[-1])
        return clusters[-1]

    yield make
    for cluster in clusters:
        cluster.close()


@pytest.fixture
def inside() -> Iterator[None]:
    """Move the test, and all that it starts, into a network namespace in which no other test takes a freed port."""
    with own_machine():
        yield


@pytest.fixture
def three_nodes(new_cluster: Callable[..., Cluster], request: pytest.FixtureRequest) -> Cluster:
    return age(new_cluster(1)) if getattr(request, "param", "new") == "aged" else new_cluster(3).start()
