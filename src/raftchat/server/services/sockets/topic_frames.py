"""Tells sockets of changed topics, before any message that follows the change."""

from __future__ import annotations

from raftchat.chat.rooms.topics import TopicChanged
from raftchat.server.services.applying.applied import Slice
from raftchat.server.services.applying.replica import Replica
from raftchat.server.services.fanout.hub import Sink
from raftchat.server.services.sockets.listeners import Listeners
from raftchat.server.services.visibility import RoomVisibility


class TopicFrames:
    def __init__(self, replica: Replica, visibility: RoomVisibility) -> None:
        self.listeners = Listeners(visibility)
        self._replica = replica
        replica.subscribe(self._send_changed)

    def _send_changed(self, applied: Slice) -> None:
        for changed in dict.fromkeys(applied.events(TopicChanged)):
            self.send(changed.key)

    def send(self, key: bytes, only: Sink | None = None) -> None:
        self.listeners.send(key, {"RoomName": key.decode(), "Topic": self._replica.state.topics.text(key)}, only)
