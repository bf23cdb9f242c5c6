"""The tests' fixtures for real nodes."""

from tests.support.nodes.fixtures import new_cluster, three_nodes

__all__ = ["new_cluster", "three_nodes"]
