"""The messages that an account saves for later."""

from __future__ import annotations

from raftchat.chat.messages.saved import SavedChanged
from raftchat.server.feeds.feed import AccountFeed
from raftchat.server.feeds.frame import Frame
from raftchat.server.http.shape import Shape
from raftchat.server.services.applying.applied import Slice


class SavedChange(Shape):
    room_name: str
    id: int
    on: bool


class SavedFrame(Frame):
    meaning = "the account saved a message, or removed it from its list."
    saved: SavedChange


class SavedFeed(AccountFeed):
    flag, frames = "saved", (SavedFrame,)

    def applied(self, applied: Slice) -> None:
        for each in applied.events(SavedChanged):
            self.send(each.account, SavedFrame(SavedChange(each.key.decode(), each.id, each.on)), room=each.key)
