"""The topics of rooms."""

from __future__ import annotations

from collections.abc import Iterable

from raftchat.chat.rooms.topics import TopicChanged
from raftchat.server.core.feeds.feed import RoomValueFeed
from raftchat.server.core.feeds.frame import Frame


class TopicFrame(Frame):
    meaning = "the topic changed (also after `since`). Empty: none."
    room_name: str
    topic: str


class TopicFeed(RoomValueFeed):
    flag, frames, event = "conversation", (TopicFrame,), TopicChanged

    def frame_of(self, key: bytes) -> Frame:
        return TopicFrame(key.decode(), self._services.replica.state.topics.text(key))

    def changed_after(self, index: int) -> Iterable[bytes]:
        return self._services.replica.state.topics.changed_after(index)
