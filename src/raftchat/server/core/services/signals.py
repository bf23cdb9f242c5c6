"""Signals between all workers of the cluster (`peers/signal_relay.py`). Each is a JSON array: a name, then values."""

from __future__ import annotations

import logging
from collections.abc import Callable
from uuid import uuid4

import orjson

from raftchat.server.core.services.applying.replica import Replica
from raftchat.server.core.services.link.raft_link import RaftLink

log = logging.getLogger(__name__)


class Signals:
    def __init__(self, link: RaftLink, replica: Replica) -> None:
        self.worker = uuid4().hex
        """A name that no other worker has."""
        self._link = link
        self._replica = replica
        self._handlers: dict[str, tuple[Callable[..., None], tuple[type, ...]]] = {}

    def on(self, name: str, handler: Callable[..., None], *types: type) -> None:
        """Call `handler` with the values of each such signal, this worker's own included."""
        self._handlers[name] = (handler, types)

    def send(self, name: str, *values: object, ordered: bool = False) -> None:
        """Send a signal to all workers of the cluster. It may be lost."""
        self._link.send_signal(orjson.dumps([name, *values]), ordered=ordered)

    def received(self, payload: bytes) -> None:
        try:
            name, *values = orjson.loads(payload)
            handler, types = self._handlers[name]
        except ValueError, TypeError, KeyError:
            log.debug("Ignoring an unknown signal")  # A newer version may have more of them.
            return
        if tuple(map(type, values)) == types:
            with self._replica.faults.contained(f"handling the signal {name}"):
                handler(*values)
