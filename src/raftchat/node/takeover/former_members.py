"""Stops the former members of a recovered cluster that still run version 0.4.0.

Such a node believes its removal only while it is connected to no other member. So two of them that return together
would elect a leader, and take posts. When one calls, this node therefore calls back, and announces that each of its
peers has moved here (`peers/address_book.py`). It then drops them, is refused here, and stops.
"""

from __future__ import annotations

import contextlib
import logging
import threading
import time
from functools import partial

from raftchat.datadir.identity import Identity
from raftchat.peers import blocking_connection, cluster_info
from raftchat.peers.handshake import Dialled
from raftchat.peers.handshake_messages import AFTER_ALL_ENTRIES, Call, HandshakeFailed
from raftchat.peers.security import PeerSecurity

log = logging.getLogger(__name__)

_HOLD_S = 2.0
"""How long the connections stay open. The former member forgets an announcement with its connection."""


class FormerMembers:
    def __init__(self, own: Identity, security: PeerSecurity) -> None:
        self._own = own
        self._security = security
        self._calling: set[int] = set()

    def called(self, call: Call) -> None:
        """Handle a call from an ended epoch, whose caller has proved the cluster's credentials."""
        if call.node not in self._calling:
            self._calling.add(call.node)
            threading.Thread(target=self._call_back, args=(call,), name="former member", daemon=True).start()

    def _call_back(self, call: Call) -> None:
        try:
            self._isolate(call)
        except (OSError, ValueError, HandshakeFailed) as error:  # It has stopped already, or will call again.
            log.debug("A former member cannot be called back", extra={"url": call.url, "error": str(error)})
        finally:
            self._calling.discard(call.node)

    def _isolate(self, call: Call) -> None:
        own, security = self._own, self._security
        view = cluster_info.fetch(call.url, own.member_id, security)
        if view.cluster_id != own.cluster_id or view.epoch not in own.ended_epochs:
            return  # Another node has that address by now.
        moved = partial(Dialled, url=own.own_url, members_at=AFTER_ALL_ENTRIES, epoch=view.epoch, keys=security.keys)
        with contextlib.ExitStack() as connections:
            for peer, url in view.members.items():
                if peer != call.node and url != own.own_url:
                    dialled = partial(moved, own.cluster_id, peer, call.node, nonce=security.nonce())
                    stream = blocking_connection.dial(call.url, cluster_info.TIMEOUT_S, security, dialled)
                    connections.callback(stream.close)
            time.sleep(_HOLD_S)
