"""Decides when a node from before 0.5.0 may restart, although its log has no turns and we have no token.

Of the older nodes, only the one with the lowest id may restart. Upgraded nodes get no turn until all are upgraded. So
at most one node may go at any time, and a version that does not get ready stops at the first server.
"""

from __future__ import annotations

import http.client
import os
import re
import ssl
from pathlib import Path
from urllib.request import HTTPSHandler, ProxyHandler, build_opener

from raftchat.cli.node_process import NodeProcess
from raftchat.console.exits import NodeFailed
from raftchat.datadir import identity, joined
from raftchat.datadir.cluster_view import ClusterView
from raftchat.datadir.errors import StorageError
from raftchat.peers import cluster_info, key_file
from raftchat.peers.security import PeerFiles, PeerSecurity

_TIMEOUT_S = 5.0
_SURVIVES = re.compile(r"^raftchat_health_survives [1-9]", re.MULTILINE)
_UNFIT = re.compile(r'^raftchat_health_problems\{code="(member_\w+|disk_full)"\} [1-9]', re.MULTILINE)


class OlderNode:
    def __init__(self, node_id: int, view: ClusterView, security: PeerSecurity) -> None:
        self._id = node_id
        self._view = view
        self._security = security
        self.members = len(view.members)

    def is_ready(self) -> bool:
        return bool(self._get("/readyz"))

    def why_needed(self) -> str:
        """Say why this node must not restart now. Empty: it may."""
        others = {node: self._ask(url) for node, url in sorted(self._view.members.items()) if node != self._id}
        for node, view in others.items():
            if node < self._id and not (view and view.is_serving):
                state = (
                    "is down" if view is None else "is not upgraded yet" if view.is_serving is None else "is not ready"
                )
                return f"Node {node} {state}. Nodes older than 0.5.0 restart in the order of their ids."
        if not (self.is_ready() and (metrics := self._get("/metrics"))):
            return "This node is not ready, so it cannot tell whether the others are."
        if _SURVIVES.search(metrics):  # Then a member that is missing, such as a learner, is not needed.
            return ""
        for node, view in others.items():
            if view is None or view.is_serving is False:
                return f"Node {node} is down, or not ready."
        return f"The cluster has the problem {problem[1]}." if (problem := _UNFIT.search(metrics)) else ""

    def _ask(self, url: str) -> ClusterView | None:
        try:
            view = cluster_info.fetch(url, self._id, self._security)
        except OSError, ValueError:
            return None
        return view if (view.cluster_id, view.epoch) == (self._view.cluster_id, self._view.epoch) else None

    def _get(self, path: str) -> str:
        """Return this node's answer to a guest, or an empty string if that is no success."""
        # The address is on this machine, which certificates rarely cover, and no secret is sent.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        opener = build_opener(ProxyHandler({}), HTTPSHandler(context=context))
        try:
            with opener.open(self._view.api + path, timeout=_TIMEOUT_S) as response:
                return str(response.read(), errors="replace")
        except OSError, ValueError, http.client.HTTPException:
            return ""


def find(data_dir: str, process: NodeProcess) -> OlderNode | None:
    """Ask the directory's node on its peer port. Return None unless it answers as a version before 0.5.0."""
    try:
        if (stored := identity.load(data_dir)) is None:
            return None
        security = _security(data_dir, process)
        view = cluster_info.fetch(stored.own_url, stored.member_id, security)
    except OSError, ValueError, NodeFailed, StorageError:
        return None
    return OlderNode(stored.member_id, view, security) if view.is_serving is None else None


def _security(data_dir: str, process: NodeProcess) -> PeerSecurity:
    cert, key, ca = (process.path_option(f"peer-{name}") for name in ("cert", "key", "ca"))
    path = process.path_option("cluster-key-file") or ("" if cert else os.path.join(data_dir, joined.KEY_NAME))
    # Not `key_file.load`, which refuses root a file of the node's user.
    keys = key_file.parse(Path(path).read_bytes(), path) if os.path.isfile(path) else None
    return PeerSecurity(keys, tls=PeerFiles(cert=cert, key=key, ca=ca).load().tls)
