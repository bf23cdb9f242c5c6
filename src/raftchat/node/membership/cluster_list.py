"""Checks --cluster against the stored membership.

The stored membership wins. Only this node's own URL must be right; other differences do no harm. Two cases are
refused, with instructions: more nodes for a cluster of one (a list does not add members), and an own URL that the other
members do not know.
"""

from __future__ import annotations

import logging
import shlex
from collections.abc import Mapping, Sequence

from raftchat.common.units import format_cluster
from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.datadir.identity import Identity, moved, store
from raftchat.datadir.ownership import as_node_failure
from raftchat.raft import Membership

log = logging.getLogger(__name__)


class ClusterList:
    def __init__(self, urls: Sequence[str], node_id: int, data_dir: str) -> None:
        """`urls`: in id order, "" for a removed node. If it is empty, nothing is compared."""
        self._given = {node: url for node, url in enumerate(urls, start=1) if url}
        self._node_id = node_id
        self._data_dir = data_dir

    def check(self, identity: Identity, membership: Membership, *, recovering: bool) -> None:
        """Raise NodeFailed if the node cannot start with this list.

        A `recovering` node has other voters, even if the `membership` that it has received so far names none.
        """
        node, given = self._node_id, self._given
        if not given:
            return
        url = given[node]
        # The list of a node that has taken over still names the lost members.
        names_more = len(given) > 1 and given != identity.members and not identity.ended_epochs
        if not recovering and membership.members.keys() == {node} and names_more:
            raise NodeFailed(CANNOT_START, _growth_advice(identity, url, given, self._data_dir))
        if url != identity.own_url and (recovering or membership.voters.keys() != {node}):
            raise NodeFailed(CANNOT_START, _move_advice(identity, membership, url, self._data_dir))

    def settle(self, identity: Identity, membership: Membership, last_index: int, *, recovering: bool) -> Identity:
        """Return the identity with which this node continues, stored durably. Raises NodeFailed, as `check` does."""
        self.check(identity, membership, recovering=recovering)
        if (url := self._given.get(self._node_id, identity.own_url)) == identity.own_url:
            return identity
        # The only voter may move. It announces the new URL to its learners, as more recent than any entry.
        log.warning("%s belonged to a node at %s: from now on it is at %s", self._data_dir, identity.own_url, url)
        settled = moved(identity, url, last_index + 1)
        with as_node_failure(self._data_dir):
            store(self._data_dir, settled)
        return settled


def _growth_advice(identity: Identity, url: str, given: Mapping[int, str], data_dir: str) -> str:
    others = {node: other for node, other in given.items() if node != identity.member_id}
    adds = "".join(f"\n  raft-chat member add {node} {other}" for node, other in others.items())
    starts = "".join(f"\n  raft-chat --id {node} --cluster {format_cluster(given)} …" for node in others)
    alone = format_cluster({identity.member_id: url})
    return (
        f"{data_dir} holds a cluster of one node, and --cluster names {len(given)}. If the cluster has grown already, "
        "this directory is from before that: repeat this command with an empty --data-dir, and the node recovers from "
        f"the others.\nFor a cluster of {len(given)} that has its messages, start this node with\n"
        f"  --cluster {alone}\nand all else as it is, add the others to it on "
        f"the same machine,{adds}\nand start them, each on its machine, with the same options and an empty directory:"
        f"{starts}\nFor a new cluster without its messages, start all nodes with an empty --data-dir"
    )


def _move_advice(identity: Identity, membership: Membership, url: str, data_dir: str) -> str:
    node = identity.member_id
    needed = membership.voters.keys() if node in membership.voters and len(membership.voters) == 2 else ()
    command = f"raft-chat trust {shlex.quote(data_dir)}"
    trust = f".\nIf it is the only voter, and was copied while stopped, run `{command}` instead"
    return (
        f"{data_dir} belongs to node {node} at {identity.own_url}, and --cluster has it at {url}. If that is wrong, "
        f"fix --cluster. To move the node there, {f'start it at {identity.own_url} again, and ' * bool(needed)}give "
        f"these commands where another node runs:\n  raft-chat member remove {node}\n"
        f"  raft-chat member add {node} {url}\n"
        + (
            "The first command needs both voters, and stops this node. Start it there with an empty --data-dir"
            if needed
            else "Then repeat this start command: it keeps its directory"
        )
        + (trust if membership.voters.keys() == {node} else "")
    )
