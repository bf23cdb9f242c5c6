"""Cluster discovery for `--join`: asks the other nodes for the membership and waits until this node is in it.

All nodes are asked on their peer port (`GET /raft/cluster`), and the latest membership wins. Nothing is written or
proposed here: an administrator adds the member.
"""

from __future__ import annotations

import logging
from collections.abc import Callable, Sequence
from urllib.parse import urlsplit

import msgspec
import orjson

from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.datadir.cluster_view import ClusterView, Standing, latest
from raftchat.datadir.histories import History
from raftchat.peers import blocking_connection
from raftchat.peers.handshake import HandshakeFailed
from raftchat.peers.handshake_messages import too_old
from raftchat.peers.listen import is_loopback
from raftchat.peers.security import PeerSecurity

log = logging.getLogger(__name__)

ASK_INTERVAL_S = 0.3
LOG_INTERVAL_S = 10.0
TIMEOUT_S = 3.0


class NodeTooOld(ValueError):
    """The node that answered cannot run beside this version."""


class AccessDenied(ValueError):
    """The node that answered does not accept this node's key, or its user."""


def encode(view: ClusterView) -> bytes:
    return orjson.dumps(
        {
            "ClusterID": view.cluster_id,
            "Epoch": view.epoch,
            "MembersAt": view.members_at,
            "Members": {str(node): url for node, url in view.members.items()},
            "API": view.api,
            "New": view.is_new,
            "Serving": view.is_serving,
            "Founders": {str(node): url for node, url in view.founders.items()},
            "EndedEpochs": view.ended_epochs,
            "Standing": tuple(view.standing),
            "History": orjson.Fragment(msgspec.json.encode(view.history)),
        }
    )


def decode(data: bytes) -> ClusterView:
    """Raises ValueError for a malformed answer, and NodeTooOld."""
    try:
        fields = orjson.loads(data)
        members = {int(node): str(url) for node, url in fields["Members"].items()}
        cluster_id, api = str(fields["ClusterID"]), str(fields["API"])
        if "History" not in fields:  # The answer has no feature level. This field came with 0.6.0.
            raise NodeTooOld(too_old("It"))
        return ClusterView(
            cluster_id,
            int(fields["Epoch"]),
            int(fields["MembersAt"]),
            members,
            api,
            fields["New"] is True,
            {int(node): str(url) for node, url in fields["Founders"].items()},
            ended_epochs=tuple(map(int, fields["EndedEpochs"])),
            standing=msgspec.convert(fields["Standing"], Standing),
            is_serving=fields["Serving"] is True,
            history=msgspec.convert(fields["History"], History, str_keys=True),
        )
    except NodeTooOld:
        raise
    except (KeyError, TypeError, AttributeError, ValueError) as error:
        raise ValueError(f"not the answer of a node: {error!r}") from None


def fetch(url: str, node_id: int, security: PeerSecurity, history: History | None = None) -> ClusterView:
    """Return a node's view of the cluster, and send it `history` if given. Raises OSError, ValueError.

    `node_id`: the id of the node that asks.
    """
    try:
        return decode(blocking_connection.ask(url, TIMEOUT_S, security, node_id, history))
    except HandshakeFailed as error:
        raise (AccessDenied if error.status in (401, 403) else ValueError)(str(error)) from None


def wait_until_member(
    node_id: int,
    urls: Sequence[str],
    ask: Callable[[str], ClusterView],
    sleep: Callable[[float], None],
    clock_s: Callable[[], float],
    callers: Sequence[str] = (),
) -> ClusterView:
    """Return the cluster's view once it lists this node. Raises NodeFailed if waiting will not help.

    `urls`: peer URLs in order of id, this node's own among them; "" for an id that is gone. `callers`: the URLs
    of further members, to which `sleep` may add.
    """
    own_url = urls[node_id - 1]
    others = [url for number, url in enumerate(urls, start=1) if url and number != node_id]
    if not others and not callers:
        raise NodeFailed(
            CANNOT_START,
            f"--join needs at least one other node in --cluster, which names {own_url} alone; "
            "without --join this node begins a cluster of its own. If it had joined by a token and has lost its "
            "directory, give it a new token from `raft-chat member invite --replace ID`",
        )
    began_s = clock_s()
    logged, logged_s = "", began_s
    while True:
        views, silent = ask_all(list(dict.fromkeys([*others, *callers])), ask)
        # A new node only repeats its own --cluster list, so prefer the others.
        views = [view for view in views if view.has_begun] or views
        if views:
            _require_one_cluster(views)
            view = latest(views)
            require_no_conflict(view, node_id, own_url)
            if node_id in view.members:
                log.info("This node is a member", extra={"cluster": view.cluster_id, "as_of": view.members_at})
                return view
            message = f"Waiting to be added to the cluster {view.cluster_id}: {how_to_add(view, node_id, own_url)}"
        else:
            message = f"Waiting for a node of the cluster to answer: {'; '.join(silent)}"
        now_s = clock_s()
        if message != logged or now_s - logged_s >= LOG_INTERVAL_S:
            log.info("%s", message, extra={"waited_s": round(now_s - began_s)})
            logged, logged_s = message, now_s
        sleep(ASK_INTERVAL_S)


def ask_all(urls: Sequence[str], ask: Callable[[str], ClusterView]) -> tuple[list[ClusterView], list[str]]:
    views: list[ClusterView] = []
    silent: list[str] = []
    for url in urls:
        try:
            views.append(ask(url))
        except (OSError, ValueError) as error:
            silent.append(f"{url} ({getattr(error, 'strerror', None) or error})")
    # A node that is itself waiting to join answers with no members.
    return [view for view in views if view.members], silent


def _require_one_cluster(views: Sequence[ClusterView]) -> None:
    clusters = sorted({view.cluster_id for view in views})
    if len(clusters) > 1:
        raise NodeFailed(
            CANNOT_START,
            f"the nodes of --cluster are of different clusters ({', '.join(clusters)}): name those of one cluster only",
        )


def how_to_add(view: ClusterView, node_id: int, own_url: str) -> str:
    """The command that makes this node a member, and where to run it."""
    command, api, here = (
        f"raft-chat member add {node_id} {own_url}",
        urlsplit(view.api).hostname,
        urlsplit(own_url).hostname,
    )
    if is_loopback(str(api)) and not is_loopback(str(here)):
        return f"{command}, on a machine where one of its nodes runs"
    return f"{command} --url {view.api}"


def require_no_conflict(view: ClusterView, node_id: int, own_url: str) -> None:
    registered = view.members.get(node_id)
    if registered is not None and registered != own_url:
        raise NodeFailed(
            CANNOT_START,
            f"node {node_id} is a member at {registered}, and --cluster has it at {own_url}: the id is taken. Correct "
            f"--cluster, choose another id, or remove that member first: raft-chat member remove {node_id} --url "
            f"{view.api}",
        )
    for other, url in view.members.items():
        if url == own_url and other != node_id:
            raise NodeFailed(
                CANNOT_START,
                f"{own_url} is registered as node {other}, and this is node {node_id}: start it with --id {other}, or "
                "give it another URL",
            )
