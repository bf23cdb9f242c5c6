"""Tells sockets of changed topics, before any message that follows the change."""

from __future__ import annotations

from raftchat.server.services.hub import Sink
from raftchat.server.services.replica import Replica
from raftchat.server.services.social.listeners import Listeners
from raftchat.server.services.visibility import RoomVisibility


class TopicFrames:
    def __init__(self, replica: Replica, visibility: RoomVisibility) -> None:
        self.listeners = Listeners(visibility)
        self._replica = replica
        self._changed: set[bytes] = set()

    def changed(self, key: bytes) -> None:
        """The callback for `Topics.on_change`. It runs while an entry is applied, so it only records the change."""
        self._changed.add(key)

    def applied(self) -> None:
        while self._changed:
            self.send(self._changed.pop())

    def send(self, key: bytes, only: Sink | None = None) -> None:
        self.listeners.send(key, {"RoomName": key.decode(), "Topic": self._replica.state.topics.text(key)}, only)
