"""The networks that other tests make."""

import psutil
import pytest

from tests.support.nodes.namespaces import AVAILABLE, NetworkCluster

pytestmark = [
    pytest.mark.skipif(not AVAILABLE, reason="network namespaces need root and iproute2"),
]


def test_a_closed_network_frees_its_names_while_the_kernel_still_holds_its_namespaces():
    """A connection that is still closing keeps a deleted namespace alive, as this open file does."""
    cluster = NetworkCluster(1)
    assert cluster.link(1) in psutil.net_if_stats()
    with open(f"/run/netns/{cluster.inside(1)[-1]}"):
        cluster.close()
        assert cluster.link(1) not in psutil.net_if_stats()
