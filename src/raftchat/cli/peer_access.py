"""Finds a stopped node's peers, and the key or certificates with which a command authenticates as that node."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

import click

from raftchat.cli import installed, systemd
from raftchat.cli.serve_options import peer_files_of
from raftchat.console.exits import NodeFailed
from raftchat.datadir import joined, saved_options
from raftchat.datadir.cluster_view import ClusterView
from raftchat.datadir.errors import StorageError
from raftchat.node.takeover import survivor
from raftchat.node.takeover.survey import survey
from raftchat.node.takeover.survivor import Survivor
from raftchat.node.takeover.verdict import Place
from raftchat.peers import key_file
from raftchat.peers.security import PeerSecurity

_CREDENTIALS = ("cluster-key-file", "peer-cert", "peer-key", "peer-ca")


class NotAsked(Exception):
    """The peers were not asked, because the data directory or the cluster key cannot be read."""


def directory_and_service(data_dir: str | None) -> tuple[str, installed.InstalledNode | None]:
    """Return the data directory and, if the installed service uses that directory, the installed node."""
    node = installed.node() if data_dir is None or os.access(systemd.CONFIG, os.R_OK) else None
    if node is not None and (data_dir is None or os.path.realpath(data_dir) == os.path.realpath(node.data_dir)):
        return node.data_dir, node
    if data_dir is None:
        raise click.UsageError("no service is installed here: stop the node, and name its directory with --data-dir")
    return os.path.abspath(data_dir), None


def known_options(data_dir: str, node: installed.InstalledNode | None, files: dict[str, str | None]) -> dict[str, Any]:
    """Return the node's options as far as they are known, with `cluster` as a list."""
    key, state = Path(data_dir, joined.KEY_NAME), joined.load(Path(data_dir))
    options: dict[str, Any] = {"cluster-key-file": str(key)} if key.exists() else {}
    options |= state.options_in(Path(data_dir)) if state else {}
    options["cluster"] = options.get("cluster", "").split(",")
    options |= node.options | {"cluster": node.cluster} if node else {}
    return options | {name.replace("_", "-"): path for name, path in files.items() if path}


def security_of(url: str, options: dict[str, Any]) -> PeerSecurity:
    """Load the key or the certificates that the options name. Raises OSError, NodeFailed, UsageError."""
    certificates = peer_files_of([url], None, options.get("peer-cert"), options.get("peer-key"), options.get("peer-ca"))
    if not (path := options.get("cluster-key-file")):
        return certificates.load()
    with open(path, "rb") as file:  # `key_file.load` would refuse root a file that belongs to the node's user.
        keys = key_file.parse(file.read(key_file.FILE_SIZE_MAX_BYTES + 1), path)
    return PeerSecurity(keys, tls=certificates.load().tls)


def other_members(found: Survivor, options: dict[str, Any]) -> list[Place]:
    own = found.own
    # The options may name members that are not yet in the log of a node that is catching up.
    urls = {url: node for node, url in (*enumerate(options["cluster"], 1), *found.membership.members.items())}
    return [Place(node, url) for url, node in urls.items() if url and url != own.own_url and node != own.member_id]


def fellow_views(directory: str) -> dict[Place, ClusterView]:
    """Ask a stopped node's peers for their views, and return those of its cluster and epoch. Raises NotAsked."""
    try:
        found, recorded = survivor.read(directory), saved_options.load(directory)
        options = {name: recorded[name] for name in _CREDENTIALS if name in recorded}
        options |= known_options(*directory_and_service(directory), {})
        own, security = found.own, security_of(found.own.own_url, options)
    except (StorageError, OSError, NodeFailed, click.ClickException) as error:
        raise NotAsked(str(error)) from None
    views, history = views_of(other_members(found, options), own.member_id, security), (own.cluster_id, own.epoch)
    return {place: view for place, view in views.items() if (view.cluster_id, view.epoch) == history}


def views_of(places: list[Place], node_id: int, security: PeerSecurity) -> dict[Place, ClusterView]:
    """Ask these nodes for their view of the cluster, and return the views of those that answer with one."""
    return {place: view for place, view in survey(places, node_id, security).items() if isinstance(view, ClusterView)}
