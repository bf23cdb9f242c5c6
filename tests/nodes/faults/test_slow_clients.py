"""A thousand connections that send a byte a second are closed, and other clients are served meanwhile."""

from __future__ import annotations

from tests.nodes.faults.dribbling import COUNT, dribbling
from tests.support.nodes.cluster import Node


def test_a_thousand_dribbling_connections_are_closed_while_others_are_served(node: Node) -> None:
    with dribbling(node):
        node.must_post("other", "meanwhile")
        assert node.texts("other") == ["meanwhile"]
        assert len(node.wait_processes().workers[0].net_connections()) >= COUNT, "served only after they were closed"
