"""Asks the other nodes at their peer ports, and tells a dead one from one that may be alive."""

from __future__ import annotations

import ssl
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

from raftchat.net.dialling import create_connection
from raftchat.node.takeover.verdict import Answer, NoView, Place
from raftchat.peers import cluster_info
from raftchat.peers.security import PeerSecurity


def survey(places: Sequence[Place], node_id: int, security: PeerSecurity) -> dict[Place, Answer]:
    """Ask all at once, in the name of the node `node_id`. That takes a few seconds if one does not answer."""
    with ThreadPoolExecutor(len(places) or 1) as pool:
        return dict(zip(places, pool.map(lambda place: _ask(place.url, node_id, security), places), strict=True))


def _ask(url: str, node_id: int, security: PeerSecurity) -> Answer:
    parts = urlsplit(url)
    try:
        # The kernel accepts connections also for a node that is paused, swaps, or still reads its log.
        create_connection(str(parts.hostname), parts.port or 80, cluster_info.TIMEOUT_S).close()
    except ConnectionRefusedError:
        return NoView.STOPPED
    except OSError:
        return NoView.DARK
    try:
        return cluster_info.fetch(url, node_id, security)
    except cluster_info.NodeTooOld:
        return NoView.TOO_OLD
    except cluster_info.AccessDenied:
        return NoView.LOCKED
    except TimeoutError:
        return NoView.HANGS
    except (OSError, ValueError) as error:
        is_of_tls = isinstance(error, ssl.SSLError) and not isinstance(error, ssl.SSLEOFError)
        return NoView.LOCKED if is_of_tls else NoView.BROKEN
