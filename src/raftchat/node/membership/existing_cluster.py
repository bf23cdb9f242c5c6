"""Detects that a node with an empty directory is a member of an existing cluster.

The node asks the others in its --cluster. If their cluster lists it, it joins that cluster instead of waiting for a new
one to form. This module never creates or leaves a cluster.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Mapping

from raftchat.common.units import format_cluster
from raftchat.console.exits import NodeFailed
from raftchat.console.logs import LogThrottle
from raftchat.datadir.cluster_view import ClusterView, latest
from raftchat.datadir.identity import Identity, joined_by
from raftchat.peers.cluster_info import how_to_add, require_no_conflict

log = logging.getLogger(__name__)

ASK_INTERVAL_S = 1.0
REPEAT_INTERVAL_S = 600.0


class ExistingCluster:
    def __init__(self, identity: Identity, ask: Callable[[str], ClusterView]) -> None:
        """`identity`: the identity for a new cluster. `ask(url)` fetches a node's view, and may block for seconds."""
        self._identity = identity
        self._ask = ask
        self._others = [url for node, url in identity.members.items() if node != identity.member_id]
        self._log_throttle = LogThrottle(REPEAT_INTERVAL_S, 8)

    def also_ask(self, url: str) -> None:
        """Add the URL of a member that has called this node, since --cluster may be out of date."""
        if url not in self._others:
            self._others = [*self._others, url]

    async def find(self, keep_looking: Callable[[], bool], join: Callable[[Identity], None]) -> None:
        """Poll the other nodes while `keep_looking()`. If a cluster is found, call `join` with this node's identity in
        it."""
        loop, identity = asyncio.get_running_loop(), self._identity
        while self._others and keep_looking():
            view = await loop.run_in_executor(None, self.check, loop.time())
            if view is not None and keep_looking():
                log.info("This node belongs to an existing cluster", extra={"cluster": view.cluster_id})
                join(joined_by(view, identity.member_id))
                return
            await asyncio.sleep(ASK_INTERVAL_S)

    def check(self, now_s: float) -> ClusterView | None:
        """Return a view of the cluster that lists this node; None if no reachable node reports one."""
        views: dict[str, ClusterView] = {}
        for url in self._others:
            try:
                views[url] = self._ask(url)
            except OSError, ValueError:
                continue  # The peer transport logs why the node is unreachable.
        found, problem = choose_cluster(self._identity, views)
        if problem and self._log_throttle.seen(problem, now_s) is not None:
            log.warning("%s", problem)
        return found


def choose_cluster(identity: Identity, views: Mapping[str, ClusterView]) -> tuple[ClusterView | None, str]:
    """Return the cluster that this node belongs to, or None and the problem to report, if there is one."""
    node, url = identity.member_id, identity.own_url
    foreign = {
        other: view
        for other, view in views.items()
        if (view.cluster_id, view.epoch) != (identity.cluster_id, identity.epoch)
    }
    begun = {other: view for other, view in foreign.items() if view.has_begun}
    found = [view for view in begun.values() if view.members.get(node) == url]
    if len({(view.cluster_id, view.epoch) for view in found}) == 1:
        return latest(found), ""
    if found:
        return None, (
            f"The nodes at {' and '.join(begun)} are in different clusters, and each has this node as a member: stop "
            "those that are not wanted, or name only those of one cluster in --cluster"
        )
    for other, view in begun.items():
        try:
            require_no_conflict(view, node, url)
        except NodeFailed as impossible:
            return None, f"The node at {other} is in an existing cluster, and {impossible}"
        return None, (
            f"The node at {other} is in an existing cluster, which does not have this node. To add it: "
            f"{how_to_add(view, node, url)}. To begin a new cluster instead, start that node with an empty --data-dir"
        )
    for other, view in foreign.items():
        if view.is_new and dict(view.members) != identity.members:
            return None, (
                f"The node at {other} was started with --cluster {format_cluster(view.members)}, and this one with "
                f"--cluster {format_cluster(identity.members)}: a new cluster begins once all have the same"
            )
    return None, ""
