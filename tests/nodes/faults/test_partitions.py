"""Network partitions: the majority continues in time, and no node raises the term needlessly.

Each node has its own network, whose links are cut one direction at a time. Clients can always reach every node.
"""

from __future__ import annotations

import pytest

from tests.nodes.faults.partitions import CUTS, break_once, network, promised_pause_s
from tests.support.nodes.namespaces import AVAILABLE, NetworkCluster
from tests.support.timing import longest_s, on_a_slow_machine

__all__ = ["network"]

pytestmark = [
    pytest.mark.skipif(not AVAILABLE, reason="network namespaces need root and iproute2"),
]


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=() if name == "the leader is alone" else pytest.mark.sampled(3)) for name in CUTS]
)
def test_whoever_has_a_majority_goes_on_and_terms_stay(network: NetworkCluster, name: str) -> None:
    assert longest_s(break_once(network, name)) <= on_a_slow_machine(promised_pause_s(name))


@pytest.mark.deep
@pytest.mark.parametrize("name", [name for name, (_, costs_the_leader) in CUTS.items() if costs_the_leader])
def test_a_cut_that_costs_the_leader_ends_alike_with_other_timeouts(network: NetworkCluster, name: str) -> None:
    """Election timeouts are random."""
    for _ in range(3):
        assert longest_s(break_once(network, name)) <= on_a_slow_machine(promised_pause_s(name))
