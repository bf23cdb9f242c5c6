"""The cluster that the tests of one file share."""

from tests.support.nodes.fixtures import cluster_of_this_module, shared_cluster

__all__ = ["cluster_of_this_module", "shared_cluster"]
