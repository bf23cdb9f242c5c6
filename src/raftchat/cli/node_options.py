"""Defaults and checks of `--id`, `--cluster`, `--port` and `--data-dir`, which several subcommands share."""

from __future__ import annotations

import os

import click

from raftchat.cli.param_types import Number, PeerUrls
from raftchat.cli.settings import option

DEFAULT_CLUSTER = "http://127.0.0.1:9021"
DEFAULT_PORT = 9121

source_id_option = option("--id", "node_id", type=Number(1), default=1, help="Node id, for the default of --data-dir.")
new_id_option = option(
    "--id", "node_id", type=Number(1), default=1, help="The new node's id: its position in --cluster."
)
new_cluster_option = option(
    "--cluster", type=PeerUrls(), default=DEFAULT_CLUSTER, help="Peer URLs of the new cluster, in order of id."
)


def data_dir_of(data_dir: str | None, node_id: int) -> str:
    return data_dir or f"raft-chat-{node_id}"


def existing_data_dir(data_dir: str | None, node_id: int) -> str:
    """Raises UsageError if there is no such directory."""
    path = data_dir_of(data_dir, node_id)
    if not os.path.isdir(path):
        raise click.UsageError(f"there is no directory {path}; name the node's data directory with --data-dir")
    return path


def check_new_cluster(node_id: int, cluster: list[str]) -> None:
    """Raise UsageError unless a restore or an import can create this node."""
    if node_id > len(cluster):
        raise click.UsageError(f"--id {node_id} is outside --cluster, which names {len(cluster)}")
    require_no_gaps(cluster)


def require_no_gaps(cluster: list[str]) -> None:
    """Raise UsageError if the peer URLs of a new cluster have an empty place."""
    if "" in cluster:
        raise click.UsageError(
            f"place {cluster.index('') + 1} in --cluster is empty, but a new cluster has no removed ids: name "
            "every node's URL. (To wait for an existing cluster that does not answer now, use --join.)"
        )
