"""Public rooms that were deleted. The frame `Role` tells of private ones, and of the trash."""

from __future__ import annotations

from raftchat.chat.rooms.rooms import PublicRoomRemoved
from raftchat.server.core.feeds.feed import RoomFeed
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.services.applying.applied import Slice


class RemovedFrame(Frame):
    meaning = (
        "`DELETE /rooms/{room}` removed a public room with all its messages. It is not repeated after `since`, and"
        " retention sends none."
    )
    room_name: str
    removed: bool


class RemovalFeed(RoomFeed):
    flag, frames = "removals", (RemovedFrame,)
    needs_flag = False
    events = (PublicRoomRemoved,)

    def applied(self, applied: Slice) -> None:
        for (key,) in applied.events(PublicRoomRemoved):
            with self.serving_room(key):
                data, would_see = RemovedFrame(key.decode(), True).encoded(), self._services.visibility.would_see
                for each in list(self._subscriptions):
                    if each.watches(key) and would_see(each.login.session, key):
                        each.socket.write(data)
