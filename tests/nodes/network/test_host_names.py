"""Clusters whose members are addressed by host name, with hosts files like those of real machines."""

from __future__ import annotations

from collections.abc import Callable, Iterator

import pytest

from tests.support.nodes.cluster import tell_the_same
from tests.support.nodes.namespaces import AVAILABLE, NamedCluster
from tests.support.waiting import wait_for

pytestmark = [
    pytest.mark.skipif(not AVAILABLE, reason="network namespaces need root and iproute2"),
]


@pytest.fixture
def named_cluster() -> Iterator[Callable[..., NamedCluster]]:
    clusters: list[NamedCluster] = []

    def make(size: int, *flags: str, with_key: bool = True) -> NamedCluster:
        clusters.append(NamedCluster(size, *flags, with_key=with_key))
        return clusters[-1]

    yield make
    for cluster in clusters:
        cluster.close()


def test_machines_that_take_their_own_names_for_loopback_make_a_cluster(
    named_cluster: Callable[..., NamedCluster],
) -> None:
    """Debian's 127.0.1.1, a name behind localhost, IPv6, and one that has its network address."""
    cluster = named_cluster(4)
    cluster.set_own_address(2, "127.0.0.1")
    cluster.set_own_address(3, "::1")
    cluster.set_own_address(4, cluster.address(4))
    cluster.start()
    for node in cluster:
        node.must_post("general", f"from {cluster.host(node.id)}")
    tell_the_same(cluster.nodes)
    assert '"peers":"0.0.0.0:9021, [::]:9021"' in cluster[1].output.read_text()
    assert f'"peers":"{cluster.address(4)}:9021"' in cluster[4].output.read_text()


def test_without_a_key_each_says_before_a_minute_is_over_why_nobody_can_connect(
    named_cluster: Callable[..., NamedCluster],
) -> None:
    cluster = named_cluster(3, with_key=False)
    for node in cluster:
        node.start()
    remedy = "(`raft-chat key new cluster.key` makes one): then it listens on all addresses"
    for node in cluster:
        wait_for("the cause", lambda node=node: remedy in node.output.read_text(), 60)
