"""What retention has removed, and changes of its policies."""

from __future__ import annotations

from msgspec import UNSET, UnsetType

from raftchat.chat.retention.policies import PolicyChanged
from raftchat.chat.rooms.rooms import MessagesExpired
from raftchat.server.core.feeds.feed import ShownRoomFeed
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.services.applying.applied import Slice


class ExpiredFrame(Frame):
    meaning = (
        "retention removed the room's messages up to this ID. It is not repeated after `since`. A socket with `focus`"
        " gets it only while it shows the room."
    )
    room_name: str
    expired: int


class RetentionFrame(Frame):
    meaning = (
        "`Retention` in the list of rooms may have changed: of this room, or without `RoomName` of all. It is not"
        " repeated after `since`."
    )
    retention_changed: bool
    room_name: str | UnsetType = UNSET


class RetentionFeed(ShownRoomFeed):
    flag, frames = "retention", (ExpiredFrame, RetentionFrame)
    events = (MessagesExpired, PolicyChanged)

    def applied(self, applied: Slice) -> None:
        for key, last_id in applied.events(MessagesExpired):
            with self.serving_room(key):
                # Not `send`: the room itself may be gone.
                data, would_see = ExpiredFrame(key.decode(), last_id).encoded(), self._services.visibility.would_see
                for each in self._showing(key):
                    if each.watches(key) and would_see(each.login.session, key):
                        each.socket.write(data)
        for (key,) in dict.fromkeys(applied.events(PolicyChanged)):
            if key:
                with self.serving_room(key):
                    self.send(key, RetentionFrame(True, key.decode()), list(self._attached))
            else:
                for each in list(self._attached):
                    each.send(RetentionFrame(True))
